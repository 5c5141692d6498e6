using LogBroker.Protocol;

namespace LogBroker.Cluster;

/// <summary>
/// Admits only imports to a mirror topic, and no imports to other topics. It reads the node's metadata, because the replica's copy of the
/// configuration may be one poll older. Used only from the partition's loop.
/// </summary>
internal sealed class MirrorCheck(PartitionReplica replica, ClusterView cluster) : IAppendCheck
{
    /// <summary>Transaction markers pass, because they end transactions that were open when the topic became a mirror.</summary>
    public BrokerError? Validate(in ProduceEntry entry, Offset next)
    {
        if (entry.Import is { IsRestore: true })
        {
            return null;
        }

        if (entry.Import is { } import)
        {
            return MirrorErrors.CheckSource(cluster, replica.Topic.Name, import.Source);
        }

        if (!replica.LatestTopic.Config.IsMirror || new RecordBatch(entry.Buffer.Span).IsControl)
        {
            return null;
        }

        return MirrorErrors.CheckWritable(cluster, replica.Topic.Name);
    }

    public void Begin()
    {
    }

    public void OnAccepted(in ProduceEntry entry, in PendingAck ack)
    {
    }

    public void Forget()
    {
    }
}
