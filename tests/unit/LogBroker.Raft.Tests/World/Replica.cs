using LogBroker.Protocol;

namespace LogBroker.Raft.Tests;

/// <summary>
/// A node of the <see cref="World"/>: a core, a log and a state store. It applies effects at once unless a test holds them.
/// </summary>
internal sealed class Replica(World world, NodeId id)
{
    private static readonly string[] Names = ["-", "A", "B", "C", "D", "E", "O", "P"];
    private RaftCore? _core;
    private int _disks;
    private Epoch _epochInDoubt;
    private VoterSets? _resetVoterSets;

    public NodeId Id => id;

    public string Name => NameOf(id);

    public DirectoryId Directory { get; private set; } = DirectoryOf(id, 1);

    public ModelLog Log { get; } = new();

    public HardState? Stored { get; private set; }

    public bool HasVotingRights { get; private set; } = true;

    /// <summary>True from the loss of its disk or state store until it has a vote again.</summary>
    public bool IsWiped { get; private set; }

    /// <summary>True from a truncation of damage until it has a later epoch marker on its disk.</summary>
    public bool IsInDoubt => _epochInDoubt > Epoch.None && Log.DurablePosition.Epoch <= _epochInDoubt;

    /// <summary>False for a node that has no replica of the partition.</summary>
    public bool Exists { get; private set; } = true;

    public long ReassignmentId { get; private set; } = VoterSets.NoReassignment;

    public int Deletions { get; private set; }

    public Offset HighWatermarkCheckpoint { get; set; }

    /// <summary>The epoch markers that the state store caches (S20).</summary>
    public IReadOnlyList<EpochMarker>? CachedMarkers { get; set; }

    public bool IsUp => _core is not null;

    public RaftCore Core => _core ?? throw new InvalidOperationException($"{Name} is down");

    /// <summary>While true, hard states wait in <see cref="Persisting"/>.</summary>
    public bool HoldsPersists { get; set; }

    /// <summary>While true, truncations and resets wait.</summary>
    public bool HoldsTruncations { get; set; }

    public Queue<HardState> Persisting { get; } = new();

    public LogPosition? PendingTruncation { get; private set; }

    public LogPosition? PendingReset { get; private set; }

    public int Truncations { get; private set; }

    public int Resets { get; private set; }

    public int Readmissions { get; private set; }

    public static string NameOf(NodeId node) => Names[node.Value];

    public static NodeId IdOf(string name) => new(Array.IndexOf(Names, name));

    public static DirectoryId DirectoryOf(NodeId node, int disk) => new(new Guid(node.Value, (short)disk, 0, new byte[8]));

    /// <summary>Builds a log from the epochs of its records: "1 1 4" is epoch 1 with two records and epoch 4 with one.</summary>
    public void Found(HardState stored, string epochs)
    {
        Stored = stored;
        foreach (string word in epochs.Split(' ', StringSplitOptions.RemoveEmptyEntries))
        {
            var epoch = new Epoch(int.Parse(word, System.Globalization.CultureInfo.InvariantCulture));
            if (epoch != Log.Position.Epoch)
            {
                Log.Append(new LogEntry(epoch, Log.Position.Offset, null));
            }

            Log.Append(new LogEntry(epoch, Log.Position.Offset, $"e{epoch}o{Log.Position.Offset}"));
        }
    }

    /// <summary>Starts the process (R20).</summary>
    public void Start()
    {
        Log.Recover();
        IReadOnlyList<EpochMarker> markers = Log.Markers;
#if INJECTED
        markers = InjectedBugs.Has(20) && CachedMarkers is not null ? CachedMarkers : markers;
#endif
        _core = new RaftCore(
            world.Config(id, Directory, HasVotingRights) with { ReassignmentId = ReassignmentId },
            new RecoveredReplica(Stored, markers, Log.Start.Offset, Log.Position.Offset, HighWatermarkCheckpoint)
            {
                EpochInDoubt = _epochInDoubt,
            });
        _core.CommitBeforeFsync(world.IsMemoryTopic);
        CarryOut();
    }

