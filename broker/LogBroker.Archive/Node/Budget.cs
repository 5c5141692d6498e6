namespace LogBroker.Archive;

/// <summary>Lends parts of a limited amount, in the order of the requests. One that exceeds the limit runs alone. Thread-safe.</summary>
internal sealed class Budget(long max)
{
    private readonly Queue<(long Amount, TaskCompletionSource Granted)> _waiting = new();
    private long _lent;

    /// <summary>Completes when the amount is lent. The caller must then return it.</summary>
    public Task Take(long amount)
    {
        var granted = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        lock (_waiting)
        {
            _waiting.Enqueue((amount, granted));
            Grant();
        }

        return granted.Task;
    }

    public void Return(long amount)
    {
        lock (_waiting)
        {
            _lent -= amount;
            Grant();
        }
    }

    /// <summary>Runs work that holds an amount of one.</summary>
    public async Task<T> Run<T>(Func<Task<T>> work)
    {
        await Take(1);
        try
        {
            return await work();
        }
        finally
        {
            Return(1);
        }
    }

    private void Grant()
    {
        while (_waiting.TryPeek(out var next) && (_lent == 0 || _lent + next.Amount <= max))
        {
            _lent += _waiting.Dequeue().Amount;
            next.Granted.SetResult();
        }
    }
}
