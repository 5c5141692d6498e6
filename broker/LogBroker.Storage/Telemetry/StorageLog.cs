using LogBroker.Protocol;
using Microsoft.Extensions.Logging;

namespace LogBroker.Storage;

/// <summary>Log messages of storage; event ids 2000 to 2099 are stable.</summary>
internal static partial class StorageLog
{
    [LoggerMessage(2000, LogLevel.Error, "Partition {Partition} is quarantined: {File} at byte {Position}: {Reason}")]
    public static partial void Quarantined(ILogger logger, PartitionId partition, string file, long position, string reason);

    [LoggerMessage(2001, LogLevel.Warning, "Partition {Partition}: torn tail removed: {File} at byte {Position}, {Bytes} bytes: {Reason}")]
    public static partial void TailCut(ILogger logger, PartitionId partition, string file, long position, long bytes, string reason);

    [LoggerMessage(
        2002,
        LogLevel.Error,
        "Partition {Partition}: damage after the last known flush: {File} truncated at byte {Position}: {Reason}; "
        + "the bytes are kept in {CutFile}")]
    public static partial void DamageCut(ILogger logger, PartitionId partition, string file, long position, string reason, string cutFile);

    [LoggerMessage(2003, LogLevel.Information, "Partition {Partition}: rewrote {Bytes} bytes above the last known flush")]
    public static partial void TailRewritten(ILogger logger, PartitionId partition, long bytes);

    [LoggerMessage(2004, LogLevel.Warning, "Partition {Partition}: rebuilt the index of {File}")]
    public static partial void IndexRebuilt(ILogger logger, PartitionId partition, string file);

    [LoggerMessage(
        2005,
        LogLevel.Warning,
        "Partition {Partition}: not found in the state store; rebuilt from its segments: log start {LogStart}, end {End}")]
    public static partial void StateRebuilt(ILogger logger, PartitionId partition, LogPosition logStart, LogPosition end);

    [LoggerMessage(2006, LogLevel.Warning, "The disk of {Directory} is full: appends are refused until space is freed")]
    public static partial void DiskFull(ILogger logger, string directory);

    [LoggerMessage(2007, LogLevel.Information, "Replayed {Bytes} bytes from the journal into {Segments} segments")]
    public static partial void JournalReplayed(ILogger logger, long bytes, int segments);

    [LoggerMessage(
        2008,
        LogLevel.Error,
        "The journal is damaged, so records that this node acknowledged in the last seconds before it stopped may be missing: {Reason}. "
        + "In a cluster its replicas are in doubt until they have caught up, which can delay an election. "
        + "The journal is kept in {Directory}")]
    public static partial void JournalDamaged(ILogger logger, string reason, string directory);

    [LoggerMessage(
        2009,
        LogLevel.Error,
        "{Directory} lacks the records from offset {From} up to {First}, and no stored log start says that they were deleted. The log "
        + "begins at its first segment")]
    public static partial void StartMissing(ILogger logger, string directory, long from, long first);

    [LoggerMessage(2010, LogLevel.Warning, "Partition {Partition}: a segment is no longer part of the log, and is kept as {CutFile}")]
    public static partial void SegmentKept(ILogger logger, PartitionId partition, string cutFile);

    [LoggerMessage(
        2011,
        LogLevel.Warning,
        "The file system of {File} refuses direct I/O. Scrubbing reads through the page cache, so it may evict other records, and does "
        + "not check the disk's copy of cached ones. This is logged once")]
    public static partial void ScrubbingIsCached(ILogger logger, string file);

    [LoggerMessage(2015, LogLevel.Warning, "The deleted directory {Path} cannot be removed now, and is retried every second: {Reason}")]
    public static partial void DeletionPostponed(ILogger logger, string path, string reason);

    [LoggerMessage(2020, LogLevel.Information, "Reads are mapped, at most {Count} segments at once: {Reason}")]
    public static partial void ReadsMapped(ILogger logger, int count, string reason);

    [LoggerMessage(2021, LogLevel.Information, "Reads are copied: {Reason}")]
    public static partial void ReadsCopied(ILogger logger, string reason);

    [LoggerMessage(
        2022,
        LogLevel.Warning,
        "All {Count} mappings are in use, so reads of other segments are copied meanwhile. To map more, raise Storage:MaxMappings or "
        + "vm.max_map_count. This is logged once")]
    public static partial void MappingsExhausted(ILogger logger, int count);

    [LoggerMessage(
        2023,
        LogLevel.Warning,
        "A segment cannot be mapped: {Reason}. Until the next start at most {Count} segments are mapped, and other reads are copied. "
        + "Check vm.max_map_count and the file system, or set Storage:Reads=copied")]
    public static partial void MappingFailed(ILogger logger, string reason, int count);
}
