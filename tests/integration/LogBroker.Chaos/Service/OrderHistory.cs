using System.Collections.Concurrent;
using LogBroker.Client;

namespace LogBroker.Chaos;

/// <summary>The results of the sends of all service instances, and the records that they handled. Thread-safe.</summary>
internal sealed class OrderHistory
{
    private long _lastOrder;

    public ConcurrentQueue<long> Flushed { get; } = [];

    public ConcurrentQueue<long> Failed { get; } = [];

    public ConcurrentQueue<Record<string, long>> Handled { get; } = [];

    public long NextOrder() => Interlocked.Increment(ref _lastOrder);

    /// <param name="log">All records of the topic.</param>
    public IEnumerable<string> Check(IReadOnlyCollection<long> log) =>
    [
        .. Flushed.Except(log).Select(order => $"order {order} is not in the log, though its flush succeeded"),
        .. log.CountBy(order => order).Where(order => order.Value > 1).Select(order => $"order {order.Key} was written twice"),
        .. log.Except(Handled.Select(record => record.Value)).Select(order => $"order {order} was never handled"),
        .. Handled.CountBy(record => record.Value).Where(order => order.Value > 1).Select(order => $"order {order.Key} was handled twice"),
        .. Handled.GroupBy(record => record.Key, record => record.Offset).Where(offsets => !offsets.SequenceEqual(offsets.Order()))
            .Select(offsets => $"the orders of {offsets.Key} were not handled in order"),
    ];
}
