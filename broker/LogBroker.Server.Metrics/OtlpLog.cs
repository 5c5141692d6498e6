using Microsoft.Extensions.Logging;

namespace LogBroker.Server.Metrics;

/// <summary>The log lines of the export by OTLP. Their event ids are among the server's.</summary>
internal static partial class OtlpLog
{
    [LoggerMessage(1006, LogLevel.Information, "Sending {Signals} to {Endpoint} by OTLP over {Protocol}")]
    public static partial void Exporting(ILogger logger, string signals, string endpoint, string protocol);

    [LoggerMessage(1021, LogLevel.Warning,
        "Metrics cannot be exported to {Endpoint}: {Reason}. Further failures are not logged until an export has succeeded")]
    public static partial void ExportFailed(ILogger logger, string endpoint, string reason);
}
