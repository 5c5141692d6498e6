using System.Buffers;
using LogBroker.Protocol;
using LogBroker.Storage;

namespace LogBroker.Coordinators;

/// <summary>A group's first unread record in a partition. Immutable.</summary>
/// <param name="AppendedMs">The Unix time, in ms, when it was appended; 0 if no record can be read, or the time was not requested.</param>
/// <param name="OnlyMarkersFollow">True if only transaction markers and aborted records are left to read.</param>
public readonly record struct FirstRecord(long AppendedMs, bool OnlyMarkersFollow)
{
    /// <summary>The maximum size of one log read, in bytes.</summary>
    public const int LookAheadBytes = 64 * 1024;
    private const int LookAheadReadsMax = 16;

    /// <summary>A range with more offsets than this is assumed to have data records, and is read only to find their age.</summary>
    private const int OnlyMarkersOffsetsMax = 10_000;

    /// <summary>Returns the offset bounds of a partition that this node leads.</summary>
    internal static PartitionOffsets EndOf(PartitionReplica replica, Offset next, bool withAge)
    {
        LogBounds bounds = replica.Log.Bounds;
        Offset start = Offset.Min(replica.Context.Start, bounds.LogStart);
        Offset from = Offset.Max(next, start);
        StableLog stable = replica.Context.Stable;
        Offset end = stable.LastStableOffset(bounds);
        FirstRecord first = Find(replica, stable, from, end, withAge);
        return new PartitionOffsets(start, first.OnlyMarkersFollow ? Offset.Min(from, end) : end, first.AppendedMs)
        {
            Unstable = new UnstableOffsets(end, bounds.HighWatermark),
        };
    }

    /// <summary>Looks for the first record in [from, end).</summary>
    public static FirstRecord Find(PartitionReplica replica, StableLog stable, Offset from, Offset end, bool withAge)
    {
        Offset localStart = replica.Log.Bounds.LogStart;
        if (from < localStart && replica.Context.Archive?.AppendedMsOf(from) is > 0 and long archivedMs)
        {
            return new FirstRecord(withAge ? archivedMs : 0, OnlyMarkersFollow: false);
        }

        if (from < localStart && replica.Context.KnownStart is null)
        {
            return default;
        }

        from = Offset.Max(from, localStart);
        bool mayHaveOnlyMarkers = stable.MayHaveMarkers && end - from <= OnlyMarkersOffsetsMax;

        // A mirror stores the source's markers and aborted records as gaps, and a forced promotion or a restore adds a large one.
        mayHaveOnlyMarkers |= replica.Topic.MayHaveImports && (withAge || end - from <= OnlyMarkersOffsetsMax);
        if (!withAge && !mayHaveOnlyMarkers)
        {
            return default;
        }

        // Compaction may have left a long run without records.
        AbortedTransactions aborted = stable.Aborted;
        Offset next = from;
        for (int i = 0; i < LookAheadReadsMax && next < end; i++)
        {
            Result<LogSlice> read = replica.Log.Read(next, end, LookAheadBytes);
            using LogSlice? slice = read.IsOk ? read.Value : null;
            if (slice is not { Length: > 0 })
            {
                return default;
            }

            if (TryFind(slice, from, aborted, out Offset first, out long timestampMs))
            {
                return new FirstRecord(withAge ? replica.Log.AppendedMsOf(first, timestampMs) : 0, OnlyMarkersFollow: false);
            }

            next = slice.NextOffset;
        }

        return new FirstRecord(0, mayHaveOnlyMarkers && next >= end);
    }

    /// <summary>Finds the first data record at or after an offset that is not aborted; false if the slice has none.</summary>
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
