using Microsoft.Extensions.Logging;

namespace LogBroker.Cluster;

/// <summary>The broker's log messages; event ids 3000 to 3099 are part of its contract with operators.</summary>
internal static partial class BrokerLog
{
    [LoggerMessage(3000, LogLevel.Information, "Data directory {Path}: cluster {Cluster}, node {Node}, clean shutdown {WasClean}")]
    public static partial void Opened(ILogger log, string path, string cluster, int node, bool wasClean);

    [LoggerMessage(3039, LogLevel.Information, "Active segments are not preallocated, and grow with each append: {Reason}")]
    public static partial void SegmentsGrow(ILogger log, string reason);

    [LoggerMessage(3036, LogLevel.Warning,
        "Unclean shutdown: the previous process was killed, or the machine went down. Checking the ends of the logs")]
    public static partial void UncleanStop(ILogger log);

    [LoggerMessage(3001, LogLevel.Warning,
        "The state store was lost: votes, log starts and producer snapshots are rebuilt from the segments; "
        + "a partition's only voter continues in higher epochs, and other replicas cannot vote until they are readmitted")]
    public static partial void StateLost(ILogger log);

    [LoggerMessage(3010, LogLevel.Information, "Stopping: draining in-flight requests of {Partitions} partitions")]
    public static partial void Stopping(ILogger log, int partitions);

    [LoggerMessage(3011, LogLevel.Warning, "Stopping without waiting for the requests still in flight: their outcome is unknown")]
    public static partial void NotDrained(ILogger log);

    [LoggerMessage(3012, LogLevel.Debug, "Stopped")]
    public static partial void Stopped(ILogger log);

    [LoggerMessage(3014, LogLevel.Error,
        "The state store was damaged and has been moved aside to {Path}; starting with an empty one. Cause: {Reason}")]
    public static partial void StateMovedAside(ILogger log, string path, string reason);

    [LoggerMessage(3034, LogLevel.Warning,
        "restored.signal: all nodes are restored from backups; writes acknowledged after the earliest backup began may be lost")]
    public static partial void Restored(ILogger log);

    [LoggerMessage(3047, LogLevel.Warning,
        "The files of this single node were copied since its last start, so it starts as with restored.signal")]
    public static partial void SingleNodeCopied(ILogger log);

    [LoggerMessage(3070, LogLevel.Error, "Startup is waiting for free disk space and will resume automatically: {Reason}")]
    public static partial void StartupDiskFull(ILogger log, string reason);
}
