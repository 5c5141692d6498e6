namespace LogBroker.WebConsole;

/// <summary>The direction of a lag, from the best to the worst.</summary>
internal enum LagTrend
{
    /// <summary>There are too few samples yet.</summary>
    Unknown,

    /// <summary>There is no lag, and nothing is held back.</summary>
    CaughtUp,

    /// <summary>The lag is no more than what gathers between two commits.</summary>
    KeepingUp,

    /// <summary>There is no lag, but an open transaction holds back offsets.</summary>
    HeldBack,

    Shrinking,

    /// <summary>The lag neither grows nor shrinks.</summary>
    Steady,

    /// <summary>There is a lag, and nothing was committed or finished.</summary>
    Stalled,

    Growing,

    /// <summary>Most of the records that a queue has finished are dead, whatever its lag.</summary>
    Failing,
}

/// <summary>The lag of a group or queue, and its direction over the last 12 samples. Null means unknown. Immutable.</summary>
/// <param name="Records">The lag.</param>
/// <param name="Seconds">The age of the next record.</param>
/// <param name="Slope">The change of the lag per second.</param>
/// <param name="Rate">The records that are committed or finished per second.</param>
/// <param name="IsEmpty">True for a group without members.</param>
internal sealed record Lag(double? Records, double? Seconds, double? Slope, double? Rate, bool IsEmpty)
{
    /// <summary>Clients commit every 5 s by default, so a group that keeps up has records of about that age.</summary>
    private const double KeepingUpSeconds = 15;

    /// <summary>A slope below this share of the rate is noise.</summary>
    private const double SteadyShare = 0.02;

    /// <summary>The offsets after the lag that open transactions hold back from a group.</summary>
    public double? HeldBack { get; init; } = 0;

    /// <summary>The part of a queue's rate that is dead records.</summary>
    public double DeadRate { get; init; }

    public LagTrend Trend => this switch
    {
        _ when DeadRate > Rate / 2 => LagTrend.Failing,
        { Records: null } or { Records: 0, HeldBack: null } => LagTrend.Unknown,
        { Records: 0, HeldBack: > 0 } => LagTrend.HeldBack,
        { Records: 0 } => LagTrend.CaughtUp,
        { IsEmpty: true, Rate: null or 0 } => LagTrend.Stalled,
        { Rate: > 0 } when Slope > Rate / 4 && Records > KeepingUpSeconds * Rate => LagTrend.Growing,
        _ when (Seconds ?? (Records / Rate)) < KeepingUpSeconds => LagTrend.KeepingUp,
        { Rate: 0, Seconds: not null } => LagTrend.Stalled,
        { Rate: null or 0 } or { Slope: null } => LagTrend.Unknown,
        _ when Slope > SteadyShare * Rate => LagTrend.Growing,
        _ when Slope < -SteadyShare * Rate => LagTrend.Shrinking,
        _ => LagTrend.Steady,
    };

    /// <summary>The seconds until a shrinking lag is gone.</summary>
    public double? GoneIn => Trend == LagTrend.Shrinking ? Records / -Slope : null;

    public bool IsBehind() => Trend >= LagTrend.Shrinking;

    /// <summary>Orders lags for attention: those that grow come before a larger one that an abandoned group has left.</summary>
    public (bool IsBehind, bool Grows, double Records) Urgency() =>
        IsBehind() ? (true, Trend == LagTrend.Failing || (Trend >= LagTrend.Stalled && Slope > 0), Records ?? 0) : default;

    /// <summary>Adds the lag in another topic, or on another node.</summary>
    public Lag Plus(Lag other) => new(
        Records + other.Records,
        Seconds is null || other.Seconds is null ? Seconds ?? other.Seconds : Math.Max(Seconds.Value, other.Seconds.Value),
        Slope + other.Slope,
        Rate is null || other.Rate is null ? Rate ?? other.Rate : Rate + other.Rate,
        IsEmpty && other.IsEmpty)
    {
        HeldBack = HeldBack + other.HeldBack,
        DeadRate = DeadRate + other.DeadRate,
    };
}
