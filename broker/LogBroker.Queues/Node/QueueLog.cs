using Microsoft.Extensions.Logging;

namespace LogBroker.Queues;

/// <summary>The log events of queues.</summary>
internal static partial class QueueLog
{
    [LoggerMessage(3400, LogLevel.Warning, "Queue {Queue} dropped {Records} failed records of {Partition}: it has no dead-letter topic")]
    public static partial void Dropped(ILogger logger, string queue, long records, string partition);

    [LoggerMessage(3401, LogLevel.Warning, "{Records} records of {Partition} were deleted before queue {Queue} had finished them")]
    public static partial void Expired(ILogger logger, long records, string partition, string queue);

    [LoggerMessage(3402, LogLevel.Error, "The queue state in partition {Partition} cannot be served: {Why}")]
    public static partial void Unreadable(ILogger logger, string partition, string why);

    [LoggerMessage(3403, LogLevel.Warning, "Rewinding queue {Queue} in {Partition} from {Cursor} to {End}: the log has lost its end")]
    public static partial void Rewound(ILogger logger, string queue, string partition, long cursor, long end);
}
