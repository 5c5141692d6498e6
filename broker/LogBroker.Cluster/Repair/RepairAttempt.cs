using LogBroker.Protocol;
using LogBroker.Protocol.Peer.V1;
using LogBroker.Raft;
using LogBroker.Storage;

namespace LogBroker.Cluster;

/// <summary>
/// One attempt to repair a quarantined replica. It takes copies of the damaged batches from any replica. Without a copy, it deletes only
/// on the evidence that R21, R57 and R66 in docs/internals/replication.md name, and otherwise waits. Throws the disk's failures.
/// </summary>
/// <param name="parts">The node.</param>
/// <param name="replica">The replica.</param>
/// <param name="partition">Its partition.</param>
/// <param name="others">What the reachable nodes have just reported of their replicas.</param>
internal sealed class RepairAttempt(RepairParts parts, QuarantinedReplica replica, PartitionInfo partition, ReportedReplica[] others)
{
    /// <summary>A read error counts as passing for this long, even if another replica could replace the file.</summary>
    private const int ReadErrorMs = 10_000;

    /// <summary>While no copy is found, the segment is read again this often, because the fault may have been a passing one.</summary>
    private const int RereadMs = 30_000;

    private readonly LogDamage _damage = replica.Hosted.Damage!;
    private readonly ClosedLog _log = parts.Logs.Of(partition);
    private readonly NodeId[] _sources = parts.Copies.SourcesAmong(partition, others);

    // Loaded once, on the thread of the scans, because the state store may be closed at any other time.
    private Epoch? _storedEpoch;
    private Offset _highWatermark;
    private LogEpochs _epochs = LogEpochs.None;

    private ReplicaEnvironment Env => parts.Env;

    private string Name => partition.Name.ToString();

