using LogBroker.Protocol;

namespace LogBroker.Simulator;

/// <summary>The offsets of a partition of jobs that only the archive has when the disks are copied.</summary>
internal sealed record ArchivedJobs(TopicPartition Name, PartitionId Id, Offset From, Offset Until)
{
    /// <summary>Takes the replicas of nodes that have stopped, so that no start moves any more.</summary>
    public static ArchivedJobs[] Of(IEnumerable<PartitionReplica> replicas, StoredRecords stored) =>
    [
        .. replicas.Where(replica => replica.Name.Topic == QueueMix.Jobs).GroupBy(
            replica => (replica.Name, replica.Id),
            replica => replica.Log.Bounds.LogStart,
            (partition, starts) => new ArchivedJobs(partition.Name, partition.Id, stored.StartOf(partition.Id), starts.Max())),
    ];

    /// <summary>Those of them that retention has deleted since.</summary>
    public ArchivedJobs Deleted(StoredRecords stored) => this with { Until = Offset.Min(Until, stored.StartOf(Id)) };

    public bool Include(TopicPartition partition, Offset offset) => partition == Name && offset >= From && offset < Until;
}
