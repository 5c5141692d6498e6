using System.Globalization;
using LogBroker.Protocol;

namespace LogBroker.Storage;

/// <summary>Errors that several classes of storage return.</summary>
internal static class LogErrors
{
    public static BrokerError OutOfRange(PartitionId partition, Offset offset, LogBounds bounds)
    {
        string why = offset < bounds.LogStart
            ? $"offset {offset} was deleted; the earliest is {bounds.LogStart}"
            : $"offset {offset} is outside {bounds.LogStart} to {bounds.HighWatermark}";
        return new BrokerError(ErrorCode.OffsetOutOfRange, why)
        {
            Metadata = new Dictionary<string, string>
            {
                ["partition"] = partition.Index.ToString(CultureInfo.InvariantCulture),
                ["offset"] = offset.ToString(),
                ["logStart"] = bounds.LogStart.ToString(),
                ["highWatermark"] = bounds.HighWatermark.ToString(),
            },
        };
    }

    public static BrokerError Quarantined(CloseReason reason) =>
        new(ErrorCode.PartitionQuarantined, $"the partition is quarantined: {reason}")
        {
            Metadata = new Dictionary<string, string>
            {
                ["file"] = reason.File,
                ["byte"] = ((reason as LogDamage)?.Position ?? 0).ToString(CultureInfo.InvariantCulture),
            },
        };

    public static BrokerError DiskFull(string directory) =>
        new(ErrorCode.DiskFull, $"the disk of {directory} has no free space beyond the headroom; nothing was written");

    public static BrokerError RollbackFailed(string directory) => new(
        ErrorCode.OutcomeUnknown,
        $"the disk of {directory} is too full to roll back the partly written batch: it may or may not survive a crash");

    public static BrokerError SegmentOpenFailed(DiskException cause) =>
        new(ErrorCode.Busy, $"the process is at a limit of the system, the segment cannot be opened: {cause.Message}");

    public static BrokerError OutOfResources(DiskException cause) =>
        new(ErrorCode.Busy, $"the process is at a limit of the system, nothing was written: {cause.Message}");
}

/// <summary>Thrown when a walk over a segment finds damage; never leaves storage.</summary>
internal sealed class LogDamageException(LogDamage damage) : Exception(damage.ToString())
{
    public LogDamage Damage { get; } = damage;
}
