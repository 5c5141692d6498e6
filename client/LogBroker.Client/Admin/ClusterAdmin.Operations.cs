namespace LogBroker.Client;

/// <summary>Lists nodes and partitions, and moves leaders.</summary>
public sealed partial class ClusterAdmin
{
    /// <summary>The servers of <see cref="LogBrokerClientOptions.Servers"/>, each as <c>host:port</c>.</summary>
    public IReadOnlyList<string> Servers => _calls.Servers;

    /// <summary>Returns the cluster's health as one server sees it, without retries.</summary>
    /// <param name="server">The server, as <c>host:port</c>.</param>
    /// <param name="cancellationToken">Ends the wait.</param>
    public Task<ClusterStatus> GetStatusAsync(string server, CancellationToken cancellationToken = default)
    {
        ArgumentNullException.ThrowIfNull(server);
        return _calls.GetStatusAsync(server, cancellationToken);
    }

    /// <summary>All nodes of the cluster as one node sees them.</summary>
    /// <param name="server">The server to query, without retries, as <c>host:port</c>; null for any reachable one.</param>
    /// <param name="cancellationToken">Ends the wait.</param>
    public Task<ClusterNodes> ListNodesAsync(string? server = null, CancellationToken cancellationToken = default) =>
        _calls.ListNodesAsync(server, cancellationToken);

    /// <summary>
    /// Lists partitions as one node sees them. Only a partition's leader knows the progress of its replicas: to get it for all partitions,
    /// query every node and use the leaders' responses.
    /// </summary>
    /// <param name="topic">The topic; null for all, including internal ones.</param>
    /// <param name="server">The server to query, without retries, as <c>host:port</c>; null for any reachable one.</param>
    /// <param name="cancellationToken">Ends the wait.</param>
    public Task<IReadOnlyList<ClusterPartition>> ListPartitionsAsync(
        string? topic = null, string? server = null, CancellationToken cancellationToken = default)
    {
        if (topic is not null)
        {
            Check.Topic(topic);
        }

        return _calls.ListPartitionsAsync(topic, server, cancellationToken);
    }

    /// <summary>
    /// Transfers the leadership of a partition to another of its replicas and returns the new leader. The client finds the current leader
    /// automatically, even if it changes during the call.
    /// </summary>
    /// <param name="topic">The topic.</param>
    /// <param name="partition">The partition.</param>
    /// <param name="toNodeId">The new leader; 0 for the preferred leader.</param>
    /// <param name="cancellationToken">Ends the wait; the leadership may still move.</param>
    public Task<int> TransferLeaderAsync(string topic, int partition, int toNodeId = 0, CancellationToken cancellationToken = default)
    {
        Check.Topic(topic);
        Check.Range(partition, 0, int.MaxValue, nameof(partition));
        Check.Range(toNodeId, 0, int.MaxValue, nameof(toNodeId));
        return _calls.TransferLeaderAsync(topic, partition, toNodeId, cancellationToken);
    }

    /// <summary>
    /// Moves all partition leaders off a node, or allows it to lead again. The task completes when the change is committed in the metadata
    /// log; the leaders move afterwards.
    /// </summary>
    /// <param name="nodeId">The node.</param>
    /// <param name="isDraining">True to drain the node, false to allow it to lead again.</param>
    /// <param name="cancellationToken">Ends the wait; the change may still be made.</param>
    public Task SetDrainingAsync(int nodeId, bool isDraining, CancellationToken cancellationToken = default)
    {
        Check.Range(nodeId, 1, int.MaxValue, nameof(nodeId));
        return _calls.SetDrainingAsync(nodeId, isDraining, cancellationToken);
    }
}
