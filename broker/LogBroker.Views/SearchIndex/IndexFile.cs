using System.Buffers.Binary;
using System.Collections;
using LogBroker.Protocol;
using LogBroker.Storage;

namespace LogBroker.Views;

/// <summary>
/// Writes and reads an index file, whose format is in docs/internals/search.md. Nothing is used before its checksum is verified; damage
/// throws <see cref="InvalidDataException"/>. Not thread-safe.
/// </summary>
internal sealed class IndexFile
{
    private const int PrefixBytes = 12;
    private const int DirectoryBytesMax = 1024 * 1024;

    /// <summary>The first read takes this much, which is the whole directory of nearly every file.</summary>
    private const int FirstReadBytes = 32 * 1024;

    private readonly ReadAt _read;
    private readonly PageCoding _coding;
    private readonly (uint FirstHash, uint Crc)[] _pages;
    private readonly long _pagesAt;
    private readonly byte[] _page = new byte[PageCoding.PageBytes];

    /// <summary>Reads the directory. The caller keeps the file open for as long as it looks up words.</summary>
    public IndexFile(IDiskFile file)
        : this(file.Read, file.Length)
    {
    }

    /// <summary>Reads the directory of a file of this length from anywhere.</summary>
    public IndexFile(ReadAt read, long length)
    {
        _read = read;
        using var reader = new BinaryReader(ReadDirectory(read));
        _pagesAt = PrefixBytes + reader.BaseStream.Length;
        Header = IndexHeader.Read(reader);
        _coding = new PageCoding(reader.ReadByte(), reader.ReadByte(), reader.ReadByte());
        long pagesBytes = reader.ReadInt32();
        Blocks = ReadList(reader, static r => new IndexBlock(new Offset(r.ReadInt64()), r.ReadInt32(), (BlockFlags)r.ReadByte()));
        Schemas = ReadList(reader, static r => (r.ReadBoolean() ? new SchemaId(ReadGuid(r)) : new SchemaId(r.ReadInt32()), ReadGuid(r)));
        _pages = ReadList(reader, static r => (r.ReadUInt32(), r.ReadUInt32()));
        if (length != _pagesAt + pagesBytes)
        {
            throw new InvalidDataException($"it has {length} bytes instead of {_pagesAt + pagesBytes}");
        }
    }

    /// <summary>Fills the destination from a position in the file, as far as there are bytes, and returns their number.</summary>
    public delegate int ReadAt(long position, Span<byte> destination);

    public IndexHeader Header { get; }

    public IndexBlock[] Blocks { get; }

    /// <summary>The schema ids that its records name, and the fingerprint that each had.</summary>
    public (SchemaId Id, Guid Fingerprint)[] Schemas { get; }

    private static ReadOnlySpan<byte> Magic => "LBW1"u8;

    /// <summary>Returns the bytes of a file, in parts. The builder's entries are used up.</summary>
    public static ReadOnlyMemory<byte>[] Encode(IndexHeader header, IndexBuilder builder)
    {
        PageCoding coding = PageCoding.Prepare(builder.Entries, builder.Blocks.Count);
        var pages = new List<(uint FirstHash, uint Crc)>();
        using var body = new MemoryStream(builder.Entries.Length * 2);
        Span<byte> page = stackalloc byte[PageCoding.PageBytes];
        for (ReadOnlySpan<ulong> rest = builder.Entries; !rest.IsEmpty;)
        {
            uint firstHash = (uint)(rest[0] >> 32);
            page.Clear();
            int used = coding.Write(ref rest, page);
            ReadOnlySpan<byte> written = rest.IsEmpty ? page[..used] : page;
            pages.Add((firstHash, Crc32C.Compute(written)));
            body.Write(written);
        }

        using var directory = new MemoryStream();
        using var writer = new BinaryWriter(directory);
        header.Write(writer);
        writer.Write([(byte)coding.HashBits, (byte)coding.RiceBits, (byte)coding.BlockBits]);
        writer.Write((int)body.Length);
        WriteLists(writer, builder, pages);

        byte[] bytes = directory.ToArray();
        byte[] prefix = [.. Magic, .. new byte[PrefixBytes - Magic.Length]];
        BinaryPrimitives.WriteInt32LittleEndian(prefix.AsSpan(4), bytes.Length);
        BinaryPrimitives.WriteUInt32LittleEndian(prefix.AsSpan(8), Crc32C.Compute(bytes));
        return [(byte[])[.. prefix, .. bytes], body.GetBuffer().AsMemory(0, (int)body.Length)];
    }

