using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Logging.Abstractions;

namespace LogBroker.Cli;

/// <summary>
/// Writes the SDK's log to stderr when <c>-v</c> is given. Otherwise log events only trigger an <see cref="OutageNotice"/>.
/// </summary>
internal sealed class StderrLogger(TextWriter stderr) : ILogger
{
    /// <summary>Creates the logger factory for one command. Without <c>-v</c>, events go only to <paramref name="notice"/>.</summary>
    public static ILoggerFactory Factory(CliHost host, bool isVerbose, OutageNotice? notice)
    {
        if (isVerbose)
        {
            return new SingleLoggerFactory(new StderrLogger(host.Stderr));
        }

        return notice is not null ? new SingleLoggerFactory(notice) : NullLoggerFactory.Instance;
    }

    public IDisposable? BeginScope<TState>(TState state)
        where TState : notnull => null;

    public bool IsEnabled(LogLevel logLevel) => logLevel >= LogLevel.Debug;

    public void Log<TState>(
        LogLevel logLevel, EventId eventId, TState state, Exception? exception, Func<TState, Exception?, string> formatter)
    {
        if (IsEnabled(logLevel))
        {
            string detail = exception is null ? "" : $": {exception.Message}";
            stderr.WriteLine($"{logLevel.ToString().ToLowerInvariant()}: {formatter(state, exception)}{detail}");
        }
    }

    private sealed class SingleLoggerFactory(ILogger logger) : ILoggerFactory
    {
        public void AddProvider(ILoggerProvider provider)
        {
        }

        public ILogger CreateLogger(string categoryName) => logger;

        public void Dispose()
        {
        }
    }
}
