using Microsoft.Extensions.Logging;

namespace LogBroker.Views;

/// <summary>Log messages about tables. Operators rely on their event ids.</summary>
internal static partial class TableLog
{
    [LoggerMessage(3060, LogLevel.Information, "Building the table of partition {Partition} from offset {From} to {To}")]
    public static partial void TableRebuilding(ILogger log, string partition, long from, long to);

    [LoggerMessage(3061, LogLevel.Warning, "The table of partition {Partition} could not be updated from its log; will retry: {Reason}")]
    public static partial void TableFailed(ILogger log, string partition, string reason);

    [LoggerMessage(3062, LogLevel.Warning,
        "The table of partition {Partition} skipped {Batches} unreadable batches before offset {Next}")]
    public static partial void TableSkipped(ILogger log, string partition, int batches, long next);
}
