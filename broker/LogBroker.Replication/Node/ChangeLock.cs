using LogBroker.Protocol;

namespace LogBroker.Replication;

/// <summary>
/// Serializes this node's changes to topics, hosted replicas and cluster membership. No change starts once the broker is stopping.
/// Thread-safe, but not reentrant: a change that starts another one deadlocks.
/// </summary>
/// <param name="scheduler">Runs the changes, which wait for files; null for the caller's thread.</param>
public sealed class ChangeLock(TaskScheduler? scheduler)
{
    private const int CancelledStopMs = 2_000;

    private readonly SemaphoreSlim _gate = new(1, 1);
    private volatile bool _isStopping;
    private volatile bool _isStopRequested;

    /// <summary>True once shutdown has begun; no new change is accepted.</summary>
    public bool IsStopping => _isStopping;

    /// <summary>True from the moment that a stop waits for the running change, so that a long one can end early.</summary>
    public bool IsStopRequested => _isStopRequested;

    /// <summary>Runs a change after all earlier ones; skips it if the broker is stopping.</summary>
    public async Task Run(Func<Task> change)
    {
        await _gate.WaitAsync();
        try
        {
            if (!_isStopping)
            {
                await (scheduler is null ? change() : Start(change, scheduler).Unwrap());
            }
        }
        finally
        {
            _gate.Release();
        }
    }

    /// <summary>Runs a change after all earlier ones and returns its result; fails if the broker is stopping.</summary>
    public async Task<Result<T>> Run<T>(CancellationToken cancellation, Func<Task<Result<T>>> change)
    {
        await _gate.WaitAsync(cancellation);
        try
        {
            if (_isStopping)
            {
                return new BrokerError(ErrorCode.ShuttingDown, "the node is stopping; nothing was changed");
            }

            return await (scheduler is null ? change() : Start(change, scheduler).Unwrap());
        }
        finally
        {
            _gate.Release();
        }
    }

    /// <summary>Waits for the running change and rejects all later ones. Returns false if already stopped.</summary>
    /// <param name="cancellation">Shortens the wait: after a fatal failure, a change that waits for its commit never ends.</param>
    public async Task<bool> Stop(CancellationToken cancellation)
    {
        _isStopRequested = true;
        bool isEntered;
        try
        {
            isEntered = await _gate.WaitAsync(Timeout.Infinite, cancellation);
        }
        catch (OperationCanceledException)
        {
            isEntered = await _gate.WaitAsync(CancelledStopMs, CancellationToken.None);
        }

        bool isFirst = !_isStopping;
        _isStopping = true;
        if (isEntered)
        {
            _gate.Release();
        }

        return isFirst;
    }

    private static Task<T> Start<T>(Func<T> change, TaskScheduler scheduler) =>
        Task.Factory.StartNew(change, CancellationToken.None, TaskCreationOptions.DenyChildAttach, scheduler);
}
