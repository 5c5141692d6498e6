namespace LogBroker.Client;

/// <summary>Tracks whether code runs inside a rebalance callback, where a commit must not include the caller's current record.</summary>
internal sealed class CallbackFlow
{
    private readonly AsyncLocal<Call?> _current = new();

    /// <summary>True inside a callback and in tasks that it started, until the callback completes.</summary>
    public bool IsInside => _current.Value is { IsOver: false };

    /// <summary>Runs a callback. The awaiting code is not inside it, because an async method restores its caller's context.</summary>
    public async Task RunAsync(Func<ValueTask> callback)
    {
        var call = new Call();
        _current.Value = call;
        try
        {
            await callback().ConfigureAwait(false);
        }
        finally
        {
            call.IsOver = true;
        }
    }

    private sealed class Call
    {
        private volatile bool _isOver;

        public bool IsOver
        {
            get => _isOver;
            set => _isOver = value;
        }
    }
}
