using LogBroker.Protocol;
using LogBroker.Raft;
using LogBroker.Storage;
using RecoveryDecision = LogBroker.Protocol.Peer.V1.RecoveryDecision;

namespace LogBroker.Cluster;

/// <summary>Applies the recovery decision on one surviving node before any replica runs (R47, R48). Safe to repeat after a crash.</summary>
/// <remarks>Rule numbers refer to docs/internals/replication.md.</remarks>
internal sealed class RecoveryWriter(
    LocalNode self, LogEnvironment logs, DataDirectory directory, SurvivingLogs surviving, RecoveryDecision decision)
{
    /// <summary>Records per batch: few enough to fit the smallest metadata segment, even with the largest voter sets.</summary>
    private const int BatchRecordsMax = 200;

    private readonly RecoveryMark _mark = new(new Epoch(decision.Epoch), decision.Id.ToId());
    private readonly ContinuedLog _continued = new(self, logs);

    /// <summary>Writes everything, and returns the member list with which the node continues.</summary>
    public ClusterMembers Write(ClusterMembers before)
    {
        SetOrphansAside();
        RecoveryDecision.Types.Partition[] continued = [.. decision.Partitions.Where(p => p.Source == self.Id.Value)];
        foreach (RecoveryDecision.Types.Partition empty in continued.Where(p => p.End == 0))
        {
            // Opening a log whose files were removed revokes its voting rights, so open it before StoreVotes grants them.
            surviving.WithLog(empty.Partition(), (_, _) => { });
        }

        StoreVotes();
        foreach (RecoveryDecision.Types.Partition partition in continued)
        {
            surviving.WithLog(partition.Partition(), (log, _) => ContinueLog(log, partition));
        }

        IEnumerable<ClusterNode> survivors = decision.Survivors.Select(s => new ClusterNode(new NodeId(s.NodeId), s.PeerAddress));
        ClusterMembers members = before with
        {
            Members = [.. before.Members.UnionBy(survivors, member => member.Node).OrderBy(member => member.Node.Value)],
            Version = RecoveredMetadata.EndOf(decision),
            Recovery = _mark,
            FencedAt = Epoch.None,
        };
        logs.StoreState(new StateBatch().Put(RecoveryMark.NodeKey, _mark.ToValue()), "recovery from a lost majority");
        MembersFile.Write(logs.Disk, directory, members);
        return members;
    }

    private static bool MayHaveLostEnd(RecoveryDecision.Types.Partition partition) =>
        partition is { LostMajority: true, HasAllCommitted: false };

    /// <summary>Moves aside partitions that the metadata does not know, or they would be mistaken for partitions added later.</summary>
    private void SetOrphansAside()
    {
        HashSet<PartitionId> recovered = [.. decision.Partitions.Select(p => p.Partition())];
        foreach ((PartitionDirectory found, PartitionId? id) in surviving.Directories)
        {
            if (id is not { } known || !(recovered.Contains(known) || decision.DeletedTopics.Contains(known.Topic.Value.ToBytes())))
            {
                RecoveryLog.Orphaned(self.Log, found.Path, directory.MoveAside(found, id, logs.State, _mark.Epoch));
            }
        }
    }

    /// <summary>
    /// Gives each replica a new directory id, and the chosen ones voting rights. Stores the epoch before its marker (R2).
    /// </summary>
    private void StoreVotes()
    {
        var batch = new StateBatch();
        foreach (RecoveryDecision.Types.Partition partition in decision.Partitions)
        {
            PartitionId id = partition.Partition();
            bool isVoter = partition.Voters.Contains(self.Id.Value);
            long changeId = isVoter && id != MetadataPartition.PartitionId ? decision.Change() : VoterSets.NoReassignment;
            ReplicaIdentityStore.Put(batch, id, new ReplicaIdentity(new DirectoryId(self.Settings.NewId()), isVoter, changeId));
            if (isVoter)
            {
                HardStateStore.Put(batch, id, new HardState(_mark.Epoch, NodeId.None, default));
                batch.Put(RecoveryMark.KeyOf(id), _mark.ToValue());
            }

            if (isVoter && MayHaveLostEnd(partition))
            {
                LostEnd.Put(batch, logs.State, id, EndLoss.Assumed, _mark.Epoch);
            }

            HardStateStore.LimitHighWatermark(batch, logs.State, id, new Offset(partition.End));
            if (partition.Diverging.Contains(self.Id.Value))
            {
                RestoredCluster.ForgetCommitted(logs.State, StateKey.OfPartition(id), batch);
            }
        }

        logs.StoreState(batch, "votes of recovered partitions");
    }

    private void ContinueLog(PartitionLog log, RecoveryDecision.Types.Partition partition)
    {
        _continued.DeleteBefore(log, new Offset(partition.DeletedBefore));
        bool hasMarker = log.Epochs.Last == _mark.Epoch;
        if (!hasMarker && log.Bounds.End.Value != partition.End)
        {
            throw new RecoveryException(
                $"{log.Directory} ends at offset {log.Bounds.End}, and ended at {partition.End} when the recovery began: stop all "
                + "survivors, delete their files recovery.request, and run `logbroker storage recover` again");
        }

        if (!hasMarker)
        {
            SurvivingLogs.ThrowIfError(
                log.AppendMarker(_mark.Epoch, self.WallClockMs, VoterSets.Of(partition.VoterIds(), decision.Change())));
        }

        if (log.Id == MetadataPartition.PartitionId)
        {
            int written = (int)(log.Bounds.End.Value - partition.End);
            foreach (MetadataRecord[] records in RecoveredMetadata.RecordsOf(decision, surviving.Metadata).Skip(written)
                .Chunk(BatchRecordsMax))
            {
                Append(log, records);
            }
        }
        else if (MayHaveLostEnd(partition))
        {
            SurvivingLogs.ThrowIfError(_continued.AbortOpenTransactions(log, surviving.NameOf(log.Id)));
        }

        if (partition.LostMajority)
        {
            RecoveryLog.TailLost(self.Log, surviving.NameOf(log.Id).ToString(), partition.End);
        }
    }

    private void Append(PartitionLog log, MetadataRecord[] records)
    {
        long nowMs = self.WallClockMs;
        using var builder = new BatchBuilder(Limits.BatchBytesDefault);
        Invariant.Require(records.All(record => builder.TryAppend(nowMs, OptionalBytes.Null, record.Write())));
        SurvivingLogs.ThrowIfError(log.Append([builder.Finish().ToArray()], _mark.Epoch, nowMs).Error);
    }
}
