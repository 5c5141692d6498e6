using System.Collections.Concurrent;

namespace LogBroker.Client;

/// <summary>
/// One call of a handler, as the owner of the records that it writes through any producer. It counts those that are pending, and keeps
/// their failures. Thread-safe.
/// </summary>
/// <param name="earlierOutput">See <see cref="WaitForEarlierOutputAsync"/>; null if the key's earlier records are finished.</param>
internal sealed class HandlerScope(Task<bool>? earlierOutput)
{
    private static readonly AsyncLocal<HandlerScope?> OfFlow = new();

    private ConcurrentDictionary<FlushFailures, FlushScope>? _byProducer; // null until a record fails
    private ConcurrentQueue<StartedWrite>? _failedWrites; // null until a task fails
    private TaskCompletionSource? _completed; // null unless the call ends with pending records
    private volatile bool _hasEnded;

    /// <summary>The pending records, and one more while the call runs.</summary>
    private int _pending = 1;

    /// <summary>The call that the current code runs in, or whose handler has started it; null for none.</summary>
    public static HandlerScope? Current => OfFlow.Value;

    public bool IsRunning => !_hasEnded;

    /// <summary>After <see cref="End"/>, completes when all its records are acknowledged or have failed.</summary>
    public Task Completed => _completed?.Task ?? Task.CompletedTask;

    /// <summary>Begins a call in the calling async method, which must be the one that awaits the handler.</summary>
    public static HandlerScope Begin(Task<bool>? earlierOutput = null) => OfFlow.Value = new HandlerScope(earlierOutput);

    /// <summary>Counts a record in the running call, and returns that call. Null if the current code belongs to none.</summary>
    public static HandlerScope? AddPendingToCurrent()
    {
        if (Current is not { } call)
        {
            return null;
        }

        // Counted before the check, so that a call which ends meanwhile either waits for the record or does not own it.
        call.AddPending();
        if (call.IsRunning)
        {
            return call;
        }

        call.RemovePending();
        return null;
    }

    /// <summary>Counts a record once more, before its earlier count is removed.</summary>
    public void AddPending() => Interlocked.Increment(ref _pending);

    public void RemovePending()
    {
        if (Interlocked.Decrement(ref _pending) == 0)
        {
            _completed?.TrySetResult();
        }
    }

    public void End()
    {
        _hasEnded = true;
        if (Interlocked.CompareExchange(ref _pending, 0, 1) != 1)
        {
            _completed = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
            RemovePending();
        }
    }

    /// <summary>Waits until the output of the earlier calls of this call's key is acknowledged, so that a table read sees it.</summary>
    /// <exception cref="OperationCanceledException">Some of it was refused, so this call will be repeated.</exception>
    public async ValueTask WaitForEarlierOutputAsync(CancellationToken cancellation)
    {
        if (earlierOutput is not null && !await earlierOutput.WaitAsync(cancellation).ConfigureAwait(false) && IsRunning)
        {
            throw new OperationCanceledException("the output of an earlier record with this key was not written, so this call is repeated");
        }
    }

    public void AddFailed(StartedWrite write) => LazyInitializer.EnsureInitialized(ref _failedWrites, static () => new()).Enqueue(write);

    /// <summary>The failure of a record that the call has not learned of; null if there is none.</summary>
    public Exception? FindFailure() => Unreported().ToException("the handler enqueued")
        ?? Volatile.Read(ref _failedWrites)?.Select(static write => write.UnobservedFailure).FirstOrDefault(static e => e is not null);

    /// <summary>The failures that no flush in this call has reported.</summary>
    public FailureSummary Unreported()
    {
        FailureSummary sum = default;
        if (Volatile.Read(ref _byProducer) is { } byProducer)
        {
            foreach ((FlushFailures producer, FlushScope failures) in byProducer)
            {
                sum += producer.UnreportedIn(failures);
            }
        }

        return sum;
    }

    /// <summary>Its failures on one producer; null if it has had none.</summary>
    public FlushScope? Find(FlushFailures producer) => Volatile.Read(ref _byProducer)?.GetValueOrDefault(producer);

    public FlushScope FindOrAdd(FlushFailures producer) =>
        LazyInitializer.EnsureInitialized(ref _byProducer, static () => new()).GetOrAdd(producer, static _ => new FlushScope(parent: null));
}
