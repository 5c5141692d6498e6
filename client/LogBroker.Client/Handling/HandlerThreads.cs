namespace LogBroker.Client;

/// <summary>
/// Keeps calls that block from starving the thread pool, on which heartbeats, commits and lock renewals run too. The pool adds only a
/// thread or two a second by itself. While it does not get to a work item, this raises its minimum, by at most one thread for each call
/// that may run. The minimum falls again as handlers end. One instance for each running handler, and one watching thread for all.
/// </summary>
internal sealed class HandlerThreads : IDisposable
{
    private const int CheckIntervalMs = 200;
    private const int FirstThreads = 8;
    private const int ChecksWithOwnThreads = 50;

    private static readonly Lock Gate = new();
    private static int _callsMax;
    private static int _added;
    private static int _checksWithOwnThreadsLeft;
    private static bool _isWatching;

    private readonly int _concurrency;

    public HandlerThreads(int concurrency)
    {
        _concurrency = concurrency;
        lock (Gate)
        {
            _callsMax += concurrency;
            if (!_isWatching)
            {
                _isWatching = true;
                new Thread(Watch) { IsBackground = true, Name = "LogBroker pool" }.UnsafeStart();
            }
        }
    }

    /// <summary>True for a while after a pool has starved whose minimum is fixed by the runtime's configuration.</summary>
    public static bool NeedsOwnThreads => Volatile.Read(ref _checksWithOwnThreadsLeft) > 0;

    public void Dispose()
    {
        lock (Gate)
        {
            _callsMax -= _concurrency;
        }
    }

    private static void Watch()
    {
        Task probe = Task.CompletedTask;
        while (Adjust(isStarved: !probe.IsCompleted))
        {
            if (probe.IsCompleted)
            {
                probe = Task.Run(static () => { });
            }

            Thread.Sleep(CheckIntervalMs);
        }
    }

    /// <summary>Returns false once no handler runs.</summary>
    private static bool Adjust(bool isStarved)
    {
        lock (Gate)
        {
            int wanted = Math.Min(isStarved ? Math.Max(FirstThreads, 2 * _added) : _added, _callsMax);
            ThreadPool.GetMinThreads(out int workers, out int completionPorts);
            if (wanted != _added && ThreadPool.SetMinThreads(Math.Max(1, workers + wanted - _added), completionPorts))
            {
                _added = wanted;
            }

            _checksWithOwnThreadsLeft = wanted > _added ? ChecksWithOwnThreads : Math.Max(0, _checksWithOwnThreadsLeft - 1);
            return _isWatching = _callsMax > 0;
        }
    }
}
