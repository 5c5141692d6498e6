namespace LogBroker.Client;

/// <summary>
/// One of a worker's concurrent calls of the handler. It is reused with its tokens, so that a call allocates none. Changed under the
/// lock of <see cref="CallPool"/>.
/// </summary>
internal sealed class CallSlot
{
    private CancellationTokenSource _call = new();
    private CancellationTokenSource _abort = new();

    /// <summary>The queue of the latest call; null before the first.</summary>
    public WorkerState? Queue { get; private set; }

    /// <summary>The delivery of the running call's record; null between calls.</summary>
    public LockedRecords? Delivery { get; set; }

    public int Index { get; private set; }

    public ref LockedRecord Current => ref Delivery![Index];

    public TimeSpan StartedAt { get; private set; }

    /// <summary>True while the call has returned, and its attempt waits for the records that it has enqueued.</summary>
    public bool IsWaiting { get; set; }

    /// <summary>The size of the current record's key and value.</summary>
    public int RecordBytes => (Current.Record.Key?.Length ?? 0) + (Current.Record.Value?.Length ?? 0);

    /// <summary>The handler's token.</summary>
    public CancellationToken Token => _call.Token;

    /// <summary>Cancelled when the call must end for a reason that is not the record's fault: a stop, or a lost lock.</summary>
    public CancellationToken Aborted => _abort.Token;

    public void Begin(WorkerState queue, LockedRecords delivery, int index, TimeSpan now)
    {
        Queue = queue;
        Delivery = delivery;
        Index = index;
        StartedAt = now;
        if (!_call.TryReset())
        {
            _call = new();
            _abort = new();
        }
    }

    /// <summary>Cancels the token. That is not awaited, because its callbacks are application code.</summary>
    public void TimeOut()
    {
        Current.IsTimedOut = true;
        _ = _call.CancelAsync();
    }

    public void Abort()
    {
        if (!_call.IsCancellationRequested)
        {
            _abort.Cancel();
            _ = _call.CancelAsync();
        }
    }
}
