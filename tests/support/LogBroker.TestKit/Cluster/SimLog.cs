using Microsoft.Extensions.Logging;

namespace LogBroker.TestKit;

/// <summary>Writes a broker's log to the text trace, if there is one, and notes its warnings. Not part of the trace hash.</summary>
internal sealed class SimLog(SimTrace trace, int node, ISet<int> warnings) : ILoggerFactory, ILogger
{
    public ILogger CreateLogger(string categoryName) => this;

    public void AddProvider(ILoggerProvider provider)
    {
    }

    public IDisposable? BeginScope<TState>(TState state)
        where TState : notnull => null;

    public bool IsEnabled(LogLevel logLevel) => logLevel >= (trace.IsText ? LogLevel.Information : LogLevel.Warning);

    public void Log<TState>(
        LogLevel logLevel, EventId eventId, TState state, Exception? exception, Func<TState, Exception?, string> formatter)
    {
        if (logLevel >= LogLevel.Warning)
        {
            warnings.Add(eventId.Id);
        }

        if (trace.IsText && IsEnabled(logLevel))
        {
            trace.WriteLine("logs", node, formatter(state, exception));
        }
    }

    public void Dispose()
    {
    }
}
