namespace LogBroker.Client;

/// <summary>A FIFO queue for records that wait for a serializer, metadata or memory. Later ones wait too. Thread-safe.</summary>
internal sealed class AppendQueue
{
    private readonly Lock _lock = new();
    private readonly Queue<TaskCompletionSource> _waiting = new();
    private int _count;

    /// <summary>True while any caller is in the queue.</summary>
    public bool IsBusy => Volatile.Read(ref _count) > 0;

    /// <summary>
    /// Joins the queue synchronously. The task completes when it is the caller's turn, which ends with <see cref="Leave"/>.
    /// </summary>
    public Task Join()
    {
        lock (_lock)
        {
            Volatile.Write(ref _count, _count + 1);
            if (_count == 1)
            {
                return Task.CompletedTask;
            }

            var waiter = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
            _waiting.Enqueue(waiter);
            return waiter.Task;
        }
    }

    /// <summary>Waits for the caller's turn. If the wait is cancelled, the turn is passed on.</summary>
    public async Task EnterAsync(CancellationToken cancellation)
    {
        Task turn = Join();
        try
        {
            await turn.WaitAsync(cancellation).ConfigureAwait(false);
        }
        catch (OperationCanceledException)
        {
            LeaveAfter(turn);
            throw;
        }
    }

    /// <summary>Waits until the callers that are in the queue now have left it.</summary>
    public async ValueTask DrainAsync(CancellationToken cancellation)
    {
        if (IsBusy)
        {
            await EnterAsync(cancellation).ConfigureAwait(false);
            Leave();
        }
    }

    /// <summary>Ends a turn now, or as soon as it has come.</summary>
    public void LeaveAfter(Task turn) => _ = turn.ContinueWith(
        static (_, queue) => ((AppendQueue)queue!).Leave(),
        this,
        CancellationToken.None,
        TaskContinuationOptions.ExecuteSynchronously,
        TaskScheduler.Default);

    public void Leave()
    {
        TaskCompletionSource? next;
        lock (_lock)
        {
            Volatile.Write(ref _count, _count - 1);
            _waiting.TryDequeue(out next);
        }

        next?.TrySetResult();
    }
}
