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

    public static BrokerError Quarantined(LogDamage damage) =>
        new(ErrorCode.PartitionQuarantined, $"the partition is quarantined: {damage}")
        {
            Metadata = new Dictionary<string, string>
            {
                ["file"] = damage.File,
                ["byte"] = damage.Position.ToString(CultureInfo.InvariantCulture),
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

/// <summary>A location in a log that is corrupt or unreadable.</summary>
/// <param name="File">The segment or index file.</param>
/// <param name="Position">The byte at which the bad entry begins.</param>
/// <param name="Reason">What is wrong with it.</param>
public sealed record LogDamage(string File, long Position, string Reason)
{
    /// <summary>True when no damage is known: disk space or file descriptors ran out, and opening the log again may succeed.</summary>
    public bool IsTransient { get; init; }

    /// <summary>True when a read of <see cref="File"/> failed. Its bytes may be intact.</summary>
    public bool IsUnreadable { get; private init; }

    /// <summary>Set when the log's files begin at this offset, and no stored log start explains that.</summary>
    public Offset? MissingBefore { get; init; }

    /// <summary>True when nothing is damaged, but the whole log must be discarded: see <see cref="PartitionLog.Abandon"/>.</summary>
    public bool IsAbandoned { get; init; }

    /// <summary>
    /// True when nothing is damaged, but the other replicas lost this log's newest entries. The log must reopen without its stored high
    /// watermark, so that they can be truncated: see <see cref="PartitionLog.Abandon"/>.
    /// </summary>
    public bool IsTailAbandoned { get; init; }

    internal static LogDamage Unreadable(string file, DiskException error) => new(file, 0, error.Message) { IsUnreadable = true };

    public override string ToString() => $"{File} at byte {Position}: {Reason}";
}

/// <summary>Thrown when a walk over a segment finds damage; never leaves storage.</summary>
internal sealed class LogDamageException(LogDamage damage) : Exception(damage.ToString())
{
    public LogDamage Damage { get; } = damage;
}
