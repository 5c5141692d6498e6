namespace LogBroker.Replication;

/// <summary>
/// One parked fetch (a long poll that waits for data). Completes when enough bytes become visible in its partitions, when a partition
/// fails, at its deadline, or on cancellation. It never polls: high watermark advances wake it, and the timer is only for the deadline.
/// Thread-safe.
/// </summary>
public sealed class FetchWaiter : IDisposable
{
    private readonly TaskCompletionSource _done = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private readonly ITimer _deadline;
    private readonly CancellationTokenRegistration _cancellation;
    private long _missingBytes = long.MaxValue;

    public FetchWaiter(TimeSpan wait, TimeProvider time, CancellationToken cancellation)
    {
        _deadline = time.CreateTimer(static w => ((FetchWaiter)w!).Wake(), this, wait, Timeout.InfiniteTimeSpan);
        _cancellation = cancellation.UnsafeRegister(
            static (w, token) => ((FetchWaiter)w!)._done.TrySetCanceled(token), this);
    }

    /// <summary>Completes when the fetch should be retried; cancelled with the caller's token.</summary>
    public Task Done => _done.Task;

    /// <summary>
    /// Sets the number of missing bytes. Call once, with the result of a read made after the waiter was registered: bytes that arrived in
    /// between count twice, which can wake it early but never late.
    /// </summary>
    public void Expect(long missingBytes)
    {
        if (Interlocked.Add(ref _missingBytes, missingBytes - long.MaxValue) <= 0)
        {
            Wake();
        }
    }

    /// <summary>Counts bytes that became visible in one of its partitions.</summary>
    internal void Arrived(long bytes)
    {
        if (Interlocked.Add(ref _missingBytes, -bytes) <= 0)
        {
            Wake();
        }
    }

    public void Wake() => _done.TrySetResult();

    /// <summary>Wakes when a task that never fails has completed.</summary>
    public async Task WakeAfter(Task task)
    {
        await task;
        Wake();
    }

    public void Dispose()
    {
        _deadline.Dispose();
        _cancellation.Dispose();
    }
}

/// <summary>The parked fetches of one partition. Thread-safe.</summary>
public sealed class FetchWaiters
{
    private readonly Lock _lock = new();
    private readonly List<FetchWaiter> _parked = [];
    private long _changes;

    /// <summary>One fetch parks here without the lock and the list: in a thousand partitions, their cache misses add up.</summary>
    private FetchWaiter? _first;

    /// <summary>
    /// Grows after each change that a fetch could see, and before a parked fetch is woken for it; see <see cref="IdlePartitions"/>.
    /// </summary>
    public long Changes => Volatile.Read(ref _changes);

    /// <summary>Counts a change that need not wake a fetch.</summary>
    internal void OnChanged() => Interlocked.Increment(ref _changes);

    public void Add(FetchWaiter waiter)
    {
        if (Interlocked.CompareExchange(ref _first, waiter, null) is null)
        {
            return;
        }

        lock (_lock)
        {
            _parked.Add(waiter);
        }
    }

    public void Remove(FetchWaiter waiter)
    {
        if (Interlocked.CompareExchange(ref _first, null, waiter) == waiter)
        {
            return;
        }

        lock (_lock)
        {
            _parked.Remove(waiter);
        }
    }

    /// <summary>Counts bytes that the high watermark has passed.</summary>
    internal void Arrived(long bytes)
    {
        OnChanged(); // a full fence: a fetch that parks now either is found, or reads the new bytes
        Volatile.Read(ref _first)?.Arrived(bytes);
        lock (_lock)
        {
            foreach (FetchWaiter waiter in _parked)
            {
                waiter.Arrived(bytes);
            }
        }
    }

    /// <summary>Retries all parked fetches, because the partition's state has changed.</summary>
    public void WakeAll()
    {
        OnChanged();
        Volatile.Read(ref _first)?.Wake();
        lock (_lock)
        {
            foreach (FetchWaiter waiter in _parked)
            {
                waiter.Wake();
            }
        }
    }
}
