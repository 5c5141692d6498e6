using Microsoft.Extensions.Logging;

namespace LogBroker.Cluster;

/// <summary>Log messages about this node's health. Operators rely on their event ids.</summary>
internal static partial class HealthLog
{
    [LoggerMessage(3110, LogLevel.Warning,
        "This node cannot write: {Reason}. It gives up each leadership that a healthy majority of other nodes can take")]
    public static partial void Unhealthy(ILogger log, string reason);

    [LoggerMessage(3111, LogLevel.Information, "This node can write again")]
    public static partial void WritesAgain(ILogger log);
}
