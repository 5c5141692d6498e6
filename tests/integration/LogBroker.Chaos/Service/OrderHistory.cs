using System.Collections.Concurrent;

namespace LogBroker.Chaos;

/// <summary>A finished call of the handler, with the ownership during which it began.</summary>
internal sealed record HandledOrder(long Order, string Key, long Offset, Ownership Ownership);

/// <summary>The results of the sends of all service instances, and the records that they handled. Thread-safe.</summary>
internal sealed class OrderHistory
{
    private long _lastOrder;

    public ConcurrentQueue<long> Flushed { get; } = [];

    public ConcurrentQueue<long> Failed { get; } = [];

    public ConcurrentQueue<HandledOrder> Handled { get; } = [];

    public long NextOrder() => Interlocked.Increment(ref _lastOrder);

    /// <param name="log">All records of the topic.</param>
    public IEnumerable<string> Check(IReadOnlyCollection<long> log) =>
    [
        .. Flushed.Except(log).Select(order => $"order {order} is not in the log, though its flush succeeded"),
        .. log.CountBy(order => order).Where(order => order.Value > 1).Select(order => $"order {order.Key} was written twice"),
        .. log.Except(Handled.Select(call => call.Order)).Select(order => $"order {order} was never handled"),
        .. Handled.GroupBy(call => call.Order).Where(HasUnexplainedRepeat).Select(DescribeRepeat),
        .. Handled.GroupBy(call => call.Key).Where(calls => !AreInOrder(calls))
            .Select(calls => $"the orders of {calls.Key} were not handled in order"),
    ];

    /// <summary>
    /// A member that has lost its session cannot commit, so each lost ownership explains one call. That call may be the later one, because
    /// the member can notice its loss after the next owner has begun.
    /// </summary>
    private static bool HasUnexplainedRepeat(IEnumerable<HandledOrder> calls) =>
        calls.Count(call => !call.Ownership.IsLost) > 1 || calls.CountBy(call => call.Ownership).Any(same => same.Value > 1);

    private static string DescribeRepeat(IGrouping<long, HandledOrder> calls) =>
        $"order {calls.Key} was handled by {string.Join(" and ", calls.Select(call => call.Ownership.Member))}, "
        + "and no lost session explains that";

    /// <summary>The first calls for a key's records must be in order, and so must all calls during one ownership.</summary>
    private static bool AreInOrder(IEnumerable<HandledOrder> calls) =>
        Ascend(calls.DistinctBy(call => call.Offset)) && calls.GroupBy(call => call.Ownership).All(Ascend);

    private static bool Ascend(IEnumerable<HandledOrder> calls) => calls.SequenceEqual(calls.OrderBy(call => call.Offset));
}
