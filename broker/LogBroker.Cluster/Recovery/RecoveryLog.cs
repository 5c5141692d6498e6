using Microsoft.Extensions.Logging;

namespace LogBroker.Cluster;

/// <summary>Log messages of a recovery from a lost majority.</summary>
internal static partial class RecoveryLog
{
    [LoggerMessage(3200, LogLevel.Warning, "The recovery from a lost majority waits: {Reason}")]
    public static partial void Waits(ILogger log, string reason);

    [LoggerMessage(3201, LogLevel.Warning, "Partition {Partition} lost its majority and continues at offset {End}; later records are lost")]
    public static partial void TailLost(ILogger log, string partition, long end);

    [LoggerMessage(3202, LogLevel.Warning, "The recovered metadata does not know {Directory}; its files are kept in {Kept}")]
    public static partial void Orphaned(ILogger log, string directory, string kept);

    [LoggerMessage(3203, LogLevel.Warning, "Recovered {Partitions} partitions in epoch {Epoch}; {Lost} of them had lost their majority")]
    public static partial void Recovered(ILogger log, int partitions, int epoch, int lost);

    [LoggerMessage(3204, LogLevel.Warning,
        "The archive has more of partition {Partition} than any survivor, up to offset {End}; this node's files are kept in {Kept}")]
    public static partial void Replaced(ILogger log, string partition, long end, string kept);

    [LoggerMessage(3035, LogLevel.Warning,
        "The data directory was copied here since its last start: this node rejoins once all other nodes have responded, because an "
        + "unreachable node may know that the copy is stale")]
    public static partial void CopiedDirectory(ILogger log);

    [LoggerMessage(3033, LogLevel.Error,
        "The data directory is a stale copy: node {Node} has seen a later state of it. It is treated as a new directory: it keeps its "
        + "records, fetches the missing ones, and cannot vote until every other node has responded")]
    public static partial void StaleDirectory(ILogger log, int node);
}
