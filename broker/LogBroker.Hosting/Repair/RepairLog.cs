using Microsoft.Extensions.Logging;

namespace LogBroker.Hosting;

/// <summary>Log messages of repairs and of scrubbing.</summary>
internal static partial class RepairLog
{
    [LoggerMessage(3216, LogLevel.Warning, "Partition {Partition}: repaired {File} with {Copies} batches from other replicas")]
    public static partial void Repaired(ILogger log, string partition, string file, int copies);

    [LoggerMessage(3217, LogLevel.Error, "Partition {Partition} stays quarantined, and nothing is deleted: {Reason}")]
    public static partial void Waiting(ILogger log, string partition, string reason);

    [LoggerMessage(3218, LogLevel.Warning, "Partition {Partition}: truncated at offset {Offset}, whose damaged batch was never committed")]
    public static partial void Truncated(ILogger log, string partition, long offset);

    [LoggerMessage(3219, LogLevel.Error, "Scrubbing found damage in partition {Partition}, which keeps serving: {Damage}")]
    public static partial void DamageRemains(ILogger log, string partition, string damage);
}
