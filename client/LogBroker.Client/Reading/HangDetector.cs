namespace LogBroker.Client;

/// <summary>
/// Decides whether a server that sends nothing hangs or just has no records. It refreshes the leaders from other nodes at growing
/// intervals, so that an idle reader costs little. <see cref="Reset"/> is thread-safe; the rest is for one caller at a time.
/// </summary>
internal sealed class HangDetector(Fetcher fetcher, string server)
{
    /// <summary>How often <see cref="IsHanging"/> is worth calling.</summary>
    public static readonly TimeSpan CheckInterval = TimeSpan.FromMilliseconds(500);

    private static readonly TimeSpan RefreshFirst = TimeSpan.FromSeconds(1);
    private static readonly TimeSpan RefreshSecond = TimeSpan.FromSeconds(3);
    private static readonly TimeSpan RefreshInterval = TimeSpan.FromSeconds(4);

    /// <summary>How much longer than requested a server may take, when there are other replicas to fetch from.</summary>
    private static readonly TimeSpan FollowerGrace = TimeSpan.FromSeconds(3);

    private readonly BrokerCalls _calls = fetcher.Calls;
    private readonly ReadOptions _options = fetcher.Options;
    private long _since = fetcher.Calls.Options.TimeProvider.GetTimestamp();
    private long _refreshedAt;
    private Task _refreshing = Task.CompletedTask;

    /// <summary>The monotonic time since which a response is awaited.</summary>
    public long Since => Volatile.Read(ref _since);

    /// <summary>Called after the leaders were refreshed, because the result of <see cref="IsHanging"/> may have changed.</summary>
    public Action? OnRefreshed { get; set; }

    private TimeProvider Clock => _calls.Options.TimeProvider;

    /// <summary>Records that the server has responded, or that no response was expected until now.</summary>
    public void Reset() => Volatile.Write(ref _since, Clock.GetTimestamp());

    /// <summary>True when the response is overdue, or another node leads one of the partitions.</summary>
    public bool IsHanging(PartitionCursor[] cursors)
    {
        long since = Since;
        TimeSpan waited = Clock.GetElapsedTime(since);
        if (waited < RefreshFirst)
        {
            return false;
        }

        bool isOverdue = waited > _options.FetchMaxWait + _calls.Options.RequestTimeout;
        if (isOverdue || !_calls.Servers.HasSeveral)
        {
            return isOverdue;
        }

        TimeSpan last = Clock.GetElapsedTime(since, Math.Max(since, _refreshedAt));
        TimeSpan due = last < RefreshFirst ? RefreshFirst : last < RefreshSecond ? RefreshSecond : last + RefreshInterval;
        if (_refreshing.IsCompleted && waited >= due)
        {
            _refreshedAt = Clock.GetTimestamp();
            _refreshing = RefreshAsync(cursors);
        }

        return _options.AllowFollowers
            ? waited > _options.FetchMaxWait + FollowerGrace
            : cursors.Any(cursor => fetcher.BelongsElsewhere(cursor, server));
    }

    private async Task RefreshAsync(PartitionCursor[] cursors)
    {
        try
        {
            await fetcher.RefreshAsync(cursors).ConfigureAwait(false);
            OnRefreshed?.Invoke();
        }
        catch (Exception e) when (e is LogBrokerException or OperationCanceledException or ObjectDisposedException)
        {
            LogEvents.MetadataNotRefreshed(_calls.Log, cursors[0].Topic, e.Message);
        }
    }
}
