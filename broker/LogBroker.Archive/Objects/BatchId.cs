using System.Globalization;
using System.Text;
using LogBroker.Protocol;
using LogBroker.Storage;

namespace LogBroker.Archive;

/// <summary>
/// Identifies a batch, and with it the history of its log. Offset and epoch alone do not, because an old copy of a data directory uses
/// both again (A7 in docs/internals/archive.md).
/// </summary>
/// <param name="Next">The offset after it.</param>
/// <param name="Epoch">Its leader epoch.</param>
/// <param name="Crc">Its checksum; 0 if compaction has changed that.</param>
internal readonly record struct BatchId(Offset Next, Epoch Epoch, uint Crc)
{
    /// <summary>The most that <see cref="ToBytes"/> returns.</summary>
    public const int BytesMax = 64;

    /// <summary>The last batch of an object.</summary>
    public static BatchId Of(ObjectName name) => new(name.Next, name.LastEpoch, name.LastCrc);

    /// <summary>The first batch of a slice.</summary>
    public static BatchId Of(LogSlice slice)
    {
        Span<byte> header = stackalloc byte[BatchHeader.Bytes];
        slice.CopyTo(0, header);
        return Of(new RecordBatch(header));
    }

    /// <summary>Needs only the header.</summary>
    public static BatchId Of(RecordBatch batch) => new(batch.NextOffset, batch.LeaderEpoch, ObjectName.CrcOf(batch));

    /// <summary>The committed batch that has an offset. Reads the disk.</summary>
    /// <exception cref="ArchiveException">The log does not have it.</exception>
    public static BatchId At(PartitionLog log, Offset offset)
    {
        Result<LogSlice> read = log.Read(offset, StableLog.Unlimited, bytesMax: 1);
        using LogSlice? slice = read.IsOk ? read.Value : null;
        return slice is { Length: > 0 }
            ? Of(slice)
            : throw new ArchiveException($"offset {offset} cannot be read from the local log: {read.Error?.Message ?? "it is closed"}");
    }

    /// <summary>Reads the content of a start marker; null if it names no batch.</summary>
    public static BatchId? Parse(ReadOnlySpan<byte> content) =>
        Encoding.ASCII.GetString(content).TrimEnd().Split('-') is [var next, var epoch, var crc]
        && ArchiveKeys.NumberOf(next) is { } nextOffset
        && int.TryParse(epoch, NumberStyles.None, CultureInfo.InvariantCulture, out int epochNumber)
        && uint.TryParse(crc, NumberStyles.AllowHexSpecifier, CultureInfo.InvariantCulture, out uint checksum)
            ? new BatchId(new Offset(nextOffset), new Epoch(epochNumber), checksum)
            : null;

    /// <summary>Compares two batches at one offset. Null if the epochs are equal, and compaction has removed a checksum.</summary>
    public bool? IsSameAs(BatchId other)
    {
        if (Epoch != other.Epoch)
        {
            return false;
        }

        return Crc == 0 || other.Crc == 0 ? null : this == other;
    }

    /// <summary>The content of a start marker.</summary>
    public byte[] ToBytes() =>
        Encoding.ASCII.GetBytes(string.Create(CultureInfo.InvariantCulture, $"{Next.Value:D20}-{Epoch.Value:D10}-{Crc:x8}\n"));
}
