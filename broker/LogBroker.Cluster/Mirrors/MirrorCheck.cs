using LogBroker.Protocol;

namespace LogBroker.Cluster;

/// <summary>
/// Admits only imports to a mirror topic, and no imports to other topics. It reads the node's metadata, because the replica's copy of the
/// configuration may be one poll older. Used only from the partition's loop.
/// </summary>
internal sealed class MirrorCheck(PartitionReplica replica, ClusterView cluster) : IAppendCheck
{
    /// <summary>Transaction markers pass, because they end transactions that were open when the topic became a mirror.</summary>
    public BrokerError? Validate(in ProduceEntry entry, Offset next) =>
        entry.Import is { IsRestore: true } ? null
        : entry.Import is { } import ? MirrorErrors.CheckSource(cluster, replica.Topic.Name, import.Source)
        : !replica.Topic.Config.IsMirror || new RecordBatch(entry.Buffer.Span).IsControl ? null
        : MirrorErrors.CheckWritable(cluster, replica.Topic.Name);

    /// <inheritdoc/>
    public void Begin()
    {
    }

    /// <inheritdoc/>
    public void OnAccepted(in ProduceEntry entry, in PendingAck ack)
    {
    }

    /// <inheritdoc/>
    public void Forget()
    {
    }
}
