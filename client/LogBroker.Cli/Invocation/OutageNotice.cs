using Microsoft.Extensions.Logging;

namespace LogBroker.Cli;

/// <summary>
/// Writes to stderr, once per outage, what a command is waiting for. It observes the SDK's log, where every retry event has the fields
/// <c>WaitMs</c> and <c>Message</c>. It also reports why a group member or worker gets no records, records that a queue may repeat, and
/// quota throttling. Thread-safe.
/// </summary>
internal sealed class OutageNotice(CommandContext context) : ILogger
{
    /// <summary>A shorter interruption, such as a change of leader, is not reported.</summary>
    internal static readonly TimeSpan ReportDelay = TimeSpan.FromSeconds(5);

    /// <summary>An outage is over after this long without a retry.</summary>
    internal static readonly TimeSpan OutageEndDelay = TimeSpan.FromSeconds(10);

    private const int MemberWaitsEvent = 412;
    private const int LocksLostEvent = 703;
    private const int NotSettledEvent = 705;
    private const int TopicDeletedEvent = 709;
    private const int NoTopicEvent = 710;

    private readonly Lock _lock = new();
    private long _outageStartedAt;
    private long? _lastRetryAt;
    private bool _isReported;
    private bool _hasReportedQuota;

    public IDisposable? BeginScope<TState>(TState state)
        where TState : notnull => null;

    public bool IsEnabled(LogLevel logLevel) => logLevel >= LogLevel.Debug;

    public void Log<TState>(
        LogLevel logLevel, EventId eventId, TState state, Exception? exception, Func<TState, Exception?, string> formatter)
    {
        if (eventId.Id is MemberWaitsEvent or LocksLostEvent or NotSettledEvent or TopicDeletedEvent or NoTopicEvent)
        {
            context.Info(formatter(state, exception));
            return;
        }

        if (eventId.Name == "ProducerThrottled" && !Interlocked.Exchange(ref _hasReportedQuota, true))
        {
            context.Info($"{formatter(state, exception)}; see: logbroker quota list");
        }

        if (state is not IReadOnlyList<KeyValuePair<string, object?>> values || !values.Any(static v => v.Key == "WaitMs")
            || values.FirstOrDefault(static v => v.Key == "Message").Value is not string message)
        {
            return;
        }

        lock (_lock)
        {
            TimeProvider time = context.Host.Time;
            long now = time.GetTimestamp();
            if (_lastRetryAt is not { } last || time.GetElapsedTime(last, now) >= OutageEndDelay)
            {
                _outageStartedAt = now;
                _isReported = false;
            }

            _lastRetryAt = now;
            if (_isReported || time.GetElapsedTime(_outageStartedAt, now) < ReportDelay)
            {
                return;
            }

            _isReported = true;
        }

        context.Info($"still trying: {message}");
    }
}