    /// <summary>Ends the process and loses all but the first unflushed entries. A pending truncation may be partly done.</summary>
    public void Crash(int entriesKept = 0, bool losesState = false, int? truncationKeeps = null)
    {
        if (PendingTruncation is { } truncation && truncationKeeps is { } more)
        {
            Log.TruncateTo(Math.Min(Log.KeptBy(truncation) + more, Log.Entries.Count));
        }

        Log.LoseUnflushed(entriesKept);
        if (losesState)
        {
            LoseState();
        }

        Stop();
    }

    /// <summary>Ends only the process, so the page cache keeps unflushed entries.</summary>
    public void Kill() => Stop();

    /// <summary>R68: ends the process. The next one finds the last records damaged, and truncates them.</summary>
    public void DamageLast(int records)
    {
        Stop();
        Log.TruncateTo(Log.Entries.Count - records);
        _epochInDoubt = Stored!.Value.Epoch;
        Stored = new HardState(_epochInDoubt.Next, NodeId.None, default);
    }

    public void Wipe()
    {
        Log.Wipe();
        LoseState();
        Stop();
    }

    /// <summary>R37: creates an empty replica without a vote for a reassignment.</summary>
    public void Make(long change)
    {
        Exists = true;
        ReassignmentId = Math.Max(ReassignmentId, change);
#if INJECTED
        HasVotingRights = (InjectedBugs.Has(39) && world.Voters.Contains(id)) || InjectedBugs.Has(43);
#endif
        world.Note($"{Name} makes a replica");
        Start();
    }

    /// <summary>R39: stores the id of a later reassignment that names this replica.</summary>
    public void StoreReassignmentId(long change)
    {
        ReassignmentId = change;
        _core?.OnKeptByReassignment(change);
    }

    /// <summary>R39: deletes all but the reassignment id. A replica that is created here later has a new identity.</summary>
    public void Delete()
    {
        Deletions++;
        world.Note($"{Name} deletes its replica");
        Vanish();
    }

    /// <summary>The node has no replica.</summary>
    public void Vanish()
    {
        Log.Wipe();
        Forget();
        LoseVote();
        Stop();
        (Exists, IsWiped) = (false, false);
    }

    /// <summary>Carries out what the core decided, as a driver does.</summary>
    public void CarryOut()
    {
        for (RaftReady ready = TakeReady(); !ready.IsEmpty; ready = TakeReady())
        {
            if (ready.Persist is { } state)
            {
                Persisting.Enqueue(state);
                if (!HoldsPersists)
                {
                    Persist();
                }
            }

            CarryOutLog(ready);
            if (ready.LeadershipLost)
            {
                world.Note($"{Name} is no leader any more");
            }

            if (ready.StoreVotingRights)
            {
                (HasVotingRights, IsWiped) = (true, false);
                Readmissions++;
                world.Note($"{Name} is readmitted");
                Core.VotingRightsStored();
            }

            foreach (RaftEnvelope envelope in ready.Messages)
            {
                world.Send(this, envelope.To, envelope.Message, []);
            }
        }

        SendResponses();
    }

    private RaftReady TakeReady()
    {
        bool isAnnounced = Core.MayHaveReady;
        RaftReady ready = Core.TakeReady();
        Assert.True(isAnnounced || ready.IsEmpty);
        return ready;
    }

    /// <summary>Makes the next hard state durable.</summary>
    public void Persist()
    {
        HardState state = Persisting.Dequeue();
        Stored = state;
        world.Note($"{Name} stores {state.Epoch}/{NameOf(state.VotedFor)}");
        Core.HardStatePersisted(state);
    }

