using LogBroker.Protocol;
using LogBroker.Protocol.Peer.V1;
using LogBroker.Raft;
using LogBroker.Storage;

namespace LogBroker.Hosting;

/// <summary>
/// One attempt to repair a quarantined replica. It rewrites the damaged segment from other replicas. Without a copy, it deletes only
/// on the evidence that R21, R57 and R66 in docs/internals/replication.md name, and otherwise waits. Throws the disk's failures.
/// </summary>
/// <param name="parts">The node.</param>
/// <param name="replica">The replica.</param>
/// <param name="damage">The damage that has closed it.</param>
/// <param name="partition">Its partition.</param>
/// <param name="others">What the reachable nodes have just reported of their replicas.</param>
internal sealed class RepairAttempt(
    RepairParts parts, QuarantinedReplica replica, LogDamage damage, PartitionInfo partition, ReportedReplica[] others)
{
    /// <summary>A read error counts as passing for this long, even if another replica could replace the file.</summary>
    private const int ReadErrorMs = 10_000;

    /// <summary>While no copy is found, the segment is read again this often, because the fault may have been a passing one.</summary>
    private const int RereadMs = 30_000;

    private readonly ClosedLog _log = parts.Logs.Of(partition);
    private readonly NodeId[] _sources = parts.Copies.SourcesAmong(partition, others);

    // Loaded once, on the thread of the scans, because the state store may be closed at any other time.
    private Epoch? _storedEpoch;
    private Offset _start;
    private Offset _highWatermark;
    private RepairWitnesses _witnesses = null!;

    private ReplicaEnvironment Env => parts.Env;

    private string Name => partition.Name.ToString();

    /// <summary>Returns true if the log may be opened again.</summary>
    public async Task<bool> Run()
    {
        Invariant.Require(replica.Hosted is HostedPartition.Quarantined); // only the files of a closed log change
        await parts.Files.Run(replica, LoadState);
        try
        {
            return await TryRepair();
        }
        catch (DiskFullException e)
        {
            return await Wait(e.Message);
        }
    }

    private async Task<bool> TryRepair()
    {
        if (await parts.Files.Run(replica, () => damage is UnreadableFile ? _log.CanRead(damage.File) : _log.HasDeleted(damage)))
        {
            return true;
        }

        if (damage is MissingSegments { Before: var first } && await parts.Files.Run(replica, () => TryStartAt(first)))
        {
            return true;
        }

        if (damage is UnreadableFile && Env.Self.MonotonicMs - replica.SinceMs < ReadErrorMs)
        {
            return false;
        }

        CopySearch? search = replica.Missing is { } missing ? await Probe(missing) : null;
        if (search?.Found is not null)
        {
            parts.Waits.End(replica.Hosted);
        }

        if (search is not { Found: null } || Env.Self.MonotonicMs - replica.ReadMs >= RereadMs)
        {
            if (await Begin(truncateAt: null) is not { } repair)
            {
                return await TryRefetch("its state store does not describe the damaged part, so it waits for a leader to copy from");
            }

            search = await Rewrite(repair);
            replica.ReadMs = Env.Self.MonotonicMs;
            if (search is null)
            {
                RepairLog.Repaired(Env.Self.Log, Name, damage.File, repair.CopiedBatches);
                return true;
            }
        }

        replica.Missing = search.Wanted;
        return await TryWithoutCopy(search);
    }

    private void LoadState()
    {
        _storedEpoch = parts.Logs.StoredEpochOf(replica.Id);
        _start = _log.LoadStart();
        _highWatermark = HardStateStore.LoadHighWatermark(Env.Logs.State, replica.Id);
        _witnesses = new RepairWitnesses(Env, partition, others, _storedEpoch, _log.LoadEpochs());
    }

    private Task<CopySearch> Probe(LogPosition wanted) => parts.Copies.Search(replica.Id, wanted, _sources, accepts: _ => true);

    private Task<SegmentRepair?> Begin(Offset? truncateAt) =>
        parts.Files.Run(replica, () => parts.Logs.IsRecoveryDue(partition) ? null : _log.BeginRepair(damage, _storedEpoch, truncateAt));

    private Task<CopySearch?> Rewrite(SegmentRepair repair) => new SegmentTransfer(parts, replica, _sources).Run(repair);

    /// <summary>Accepts a log's first segment as its start, if a voter starts there too or no replica has earlier records (R57).</summary>
    private bool TryStartAt(Offset first)
    {
        if (others.Any(other => other.CanVote && other.State.Start >= first.Value))
        {
            return _log.TryStartAt(first);
        }

        // A majority of empty voters can elect a leader whose log ends before this start.
        int emptyVoters = others.Count(other => other is { CanVote: true, IsDamaged: false, State.End: 0 });
        if (2 * emptyVoters > partition.Nodes.Count)
        {
            return false;
        }

        HashSet<NodeId> lacking =
            [.. others.Where(other => other.State.Start >= first.Value || other is { IsDamaged: false, State.End: 0 }).Select(o => o.Node)];
        bool areReplicasKnown = partition.IsMetadata || parts.Cluster.NotReady is null;
        if (!areReplicasKnown || !parts.Copies.OtherReplicasOf(partition).All(lacking.Contains)
            || !parts.Logs.IsUsableWithoutStart(partition) || !_log.TryStartAt(first))
        {
            return false;
        }

        HostingLog.StartLost(Env.Self.Log, Name, first.Value);
        return true;
    }

    /// <summary>Gathers the evidence, and does what <see cref="RepairRule"/> decides.</summary>
    private async Task<bool> TryWithoutCopy(CopySearch search)
    {
        Offset batch = search.Wanted.Offset;
        CopiesResponse? voter = _witnesses.VoterThatDeleted(search);
        CopiesResponse? leader = _witnesses.LeadersRefusal(search);
        (Offset start, EpochMarker? reset) = voter is null ? default : await parts.Files.Run(replica, () => Compare(voter));
        var evidence = new RepairEvidence
        {
            IsDeletedAndCommitted = start > batch,
            IsWholeLogDeleted = reset is not null,
            IsBelowHighWatermark = batch < _highWatermark,
            CommitsBeforeFsync = partition.Topic.Config.Durability == TopicDurability.Memory,
            LeaderLacksIt = leader is { LacksBatch: true },
            LeaderStartsAfterIt = leader?.Start > batch.Value,
            IsReplaced = _witnesses.HasCommittedAnother(search),

            // A leader may commit without its own disk, so a voter could get the batch between its response and the leader's power cut.
            AllOtherVotersLackIt = _witnesses.AllOtherVotersLack(search) && _witnesses.AllOtherVotersLack(await Probe(search.Wanted)),
        };
        string why = parts.Copies.Explain(partition, search);
        switch (RepairRule.Decide(evidence))
        {
            case RepairAction.AdoptStart:
                await parts.Files.Run(replica, () => _log.AdoptStart(start, WithProducersOf(voter!)));
                return true;
            case RepairAction.Reset:
                await parts.Files.Run(replica, () => Reset(reset!.Value, WithProducersOf(voter!)));
                return true;
            case RepairAction.Truncate:
                return await TryTruncate(batch) || await Wait(why);
            case RepairAction.Refetch:
                return await TryRefetch(why);
            default:
                return await Wait(why);
        }
    }

    /// <summary>How much of a voter's start this log can adopt, and the voter's first marker if this log ends before that.</summary>
    private (Offset Start, EpochMarker? Reset) Compare(CopiesResponse voter)
    {
        Offset start = _log.AdoptableStart(new LogPosition(new Epoch(voter.StartEpoch), new Offset(voter.Start)), _highWatermark);
        if (EpochMarker.TryRead(voter.FirstBatchMarker.Span, out EpochMarker first) != BatchFault.None)
        {
            return (start, null);
        }

        // The record before the voter's first batch may have an epoch that this log has, although its start does not.
        start = Offset.Max(start, _log.AdoptableStart(first.Position, _highWatermark));
        return (start, _log.EndsBefore(first, _highWatermark) ? first : null);
    }

    private void Reset(EpochMarker start, StateBatch batch)
    {
        if (_storedEpoch < start.Epoch)
        {
            HardStateStore.Put(batch, replica.Id, new HardState(start.Epoch, NodeId.None, default));
        }

        _log.ResetTo(start, batch);
    }

    /// <summary>The voter's producer snapshot takes the place of the deleted records, unless this replica's own covers them.</summary>
    private StateBatch WithProducersOf(CopiesResponse voter)
    {
        var batch = new StateBatch();
        byte[] key = StateKey.Of(replica.Id, StateKind.ProducerSnapshot);
        bool hasOwn = Env.Logs.State.Get(key) is { } own && ProducerSnapshot.UpToOf(own).Value >= voter.Start;
        return hasOwn || voter.ProducerSnapshot.IsEmpty ? batch : batch.Put(key, voter.ProducerSnapshot.ToByteArray());
    }

    private async Task<bool> TryTruncate(Offset offset)
    {
        Invariant.Require(offset >= _highWatermark);
        if (await Begin(truncateAt: offset) is not { } repair)
        {
            return false;
        }

        if (await Rewrite(repair) is { } earlier)
        {
            replica.Missing = earlier.Wanted; // it has no copy either, so the next attempt decides about it
            return false;
        }

        RepairLog.Truncated(Env.Self.Log, Name, offset.Value);
        return true;
    }

    /// <summary>R21: gives up the vote and everything from the damage on, once a leader has all committed records.</summary>
    private async Task<bool> TryRefetch(string whyWaiting)
    {
        if (_witnesses.ConfirmedLeader is not { } leader)
        {
            return await Wait(whyWaiting);
        }

        await parts.Files.Run(replica, () =>
        {
            HostingLog.Healing(Env.Self.Log, Name, damage.ToString());
            parts.Logs.PrepareRefetch(partition, new Offset(leader.State.HighWatermark));
        });
        return true;
    }

    /// <summary>Returns true if a deletion has ended the wait.</summary>
    private async Task<bool> Wait(string why)
    {
        parts.Waits.Begin(replica.Hosted, partition.Name, why);
        NodeId[] trimmed = parts.Copies.SourcesAmong(partition, others.Where(other => other.CanVote && other.State.Start > _start.Value));
        if (trimmed.Length == 0 || partition.IsMetadata || damage is MissingSegments)
        {
            return false;
        }

        CopySearch search = await parts.Copies.Search(replica.Id, new LogPosition(Epoch.None, _start), trimmed, accepts: _ => false);
        return _witnesses.VoterThatDeleted(search) is { } voter && await parts.Files.Run(replica, () => DeleteAs(voter));
    }

    /// <summary>Follows a voter's trims and retention, which frees space and needs none. True if the damaged segment is gone.</summary>
    private bool DeleteAs(CopiesResponse voter)
    {
        Offset start = Compare(voter).Start;
        if (start <= _start || parts.Logs.IsRecoveryDue(partition))
        {
            return false;
        }

        _log.AdoptStart(start, WithProducersOf(voter));
        _log.DeleteSegmentsBeforeStart();
        replica.Missing = null; // it may be before the new start
        return _log.HasDeleted(damage);
    }
}

/// <summary>The components of a node that its repairs use.</summary>
public sealed record RepairParts(
    ReplicaEnvironment Env, ClusterView Cluster, ReplicaLogs Logs, QuarantinedFiles Files, CopyClient Copies, RepairWaits Waits);
