using LogBroker.Protocol;
using RecoveryDecision = LogBroker.Protocol.Peer.V1.RecoveryDecision;
using RecoveryReport = LogBroker.Protocol.Peer.V1.RecoveryReport;
using Replica = LogBroker.Protocol.Peer.V1.RecoveryReport.Types.Replica;
using StoredRecords = LogBroker.Protocol.Peer.V1.StoredRecords;

namespace LogBroker.Cluster;

/// <summary>Plans a recovery from a lost majority: picks each partition's log and voters from the survivors' reports (R46).</summary>
/// <remarks>Rule numbers refer to docs/internals/replication.md and docs/internals/archive.md.</remarks>
internal static class RecoveryPlanner
{
    /// <summary>More elections than the lost nodes can have held without any survivor noticing.</summary>
    public const int EpochGap = 10_000;

    public static RecoveryDecision Decide(IReadOnlyDictionary<int, RecoveryReport> reports, Func<NodeId, string> addressOf, Guid id)
    {
        // The most advanced replica of each partition comes first.
        ILookup<PartitionId, Copy> replicas = reports
            .SelectMany(r => r.Value.Partitions.Where(p => p.Replica is not null).Select(p => new Copy(p.Partition(), r.Key, p.Replica)))
            .OrderByDescending(copy => (copy.Replica.Epoch, copy.Replica.End, copy.Replica.HasVote, -copy.Node))
            .ToLookup(copy => copy.Partition);
        int metadataSource = replicas[MetadataPartition.PartitionId].First().Node;
        RecoveryReport metadata = reports[metadataSource];
        var decision = new RecoveryDecision
        {
            Id = id.ToBytes(),

            // A node that is now lost may have applied a decision for a replaced request.
            Epoch = reports.Values.Max(r => r.Epoch) + (EpochGap * (1 + reports.Values.Max(r => r.Request.Replaced))),
            Survivors =
            {
                reports.Select(r => new RecoveryDecision.Types.Survivor
                {
                    NodeId = r.Key,
                    RequestId = r.Value.Request.Id,
                    PeerAddress = addressOf(new NodeId(r.Key)),
                }),
            },
            Partitions =
            {
                metadata.Partitions.Where(p => p.IsKnown)
                    .OrderBy(p => p.Partition() != MetadataPartition.PartitionId)
                    .Select(p => Decide(p, [.. replicas[p.Partition()]], metadataSource)),
            },
            DeletedTopics = { metadata.DeletedTopics.Intersect(replicas.Select(copy => copy.Key.Topic.Value.ToBytes())) },
        };
        KeepDeletions(decision, reports.Values);
        if (decision.Partitions.Any(partition => partition.Stored is not null))
        {
            decision.StoreId = metadata.StoreId;
        }

        return decision;
    }

    /// <summary>True if the store has records that a replica lacks, and the replica is of no other history (A21).</summary>
    public static bool ContinuesFromStore(StoredRecords stored, Replica replica)
    {
        var storedEnd = new LogPosition(new Epoch(stored.Epoch), new Offset(stored.End));
        var replicaEnd = new LogPosition(new Epoch(replica.Epoch), new Offset(replica.End));
        return !replica.ContradictsStore && StoredLog.IsAhead(storedEnd, replicaEnd);
    }

    /// <param name="known">The partition, as the node with the most advanced metadata has reported it.</param>
    /// <param name="replicas">Its surviving replicas, the most advanced first.</param>
    /// <param name="metadataSource">That node.</param>
    private static RecoveryDecision.Types.Partition Decide(RecoveryReport.Types.Partition known, Copy[] replicas, int metadataSource)
    {
        (PartitionId partition, int source, Replica best) =
            replicas.FirstOrDefault(new Copy(known.Partition(), metadataSource, new Replica()));
        int[] withVote = [.. replicas.Where(copy => copy.Replica.HasVote).Select(copy => copy.Node)];
        bool lostMajority = !OfflineRecovery.AreMajority(withVote, best.Voters, best.NextVoters);
        if (known.Stored is { } stored && ContinuesFromStore(stored, best))
        {
            // A store whose records were all deleted has no epoch.
            int epoch = stored.Epoch > 0 ? stored.Epoch : Math.Max(1, best.Epoch);
            return new RecoveryDecision.Types.Partition
            {
                TopicId = known.TopicId,
                Index = known.Index,
                Source = metadataSource,
                End = stored.End,
                Voters = { metadataSource },
                LostMajority = true,
                Diverging = { replicas.Select(copy => copy.Node) },
                Stored = new StoredRecords(stored) { Epoch = epoch },
            };
        }

        // With durability=memory, a replica of another epoch may be reset and lose its vote (R23), which could leave no majority.
        IEnumerable<int> mayLoseVote =
            replicas.Where(copy => copy.Replica.CommitsBeforeFsync && copy.Replica.Epoch != best.Epoch).Select(copy => copy.Node);
        IEnumerable<int> voters = best.Voters.Union(best.NextVoters).Intersect(withVote).Except(mayLoseVote);
        return new RecoveryDecision.Types.Partition
        {
            TopicId = partition.Topic.Value.ToBytes(),
            Index = partition.Index,
            Source = source,
            End = best.End,
            Voters = { voters.Take(VoterSets.NodesMax - 1).Union([source]) },
            LostMajority = lostMajority,
            HasAllCommitted = RecoveryRules.HaveAllCommitted(withVote, best.Voters, best.NextVoters),
            Diverging = { replicas.Where(copy => lostMajority && copy.Replica.Epoch != best.Epoch).Select(copy => copy.Node) },
        };
    }

    /// <summary>Keeps each partition's deletions (R63). The metadata log may start only at a snapshot of its own (R51).</summary>
    private static void KeepDeletions(RecoveryDecision decision, IEnumerable<RecoveryReport> reports)
    {
        ILookup<PartitionId, RecoveryReport.Types.Partition> reported = reports.SelectMany(r => r.Partitions).ToLookup(p => p.Partition());
        foreach (RecoveryDecision.Types.Partition partition in decision.Partitions.Skip(1))
        {
            IEnumerable<RecoveryReport.Types.Partition> entries = reported[partition.Partition()];
            IEnumerable<ReportedDeletion> deletions = entries.Select(entry => entry.Replica).OfType<Replica>()
                .Select(each => new ReportedDeletion(Math.Max(each.Epoch, each.KnownEpoch), each.DeletedBefore, each.Unapplied));
            long deleted = RecoveryRules.DeletedBefore(deletions, entries.Max(entry => entry.RecoveryEpoch));
            if (partition.Stored is null)
            {
                partition.End = Math.Max(partition.End, deleted);
            }

            partition.DeletedBefore = Math.Min(deleted, partition.End);
        }
    }

    private readonly record struct Copy(PartitionId Partition, int Node, Replica Replica);
}