    /// <summary>Returns true if the log may be opened again.</summary>
    public async Task<bool> Run()
    {
        await parts.Files.Run(replica, LoadState);
        if (await parts.Files.Run(replica, () => _damage.IsUnreadable ? _log.CanRead(_damage.File) : _log.HasDeleted(_damage)))
        {
            return true;
        }

        if (_damage.MissingBefore is { } first && await parts.Files.Run(replica, () => TryStartAt(first)))
        {
            return true;
        }

        if (_damage.IsUnreadable && Env.Self.MonotonicMs - replica.SinceMs < ReadErrorMs)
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
                RepairLog.Repaired(Env.Self.Log, Name, _damage.File, repair.CopiedBatches);
                return true;
            }
        }

        replica.Missing = search.Wanted;
        return await TryAdoptStart(search) || await TryTruncate(search) || await TryRefetchFromLeaderWithoutCopy(search);
    }

    private void LoadState()
    {
        _storedEpoch = parts.Logs.StoredEpochOf(replica.Id);
        _highWatermark = HardStateStore.LoadHighWatermark(Env.Logs.State, replica.Id);
        _epochs = _log.LoadEpochs();
    }

    private Task<CopySearch> Probe(LogPosition wanted) => parts.Copies.Search(replica.Id, wanted, _sources, accepts: _ => true);

    private Task<SegmentRepair?> Begin(Offset? truncateAt) =>
        parts.Files.Run(replica, () => parts.Logs.IsRecoveryDue(partition) ? null : _log.BeginRepair(_damage, _storedEpoch, truncateAt));

    /// <summary>Returns null once the segment is replaced, or else the search that found no copy.</summary>
    private async Task<CopySearch?> Rewrite(SegmentRepair repair)
    {
        bool isInstalling = false;
        try
        {
            Offset superseded = Offset.Zero;
            while (!repair.IsComplete)
            {
                await parts.Files.Run(replica, () => repair.Advance());
                if (repair.Wanted is { } wanted)
                {
                    CopySearch search = await parts.Copies.Search(replica.Id, wanted, _sources, repair.TryTakeCopies);
                    if (search.Found is not { } found)
                    {
                        return search;
                    }

                    superseded = Offset.Max(superseded, new Offset(found.SupersededUpto));
                }
            }

            Invariant.Require(!repair.Truncates || repair.End >= _highWatermark);
            isInstalling = true;
            await parts.Files.Run(replica, () => repair.Install(ChangesOfState(repair), superseded));
            return null;
        }
        finally
        {
            if (!isInstalling)
            {
                await parts.Files.Run(replica, repair.Discard);
            }
        }
    }

    /// <summary>R65: the index forgets the aborts that compaction has passed, and would show a copy of one as committed.</summary>
    private StateBatch ChangesOfState(SegmentRepair repair)
    {
        var batch = new StateBatch();
        var index = new StoredTransactionIndex(Env.Logs.State, replica.Id);
        if (repair.UndoesCompaction && index.Load() is not null)
        {
            index.Delete(batch);
        }

        return batch;
    }

    /// <summary>Accepts a log's first segment as its start, if a voter starts there too or no replica has earlier records (R57).</summary>
    private bool TryStartAt(Offset first)
    {
        if (others.Any(other => other.CanVote && other.State.Start >= first.Value))
        {
            return _log.TryStartAt(first);
        }

        HashSet<NodeId> lacking =
            [.. others.Where(other => other.State.Start >= first.Value || other is { IsDamaged: false, State.End: 0 }).Select(o => o.Node)];
        bool areReplicasKnown = partition.IsMetadata || parts.Cluster.NotReady is null;
        if (!areReplicasKnown || !parts.Copies.OtherReplicasOf(partition).All(lacking.Contains)
            || !parts.Logs.IsUsableWithoutStart(partition) || !_log.TryStartAt(first))
        {
            return false;
        }

        ControlLog.StartLost(Env.Self.Log, Name, first.Value);
        return true;
    }

    /// <summary>R66: a voter has deleted the batch, so the replica deletes it too, and keeps its vote.</summary>
    private async Task<bool> TryAdoptStart(CopySearch search)
    {
        CopiesResponse? voter = search.Refusals.Values
            .Where(response => response.HasVote && response.Start > search.Wanted.Offset.Value && IsOfSameRecovery(response.Epoch))
            .MaxBy(response => response.Start);
        return voter is not null && await parts.Files.Run(replica, () => TryAdoptStart(voter, search.Wanted.Offset));
    }

    /// <summary>The record before the voter's first batch may have an epoch that this log has, although its start does not.</summary>
    private bool TryAdoptStart(CopiesResponse voter, Offset damaged)
    {
        StateBatch batch = WithProducersOf(voter);
        if (_log.TryAdoptStart(new LogPosition(new Epoch(voter.StartEpoch), new Offset(voter.Start)), _highWatermark, damaged, batch))
        {
            return true;
        }

        return EpochRow.TryRead(voter.FirstBatchMarker.Span, out EpochRow first) == BatchFault.None
            && (_log.TryAdoptStart(first.Position, _highWatermark, damaged, batch) || TryReset(first, batch));
    }

    private bool TryReset(EpochRow start, StateBatch batch)
    {
        if (_storedEpoch < start.Epoch)
        {
            HardStateStore.Put(batch, replica.Id, new HardState(start.Epoch, NodeId.None, default));
        }

        return _log.TryResetTo(start, _highWatermark, batch);
    }

    /// <summary>The voter's producer snapshot takes the place of the deleted records, unless this replica's own covers them.</summary>
    private StateBatch WithProducersOf(CopiesResponse voter)
    {
        var batch = new StateBatch();
        byte[] key = StateKey.Of(replica.Id, StateKind.ProducerSnapshot);
        bool hasOwn = Env.Logs.State.Get(key) is { } own && ProducerSnapshot.UpToOf(own).Value >= voter.Start;
        return hasOwn || voter.ProducerSnapshot.IsEmpty ? batch : batch.Put(key, voter.ProducerSnapshot.ToByteArray());
    }

    /// <summary>R66: the batch was never committed, so the replica keeps its vote.</summary>
    private async Task<bool> TryTruncate(CopySearch search)
    {
        Offset offset = search.Wanted.Offset;
        if (offset < _highWatermark || partition.Topic.Config.Durability == TopicDurability.Memory)
        {
            return false;
        }

        // A leader may commit without its own disk, so a voter could get the batch between its response and the leader's power cut.
        bool isUncommitted = LeadersRefusal(search) is { LacksBatch: true }
            || search.Refusals.Values.Any(other => other.LacksBatch && other.HighWatermark > offset.Value && IsOfSameRecovery(other.Epoch))
            || (AllOtherVotersLack(search) && AllOtherVotersLack(await Probe(search.Wanted)));
        if (!isUncommitted || await Begin(truncateAt: offset) is not { } repair || await Rewrite(repair) is not null)
        {
            return false;
        }

        RepairLog.Truncated(Env.Self.Log, Name, offset.Value);
        return true;
    }

    /// <summary>False if the voters have changed since the batch, because earlier ones may have committed it.</summary>
    private bool AllOtherVotersLack(CopySearch search)
    {
        EpochRow[] markers = [.. _epochs.Markers.Where(marker => marker.Epoch >= search.Wanted.Epoch)];
        VoterLists sets = partition.VoterSetsOf(markers.FirstOrDefault().Lists);
        bool Lacks(NodeId node) =>
            search.Refusals.GetValueOrDefault(node) is { HasVote: true, LacksBatch: true } response && IsOfSameRecovery(response.Epoch);

        return markers.All(marker => marker.Lists == markers[0].Lists)
            && !sets.IsOnly(Env.Self.Id)
            && sets.All.Where(node => node != Env.Self.Id).All(Lacks);
    }

    /// <summary>The response of the confirmed leader, if that still led the same epoch when it responded.</summary>
    private CopiesResponse? LeadersRefusal(CopySearch search) =>
        ConfirmedLeader() is { } leader && search.Refusals.GetValueOrDefault(leader.Node) is { IsLeader: true } response
            && response.Epoch == leader.State.Epoch ? response : null;

    /// <summary>R66: a leader that has the batch but cannot read it does not count, because the refetch would stop there.</summary>
    private async Task<bool> TryRefetchFromLeaderWithoutCopy(CopySearch search)
    {
        string why = parts.Copies.Explain(partition, search);
        if (LeadersRefusal(search) is { } refusal && (refusal.LacksBatch || refusal.Start > search.Wanted.Offset.Value))
        {
            return await TryRefetch(why);
        }

        parts.Waits.Begin(replica.Hosted, partition.Name, why);
        return false;
    }

    /// <summary>R21: gives up the vote and everything from the damage on, once a leader has all committed records.</summary>
    private async Task<bool> TryRefetch(string whyWaiting)
    {
        if (ConfirmedLeader() is not { } leader)
        {
            parts.Waits.Begin(replica.Hosted, partition.Name, whyWaiting);
            return false;
        }

        await parts.Files.Run(replica, () =>
        {
            ControlLog.Healing(Env.Self.Log, Name, _damage.ToString());
            parts.Logs.PrepareRefetch(partition, new Offset(leader.State.HighWatermark));
        });
        return true;
    }

    private ReportedReplica? ConfirmedLeader() =>
        Array.Find(others, other => other.State.IsConfirmedLeader && IsOfSameRecovery(other.State.Epoch));

    /// <summary>False for a replica from before the last recovery, or from one that this node does not know yet (R59).</summary>
    private bool IsOfSameRecovery(int epoch)
    {
        int own = _storedEpoch?.Value ?? 0;
        int known = Math.Max(own, ReplicaRecovery.RecordedEpochOf(Env.Peers, partition.Topic, partition.Index).Value);
        int recovered = partition.Topic.LastRecoveryOf(partition.Index)?.Position.Epoch.Value ?? 0;
        return epoch >= recovered && epoch - known <= RaftCore.EpochJumpMax;
    }
}

/// <summary>The components of a node that its repairs use.</summary>
internal sealed record RepairParts(
    ReplicaEnvironment Env, ClusterView Cluster, ReplicaLogs Logs, QuarantinedFiles Files, CopyClient Copies, RepairWaits Waits);
