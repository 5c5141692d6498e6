using System.Buffers.Binary;
using LogBroker.Protocol;
using LogBroker.Protocol.Peer.V1;

namespace LogBroker.Archive;

/// <summary>An object's verified trailer: where its blocks are, and what they hold. Immutable. Format: docs/internals/archive.md.</summary>
internal sealed class ObjectLayout
{
    /// <summary>The trailer's length and <see cref="Magic"/>.</summary>
    public const int FooterBytes = 8;

    private readonly ObjectTrailer _trailer;
    private readonly long[] _ends;
    private readonly long[] _positions;

    private ObjectLayout(ArchiveObject stored, ObjectTrailer trailer, int trailerBytes)
    {
        Object = stored;
        _trailer = trailer;
        _ends = [.. trailer.BlockEnds];
        TrailerBytes = trailerBytes;
        _positions = new long[_ends.Length + 1];
        for (int i = 0; i < _ends.Length; i++)
        {
            _positions[i + 1] = _positions[i] + trailer.BlockBytes[i];
        }

        Aborted = trailer.Aborted.Aggregate(default(AbortedTransactions), static (all, one) =>
            all.Add(new AbortedTransaction(new(one.ProducerId), new(one.FirstOffset), new(one.MarkerOffset), new(one.StableAfter))));
    }

    public static ReadOnlySpan<byte> Magic => "LBA1"u8;

    public ArchiveObject Object { get; }

    public int Blocks => _ends.Length;

    public int TrailerBytes { get; }

    /// <summary>All that overlap the object, also those whose marker is in a later one (A12).</summary>
    public AbortedTransactions Aborted { get; }

    public IReadOnlyList<ObjectTrailer.Types.IndexFile> IndexFiles => _trailer.IndexFiles;

    /// <summary>Returns the size of an object's trailer and footer, given its last bytes.</summary>
    /// <exception cref="ArchiveDamageException">They are no footer.</exception>
    public static int TailBytesOf(ArchiveObject stored, ReadOnlySpan<byte> last)
    {
        long bytes = last.Length >= FooterBytes && last.EndsWith(Magic)
            ? BinaryPrimitives.ReadUInt32BigEndian(last[^FooterBytes..]) + (long)FooterBytes
            : throw ArchiveDamageException.In(stored, "the end is not that of an object of this version");
        return bytes <= Math.Min(stored.Bytes, Array.MaxLength)
            ? (int)bytes
            : throw ArchiveDamageException.In(stored, $"the trailer claims {bytes} of its {stored.Bytes} bytes");
    }

    /// <summary>Reads an object's last bytes, which include its trailer.</summary>
    /// <exception cref="ArchiveDamageException">The trailer is not the one that the object's name and size call for.</exception>
    public static ObjectLayout Read(ArchiveObject stored, ReadOnlySpan<byte> last)
    {
        int tailBytes = TailBytesOf(stored, last);
        ReadOnlySpan<byte> bytes = last[^tailBytes..^FooterBytes];
        if (Crc32C.Compute(bytes) != stored.Name.TrailerCrc)
        {
            throw ArchiveDamageException.In(stored, "the trailer has a wrong checksum");
        }

        ObjectTrailer trailer = ObjectTrailer.Parser.ParseFrom(bytes);
        int blocks = trailer.BlockEnds.Count;
        bool fits = new PartitionId(new TopicId(trailer.TopicId.ToIdOrEmpty()), trailer.Partition) == stored.Partition
            && blocks > 0 && trailer.BlockEnds[^1] == stored.Name.Next.Value
            && (trailer.BlockBytes.Count, trailer.BlockTimestamps.Count, trailer.BlockCrcs.Count) == (blocks, blocks, blocks)
            && trailer.BlockBytes.Sum(b => (long)b) + trailer.IndexFiles.Sum(f => (long)f.Bytes) + tailBytes == stored.Bytes;
        return fits
            ? new ObjectLayout(stored, trailer, tailBytes)
            : throw ArchiveDamageException.In(stored, "the trailer does not fit the object's name and size");
    }

    /// <summary>The block that has an offset.</summary>
    public int BlockOf(Offset offset)
    {
        int at = Array.BinarySearch(_ends, offset.Value);
        return at >= 0 ? at + 1 : ~at;
    }

    /// <summary>The first offset of a block; with <see cref="Blocks"/>, the offset after the last one.</summary>
    public Offset OffsetOf(int block) => block == 0 ? Object.Name.First : new Offset(_ends[block - 1]);

    /// <summary>The first byte of a block; with <see cref="Blocks"/>, the first byte of the index files.</summary>
    public long PositionOf(int block) => _positions[block];

    public long TimestampMsMaxOf(int block) => _trailer.BlockTimestamps[block];

    /// <summary>The end of a run of at least one block that fits a size, and stops at the first block from a limit on.</summary>
    public int EndOfRun(int first, long bytesMax, Offset limit)
    {
        int end = first + 1;
        while (end < Blocks && OffsetOf(end) < limit && _positions[end + 1] - _positions[first] <= bytesMax)
        {
            end++;
        }

        return end;
    }

    /// <summary>Returns the first block of a run that the bytes lack or have wrong, or the run's end.</summary>
    public int FirstDamaged(int first, int end, ReadOnlySpan<byte> bytes)
    {
        int block = first;
        for (; block < end; block++)
        {
            int length = _trailer.BlockBytes[block];
            if (length > bytes.Length || Crc32C.Compute(bytes[..length]) != _trailer.BlockCrcs[block])
            {
                break;
            }

            bytes = bytes[length..];
        }

        return block;
    }

    public ArchiveDamageException DamageOf(int block) =>
        new(OffsetOf(block), OffsetOf(block + 1), Object.Key, $"the block at byte {PositionOf(block)} has a wrong checksum");
}
