using System.Buffers.Binary;
using System.Text;
using LogBroker.Protocol;

namespace LogBroker.Storage;

/// <summary>What a commit says about the journal.</summary>
/// <param name="Journal">The journal's random id. Producers do not know it, so no record can pass for a commit.</param>
/// <param name="Sequence">Counts the commits from 1.</param>
/// <param name="FirstNeeded">The commits before this one hold only bytes that are synced in their segments.</param>
/// <param name="LastObsoleting">The newest earlier commit that made entries obsolete, or 0.</param>
/// <param name="Files">The number of the journal's files. Later commits go to no others until a commit has counted them.</param>
/// <param name="FileBytes">The length of each.</param>
internal readonly record struct JournalHeader(Guid Journal, long Sequence, long FirstNeeded, long LastObsoleting, int Files, int FileBytes);

/// <summary>One entry of a commit.</summary>
/// <param name="Segment">The segment's path below <c>topics/</c>.</param>
/// <param name="Position">Where the bytes belong in the segment; -1 if the entry makes the segment's earlier entries obsolete.</param>
/// <param name="Length">The number of bytes.</param>
/// <param name="PrecedingCrc">See <see cref="JournalCommit.PrecedingBytes"/>.</param>
/// <param name="At">Where the bytes are in the commit.</param>
internal readonly record struct JournalEntry(string Segment, int Position, int Length, uint PrecedingCrc, int At)
{
    public bool MakesObsolete => Position < 0;
}

/// <summary>
/// Builds and reads a commit: one write to the journal, which counts whole or not at all. Numbers are big-endian. Not thread-safe.
/// <code>
///   u32 CRC-32C of the rest | i32 length | 16 bytes journal id | i64 sequence, first needed, last obsoleting | i32 files, file bytes
///   each entry: u16 length of the name, name | i32 position | i32 length | u32 CRC-32C of the preceding bytes | bytes
///   zeros up to the end of a block
/// </code>
/// These bytes are stored in <see cref="JournalSectors"/>; format version 5 stored them as they are.
/// </summary>
internal sealed class JournalCommit
{
    /// <summary>Commits begin at multiples of this, so that a write neither reads a page first nor touches an earlier commit.</summary>
    public const int BlockBytes = 4096;

    /// <summary>
    /// An entry has the checksum of this many bytes of the segment before its position. They identify the file by its content, which a
    /// copy of the directory keeps and another file of the same name lacks.
    /// </summary>
    public const int PrecedingBytes = 64;

    public static readonly int BlockPayloadBytes = JournalSectors.PayloadOf(BlockBytes);

    private const int HeaderBytes = 4 + 4 + 16 + (3 * 8) + (2 * 4);
    private const int EntryFieldsBytes = 3 * 4;

    private byte[] _bytes = new byte[BlockBytes];
    private int _length = HeaderBytes;

    /// <summary>The segments that have entries with bytes.</summary>
    public List<SegmentFile> Segments { get; } = [];

    public int Length => _length;

    /// <summary>The length on disk.</summary>
    public int PaddedBytes => PaddedLength(_length);

    /// <summary>The last three parts of a segment's path: topic, partition and file.</summary>
    public static ReadOnlySpan<char> NameOf(string path)
    {
        int start = path.Length;
        for (int parts = 0; parts < 3 && start > 0; parts++)
        {
            start = path.LastIndexOf('/', start - 1);
        }

        return path.AsSpan(start + 1);
    }

    /// <summary>The length on disk of a commit of this length.</summary>
    public static int PaddedLength(int length) => (length + BlockPayloadBytes - 1) / BlockPayloadBytes * BlockBytes;

    public static Guid IdOf(ReadOnlySpan<byte> commit) => new(commit.Slice(8, 16), bigEndian: true);

    /// <summary>Reads the commit at the start of some bytes. False if there is none of this journal, or its checksum is wrong.</summary>
    public static bool TryRead(ReadOnlySpan<byte> bytes, Guid journal, out JournalHeader header, out int length)
    {
        header = default;
        length = 0;
        if (bytes.Length < HeaderBytes || IdOf(bytes) != journal)
        {
            return false;
        }

        length = BinaryPrimitives.ReadInt32BigEndian(bytes[4..]);
        if (length < HeaderBytes || length > bytes.Length
            || BinaryPrimitives.ReadUInt32BigEndian(bytes) != Crc32C.Compute(bytes[4..length]))
        {
            return false;
        }

        header = new JournalHeader(
            journal,
            BinaryPrimitives.ReadInt64BigEndian(bytes[24..]),
            BinaryPrimitives.ReadInt64BigEndian(bytes[32..]),
            BinaryPrimitives.ReadInt64BigEndian(bytes[40..]),
            BinaryPrimitives.ReadInt32BigEndian(bytes[48..]),
            BinaryPrimitives.ReadInt32BigEndian(bytes[52..]));
        return true;
    }

