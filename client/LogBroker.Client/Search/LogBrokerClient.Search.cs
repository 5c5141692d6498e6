using LogBroker.Protocol;

namespace LogBroker.Client;

/// <summary>Finding records.</summary>
public sealed partial class LogBrokerClient
{
    /// <summary>
    /// Finds records. The brokers look through their logs, several partitions at once, and send the matches only. Those of a partition
    /// come in order. When a leader changes, the search goes on where it was: no match is missed or comes twice.
    /// </summary>
    /// <param name="topic">The topic.</param>
    /// <param name="query">What to look for, and where.</param>
    /// <param name="cancellationToken">Ends it, with <see cref="OperationCanceledException"/>. Leaving the loop ends it too.</param>
    /// <returns>
    /// Records whose bytes stay valid. They share buffers: <see cref="ConsumedRecord.Copy"/> those that you keep when you drop the others.
    /// </returns>
    /// <exception cref="SearchSyntaxException">At once, when a condition cannot be parsed.</exception>
    /// <exception cref="ArgumentException">At once, when the query is beyond a limit.</exception>
    /// <exception cref="LogBrokerException">
    /// While enumerating, when a partition cannot be searched; with <see cref="ErrorCode.UnsupportedVersion"/> for a broker without search.
    /// </exception>
    /// <example><code>
    /// var query = new SearchQuery { Text = "refund", Where = ["value.total &gt; 100"], Limit = 20 };
    /// await foreach (ConsumedRecord match in client.SearchAsync("orders", query)) { … }
    /// </code></example>
    public IAsyncEnumerable<ConsumedRecord> SearchAsync(string topic, SearchQuery query, CancellationToken cancellationToken = default) =>
        SearchEventsAsync(topic, query, cancellationToken).Where(static e => e.Match is not null).Select(static e => e.Match!.Value);

    /// <summary>
    /// As <see cref="SearchAsync"/>, with progress. An event without a match comes first, then up to ten times a second, and last.
    /// </summary>
    public IAsyncEnumerable<SearchEvent> SearchEventsAsync(string topic, SearchQuery query, CancellationToken cancellationToken = default)
    {
        Check.Topic(topic);
        ArgumentNullException.ThrowIfNull(query);
        query.Validate();
        return new TopicSearch(_calls, Metadata, topic, query).RunAsync(cancellationToken);
    }
}
