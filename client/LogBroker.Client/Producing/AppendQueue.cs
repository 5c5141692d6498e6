namespace LogBroker.Client;

/// <summary>A FIFO queue for records that wait for metadata or memory. While one waits, later ones wait too. Thread-safe.</summary>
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
    public Task EnterAsync()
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
