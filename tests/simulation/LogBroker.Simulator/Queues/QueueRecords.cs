using System.Globalization;
using System.Text;
using LogBroker.Protocol;
using LogBroker.TestKit;

namespace LogBroker.Simulator;

/// <summary>A committed record of a topic that the queue reads, and all that has happened to it.</summary>
internal sealed class Job(TopicPartition partition, LogRecord record, ulong body, QueueConfig config)
{
    public TopicPartition Partition => partition;

    public long Offset => record.Offset.Value;

    public LogRecord Record => record;

    /// <summary>Identifies its batch.</summary>
    public ulong Body => body;

    public string? Key { get; } = record.Key is { } key ? Convert.ToHexString(key.Span) : null;

    public long DueMs { get; } = TimeOf(record, DeliverAtHeader.Key) ?? 0;

    /// <summary>True if the queue obeys one of its headers, and cannot read it.</summary>
    public bool IsInvalid { get; } = (config.Schedules && QueueRecords.Header(record, DeliverAtHeader.Key) == QueueRecords.NoTime)
        || (config.ObeysExpiry && QueueRecords.Header(record, ExpiresAtHeader.Key) == QueueRecords.NoTime);

    public long? ExpiresMs => QueueRecords.Header(record, ExpiresAtHeader.Key) == ExpiresAtHeader.Never ? null : new[]
    {
        config.ObeysExpiry ? TimeOf(record, ExpiresAtHeader.Key) : null,
        Math.Max(record.TimestampMs, config.Schedules ? DueMs : 0) + config.TtlMs,
    }.Min();

    /// <summary>Every lock that a committed state has had on it.</summary>
    public HashSet<(Holder Holder, int Attempt)> Locks { get; } = [];

    public bool WasAcceptSent { get; set; }

    public bool WasCancelSent { get; set; }

    /// <summary>True once a committed state has it as cancelled.</summary>
    public bool IsCancelled { get; set; }

    /// <summary>When the operator learned that it is cancelled.</summary>
    public long CancelledTicks { get; set; } = long.MaxValue;

    /// <summary>When a worker learned that its accept or reject is committed.</summary>
    public long FinishedTicks { get; set; } = long.MaxValue;

    /// <summary>True once a committed state has lost its entry.</summary>
    public bool WasRemoved { get; set; }

    public bool MayBeRedriven { get; set; }

    /// <summary>How often a committed state has begun to dead-letter it.</summary>
    public int Deaths { get; set; }

    public override string ToString() => $"{partition}@{Offset}";

    private static long? TimeOf(LogRecord record, string header) =>
        long.TryParse(QueueRecords.Header(record, header), CultureInfo.InvariantCulture, out long ms) ? ms : null;
}

/// <summary>Parses record batches for the checks of queues.</summary>
internal static class QueueRecords
{
    /// <summary>The value of a header that cannot be read.</summary>
    public const string NoTime = "soon";

    public static List<LogRecord> Of(ReadOnlyMemory<byte> batches)
    {
        var records = new List<LogRecord>();
        BrokerError? error = LogReplayer.EachRecord(batches, Offset.Zero, record =>
        {
            records.Add(record);
            return null;
        });
        return error is null ? records : throw new SimViolation("DeliveredIsWhole", error.Message);
    }

    public static List<LogRecord> Of(QueueDelivery delivery)
    {
        using (delivery)
        {
            var bytes = new byte[delivery.Batches.Length];
            delivery.Batches.CopyTo(0, bytes);
            return Of(bytes);
        }
    }

    /// <summary>The committed records of a partition as they were written, without transaction markers.</summary>
    public static IEnumerable<LogRecord> Of(SimPartition partition, int fromBatch = 0) =>
        partition.Batches.Skip(fromBatch).Where(batch => batch.Commits is null).SelectMany(batch => Of(partition.BytesOf(batch)));

    public static string? Header(LogRecord record, string name) =>
        record.Headers.TryGet(Encoding.UTF8.GetBytes(name), out ReadOnlyMemory<byte>? value)
            ? Encoding.UTF8.GetString(value.GetValueOrDefault().Span)
            : null;
}
