using System.Collections.Concurrent;

namespace LogBroker.Client;

/// <summary>
/// One call of a handler, as the owner of the records that it enqueues on any producer. It counts those that are pending, and keeps their
/// failures. Thread-safe.
/// </summary>
internal sealed class HandlerScope
{
    private static readonly AsyncLocal<HandlerScope?> OfFlow = new();

    private ConcurrentDictionary<FlushFailures, FlushScope>? _byProducer; // null until a record fails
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
    public static HandlerScope Begin() => OfFlow.Value = new HandlerScope();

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
