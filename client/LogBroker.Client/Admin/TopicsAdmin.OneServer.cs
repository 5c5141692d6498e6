namespace LogBroker.Client;

/// <summary>Queries one server about topics. Its data on partitions that it does not lead may be stale or missing.</summary>
public sealed partial class TopicsAdmin
{
    /// <summary>Describes one topic as one server sees it, without retries.</summary>
    /// <param name="name">The topic.</param>
    /// <param name="server">The server, as <c>host:port</c>.</param>
    /// <param name="cancellationToken">Ends the wait.</param>
    public Task<TopicDescription> GetAsync(string name, string server, CancellationToken cancellationToken = default)
    {
        Check.Topic(name);
        ArgumentNullException.ThrowIfNull(server);
        return _calls.GetAsync(name, server, cancellationToken);
    }

    /// <summary>Lists all topics by name as one server sees them, page by page and without retries.</summary>
    /// <param name="server">The server, as <c>host:port</c>.</param>
    /// <param name="includeInternal">True to include the broker's internal topics.</param>
    /// <param name="cancellationToken">Ends the wait.</param>
    public IAsyncEnumerable<TopicDescription> ListAsync(
        string server, bool includeInternal = false, CancellationToken cancellationToken = default)
    {
        ArgumentNullException.ThrowIfNull(server);
        return _calls.ListAsync(server, includeInternal, isBrief: false, cancellationToken);
    }

    /// <summary>The same without replicas, and with only <c>cleanup.policy</c> of the configuration.</summary>
    internal IAsyncEnumerable<TopicDescription> ListBrieflyAsync(string server, bool includeInternal, CancellationToken cancellation) =>
        _calls.ListAsync(server, includeInternal, isBrief: true, cancellation);
}
