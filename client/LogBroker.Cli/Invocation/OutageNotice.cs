using Microsoft.Extensions.Logging;

namespace LogBroker.Cli;

/// <summary>
/// Writes to stderr, once per outage, what a run is waiting for. It listens to the log of the SDK, where every retry has the values
/// <c>WaitMs</c> and <c>Message</c>. It also passes on why a member of a group gets no records. Thread-safe.
/// </summary>
internal sealed class OutageNotice(CommandContext context) : ILogger
{
    /// <summary>A shorter interruption, such as a change of leader, is not reported.</summary>
    internal static readonly TimeSpan ReportDelay = TimeSpan.FromSeconds(5);

    /// <summary>An outage is over after this long without a retry.</summary>
    internal static readonly TimeSpan OutageEndDelay = TimeSpan.FromSeconds(10);

    private const int MemberWaitsEvent = 412;

    private readonly Lock _lock = new();
    private long _began;
    private long? _last;
    private bool _isReported;
    private bool _hasReportedQuota;

    /// <inheritdoc/>
    public IDisposable? BeginScope<TState>(TState state)
        where TState : notnull => null;

    /// <inheritdoc/>
    public bool IsEnabled(LogLevel logLevel) => logLevel >= LogLevel.Debug;

    /// <inheritdoc/>
    public void Log<TState>(
        LogLevel logLevel, EventId eventId, TState state, Exception? exception, Func<TState, Exception?, string> formatter)
    {
        if (eventId.Id == MemberWaitsEvent)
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
            if (_last is not { } last || time.GetElapsedTime(last, now) >= OutageEndDelay)
            {
                _began = now;
                _isReported = false;
            }

            _last = now;
            if (_isReported || time.GetElapsedTime(_began, now) < ReportDelay)
            {
                return;
            }

            _isReported = true;
        }

        context.Info($"still trying: {message}");
    }
}
