using LogBroker.Protocol;

namespace LogBroker.Storage;

/// <summary>
/// Examines the bytes after the last valid entry of a segment file. Recovery, repairs and the verifier use it to tell a torn tail from
/// damage. Read-only and stateless; any thread.
/// </summary>
internal static class SegmentTail
{
    private const int BufferBytes = 256 * 1024;

    /// <summary>True when there is a non-zero byte at or after a position.</summary>
    public static bool HasBytes(IDiskFile file, long from) => FindDataEnd(file, from, stopAtFirst: true) > from;

    /// <summary>End of the data at or after a position, in steps of a buffer; the position itself when there is none.</summary>
    public static long FindDataEnd(IDiskFile file, long from, bool stopAtFirst)
    {
        byte[]? buffer = null;
        long end = from;
        long at = from;
        while ((at = file.FindData(at)) >= 0)
        {
            buffer ??= new byte[64 * 1024];
            int count = file.Read(at, buffer);
            if (count == 0)
            {
                break;
            }

            int last = buffer.AsSpan(0, count).LastIndexOfAnyExcept((byte)0);
            if (last >= 0)
            {
                end = at + last + 1;
                if (stopAtFirst)
                {
                    break;
                }
            }

            at += count;
        }

        return end;
    }

    /// <summary>Skips the valid entries from a position on. Returns where they end, and the offset that belongs there.</summary>
    public static (long Position, Offset Next) FindValidEnd(IDiskFile file, long from, Offset next)
    {
        using var scanner = new BatchScanner(file, from);
        while (scanner.MoveNext() == ScanStep.Batch && scanner.Current.BaseOffset == next)
        {
            next = scanner.Current.IsEpochMarker ? next : scanner.Current.NextOffset;
        }

        return (scanner.Position, next);
    }

    /// <summary>What the bytes after the last valid entry prove, where the entry with the expected offset belongs (R67).</summary>
    public static TailLoss LossAt(IDiskFile file, long position, long dataEnd, Offset expected)
    {
        if (dataEnd > position && !TornWrite.Explains(file, position, expected))
        {
            return TailLoss.Damaged;
        }

        return HasValidBatchAfter(file, position, dataEnd) ? TailLoss.Possible : TailLoss.None;
    }

    /// <summary>Searches every byte position for a batch or epoch marker with a valid header and checksum.</summary>
    public static bool HasValidBatchAfter(IDiskFile file, long from, long to)
    {
        var buffer = new byte[BufferBytes];
        for (long at = from; at + BatchHeader.Bytes <= to;)
        {
            int count = file.Read(at, buffer.AsSpan(0, (int)Math.Min(buffer.Length, to - at)));
            if (count < BatchHeader.Bytes)
            {
                return false;
            }

            for (int i = 0; i + BatchHeader.Bytes <= count; i++)
            {
                if (IsPlausible(buffer.AsSpan(i, BatchHeader.Bytes)) && IsValid(file, at + i))
                {
                    return true;
                }
            }

            at += count - BatchHeader.Bytes + 1;
        }

        return false;
    }

    private static bool IsPlausible(ReadOnlySpan<byte> header)
    {
        if (header[BatchHeader.MagicAt] != BatchHeader.Magic || header[0] != 0)
        {
            return false;
        }

        long totalBytes = BatchHeader.ReadTotalBytes(header);
        return totalBytes is >= BatchHeader.Bytes and <= BatchScanner.BatchBytesMax
            && new RecordBatch(header).CheckHeader() == BatchFault.None;
    }

    private static bool IsValid(IDiskFile file, long position)
    {
        using var scanner = new BatchScanner(file, position);
        return scanner.MoveNext() == ScanStep.Batch;
    }
}
