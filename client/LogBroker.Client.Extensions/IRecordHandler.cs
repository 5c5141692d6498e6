using System.ComponentModel;

namespace LogBroker.Client.Extensions;

/// <summary>
/// Handles the records of a topic; see <see cref="LogBrokerHandlers.AddLogBrokerHandler"/> and
/// <c>AddLogBrokerQueueHandler</c>. Each attempt at a record gets its own service scope, and a handler from it.
/// </summary>
public interface IRecordHandler<TKey, TValue> : IRecordHandler
{
    /// <summary>Handles a record. It is done when this returns, and is retried when it throws. It may come more than once.</summary>
    /// <param name="record">The record. Its value is null for a tombstone; see <see cref="HandlerOptions.SkipTombstones"/>.</param>
    /// <param name="cancellationToken">Cancelled when the attempt takes too long, or a stop or a rebalance cannot wait any longer.</param>
    Task HandleAsync(Record<TKey, TValue> record, CancellationToken cancellationToken);

    static Func<CancellationToken, Task> IRecordHandler.Prepare(HandlerSetup setup) => setup.Prepare<TKey, TValue>();
}

/// <summary>
/// Lets a registration find the types of a handler without reflection. Implement <see cref="IRecordHandler{TKey, TValue}"/> instead.
/// </summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public interface IRecordHandler
{
    internal static abstract Func<CancellationToken, Task> Prepare(HandlerSetup setup);
}
