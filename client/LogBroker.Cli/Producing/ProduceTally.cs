using LogBroker.Client;
using LogBroker.Protocol;

namespace LogBroker.Cli;

/// <summary>The per-record state passed to the delivery callback.</summary>
/// <param name="Number">Its number in the input, from 1.</param>
/// <param name="Bytes">The size of key and value.</param>
internal sealed record ProducedRecord(long Number, int Bytes);

/// <summary>The counts of a run at one moment.</summary>
internal sealed record ProduceSummary
{
    /// <summary>Records enqueued in the producer.</summary>
    public long Enqueued { get; init; }

    /// <summary>Records acknowledged.</summary>
    public long Acknowledged { get; init; }

    /// <summary>Records failed.</summary>
    public long Failed { get; init; }

    /// <summary>Bytes of keys and values acknowledged.</summary>
    public long Bytes { get; init; }

    /// <summary>The first failure, or null.</summary>
    public LogBrokerException? Failure { get; init; }

    /// <summary>The input number of the record that failed first.</summary>
    public long FailedRecord { get; init; }

    /// <summary>Count, first and last offset by partition.</summary>
    public IReadOnlyList<(int Partition, long Records, long First, long Last)> Partitions { get; init; } = [];

    /// <summary>Records still in flight.</summary>
    public long InFlight => Enqueued - Acknowledged - Failed;

    /// <summary>Returns the summary for <c>-o json</c>.</summary>
    public OutputRecord ToRecord(string topic, TimeSpan elapsed) => new()
    {
        { "topic", topic },
        { "recordsAcknowledged", Acknowledged },
        { "recordsFailed", Failed },
        { "bytesAcknowledged", Bytes },
        { "elapsedMs", (long)elapsed.TotalMilliseconds },
        {
            "partitions",
            Partitions.Select(p => new OutputRecord
            {
                { "partition", p.Partition },
                { "records", p.Records },
                { "firstOffset", p.First },
                { "lastOffset", p.Last },
            }).ToArray()
        },
    };
}

/// <summary>
/// Counts delivery results, and with <c>-o jsonl</c>, <c>tsv</c> or <c>csv</c> writes a receipt per record. Thread-safe, because
/// delivery callbacks run on the producer's threads.
/// </summary>
internal sealed class ProduceTally(CommandContext context)
{
    private readonly Lock _lock = new();
    private readonly SortedDictionary<int, (long Records, long First, long Last)> _partitions = [];
    private readonly bool _writesReceipts = context is { HasOutputFormat: true, Format: not (OutputFormat.Table or OutputFormat.Json) };
    private long _enqueued;
    private long _acknowledged;
    private long _failed;
    private long _bytes;
    private long _failedRecord;
    private LogBrokerException? _failure;

    /// <summary>Cancelled when a failure means that no record can be written any more.</summary>
    public CancellationTokenSource? StopRequested { get; set; }

    /// <summary>True once a failure has stopped the run.</summary>
    public bool HasStopped { get; private set; }

    /// <summary>Called for each record that is rejected because the record itself is invalid.</summary>
    public Action<LogBrokerException>? OnRecordRejected { get; set; }

    /// <summary>Counts a record that is about to be enqueued.</summary>
    public void OnEnqueued() => Interlocked.Increment(ref _enqueued);

    /// <summary>Undoes the last count, because the record was not enqueued.</summary>
    public void OnNotEnqueued() => Interlocked.Decrement(ref _enqueued);

    /// <summary>The delivery callback.</summary>
    public void OnDelivered(object? state, in ProduceReceipt receipt, LogBrokerException? error)
    {
        var record = (ProducedRecord)state!;
        if (error is not null)
        {
            OnFailed(record.Number, error);
            return;
        }

        lock (_lock)
        {
            _acknowledged++;
            _bytes += record.Bytes;
            _partitions[receipt.Partition] = _partitions.TryGetValue(receipt.Partition, out (long Records, long First, long Last) seen)
                ? (seen.Records + 1, seen.First, receipt.Offset)
                : (1, receipt.Offset, receipt.Offset);
            if (_writesReceipts)
            {
                Write(receipt);
            }

            FlushReceiptsIfIdle();
        }
    }

    /// <summary>Counts a failed record, and stops the run unless the error concerns only that record.</summary>
    public void OnFailed(long number, LogBrokerException error)
    {
        lock (_lock)
        {
            _failed++;
            if (_failure is null || number < _failedRecord)
            {
                _failure = error;
                _failedRecord = number;
            }

            FlushReceiptsIfIdle();
        }

        if (IsRecordError(error))
        {
            OnRecordRejected?.Invoke(error);
        }
        else
        {
            HasStopped = true;
            StopRequested?.Cancel();
        }
    }

    /// <summary>Flushes the receipts to stdout.</summary>
    public void FlushReceipts()
    {
        lock (_lock)
        {
            context.Host.Stdout.Flush();
        }
    }

    /// <summary>Returns a snapshot of the counts.</summary>
    public ProduceSummary Summary()
    {
        lock (_lock)
        {
            return new ProduceSummary
            {
                Enqueued = Interlocked.Read(ref _enqueued),
                Acknowledged = _acknowledged,
                Failed = _failed,
                Bytes = _bytes,
                Failure = _failure,
                FailedRecord = _failedRecord,
                Partitions = [.. _partitions.Select(p => (p.Key, p.Value.Records, p.Value.First, p.Value.Last))],
            };
        }
    }

    private static bool IsRecordError(LogBrokerException error) =>
        error.Reason is ErrorCode.RecordTooLarge or ErrorCode.InvalidTimestamp or ErrorCode.RecordWithoutKey or ErrorCode.InvalidArgument
            or ErrorCode.InvalidRecord;

    /// <summary>The input may stay silent for long, as a terminal or a pipe does.</summary>
    private void FlushReceiptsIfIdle()
    {
        try
        {
            if (_writesReceipts && _acknowledged + _failed == Interlocked.Read(ref _enqueued))
            {
                context.Host.Stdout.Flush();
            }
        }
        catch (IOException)
        {
            // The reader of the receipts closed the pipe.
        }
    }

    private void Write(in ProduceReceipt receipt)
    {
        try
        {
            context.Output.Item(new OutputRecord
            {
                { "topic", receipt.Topic },
                { "partition", receipt.Partition },
                { "offset", receipt.Offset },
                { "leaderEpoch", receipt.LeaderEpoch },
                { "durability", DurabilityText(receipt.Durability) },
                { "duplicate", receipt.IsDuplicate },
                { "timestampMs", receipt.Timestamp.ToUnixTimeMilliseconds() },
            });
        }
        catch (IOException)
        {
            // The reader of the receipts closed the pipe. The records are still produced.
        }
    }

    private static string DurabilityText(Durability durability) => durability switch
    {
        Durability.None => "none",
        Durability.LeaderMemory => "leader-memory",
        Durability.LeaderFsync => "leader-fsync",
        Durability.QuorumMemory => "quorum-memory",
        Durability.QuorumFsync => "quorum-fsync",
        _ => "unknown",
    };
}
