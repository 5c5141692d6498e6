using LogBroker.Protocol;
using LogBroker.Raft;
using LogBroker.Storage;
using ChosenLog = LogBroker.Protocol.Peer.V1.ChosenLog;

namespace LogBroker.Hosting;

/// <summary>
/// Applies the recovery of one partition to this node's closed replica (R59 in docs/internals/replication.md). The recovery's epoch is
/// stored last, and shows that it was applied; after a crash all steps are repeated. Stateless. Throws the disk's failures.
/// </summary>
internal sealed class RecoveredReplicas(LocalNode self, LogEnvironment logs, DataDirectory directory, List<IReplicaPlugin> plugins)
{
    private readonly ReplicaIdentities _identities = new(self, logs, directory);
    private readonly ReplicaLogs _replicaLogs = new(self, logs, directory);
    private readonly ContinuedLog _continued = new(self, logs);

    /// <summary>Returns null if the replica can be opened now, or else why not.</summary>
    /// <param name="partition">A partition for which <see cref="ReplicaLogs.IsRecoveryDue"/> is true.</param>
    /// <param name="known">The reason for which its last replica was closed, or null.</param>
    public CloseReason? Apply(PartitionInfo partition, CloseReason? known)
    {
        RecoveredEnd recovery = partition.Topic.LastRecoveryOf(partition.Index)!.Value;
        ClosedLog closed = _replicaLogs.Of(partition);
        bool isChosen = recovery.Source!.Replica == new BootstrapVoter(self.Id, self.ReplicaDirectory);
        ChosenLog chosen = StoredChosenLog.Load(logs.State, partition.Id, recovery.Position.Epoch);
        if (isChosen && chosen.Lost is not null && TryEmpty(partition, chosen) is { } failure)
        {
            return failure;
        }

        LogOpening opening = closed.Open(closed.Options with { OnCorruptEntry = CorruptEntryPolicy.TruncateOnlyLastSegment });
        LogBounds? bounds = opening.Log?.Bounds;
        opening.Log?.Dispose();
        if (opening.CloseReason is ResourceShortage)
        {
            return opening.CloseReason;
        }

        bool isIntact = bounds is not null && known is null && chosen.Lost is null;
        LogPosition? end = bounds?.Appended ?? closed.TryReadTail()?.End;
        Epoch last = (end ?? LogPosition.Zero).Epoch;
        if (isChosen && last <= recovery.Position.Epoch)
        {
            Offset intactEnd = (chosen.Lost is null ? bounds?.End : null) ?? closed.FindIntactPrefix().End.Offset;
            if (Offset.Max(intactEnd, new Offset(chosen.DeletedBefore)) >= recovery.Position.Offset)
            {
                return Continue(partition, recovery, chosen, isIntact);
            }

            // It has less than it was chosen for. A read error may pass; otherwise the operator must decide again.
            if (isIntact)
            {
                Fence(partition, recovery, keepsLog: true, new StateBatch()); // its plan stays, for the trim in it
            }

            return opening.CloseReason ?? known
                ?? (isIntact ? null : new LogDamage(closed.Directory, 0, $"it has new damage at offset {intactEnd}"));
        }

        if (end is null)
        {
            return opening.CloseReason; // the log may be from before the recovery or from after it
        }

        if (last >= recovery.Position.Epoch)
        {
            return known; // the log is from after the recovery, and only its state was lost
        }

        var batch = new StateBatch();
        StoredChosenLog.Delete(batch, partition.Id);
        Fence(partition, recovery, keepsLog: isIntact && IsPrefix(bounds!, recovery), batch);
        return null;
    }

