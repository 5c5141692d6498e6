namespace LogBroker.Mirror;

/// <summary>Runs one round of some work at a time. All callers that arrive during a round share the next one. Thread-safe.</summary>
internal sealed class SharedRounds<T>(Func<Task<T>> work)
{
    private readonly Lock _lock = new();
    private Task _last = Task.CompletedTask;
    private Task<T>? _waiting;

    /// <summary>Returns a round that starts after this call.</summary>
    public Task<T> NextAsync()
    {
        lock (_lock)
        {
            _waiting ??= RunAfterAsync(_last);
            _last = _waiting;
            return _waiting;
        }
    }

    private async Task<T> RunAfterAsync(Task previous)
    {
        await previous.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing | ConfigureAwaitOptions.ForceYielding);
        lock (_lock)
        {
            _waiting = null;
        }

        return await work();
    }
}
