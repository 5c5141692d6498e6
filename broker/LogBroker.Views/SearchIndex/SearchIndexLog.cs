using Microsoft.Extensions.Logging;

namespace LogBroker.Views;

/// <summary>Log messages about search indexes. Operators rely on their event ids.</summary>
internal static partial class SearchIndexLog
{
    [LoggerMessage(3065, LogLevel.Information, "Rebuilding the search index file {Path}: {Reason}")]
    public static partial void SearchIndexRebuilding(ILogger log, string path, string reason);

    [LoggerMessage(3066, LogLevel.Warning,
        "The search index of partition {Partition} could not be updated, so searches scan more; will retry: {Reason}")]
    public static partial void SearchIndexFailed(ILogger log, string partition, string reason);
}
