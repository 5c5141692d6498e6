namespace LogBroker.Client;

/// <summary>
/// Selects records between two positions by their timestamps. It applies only when the end is a time, because timestamps in a partition
/// need not rise: one record with a clock that was ahead would hide everything after it. Then a beginning that is a time counts the same
/// way. Immutable.
/// </summary>
internal readonly record struct TimeWindow(long FromMs, long UntilMs)
{
    public static TimeWindow Of(Position from, Position? until) => until is { Kind: PositionKind.Timestamp } end
        ? new(from.Kind == PositionKind.Timestamp ? from.Value : long.MinValue, end.Value)
        : new(long.MinValue, long.MaxValue);

    public bool Has(long timestampMs) => timestampMs >= FromMs && (timestampMs < UntilMs || UntilMs == long.MaxValue);
}
