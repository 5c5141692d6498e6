namespace LogBroker.Client;

/// <summary>
/// Filters records by timestamp. It applies only when the end is a time, because timestamps in a partition need not increase: one record
/// from a fast clock would hide all later ones. A start that is a time is then filtered the same way. Immutable.
/// </summary>
internal readonly record struct TimeWindow(long FromMs, long UntilMs)
{
    public static TimeWindow Of(Position from, Position? until) => until is { Kind: PositionKind.Timestamp } end
        ? new(from.Kind == PositionKind.Timestamp ? from.Value : long.MinValue, end.Value)
        : new(long.MinValue, long.MaxValue);

    public bool Contains(long timestampMs) => timestampMs >= FromMs && (timestampMs < UntilMs || UntilMs == long.MaxValue);
}
