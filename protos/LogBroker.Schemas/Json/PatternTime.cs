namespace LogBroker.Schemas;

/// <summary>Measures the time that JSON Schema patterns take beyond what the size of their input explains (G24).</summary>
public static class PatternTime
{
    /// <summary>The end of a message about a slow pattern.</summary>
    public const string Remedy = "write patterns without lookarounds, backreferences and large counts";

    [ThreadStatic]
    private static TimeSpan _onThisThread;

    /// <summary>The limit for one value, and for one batch.</summary>
    public static TimeSpan Max => TimeSpan.FromSeconds(1);

    /// <summary>The time that the calling thread has spent in such matches so far.</summary>
    public static TimeSpan OnThisThread => _onThisThread;

    /// <summary>A match has one microsecond for free, and 100 ns for each character.</summary>
    internal static void Add(TimeSpan spent, int chars) =>
        _onThisThread += TimeSpan.FromTicks(Math.Max(0, spent.Ticks - TimeSpan.TicksPerMicrosecond - chars));
}
