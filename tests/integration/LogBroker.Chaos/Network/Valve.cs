namespace LogBroker.Chaos;

/// <summary>One direction of a link, which passes, holds or delays bytes. Thread-safe.</summary>
internal sealed class Valve
{
    private readonly Lock _gate = new();
    private TaskCompletionSource? _closed;

    /// <summary>The added latency.</summary>
    public TimeSpan Delay { get; set; }

    /// <summary>Starts holding bytes.</summary>
    public void Close()
    {
        lock (_gate)
        {
            _closed ??= new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        }
    }

    /// <summary>Lets bytes pass, including the held ones.</summary>
    public void Open()
    {
        lock (_gate)
        {
            _closed?.SetResult();
            _closed = null;
        }

        Delay = TimeSpan.Zero;
    }

    /// <summary>Completes when bytes read just now may be forwarded.</summary>
    public async ValueTask PassAsync(CancellationToken cancellation)
    {
        if (Delay > TimeSpan.Zero)
        {
            await Wait.ForAsync(Delay, cancellation);
        }

        while (true)
        {
            Task? closed;
            lock (_gate)
            {
                closed = _closed?.Task;
            }

            if (closed is null)
            {
                return;
            }

            await closed.WaitAsync(cancellation);
        }
    }
}
