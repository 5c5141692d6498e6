using System.Buffers.Binary;
using LogBroker.Protocol;
using LogBroker.Storage;

namespace LogBroker.Queues;

/// <summary>
/// The checksums of the parts of an uncompressed batch, computed when the whole batch was verified. With them, a read of a few records
/// verifies only the parts that hold those. A part is a run of whole records. Immutable.
/// </summary>
internal sealed class BatchChecksums
{
    /// <summary>A part ends with the record that reaches this size.</summary>
    public const int PartBytes = 8 * 1024;

    private readonly byte[] _header;
    private readonly Part[] _parts;

    private BatchChecksums(byte[] header, Part[] parts)
    {
        _header = header;
        _parts = parts;
    }

    public RecordBatch Header => new(_header);

    /// <summary>Returns null if a record does not parse.</summary>
    public static BatchChecksums? Of(RecordBatch verified)
    {
        var parts = new List<Part>(1 + (verified.TotalBytes / PartBytes));
        int start = BatchHeader.Bytes;
        int end = start;
        int records = 0;
        var cursor = new RecordCursor(verified);
        while (cursor.MoveNext())
        {
            end += cursor.Bytes.Length;
            records++;
            if (end - start >= PartBytes || end == verified.TotalBytes)
            {
                parts.Add(new Part(cursor.Offset.Value + 1, start, end - start, records, Crc32C.Compute(verified.Bytes[start..end])));
                start = end;
                records = 0;
            }
        }

        return cursor.IsDamaged || start < verified.TotalBytes ? null : new(verified.Bytes[..BatchHeader.Bytes].ToArray(), [.. parts]);
    }

    /// <summary>
    /// Copies the parts that hold acquired records into an empty buffer, as one batch whose own checksum is not set. Returns false if the
    /// stored bytes have changed, through compaction or damage.
    /// </summary>
    /// <param name="stored">The batch in the log; it need not be verified.</param>
    /// <param name="acquired">The records that are wanted.</param>
    /// <param name="parts">The buffer.</param>
    /// <exception cref="IOException">The disk could not be read.</exception>
    public bool TryCopy(LogSlice stored, AcquiredRanges acquired, CopiedSlice parts)
    {
        if (stored.BaseOffset != Header.BaseOffset || stored.Length != Header.TotalBytes)
        {
            return false;
        }

        parts.Append(_header);
        int records = 0;
        long from = Header.BaseOffset.Value;
        foreach (Part part in _parts)
        {
            if (part.NextOffset > acquired.First && from <= acquired.Last && acquired.Overlap(from, part.NextOffset) > 0)
            {
                Span<byte> bytes = parts.Extend(part.Length);
                stored.CopyTo(part.Start, bytes);
                if (Crc32C.Compute(bytes) != part.Crc)
                {
                    return false;
                }

                records += part.Records;
            }

            from = part.NextOffset;
        }

        BinaryPrimitives.WriteInt32BigEndian(parts.Bytes[BatchHeader.BatchLengthAt..], parts.Length - BatchHeader.LengthPrefixBytes);
        BinaryPrimitives.WriteInt32BigEndian(parts.Bytes[BatchHeader.RecordsCountAt..], records);
        return true;
    }

    private readonly record struct Part(long NextOffset, int Start, int Length, int Records, uint Crc);
}
