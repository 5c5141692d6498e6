using System.Buffers;
using LogBroker.Protocol;
using LogBroker.Storage;

namespace LogBroker.Coordinators;

/// <summary>Finds the append time of a group's first unread record in a partition. Thread-safe.</summary>
internal static class FirstRecord
{
    /// <summary>Bytes of one read.</summary>
    public const int LookAheadBytes = 64 * 1024;
    private const int LookAheadReadsMax = 16;
    private const int ExistsOffsetsMax = 10_000;

    /// <summary>Returns the Unix time, in ms, when the first record in [from, end) was appended; 0 if none can be read.</summary>
    public static long AppendedMsOf(PartitionLog log, Offset from, Offset end, AbortedTransactions aborted) =>
        Find(log, from, end, aborted, out _) is var (first, timestampMs) ? log.AppendedMsOf(first, timestampMs) : 0;

    /// <summary>
    /// False if [from, end) has only markers and aborted records. A long range is assumed to have others, and is not read.
    /// </summary>
    public static bool Exists(PartitionLog log, Offset from, Offset end, AbortedTransactions aborted) =>
        end - from > ExistsOffsetsMax || Find(log, from, end, aborted, out bool isSearched) is not null || !isSearched;

    private static (Offset First, long TimestampMs)? Find(
        PartitionLog log, Offset from, Offset end, AbortedTransactions aborted, out bool isSearched)
    {
        // Compaction may have left a long run without records.
        isSearched = false;
        Offset next = from;
        for (int i = 0; i < LookAheadReadsMax && next < end; i++)
        {
            Result<LogSlice> read = log.Read(next, end, LookAheadBytes);
            using LogSlice? slice = read.IsOk ? read.Value : null;
            if (slice is not { Length: > 0 })
            {
                return null;
            }

            if (TryFind(slice, from, aborted, out Offset first, out long timestampMs))
            {
                return (first, timestampMs);
            }

            next = slice.NextOffset;
        }

        isSearched = next >= end;
        return null;
    }

    /// <summary>False when the batches have no such record.</summary>
    private static bool TryFind(LogSlice slice, Offset from, AbortedTransactions aborted, out Offset first, out long timestampMs)
    {
        first = Offset.None;
        timestampMs = 0;
        using var memory = new RecordMemory();
        byte[] rented = ArrayPool<byte>.Shared.Rent(slice.Length);
        try
        {
            slice.CopyTo(0, rented.AsSpan(0, slice.Length));
            ReadOnlyMemory<byte> rest = rented.AsMemory(0, slice.Length);
            while (RecordBatch.TryParse(rest.Span, int.MaxValue, out RecordBatch batch) == BatchFault.None)
            {
                ReadOnlyMemory<byte> bytes = rest[..batch.TotalBytes];
                rest = rest[batch.TotalBytes..];
                if (batch.RecordsCount == 0 || batch.IsControl || aborted.Include(batch)
                    || RecordReader.TryOpen(bytes, InflationBounds.BytesMax, memory, out RecordReader reader) is not null)
                {
                    continue;
                }

                while (reader.MoveNext())
                {
                    if (reader.Current.Offset >= from)
                    {
                        first = reader.Current.Offset;
                        timestampMs = reader.Current.TimestampMs;
                        return true;
                    }
                }
            }
        }
        catch (IOException)
        {
            return false; // disk error; it is reported to consumers that read these records
        }
        finally
        {
            ArrayPool<byte>.Shared.Return(rented);
        }

        return false;
    }
}
