using Microsoft.Extensions.Logging;

namespace LogBroker.Archive;

/// <summary>The log events of the archive.</summary>
public static partial class ArchiveLog
{
    [LoggerMessage(3500, LogLevel.Information, "The archive is at {Url}")]
    internal static partial void ArchiveConnected(ILogger logger, string url);

    [LoggerMessage(3501, LogLevel.Error, "The archive's store cannot be used; records stay on the disk meanwhile: {Why}")]
    internal static partial void ArchiveUnusable(ILogger logger, string why);

    [LoggerMessage(3502, LogLevel.Warning, "Work on the archive of {Subject} failed, and is tried again: {Why}")]
    internal static partial void ArchiveWorkFailed(ILogger logger, string subject, string why);

    [LoggerMessage(3503, LogLevel.Error, "The archive of partition {Partition} is damaged: {Why}")]
    internal static partial void ArchiveDamaged(ILogger logger, string partition, string why);

    [LoggerMessage(3504, LogLevel.Information, "Deleted {Objects} objects below {Prefix}, which no topic needs any more")]
    internal static partial void ArchivePurged(ILogger logger, int objects, string prefix);

    [LoggerMessage(3505, LogLevel.Information, "Restored {Topics} topics of cluster {Source}")]
    public static partial void ClusterRestored(ILogger logger, int topics, string source);

    [LoggerMessage(3506, LogLevel.Warning,
        "Deleted the start marker {Key}, which names no batch of partition {Partition}; its records stay from offset {Start} on")]
    internal static partial void StartIgnored(ILogger logger, string key, string partition, long start);

    [LoggerMessage(3507, LogLevel.Warning, "Moved {Objects} objects of another history of partition {Partition} to {Prefix}")]
    internal static partial void HistorySetAside(ILogger logger, int objects, string partition, string prefix);
}
