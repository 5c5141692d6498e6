using System.Collections.Concurrent;
using System.Runtime.CompilerServices;
using LogBroker.Protocol;
using LogBroker.Protocol.Peer.V1;
using LogBroker.Storage;

namespace LogBroker.Hosting;

/// <summary>The state of one node's replica, and the id of that node's data directory.</summary>
internal sealed record ReportedReplica(NodeId Node, DirectoryId Directory, ReplicaState State)
{
    public bool IsDamaged => State.Damage.Length > 0;

    public bool CanVote => State.HasVote && !IsDamaged;

    /// <summary>The newest epoch that it has seen.</summary>
    public int Epoch => Math.Max(State.Epoch, End.Epoch.Value);

    /// <summary>The position after its last entry, if a recovery empties the damage that it may (R70).</summary>
    public LogPosition End => State.HasKeptEnd
        ? new(new Epoch(State.KeptEndEpoch), new Offset(State.KeptEnd))
        : new(new Epoch(State.EndEpoch), new Offset(State.End));
}

/// <summary>
/// Requests the state of replicas from other nodes, and responds to such requests. Messages may be lost, so the requester waits up to a
/// timeout and uses what has arrived. Thread-safe.
/// </summary>
public sealed class ReplicaStates(
    ReplicaEnvironment env, IBrokerThreads threads, ChangeLock changes, ClusterView cluster, ReplicaLogs logs, LogScans scans,
    TickWatches watches, RepairWaits waits)
{
    /// <summary>The number of partitions in one request.</summary>
    internal const int PartitionsMax = 500;

    private const int LeadershipCheckMs = 1_000;
    private const int FlushMs = 500;
    private const int ResponseMs = 2 * LeadershipCheckMs;

    private readonly ConcurrentDictionary<Guid, ConcurrentDictionary<NodeId, ReplicaStatesFrame>> _responses = new();

    /// <summary>A leader without a majority never ends a check, so requests share one.</summary>
    private readonly ConditionalWeakTable<PartitionReplica, Task<bool>> _checks = [];

    /// <summary>A scan may outlast its request. The repeated request then finds the result.</summary>
    private readonly ConditionalWeakTable<LogDamage, Task<ReplicaState?>> _scanned = [];

    /// <summary>Prepares the replica that the controller has chosen. Set before the node starts.</summary>
    public Func<PartitionId, ChosenLog, Task<ReplicaState?>> PrepareChosen { get; set; } = null!;

    /// <summary>Queries those of the nodes that are reachable; this node may be one of them.</summary>
    /// <param name="nodes">The nodes.</param>
    /// <param name="partitions">At most <see cref="PartitionsMax"/>.</param>
    /// <param name="scanAt">See <c>scan_at_metadata_offset</c> in recovery.proto.</param>
    /// <param name="chosen">See <c>chosen</c> there.</param>
    internal async Task<ILookup<PartitionId, ReportedReplica>> Query(
        IEnumerable<NodeId> nodes, IEnumerable<PartitionId> partitions, Offset? scanAt = null, ChosenLog? chosen = null)
    {
        Guid id = env.Self.Settings.NewId();
        var request = new ReplicaStatesFrame { RequestId = id.ToBytes(), Chosen = chosen, Replicas = { partitions.Select(EmptyStateOf) } };
        if (scanAt is { } offset)
        {
            request.ScanAtMetadataOffset = offset.Value;
        }

        var responses = new ConcurrentDictionary<NodeId, ReplicaStatesFrame>();
        _responses[id] = responses;
        NodeId[] asked = [.. nodes.Where(env.Peers.IsReachable)];
        foreach (NodeId node in asked)
        {
            Send(node, request);
        }

        await watches.Until(() => asked.All(node => responses.ContainsKey(node) || !env.Peers.IsReachable(node)), ResponseMs);
        _responses.TryRemove(id, out _);
        return asked.Where(responses.ContainsKey)
            .SelectMany(node => ReplicasOf(node, responses[node]))
            .ToLookup(replica => replica.State.Partition());
    }

    public void Receive(NodeId from, ReplicaStatesFrame frame)
    {
        if (!frame.IsResponse)
        {
            threads.Start(() => Respond(from, frame));
        }
        else if (_responses.TryGetValue(frame.RequestId.ToIdOrEmpty(), out var responses))
        {
            responses[from] = frame;
        }
    }

    private static ReplicaState EmptyStateOf(PartitionId id) => new() { TopicId = id.Topic.Value.ToBytes(), Index = id.Index };

    private static IEnumerable<ReportedReplica> ReplicasOf(NodeId node, ReplicaStatesFrame response) =>
        response.Replicas.Select(state => new ReportedReplica(node, new DirectoryId(response.DirectoryId.ToIdOrEmpty()), state));

    private static void Describe(ReplicaState state, IntactPrefix log)
    {
        state.Start = log.Start.Value;
        state.EndEpoch = log.End.Epoch.Value;
        state.End = log.End.Offset.Value;
        state.Voters.Add((log.VoterSets?.Voters ?? []).Select(node => node.Value));
        state.NextVoters.Add((log.VoterSets?.Next ?? []).Select(node => node.Value));
    }

    private void Send(NodeId to, ReplicaStatesFrame frame)
    {
        if (to == env.Self.Id)
        {
            Receive(to, frame);
        }
        else
        {
            env.Peers.Send(to, new ReplicaStatesMessage(frame));
        }
    }

    private async Task Respond(NodeId to, ReplicaStatesFrame request)
    {
        PartitionId[] ids = [.. request.Replicas.Take(PartitionsMax).Select(state => state.Partition()).Distinct()];
        Dictionary<PartitionReplica, Task<bool>> checks = ids.Select(id => cluster.Hosted.Find(id)?.Replica)
            .OfType<PartitionReplica>()
            .Where(replica => replica.View.Serves && request.Chosen is null) // the controller chooses only after such a check has failed
            .ToDictionary(replica => replica, CheckLeadership);
        await watches.Until(() => checks.Values.All(check => check.IsCompleted), LeadershipCheckMs);
        HashSet<PartitionReplica> confirmed = [];
        foreach ((PartitionReplica replica, Task<bool> check) in checks)
        {
            if (check.IsCompleted && await check)
            {
                confirmed.Add(replica);
            }
        }

        if (request.HasScanAtMetadataOffset)
        {
            await ScanQuarantined(ids);
            ids = [.. ids.Except(await Flush(ids, except: confirmed))];
        }

        ReplicaState? prepared = request.Chosen is { } chosen && ids is [var only] ? await PrepareChosen(only, chosen) : null;
        await changes.Run(() =>
        {
            var response = new ReplicaStatesFrame
            {
                RequestId = request.RequestId,
                IsResponse = true,
                DirectoryId = env.Self.ReplicaDirectory.Value.ToBytes(),
            };
            if (env.Peers.MayParticipate && cluster.AppliedOffset.Value >= request.ScanAtMetadataOffset)
            {
                response.Replicas.Add(ids.Select(id => StateOf(id, confirmed, request.HasScanAtMetadataOffset)).OfType<ReplicaState>());
            }

            if (response.Replicas is [var state])
            {
                state.MergeFrom(prepared);
            }

            Send(to, response);
            return Task.CompletedTask;
        });
    }

    /// <summary>Flushes what the open replicas have now, because a recovery counts only what is durable.</summary>
    /// <returns>The partitions for which that has not finished.</returns>
    private async Task<PartitionId[]> Flush(PartitionId[] ids, HashSet<PartitionReplica> except)
    {
        Dictionary<PartitionReplica, LogPosition> due = ids.Select(id => cluster.Hosted.Find(id)?.Replica)
            .OfType<PartitionReplica>()
            .Where(replica => replica.Log.IsDirty && !except.Contains(replica))
            .ToDictionary(replica => replica, replica => replica.Log.Bounds.Appended);
        foreach (PartitionReplica replica in due.Keys)
        {
            replica.RequestFlush();
        }

        bool IsUnflushed(PartitionReplica replica) => replica.Log.IsDirty && replica.Log.Bounds.Durable < due[replica];
        await watches.Until(() => !due.Keys.Any(IsUnflushed), FlushMs);
        return [.. due.Keys.Where(IsUnflushed).Select(replica => replica.Id)];
    }

    private async Task ScanQuarantined(PartitionId[] ids)
    {
        var running = new List<Task>();
        await changes.Run(() =>
        {
            HostedTopics topics = cluster.HostedOrQuarantined;
            foreach (PartitionId id in ids)
            {
                if (topics.Find(id) is HostedPartition.Quarantined { Damage: var damage })
                {
                    running.Add(ScanOnce(new PartitionInfo(topics.Catalog.Find(id.Topic)!, id.Index), damage));
                }
            }

            return Task.CompletedTask;
        });
        await threads.UntilAll(running);
    }

    /// <summary>Starts a scan, unless one runs or has succeeded.</summary>
    private Task<ReplicaState?> ScanOnce(PartitionInfo partition, LogDamage damage)
    {
        if (!_scanned.TryGetValue(damage, out Task<ReplicaState?>? scan)
            || scan is { IsCanceled: true } or { IsCompletedSuccessfully: true, Result: null })
        {
            scan = scans.Start(partition.Id, () => TryScan(partition, damage));
            _scanned.AddOrUpdate(damage, scan);
        }

        return scan;
    }

    private Task<bool> CheckLeadership(PartitionReplica replica)
    {
        if (!_checks.TryGetValue(replica, out Task<bool>? check) || check.IsCompleted)
        {
            check = replica.ConfirmLeadership();
            _checks.AddOrUpdate(replica, check);
        }

        return check;
    }

    /// <summary>Null for a partition that is unknown here, or that is about to be opened or closed.</summary>
    private ReplicaState? StateOf(PartitionId id, HashSet<PartitionReplica> confirmed, bool needsPrefix)
    {
        if (cluster.HostedOrQuarantined.Find(id) is not { } hosted
            || hosted is HostedPartition.Postponed or HostedPartition.Open { CloseReason: not null })
        {
            return null;
        }

        ReplicaState state = EmptyStateOf(id);
        state.Epoch = logs.StoredEpochOf(id)?.Value ?? 0;
        state.ServesCopies = true; // 0.6.0 asks only such replicas for copies
        if (needsPrefix)
        {
            state.Unapplied = StoredChosenLog.Find(env.Logs.State, id);
            TopicInfo topic = cluster.HostedOrQuarantined.Catalog.Find(id.Topic)!;
            state.DeletedBefore = logs.Of(new PartitionInfo(topic, id.Index)).LoadDeletedBefore().Value;
        }

        if (hosted.Replica is { } replica)
        {
            LogBounds bounds = replica.Log.Bounds;
            Describe(state, new IntactPrefix(bounds.LogStart, bounds.Durable, replica.VoterConfig));
            state.HasVote = replica.HasFullVote;
            state.IsConfirmedLeader = confirmed.Contains(replica);
            state.HighWatermark = bounds.HighWatermark.Value;
        }
        else if (hosted is HostedPartition.Quarantined { Damage: var damage })
        {
            state.Damage = damage.ToString();
            state.IsRepairing = waits.ReasonOf(hosted) is null;
            state.Start = (damage as MissingSegments)?.Before.Value ?? 0;
            state.HighWatermark = HardStateStore.LoadHighWatermark(env.Logs.State, id).Value;
            if (needsPrefix && !TryAddScanned(state, damage))
            {
                return null;
            }
        }

        return state;
    }

    private bool TryAddScanned(ReplicaState state, LogDamage damage)
    {
        _ = _scanned.TryGetValue(damage, out Task<ReplicaState?>? scan);
        if (scan is not { IsCompletedSuccessfully: true, Result: { } scanned })
        {
            return false;
        }

        state.Start = scanned.Start;
        state.MergeFrom(scanned);
        return true;
    }

    /// <summary>How far a quarantined log reaches, up to its first damage and beyond.</summary>
    private ReplicaState Scan(PartitionInfo partition, LogDamage damage)
    {
        IntactPrefix prefix = logs.Of(partition).FindIntactPrefix();
        var state = new ReplicaState();
        if (FindKeptEnd(partition, damage, prefix.Start) is { } end && end.Position > prefix.End)
        {
            state.KeptEndEpoch = end.Position.Epoch.Value;
            state.KeptEnd = end.Position.Offset.Value;
            state.KeepsEnd = end.IsWhole && damage is not MissingSegments && logs.HasFullVote(partition)
                && !logs.IsRecoveryDue(partition) && StoredTailLoss.Load(env.Logs.State, partition.Id) == TailLoss.None;
            prefix = prefix with { VoterSets = end.VoterSets };
        }

        Describe(state, prefix with { VoterSets = partition.VoterSetsOf(prefix.VoterSets) });
        return state;
    }

    /// <summary>Null if no damage of the log can be emptied. A coordinator's records depend on the earlier ones.</summary>
    private DamagedLogEnd? FindKeptEnd(PartitionInfo partition, LogDamage damage, Offset start)
    {
        try
        {
            return !partition.Topic.IsInternal && logs.Of(partition).AsDamagedLog() is { } log
                && log.Checkpoint.Epoch <= logs.StoredEpochOf(partition.Id) && log.Start == start
                    ? log.FindEnd(logs.CommittedEndOf(partition))
                    : null;
        }
        catch (DiskReadException) when (damage is UnreadableFile)
        {
            return null;
        }
    }

    private ReplicaState? TryScan(PartitionInfo partition, LogDamage damage)
    {
        try
        {
            return Scan(partition, damage);
        }
        catch (DiskException e) when (e is DiskFullException or DiskBusyException or DiskReadException or { Operation: "open" })
        {
            HostingLog.NotHosted(env.Self.Log, partition.Name.ToString(), e.Message);
            return null;
        }
        catch (DiskException e)
        {
            env.Logs.Fatal.Fail($"scan of partition {partition.Name}", e);
            throw;
        }
    }
}