    public void Propose(string payload)
    {
        Log.Append(new LogEntry(Core.Epoch, Core.End, payload));
        Core.Appended(Core.End + 1);
    }

    public void Flush()
    {
        LogPosition position = Core.AppendedPosition;
        Log.Flush(position);
        Core.Flushed(position);
    }

    public void FinishTruncation()
    {
        if (PendingTruncation is { } truncation)
        {
            PendingTruncation = null;
            Truncations++;
            Log.TruncateTo(Log.KeptBy(truncation));
            world.Note($"{Name} cuts to {Log}");
            Core.Truncated(Log.Position, Log.DurablePosition);
        }

        if (PendingReset is { } start)
        {
            PendingReset = null;
            Resets++;
            Log.Reset(start, _resetVoterSets);
            world.Note($"{Name} begins anew at {start}");
            Core.ResetDone(start);
        }
    }

    /// <summary>R26: moves the log start as far as the rule allows.</summary>
    public void Trim(Offset wanted, bool unlinks)
    {
        LogPosition start = Core.LogStartFor(wanted);
        Log.Trim(start, unlinks);
        Core.LogStartAdvanced(start, Log.FilesBegin);
    }

    /// <summary>Receives a fetch result with its entries.</summary>
    public void Take(RaftSender from, FetchResult result, IReadOnlyList<LogEntry> entries, bool isRefused)
    {
        if (!Core.Receive(from, result))
        {
            return;
        }

        List<LogEntry> taken = [.. isRefused ? [] : entries.SkipWhile(i => i.IsMarker && i.Epoch == Log.Position.Epoch)];
        taken.ForEach(Log.Append);
        Core.EntriesAppended(result, [.. taken.Where(i => i.IsMarker).Select(i => i.Marker)], Log.Position.Offset, isRefused);
    }

    private void CarryOutLog(in RaftReady ready)
    {
        if (ready.AppendMarker is { } marker)
        {
            Assert.True(Stored?.Epoch >= marker.Epoch, "R2: the hard state is stored before the marker");
            Log.Append(LogEntry.Of(marker));
            world.Note($"{Name} leads {marker.Epoch}: {Log}");
            Core.MarkerAppended(marker);
        }

        if (ready.HighWatermark is { } highWatermark)
        {
            world.Note($"{Name} hw {highWatermark}");
        }

        PendingTruncation = ready.Truncate ?? PendingTruncation;
        (PendingReset, _resetVoterSets) = ready.Reset is null ? (PendingReset, _resetVoterSets) : (ready.Reset, ready.ResetVoters);
        if (!HoldsTruncations)
        {
            FinishTruncation();
        }
    }

    private void SendResponses()
    {
        if (!Core.IsLeader)
        {
            return;
        }

        foreach (Progress peer in Core.Peers.ToList())
        {
            if (Core.IsResponseDue(peer))
            {
                List<LogEntry> entries = peer.WantsEntries ? [.. Log.EntriesAfter(peer.Position).Take(world.EntriesPerResponse)] : [];
                FetchResult result = Core.Respond(peer, entries.Count > 0);
                world.Send(this, peer.Node, result, result.Outcome == FetchOutcome.Entries ? entries : []);
            }
        }
    }

    private void LoseState()
    {
        Forget();
        ReassignmentId = VoterSets.NoReassignment;
        if (!world.VoterSetsOf(Log.Markers[^1]).IsOnly(id))
        {
            IsWiped = true; // R23; a single voter keeps its vote (R30, R40)
            LoseVote();
        }
    }

    private void Forget()
    {
        Stored = null;
        HighWatermarkCheckpoint = Offset.Zero;
        CachedMarkers = null;
    }

    private void LoseVote()
    {
        HasVotingRights = false;
        Directory = DirectoryOf(id, ++_disks + 1);
    }

    private void Stop()
    {
        _core = null;
        Persisting.Clear();
        PendingTruncation = null;
        PendingReset = null;
    }
}
