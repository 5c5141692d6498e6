using Microsoft.Extensions.Logging;

namespace LogBroker.Server.Configuration;

/// <summary>The warning about a setting that is valid but probably unintended. Its event id is one of the server's.</summary>
public static partial class ConfigLog
{
    [LoggerMessage(1010, LogLevel.Warning, "Configuration: {What}")]
    public static partial void ConfigWarning(ILogger logger, string what);
}
