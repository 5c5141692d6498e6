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

    /// <summary>Returns the Unix time, in ms, when the first record in [from, end) was appended; 0 if none can be read.</summary>
    public static long AppendedMsOf(PartitionLog log, Offset from, Offset end)
    {
        // Compaction may have left a long run without records.
        Offset next = from;
        for (int i = 0; i < LookAheadReadsMax && next < end; i++)
        {
            Result<LogSlice> read = log.Read(next, end, LookAheadBytes);
            if (!read.IsOk)
            {
                return 0;
            }

            using LogSlice slice = read.Value;
            if (slice.Length == 0)
            {
                return 0;
            }

            if (TryFind(slice, from, out Offset first, out long timestampMs))
            {
                return log.AppendedMsOf(first, timestampMs);
            }

            next = slice.NextOffset;
        }

        return 0;
    }

    /// <summary>False when the batches have no such record.</summary>
    private static bool TryFind(LogSlice slice, Offset from, out Offset first, out long timestampMs)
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
                if (batch.RecordsCount == 0 || batch.IsControl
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
