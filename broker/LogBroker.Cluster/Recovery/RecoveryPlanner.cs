using LogBroker.Protocol;
using RecoveryDecision = LogBroker.Protocol.Peer.V1.RecoveryDecision;
using RecoveryReport = LogBroker.Protocol.Peer.V1.RecoveryReport;
using Replica = LogBroker.Protocol.Peer.V1.RecoveryReport.Types.Replica;

namespace LogBroker.Cluster;

/// <summary>Plans a recovery from a lost majority: picks each partition's log and voters from the survivors' reports (R46).</summary>
/// <remarks>Rule numbers refer to docs/internals/replication.md.</remarks>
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
        return new RecoveryDecision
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
                    .Select(p => Decide([.. replicas[p.Partition()].DefaultIfEmpty(new(p.Partition(), metadataSource, new Replica()))])),
            },
            DeletedTopics = { metadata.DeletedTopics.Intersect(replicas.Select(copy => copy.Key.Topic.Value.ToBytes())) },
        };
    }

    /// <summary>True if these nodes are a majority of each voter set, so that one of them has every committed record.</summary>
    public static bool AreMajority<T>(IReadOnlyCollection<T> nodes, IReadOnlyCollection<T> voters, IReadOnlyCollection<T> nextVoters) =>
        2 * voters.Count(nodes.Contains) > voters.Count
        && (nextVoters.Count == 0 || 2 * nextVoters.Count(nodes.Contains) > nextVoters.Count);

    private static RecoveryDecision.Types.Partition Decide(Copy[] replicas)
    {
        (PartitionId partition, int source, Replica best) = replicas[0];
        int[] withVote = [.. replicas.Where(copy => copy.Replica.HasVote).Select(copy => copy.Node)];
        bool lostMajority = !AreMajority(withVote, best.Voters, best.NextVoters);
        return new RecoveryDecision.Types.Partition
        {
            TopicId = partition.Topic.Value.ToBytes(),
            Index = partition.Index,
            Source = source,
            End = best.End,
            Voters = { best.Voters.Union(best.NextVoters).Intersect(withVote).Take(VoterLists.NodesMax - 1).Union([source]) },
            LostMajority = lostMajority,
            Diverging = { replicas.Where(copy => lostMajority && copy.Replica.Epoch != best.Epoch).Select(copy => copy.Node) },
        };
    }

    private readonly record struct Copy(PartitionId Partition, int Node, Replica Replica);
}
