namespace LogBroker.Storage;

/// <summary>
/// Keeps a log in at most one lane of the <see cref="FlushQueue"/>. A request that arrives while the log is in a lane is only noted. Any
/// thread may call <see cref="TryBegin"/>; the rest belongs to the thread that has the log.
/// </summary>
internal sealed class FlushRequest
{
    private const int None = 0;
    private const int Waiting = 1;
    private const int Syncing = 2;

    private int _state;

    /// <summary>The timestamp at which the log entered its lane.</summary>
    public long QueuedAt { get; set; }

    /// <summary>Notes a request. True if the log is in no lane, so that the caller must add it to one.</summary>
    public bool TryBegin() => Interlocked.Exchange(ref _state, Waiting) == None;

    /// <summary>Call before reading the log's end for a sync. That sync then serves all requests so far.</summary>
    public void OnSyncing() => Interlocked.Exchange(ref _state, Syncing);

    /// <summary>Ends the flush. False if another one was requested meanwhile, so that the caller must add the log to a lane.</summary>
    public bool TryEnd() => Interlocked.CompareExchange(ref _state, None, Syncing) == Syncing;
}