    /// <summary>The entries of a commit that <see cref="TryRead"/> has accepted, given without its padding.</summary>
    public static List<JournalEntry> ReadEntries(ReadOnlySpan<byte> commit)
    {
        var entries = new List<JournalEntry>();
        for (int at = HeaderBytes; at < commit.Length;)
        {
            int nameBytes = BinaryPrimitives.ReadUInt16BigEndian(commit[at..]);
            ReadOnlySpan<byte> fields = commit[(at + 2 + nameBytes)..];
            var entry = new JournalEntry(
                Encoding.UTF8.GetString(commit.Slice(at + 2, nameBytes)),
                BinaryPrimitives.ReadInt32BigEndian(fields),
                BinaryPrimitives.ReadInt32BigEndian(fields[4..]),
                BinaryPrimitives.ReadUInt32BigEndian(fields[8..]),
                at + 2 + nameBytes + EntryFieldsBytes);
            entries.Add(entry);
            at = entry.At + entry.Length;
        }

        return entries;
    }

    public void Clear()
    {
        _length = HeaderBytes;
        Segments.Clear();
    }

    /// <summary>Copies a range of a segment from the page cache. False if it cannot be read, or the commit would be too long.</summary>
    public bool TryAdd(SegmentFile segment, int position, int length, int commitBytesMax)
    {
        ReadOnlySpan<char> name = NameOf(segment.Path);
        int bytesAt = _length + 2 + Encoding.UTF8.GetByteCount(name) + EntryFieldsBytes;
        if (PaddedLength(bytesAt + length) > commitBytesMax)
        {
            return false;
        }

        // One read gets the preceding bytes too. The range then moves to its place.
        int preceding = Math.Min(PrecedingBytes, position);
        Reserve(bytesAt + preceding + length);
        Span<byte> read = _bytes.AsSpan(bytesAt, preceding + length);
        try
        {
            if (segment.Read(position - preceding, read) != read.Length)
            {
                return false;
            }
        }
        catch (DiskException e) when (e is DiskReadException or DiskBusyException)
        {
            return false;
        }

        AddFields(name, position, length, Crc32C.Compute(read[..preceding]));
        read[preceding..].CopyTo(read);
        _length += length;
        Segments.Add(segment);
        return true;
    }

    /// <summary>Adds the entry that makes all earlier ones of a segment obsolete.</summary>
    public void AddObsolete(SegmentFile segment) => AddFields(NameOf(segment.Path), position: -1, length: 0, precedingCrc: 0);

    /// <summary>Completes the commit and returns the bytes to write. <see cref="Clear"/> must come next.</summary>
    public ReadOnlySpan<byte> Finish(JournalHeader header)
    {
        Span<byte> bytes = _bytes.AsSpan(0, PaddedBytes);
        bytes[_length..].Clear();
        BinaryPrimitives.WriteInt32BigEndian(bytes[4..], _length);
        _ = header.Journal.TryWriteBytes(bytes[8..], bigEndian: true, out _);
        BinaryPrimitives.WriteInt64BigEndian(bytes[24..], header.Sequence);
        BinaryPrimitives.WriteInt64BigEndian(bytes[32..], header.FirstNeeded);
        BinaryPrimitives.WriteInt64BigEndian(bytes[40..], header.LastObsoleting);
        BinaryPrimitives.WriteInt32BigEndian(bytes[48..], header.Files);
        BinaryPrimitives.WriteInt32BigEndian(bytes[52..], header.FileBytes);
        BinaryPrimitives.WriteUInt32BigEndian(bytes, Crc32C.Compute(bytes[4.._length]));
        JournalSectors.Encode(bytes);
        return bytes;
    }

    private void AddFields(ReadOnlySpan<char> name, int position, int length, uint precedingCrc)
    {
        int nameBytes = Encoding.UTF8.GetBytes(name, _bytes.AsSpan(_length + 2));
        BinaryPrimitives.WriteUInt16BigEndian(_bytes.AsSpan(_length), (ushort)nameBytes);
        Span<byte> fields = _bytes.AsSpan(_length + 2 + nameBytes);
        BinaryPrimitives.WriteInt32BigEndian(fields, position);
        BinaryPrimitives.WriteInt32BigEndian(fields[4..], length);
        BinaryPrimitives.WriteUInt32BigEndian(fields[8..], precedingCrc);
        _length += 2 + nameBytes + EntryFieldsBytes;
    }

    private void Reserve(int length)
    {
        if (PaddedLength(length) > _bytes.Length)
        {
            Array.Resize(ref _bytes, PaddedLength(Math.Max(length, 2 * _bytes.Length)));
        }
    }
}
