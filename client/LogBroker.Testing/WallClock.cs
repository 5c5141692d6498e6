namespace LogBroker.Testing;

/// <summary>Combines another clock's wall time with the machine's monotonic time and timers. As thread-safe as that clock.</summary>
internal sealed class WallClock(TimeProvider timeOfDay) : TimeProvider
{
    public override DateTimeOffset GetUtcNow() => timeOfDay.GetUtcNow();

    public override TimeZoneInfo LocalTimeZone => timeOfDay.LocalTimeZone;
}
