using LogBroker.Server.Configuration;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Logging.Console;

namespace LogBroker.Server;

/// <summary>Sets up logging: everything goes to stderr, as text lines or as JSON.</summary>
internal static class ServerLogging
{
    /// <summary>Creates the factory. Dispose it last, because that flushes queued messages.</summary>
    public static ILoggerFactory Create(EffectiveConfig config) => LoggerFactory.Create(builder =>
    {
        var level = Enum.Parse<LogLevel>(config.Text(ConfigTable.LogLevel));
        bool isJson = config.Text(ConfigTable.LogFormat) == "json";
        builder.SetMinimumLevel(level);
        builder.AddFilter("Microsoft", level > LogLevel.Warning ? level : LogLevel.Warning);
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
