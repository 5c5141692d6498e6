namespace LogBroker.Cli;

/// <summary>Ends a run when the reader of stdout exits, which an idle <c>--follow</c> run would not notice. Dispose to stop.</summary>
internal sealed class StdoutWatch : IAsyncDisposable
{
    private static readonly TimeSpan PollInterval = TimeSpan.FromMilliseconds(500);

    private readonly ITimer _timer;
    private volatile bool _isClosed;

    /// <param name="host">Provides stdout and the clock.</param>
    /// <param name="stop">Cancelled when the reader closes stdout.</param>
    public StdoutWatch(CliHost host, CancellationTokenSource stop) => _timer = host.Time.CreateTimer(
        _ =>
        {
            if (host.IsStdoutClosed())
            {
                _isClosed = true;
                stop.Cancel();
            }
        },
        null,
        PollInterval,
        PollInterval);

    /// <summary>True when the run was ended because stdout was closed.</summary>
    public bool IsClosed => _isClosed;

    public ValueTask DisposeAsync() => _timer.DisposeAsync();
}
