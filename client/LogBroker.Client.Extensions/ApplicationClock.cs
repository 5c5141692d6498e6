namespace LogBroker.Client.Extensions;

/// <summary>
/// Takes the time of day from the application's clock, and timers from the machine. A test may stop or advance that clock, but sessions
/// and timeouts must keep pace with the broker.
/// </summary>
internal sealed class ApplicationClock(TimeProvider timeOfDay) : TimeProvider
{
    public override DateTimeOffset GetUtcNow() => timeOfDay.GetUtcNow();
}