    /// <summary>Returns the blocks that may have a word. It reads one page, or two if the word's blocks continue on the next.</summary>
    public BitArray BlocksOf(uint hash)
    {
        uint wanted = _coding.Shorten(hash);
        var blocks = new BitArray(Blocks.Length);
        foreach (int i in PagesOf(wanted))
        {
            ReadOnlySpan<byte> page = _page.AsSpan(0, _read(PositionOf(i), _page));
            if (Crc32C.Compute(page) != _pages[i].Crc)
            {
                throw new InvalidDataException($"page {i} has a wrong checksum");
            }

            _coding.Read(page, _pages[i].FirstHash, wanted, blocks);
        }

        return blocks;
    }

    /// <summary>Returns the blocks in which these parts of a record may have fields that cannot be decoded (I15).</summary>
    public BitArray BlocksWithUndecoded(SchemaParts parts)
    {
        var blocks = new BitArray(Blocks.Length);
        for (int i = 0; i < Blocks.Length; i++)
        {
            BlockFlags flags = Blocks[i].Flags;
            blocks[i] = flags.HasFlag(BlockFlags.ListsUndecoded) ? (flags & IndexBlock.FlagsOf(parts)) != 0 : Schemas.Length > 0;
        }

        return blocks;
    }

    /// <summary>The positions of the pages that <see cref="BlocksOf"/> reads.</summary>
    public IEnumerable<long> PositionsOf(uint hash) => PagesOf(_coding.Shorten(hash)).Select(PositionOf);

    private long PositionOf(int page) => _pagesAt + ((long)page * PageCoding.PageBytes);

    private IEnumerable<int> PagesOf(uint shortened) => Enumerable.Range(0, _pages.Length)
        .Where(i => _pages[i].FirstHash <= shortened && (i + 1 == _pages.Length || _pages[i + 1].FirstHash >= shortened));

    private static void WriteLists(BinaryWriter writer, IndexBuilder builder, List<(uint FirstHash, uint Crc)> pages)
    {
        writer.Write(builder.Blocks.Count);
        foreach (IndexBlock block in builder.Blocks)
        {
            writer.Write(block.Until.Value);
            writer.Write(block.Bytes);
            writer.Write((byte)block.Flags);
        }

        writer.Write(builder.Schemas.Count);
        foreach ((SchemaId id, Guid fingerprint) in builder.Schemas)
        {
            writer.Write(id.Guid is not null);
            if (id.Guid is { } guid)
            {
                writer.Write(guid.ToByteArray());
            }
            else
            {
                writer.Write(id.Number);
            }

            writer.Write(fingerprint.ToByteArray());
        }

        writer.Write(pages.Count);
        foreach ((uint firstHash, uint crc) in pages)
        {
            writer.Write(firstHash);
            writer.Write(crc);
        }
    }

    private static Guid ReadGuid(BinaryReader reader) => new(reader.ReadBytes(16));

    private static T[] ReadList<T>(BinaryReader reader, Func<BinaryReader, T> read)
    {
        var items = new T[reader.ReadInt32()];
        for (int i = 0; i < items.Length; i++)
        {
            items[i] = read(reader);
        }

        return items;
    }

    private static MemoryStream ReadDirectory(ReadAt readAt)
    {
        byte[] bytes = new byte[FirstReadBytes];
        int read = readAt(0, bytes);
        int length = BinaryPrimitives.ReadInt32LittleEndian(bytes.AsSpan(4));
        if (!bytes.AsSpan().StartsWith(Magic) || length is <= 0 or > DirectoryBytesMax)
        {
            throw new InvalidDataException("it does not begin as an index file of this version does");
        }

        if (PrefixBytes + length > bytes.Length)
        {
            bytes = new byte[PrefixBytes + length];
            read = readAt(0, bytes);
        }

        return read >= PrefixBytes + length
            && Crc32C.Compute(bytes.AsSpan(PrefixBytes, length)) == BinaryPrimitives.ReadUInt32LittleEndian(bytes.AsSpan(8))
            ? new MemoryStream(bytes, PrefixBytes, length)
            : throw new InvalidDataException("its directory has a wrong checksum");
    }
}
