namespace LogBroker.Client;

/// <summary>The retry and routing rules of one call.</summary>
/// <param name="Topic">The topic, for the exception; or null.</param>
/// <param name="IsRepeatable">True when repeating a request whose response was lost is harmless.</param>
/// <param name="NeedsController">True when only the controller can handle it; other nodes redirect the call.</param>
/// <param name="UseOtherServer">True to start with a different server than last time.</param>
/// <param name="AttemptTimeout">
/// For repeatable calls: the timeout per server in the first round, which doubles with each round. Null gives each attempt all the
/// remaining time.
/// </param>
/// <param name="IsChange">True for a write: if its retries run out after a lost response, its outcome is reported as unknown.</param>
/// <param name="IsRead">True when the call changes nothing, so that its attempts may overlap.</param>
internal readonly record struct CallRules(
    string? Topic, bool IsRepeatable, bool NeedsController = false, bool UseOtherServer = false, TimeSpan? AttemptTimeout = null,
    bool IsChange = false, bool IsRead = false)
{
    /// <summary>Called with the reason of each retry, for callers whose own deadline may expire first; or null.</summary>
    public Action<LogBrokerException>? OnRetry { get; init; }

    /// <summary>The attempt timeout for reads that are served from memory.</summary>
    public static readonly TimeSpan QueryTimeout = TimeSpan.FromSeconds(2);

    /// <summary>The attempt timeout for requests that need an fsync or a scan of cold files.</summary>
    public static readonly TimeSpan WorkTimeout = TimeSpan.FromSeconds(5);

    /// <summary>The rules of a read that any server answers from memory.</summary>
    public static CallRules Query(string? topic) => new(topic, IsRepeatable: true, AttemptTimeout: QueryTimeout, IsRead: true);

    /// <summary>The rules of a read that may wait for a disk or for other nodes.</summary>
    public static CallRules SlowQuery(string? topic) => Query(topic) with { AttemptTimeout = WorkTimeout };
}
