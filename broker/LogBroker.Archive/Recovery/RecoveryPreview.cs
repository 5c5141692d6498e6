using LogBroker.Protocol;
using LogBroker.Storage;

namespace LogBroker.Archive;

/// <summary>The effect of a recovery on one partition, as far as one survivor's directory shows it.</summary>
public enum RecoveryOutlook
{
    /// <summary>A majority of its voters survives: nothing is lost.</summary>
    Complete,

    /// <summary>It continues from the most advanced surviving replica; later records are lost.</summary>
    TailAtRisk,

    /// <summary>No survivor has a replica: it continues empty.</summary>
    Empty,

    /// <summary>The partition has files here, but is not in this node's metadata. The files are kept.</summary>
    Unknown,

    /// <summary>The archive's store has more than this survivor: it continues from there, unless another survivor has more.</summary>
    FromArchive,
}

/// <summary>One partition of a <see cref="RecoveryPreview"/>.</summary>
/// <param name="Name">Topic and index; for an unknown one, the name of the topic's directory.</param>
/// <param name="Voters">Its voters before the recovery.</param>
/// <param name="End">The position at which its log ends here; null without a replica.</param>
/// <param name="LastTimestampMs">The timestamp of its last batch here, or -1.</param>
/// <param name="Outlook">The expected effect of the recovery.</param>
public sealed record PartitionPreview(
    TopicPartition Name, IReadOnlyList<NodeId> Voters, LogPosition? End, long LastTimestampMs, RecoveryOutlook Outlook)
{
    /// <summary>True if its topic has <c>remote.storage.enable=true</c>.</summary>
    public bool IsArchived { get; init; }

    /// <summary>The offset after its last record in the archive's store; null if that has none, or was not read.</summary>
    public Offset? StoredEnd { get; init; }
}

/// <summary>The plan that <c>logbroker storage recover</c> shows.</summary>
/// <param name="Node">The node that owns the data directory.</param>
/// <param name="Survivors">The nodes that take part, in order of id.</param>
/// <param name="Partitions">The metadata partition first, then by name.</param>
public sealed record RecoveryPreview(NodeId Node, IReadOnlyList<NodeId> Survivors, IReadOnlyList<PartitionPreview> Partitions)
{
    internal ClusterId Cluster { get; init; }

    /// <summary>The metadata that the node's log has.</summary>
    internal MetadataState Metadata { get; init; } = null!;

    /// <summary>Adds what the archive's store has. Changes nothing.</summary>
    public async Task<Result<RecoveryPreview>> WithStore(IObjectStore store, CancellationToken cancellation)
    {
        Result<Dictionary<TopicPartition, LogPosition>> ends = await new StorePreview(store, Cluster, cancellation).FindEnds(Metadata);
        return ends.IsOk ? this with { Partitions = [.. Partitions.Select(WithStoredEnd)] } : ends.Error;

        PartitionPreview WithStoredEnd(PartitionPreview partition)
        {
            if (!ends.Value.TryGetValue(partition.Name, out LogPosition end))
            {
                return partition;
            }

            bool isAhead = partition.Outlook != RecoveryOutlook.Complete && StoredLog.IsAhead(end, partition.End ?? default);
            return partition with { StoredEnd = end.Offset, Outlook = isAhead ? RecoveryOutlook.FromArchive : partition.Outlook };
        }
    }
}
