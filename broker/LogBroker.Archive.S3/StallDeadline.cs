namespace LogBroker.Archive.S3;

/// <summary>Cancels a call that makes no progress for a time, however long the whole call takes. Thread-safe.</summary>
internal sealed class StallDeadline : IDisposable
{
    private readonly TimeSpan _timeout;
    private readonly CancellationTokenSource _source;
    private readonly CancellationTokenRegistration _link;

    public StallDeadline(TimeSpan timeout, TimeProvider time, CancellationToken cancellation)
    {
        _timeout = timeout;
        _source = new CancellationTokenSource(timeout, time);
        Token = _source.Token;
        _link = cancellation.UnsafeRegister(static source => ((CancellationTokenSource)source!).Cancel(), _source);
    }

    /// <summary>Cancelled by a stall or by the caller.</summary>
    public CancellationToken Token { get; }

    /// <summary>Reports progress.</summary>
    /// <exception cref="ObjectDisposedException">The call has ended.</exception>
    public void Extend() => _source.CancelAfter(_timeout);

    /// <summary>
    /// Runs a call of the AWS SDK on the thread pool, and abandons it at the deadline. The SDK may block while it looks up credentials,
    /// and ignores the token meanwhile.
    /// </summary>
    public Task<T> Run<T>(Func<Task<T>> call) => Task.Run(call, Token).WaitAsync(Token);

    public void Dispose()
    {
        _link.Dispose();
        _source.Dispose();
    }
}