    /// <summary>Empties the batches that the plan has given up (R70). Returns new damage, which needs another decision.</summary>
    private LogDamage? TryEmpty(PartitionInfo partition, ChosenLog chosen)
    {
        _identities.RevokeVotes([partition]);
        LostBatches lost = LostBatchesCodec.Read(chosen.Lost);
        try
        {
            // Without a checkpoint, an earlier attempt has got past this step.
            _replicaLogs.Of(partition).AsDamagedLog()?.Empty(
                lost, new Offset(chosen.End), _ => _replicaLogs.ForgetTransactions(partition.Id, new StateBatch()));
        }
        catch (DiskReadException e)
        {
            return new LogDamage(e.Path, 0, e.Message);
        }

        HostingLog.Emptied(self.Log, partition.Name, lost);
        return null;
    }

    /// <summary>True if the chosen log has all that this one has.</summary>
    private static bool IsPrefix(LogBounds bounds, RecoveredEnd recovery) => bounds.Appended == LogPosition.Zero
        || (bounds.Appended.Epoch == recovery.Source!.LastEpoch
            && bounds.End <= recovery.Position.Offset
            && bounds.LogStart == recovery.Source.Start);

    /// <summary>Appends the marker that makes this replica the only voter, and keeps what was deleted or aborted so (R63).</summary>
    private CloseReason? Continue(PartitionInfo partition, RecoveredEnd recovery, ChosenLog chosen, bool isIntact)
    {
        _identities.RevokeVotes([partition]);
        ClosedLog closed = _replicaLogs.Of(partition);
        LogOpening opening = isIntact ? closed.Open(closed.Options) : _replicaLogs.KeepIntactPrefix(partition);
        using PartitionLog? log = opening.Log;
        if (log is null)
        {
            return opening.CloseReason;
        }

        Epoch epoch = recovery.Position.Epoch;
        long reassignmentId = recovery.Source!.ReassignmentId;
        log.MayUseHeadroom = true;
        _continued.DeleteBefore(log, new Offset(chosen.DeletedBefore));
        BrokerError? error =
            log.Epochs.Last < epoch ? log.AppendMarker(epoch, self.WallClockMs, VoterSets.Of([self.Id], reassignmentId)) : null;
        var batch = new StateBatch();
        if (error is null && !chosen.HasAllCommitted)
        {
            LostEnd.Put(batch, logs.State, partition.Id, EndLoss.Assumed, epoch);
            error = _continued.AbortOpenTransactions(log, partition.Name);
        }

        if (error is not null)
        {
            return new ResourceShortage(log.Directory, error.Message);
        }

        log.Close();
        ReplicaIdentityStore.Put(batch, partition.Id, _identities.NewIdentity(reassignmentId) with { HasVotingRights = true });
        StoredChosenLog.Delete(batch, partition.Id);
        HardStateStore.LimitHighWatermark(batch, logs.State, partition.Id, recovery.Position.Offset);
        StoreEpoch(batch, partition.Id, epoch);
        HostingLog.RecoveredHere(self.Log, partition.Name.ToString(), recovery.Position.Offset.Value);
        return null;
    }

    private void Fence(PartitionInfo partition, RecoveredEnd recovery, bool keepsLog, StateBatch batch)
    {
        _identities.RevokeVotes([partition]);
        if (keepsLog)
        {
            _replicaLogs.ForgetCommitted(partition.Id);
        }
        else
        {
            Invariant.Require(_replicaLogs.IsRecoveryDue(partition)); // R59: only a log from before the recovery is set aside
            foreach (IReplicaPlugin plugin in plugins)
            {
                plugin.OnDeleted(partition.Id);
            }

            string kept = directory.MoveReplicaAside(partition.Topic.Name, partition.Id, logs.State, recovery.Position.Epoch);
            HostingLog.ReplicaFenced(self.Log, partition.Name.ToString(), recovery.Source!.Replica.Node.Value, kept);
            directory.CreatePartition(partition.Topic.Name, partition.Topic.Id, partition.Index);
        }

        StoreEpoch(batch, partition.Id, recovery.Position.Epoch);
    }

    private void StoreEpoch(StateBatch batch, PartitionId id, Epoch epoch)
    {
        HardStateStore.Put(batch, id, new HardState(epoch, NodeId.None, default));
        logs.StoreState(batch, "epoch of a recovered partition");
    }
}
