using Microsoft.Extensions.Logging;

namespace LogBroker.Coordinators;

/// <summary>The log events of transaction coordinators.</summary>
internal static partial class TransactionLog
{
    [LoggerMessage(3300, LogLevel.Warning, "Aborting the transaction of transactional id {Id}: it was open for more than {TimeoutMs} ms")]
    public static partial void TimedOut(ILogger logger, string id, int timeoutMs);

    [LoggerMessage(3301, LogLevel.Error, "The transactional ids of partition {Partition} cannot be served: {Why}")]
    public static partial void Unreadable(ILogger logger, string partition, string why);
}
