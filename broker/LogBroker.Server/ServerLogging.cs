using LogBroker.Server.Configuration;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Logging.Console;

namespace LogBroker.Server;

/// <summary>Sets up logging: everything goes to stderr, as text lines or as JSON. Thread-safe.</summary>
internal sealed class ServerLogging(EffectiveConfig config)
{
    private volatile LogLevel _level = Enum.Parse<LogLevel>(config.Text(ConfigTable.LogLevel));

    /// <summary>The minimum level. A change applies at once to all loggers.</summary>
    public LogLevel Level
    {
        get => _level;
        set => _level = value;
    }

    /// <summary>Creates the factory. Dispose it last, because that flushes queued messages.</summary>
    public ILoggerFactory CreateFactory() => LoggerFactory.Create(builder =>
    {
        bool isJson = config.Text(ConfigTable.LogFormat) == "json";
        builder.AddFilter(level => level >= _level);
        builder.AddFilter("Microsoft", level => level >= _level && level >= LogLevel.Warning);
        builder.AddConsole(console =>
        {
            console.LogToStandardErrorThreshold = LogLevel.Trace;
            console.FormatterName = isJson ? ConsoleFormatterNames.Json : ConsoleFormatterNames.Simple;
        });
        builder.AddSimpleConsole(line =>
        {
            line.SingleLine = true;
            line.UseUtcTimestamp = true;
            line.TimestampFormat = "yyyy-MM-ddTHH:mm:ss.fffZ ";
            bool isPlain = Console.IsErrorRedirected || Environment.GetEnvironmentVariable("NO_COLOR") is { Length: > 0 };
            line.ColorBehavior = isPlain ? LoggerColorBehavior.Disabled : LoggerColorBehavior.Enabled;
        });
        builder.AddJsonConsole(json =>
        {
            json.UseUtcTimestamp = true;
            json.TimestampFormat = "yyyy-MM-ddTHH:mm:ss.fffZ";
        });
        // Each Add… above selected its own formatter, so select ours last.
        builder.AddConsole(console => console.FormatterName = isJson ? ConsoleFormatterNames.Json : ConsoleFormatterNames.Simple);
    });
}
