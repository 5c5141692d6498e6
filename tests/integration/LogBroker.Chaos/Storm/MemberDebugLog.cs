using Microsoft.Extensions.Logging;

namespace LogBroker.Chaos;

/// <summary>Writes the SDK's log to stderr, as librdkafka does. The parent keeps it in the member's log, between its events.</summary>
internal sealed class MemberDebugLog : ILoggerFactory, ILogger
{
    public ILogger CreateLogger(string categoryName) => this;

    public bool IsEnabled(LogLevel logLevel) => logLevel >= LogLevel.Debug;

    public void Log<TState>(
        LogLevel logLevel, EventId eventId, TState state, Exception? exception, Func<TState, Exception?, string> formatter)
    {
        if (IsEnabled(logLevel))
        {
            Console.Error.WriteLine($"SDK {logLevel}: {formatter(state, exception)} {exception?.Message}".TrimEnd());
        }
    }

    public void AddProvider(ILoggerProvider provider) => throw new NotSupportedException();

    public void Dispose()
    {
    }

    IDisposable? ILogger.BeginScope<TState>(TState state) => null;
}
