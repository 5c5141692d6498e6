namespace LogBroker.Client;

/// <summary>A FIFO queue for records that wait for metadata or memory. While one waits, later ones wait too. Thread-safe.</summary>
internal sealed class Lane
{
    private readonly Lock _lock = new();
    private readonly Queue<TaskCompletionSource> _waiting = new();
    private int _inside;

    /// <summary>True while any caller is in the queue.</summary>
    public bool IsBusy => Volatile.Read(ref _inside) > 0;

    /// <summary>
    /// Joins the queue synchronously. The task completes when it is the caller's turn, which ends with <see cref="Leave"/>.
    /// </summary>
    public Task EnterAsync()
    {
        lock (_lock)
        {
            Volatile.Write(ref _inside, _inside + 1);
            if (_inside == 1)
            {
                return Task.CompletedTask;
            }

            var turn = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
            _waiting.Enqueue(turn);
            return turn.Task;
        }
    }

    public void Leave()
    {
        TaskCompletionSource? next;
        lock (_lock)
        {
            Volatile.Write(ref _inside, _inside - 1);
            _waiting.TryDequeue(out next);
        }

        next?.TrySetResult();
    }
}
