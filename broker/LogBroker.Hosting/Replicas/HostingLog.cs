using LogBroker.Protocol;
using LogBroker.Storage;
using Microsoft.Extensions.Logging;

namespace LogBroker.Hosting;

/// <summary>Log messages about this node's replicas. Operators rely on their event ids.</summary>
internal static partial class HostingLog
{
    [LoggerMessage(3002, LogLevel.Information, "{Partitions} partitions recovered, {Bytes} bytes checked, {Quarantined} quarantined")]
    public static partial void Recovered(ILogger log, int partitions, long bytes, int quarantined);

    [LoggerMessage(3003, LogLevel.Warning,
        "Partition {Partition} was truncated at {File} byte {Position}: {Reason}; the removed bytes are saved in {CutFiles} files")]
    public static partial void TailTruncated(ILogger log, string partition, string file, long position, string reason, int cutFiles);

    [LoggerMessage(3004, LogLevel.Error, "Partition {Partition} is quarantined: {Damage}")]
    public static partial void Quarantined(ILogger log, string partition, string damage);

    [LoggerMessage(3005, LogLevel.Warning,
        "Directory {Path} does not belong to any topic in the metadata log; leaving it untouched")]
    public static partial void UnknownDirectory(ILogger log, string path);

    [LoggerMessage(3007, LogLevel.Information, "Topic {Topic} ({Id}) deleted")]
    public static partial void TopicDeleted(ILogger log, string topic, string id);

    [LoggerMessage(3009, LogLevel.Warning, "Partition {Partition} cannot be opened now: {Reason}; will retry")]
    public static partial void NotHosted(ILogger log, string partition, string reason);

    [LoggerMessage(3013, LogLevel.Information, "Leftover files of deleted topic {Topic} ({Id}) removed")]
    public static partial void LeftoverRemoved(ILogger log, string topic, string id);

    [LoggerMessage(3023, LogLevel.Error,
        "Partition {Partition} is damaged at {Damage}: the replica gives up its vote and is rebuilt from the leader")]
    public static partial void Healing(ILogger log, string partition, string damage);

    [LoggerMessage(3210, LogLevel.Warning, "Partition {Partition} was recovered, and continues from this replica at offset {Offset}")]
    public static partial void RecoveredHere(ILogger log, string partition, long offset);

    [LoggerMessage(3211, LogLevel.Warning,
        "Partition {Partition} was recovered from node {Source}. This node's files may have other records, and are kept in {Path}")]
    public static partial void ReplicaFenced(ILogger log, string partition, int source, string path);

    [LoggerMessage(3212, LogLevel.Error, "Partition {Partition} continues at offset {Offset}: every replica lacks the segments before it")]
    public static partial void StartLost(ILogger log, string partition, long offset);

    [LoggerMessage(3215, LogLevel.Warning,
        "Partition {Partition} may have lost acknowledged records from offset {Offset} on. Until it has caught up with a new leader, its "
        + "vote counts only if every voter agrees")]
    public static partial void InDoubt(ILogger log, string partition, long offset);

    [LoggerMessage(3222, LogLevel.Warning, "Partition {Partition} was cut at offset {Offset} as requested, and continues at offset {Next}")]
    public static partial void Cut(ILogger log, string partition, long offset, long next);

    [LoggerMessage(3223, LogLevel.Error,
        "Partition {Partition} is not cut: it is intact only before offset {Offset}, not {Planned}. Repeat logbroker storage cut")]
    public static partial void NotCut(ILogger log, string partition, long offset, long planned);

    public static void Emptied(ILogger log, TopicPartition partition, LostBatches lost)
    {
        foreach (OffsetGap offsets in lost.Offsets)
        {
            Emptied(log, partition.ToString(), offsets.From, offsets.Until - 1);
        }
    }

    [LoggerMessage(3221, LogLevel.Warning, "Partition {Partition}: a recovery has emptied the damaged offsets {First} to {Last}")]
    private static partial void Emptied(ILogger log, string partition, long first, long last);
}
