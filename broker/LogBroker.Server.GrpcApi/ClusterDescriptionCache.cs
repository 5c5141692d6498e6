using LogBroker.Cluster;
using LogBroker.Metadata;
using LogBroker.Protocol;

namespace LogBroker.Server.GrpcApi;

/// <summary>
/// Caches the cluster description for 100 ms: after a failover all clients request metadata together, and a description visits every
/// partition. Use it only for data that seldom changes: registered nodes and replica assignments. Thread-safe.
/// </summary>
internal sealed class ClusterDescriptionCache(IBroker broker, TimeProvider time)
{
    private static readonly TimeSpan AgeMax = TimeSpan.FromMilliseconds(100);

    private Entry? _entry;

    /// <summary>The cluster description, at most 100 ms old.</summary>
    public ClusterDescription Get() => Current().Cluster;

    /// <summary>The voters of a partition, the preferred leader first; empty when there is no such partition.</summary>
    public IReadOnlyList<NodeId> Replicas(TopicPartition partition)
    {
        var entry = Current();
        if (entry.Replicas.TryGetValue(partition, out var replicas))
        {
            return replicas;
        }

        // The topic may be newer than the description.
        return Refresh().Replicas.TryGetValue(partition, out replicas) ? replicas : [];
    }

    private Entry Current()
    {
        var entry = Volatile.Read(ref _entry);
        return entry is not null && time.GetElapsedTime(entry.MadeAt) <= AgeMax ? entry : Refresh();
    }

    private Entry Refresh()
    {
        var cluster = broker.DescribeCluster();
        var replicas = cluster.Partitions.ToDictionary(p => p.Name, p => p.Replicas);
        var entry = new Entry(time.GetTimestamp(), cluster, replicas); // timed afterwards, or a slow one would never be used twice
        Volatile.Write(ref _entry, entry);
        return entry;
    }

    private sealed record Entry(
        long MadeAt, ClusterDescription Cluster, Dictionary<TopicPartition, IReadOnlyList<NodeId>> Replicas);
}
