using System.Collections.Concurrent;

namespace LogBroker.Client;

/// <summary>One call of a handler, as the owner of the records that it enqueues on any producer. Thread-safe.</summary>
internal sealed class HandlerScope
{
    private static readonly AsyncLocal<HandlerScope?> OfFlow = new();

    private ConcurrentDictionary<FlushFailures, FlushScope>? _byProducer; // null until a record fails
    private volatile bool _hasEnded;

    /// <summary>The call that the current code runs in, or whose handler has started it; null for none.</summary>
    public static HandlerScope? Current => OfFlow.Value;

    public bool IsRunning => !_hasEnded;

    /// <summary>Begins a call in the calling async method, which must be the one that awaits the handler.</summary>
    public static HandlerScope Begin() => OfFlow.Value = new HandlerScope();

    public void End() => _hasEnded = true;

    /// <summary>Its failures on one producer; null if it has had none.</summary>
    public FlushScope? Find(FlushFailures producer) => Volatile.Read(ref _byProducer)?.GetValueOrDefault(producer);

    public FlushScope FindOrAdd(FlushFailures producer) =>
        LazyInitializer.EnsureInitialized(ref _byProducer, static () => new()).GetOrAdd(producer, static _ => new FlushScope(parent: null));
}
