using LogBroker.Protocol;

namespace LogBroker.Client;

/// <summary>Searches topics.</summary>
public sealed partial class LogBrokerClient
{
    /// <summary>
    /// Finds records. The brokers scan their logs, several partitions in parallel, and send only the matches. The matches of a partition
    /// arrive in order. After a leader change the search resumes where it was, so no match is missed or duplicated. A warning in the log
    /// reports <see cref="SearchProgress.RecordsUndecoded"/>.
    /// </summary>
    /// <param name="topic">The topic.</param>
    /// <param name="query">What to look for, and where.</param>
    /// <param name="cancellationToken">Throws <see cref="OperationCanceledException"/>. Leaving the loop also stops the search.</param>
    /// <returns>Records whose bytes stay valid. They share buffers, so <see cref="ConsumedRecord.Copy"/> them if you keep few.</returns>
    /// <exception cref="SearchSyntaxException">Immediately, if the query or a condition cannot be parsed.</exception>
    /// <exception cref="ArgumentException">Immediately, if the query exceeds a limit.</exception>
    /// <exception cref="RecordsDeletedException">While enumerating; see <see cref="SearchProgress.HasGap"/>.</exception>
    /// <exception cref="LogBrokerException">
    /// While enumerating, when a partition cannot be searched.
    /// </exception>
    /// <example><code>
    /// var query = new SearchQuery { Text = "refund", Where = ["value.total &gt; 100"], Limit = 20 };
    /// await foreach (ConsumedRecord match in client.SearchAsync("orders", query)) { … }
    /// </code></example>
    public IAsyncEnumerable<ConsumedRecord> SearchAsync(string topic, SearchQuery query, CancellationToken cancellationToken = default) =>
        NewSearch(topic, query).FindAsync(cancellationToken);

    /// <summary>
    /// Like <see cref="SearchAsync"/>, with progress events: one first, up to ten per second, and one last. They report deleted records in
    /// place of an exception.
    /// </summary>
    public IAsyncEnumerable<SearchEvent> SearchEventsAsync(
        string topic, SearchQuery query, CancellationToken cancellationToken = default) =>
        NewSearch(topic, query).RunAsync(failsOnGap: false, cancellationToken);

    /// <summary>
    /// Counts matches by their timestamps. The brokers count, and send no records. Yields the counts so far up to ten times per second;
    /// the last ones are exact. Exceptions are those of <see cref="SearchEventsAsync"/>, and <see cref="ErrorCode.LimitExceeded"/> when
    /// more than <see cref="Limits.SearchIntervalsMax"/> intervals have matches.
    /// </summary>
    /// <param name="topic">The topic.</param>
    /// <param name="query">What to count, and where. Its limit and order are ignored.</param>
    /// <param name="interval">The length of an interval, in whole milliseconds. Intervals are aligned to 1970-01-01 UTC.</param>
    /// <param name="cancellationToken">Throws <see cref="OperationCanceledException"/>. Leaving the loop also stops the search.</param>
    /// <example><code>
    /// SearchCounts counts = await client.SearchCountsAsync("orders", new() { Query = "refund" }, TimeSpan.FromHours(1)).LastAsync();
    /// </code></example>
    public IAsyncEnumerable<SearchCounts> SearchCountsAsync(
        string topic, SearchQuery query, TimeSpan interval, CancellationToken cancellationToken = default)
    {
        Check.Topic(topic);
        ArgumentNullException.ThrowIfNull(query);
        query = query with { Limit = null, NewestFirst = false };
        query.Validate();
        long intervalMs = interval.Ticks / TimeSpan.TicksPerMillisecond;
        Check.Range(intervalMs, 1, long.MaxValue, "the interval in milliseconds");
        return new TopicSearch(_calls, Metadata, topic, query).CountAsync(intervalMs, cancellationToken);
    }

    private TopicSearch NewSearch(string topic, SearchQuery query)
    {
        Check.Topic(topic);
        ArgumentNullException.ThrowIfNull(query);
        query.Validate();
        return new TopicSearch(_calls, Metadata, topic, query);
    }
}
