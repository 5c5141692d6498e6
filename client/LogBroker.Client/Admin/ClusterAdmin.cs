namespace LogBroker.Client;

/// <summary>
/// Describes nodes, leaders, health and configuration, changes the nodes, and moves leaders and replicas; from
/// <see cref="LogBrokerClient.Cluster"/>. Thread-safe. All methods throw <see cref="LogBrokerException"/>.
/// </summary>
public sealed partial class ClusterAdmin
{
    private readonly ClusterCalls _calls;

    internal ClusterAdmin(ClusterCalls calls)
    {
        _calls = calls;
    }

    /// <summary>Returns the cluster's health as a one-sentence summary with details.</summary>
    public Task<ClusterStatus> GetStatusAsync(CancellationToken cancellationToken = default) => _calls.GetStatusAsync(cancellationToken);

    /// <summary>The nodes and, for the named topics, the leaders of their partitions. The result is never cached.</summary>
    public Task<ClusterMetadata> GetMetadataAsync(
        IReadOnlyCollection<string>? topics = null, CancellationToken cancellationToken = default) =>
        _calls.GetMetadataAsync(topics ?? [], cancellationToken);

    /// <summary>The effective configuration of the responding node, with the origin of each value.</summary>
    public Task<IReadOnlyList<NodeConfigEntry>> ListConfigAsync(CancellationToken cancellationToken = default) =>
        _calls.ListConfigAsync(cancellationToken);
}
