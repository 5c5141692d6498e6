using System.Buffers;
using System.IO.Hashing;
using LogBroker.Protocol;
using LogBroker.Storage;

namespace LogBroker.Queues;

/// <summary>
/// The deliverable records in one slice of a log: no transaction markers, and with read_committed no aborted records (Q6). Only batch
/// headers are read unless the queue needs keys or times, or there is a filter. Runs on any thread; dispose it to return its
/// memory to the pool.
/// </summary>
internal sealed class RecordScan(QueueConfig config, long from, int recordsMax, IRecordMatcher? filter = null) : IDisposable
{
    private const ulong PartitionKey = 1;
    private const int DecompressedBytesMax = 2 * 1024 * 1024;
    private const int DecodedBytesMax = 64 * 1024 * 1024;

    private readonly ScannedRecord[] _records = ArrayPool<ScannedRecord>.Shared.Rent(recordsMax);
    private int _count;
    private long _decompressedBytes;

    public long From => from;

    /// <summary>The offset after the scanned range.</summary>
    public long Next { get; private set; }

    /// <summary>The leader epoch of the scanned range.</summary>
    public Epoch Epoch { get; private set; }

    /// <summary>The average stored size of a record in the slice.</summary>
    public int RecordBytes { get; private set; }

    /// <summary>True if the scan ended early, because its records were so large after decompression.</summary>
    public bool HasDecompressedMuch => _decompressedBytes >= DecompressedBytesMax;

    /// <summary>The number of records in the scanned range that did not match the filter.</summary>
    public int Filtered { get; private set; }

    /// <summary>True if one of its records has an expiry time.</summary>
    public bool HasExpiries { get; private set; }

    public BrokerError? Error { get; set; }

    public ReadOnlySpan<ScannedRecord> Records => _records.AsSpan(0, _count);

    /// <summary>The offset at which a queue must stop scanning for now.</summary>
    public static long EndOf(PartitionReplica replica, QueueConfig config)
    {
        LogBounds bounds = replica.Log.Bounds;
        return (config.ReadsCommitted ? replica.Context.Stable.ReadableEnd(bounds) : bounds.HighWatermark).Value;
    }

    /// <summary>Never 0. Keys with the same hash share their order, which is safe.</summary>
    public static ulong HashOf(ReadOnlySpan<byte> key) => XxHash3.HashToUInt64(key) | 1;

    /// <summary>
    /// Scans at least one offset, unless it fails. Between <see cref="EndOf"/> and the high watermark, records may yet be aborted.
    /// </summary>
    public RecordScan Run(PartitionReplica replica, long end, int bytesMax)
    {
        AbortedTransactions aborted = config.ReadsCommitted ? replica.Context.Stable.Aborted : default;
        Error = SliceReads.Use(replica, from, bytesMax, Scan, skipsAborted: config.ReadsCommitted);
        return this;

        void Scan(LogSlice slice, ReadOnlyMemory<byte> batches)
        {
            Next = Math.Min(end, slice.NextOffset.Value);
            RecordBytes = (int)Math.Max(1, slice.Length / (slice.NextOffset - slice.BaseOffset));
            using var memory = new RecordMemory();
            while (!batches.IsEmpty)
            {
                var batch = new RecordBatch(batches.Span);
                if (batch.BaseOffset.Value >= Next)
                {
                    break;
                }

                if (batch.RecordsCount > 0 && !batch.IsControl && !aborted.Include(batch))
                {
                    AddBatch(batches[..batch.TotalBytes], memory);
                }

                if (HasDecompressedMuch)
                {
                    Next = Math.Min(Next, batch.NextOffset.Value);
                }

                batches = batches[batch.TotalBytes..];
            }

            Epoch = replica.Log.Epochs.At(new Offset(Next - 1));
        }
    }

    public void Dispose() => ArrayPool<ScannedRecord>.Shared.Return(_records);

    private void AddBatch(ReadOnlyMemory<byte> bytes, RecordMemory memory)
    {
        var batch = new RecordBatch(bytes.Span);
        long first = batch.BaseOffset.Value;
        long offset = Math.Max(from, batch.BaseOffset.Value);
        ulong sharedKey = config.Order == QueueOrder.Partition ? PartitionKey : 0;
        bool needsRecords = config.Order == QueueOrder.Key || RecordTimes.AreNeededBy(config) || filter is not null
            || batch.RecordsCount <= batch.LastOffsetDelta;
        if (needsRecords && RecordReader.TryOpen(bytes, InflationBounds.BytesMax, memory, out RecordReader reader) is null)
        {
            while (offset < Next && reader.MoveNext())
            {
                if (reader.CurrentOffset.Value >= offset)
                {
                    LogRecord record = reader.Current;
                    ulong key = config.Order == QueueOrder.Key && record.Key is { } k ? HashOf(k.Span) : sharedKey;
                    offset = record.Offset.Value;
                    if (batch.Codec != CompressionCodec.None)
                    {
                        _decompressedBytes += record.Value?.Length ?? 0;
                    }

                    if (offset < Next && Matches(record))
                    {
                        var scanned = new ScannedRecord(offset, key, 0, offset > first) { Failure = FailureOfFilter() };
                        Add(record.Headers.Count > 0 || config.TtlMs is not null ? RecordTimes.AddTo(scanned, record, config) : scanned);
                    }

                    offset++;
                }
            }

            if (reader.Error is null)
            {
                return;
            }
        }

        // Unreadable records are delivered too, whatever the filter, so that they fail in a worker and are dead-lettered.
        for (; offset < Math.Min(Next, batch.NextOffset.Value); offset++)
        {
            Add(new ScannedRecord(offset, sharedKey, 0, offset > first));
        }
    }

    /// <summary>Counts a record that does not match. Ends the scan after it if the filter has decoded much.</summary>
    private bool Matches(in LogRecord record)
    {
        if (filter is null)
        {
            return true;
        }

        bool isMatch = filter.Matches(record.ToParts());
        if (!isMatch)
        {
            Filtered++;
        }

        if (filter.DecodedBytes >= DecodedBytesMax)
        {
            Next = record.Offset.Value + 1;
        }

        return isMatch;
    }

    /// <summary>Without a dead-letter topic, a record that the filter cannot decode is delivered (Q26).</summary>
    private FailureReason? FailureOfFilter() => filter is { IsUndecided: true } && config.DeadLetterTopic.Length > 0
        ? new FailureReason("Undecodable", $"the queue's filter needs a field, but {filter.DecodingProblem}", "")
        : null;

    private void Add(ScannedRecord record)
    {
        if (record.Offset < Next)
        {
            _records[_count++] = record with { FilteredBefore = Filtered };
            HasExpiries |= record.ExpiresMs != 0;
            if (_count == recordsMax)
            {
                Next = record.Offset + 1;
            }
        }
    }
}
