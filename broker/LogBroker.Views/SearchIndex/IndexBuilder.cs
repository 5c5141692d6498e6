using LogBroker.Protocol;

namespace LogBroker.Views;

/// <summary>Collects the words of one index file, block by block, in bounded memory (I11). Reusable; not thread-safe.</summary>
public sealed class IndexBuilder
{
    /// <summary>Entries of 8 bytes, so 32 MiB. The file ends an eighth earlier, so that its last block normally fits.</summary>
    private const int EntriesMax = 4 * 1024 * 1024;
    private const int BlocksMax = 4096;
    private const int SchemasMax = 1024;

    /// <summary>Recent entries by the low bits of their hash. It drops most repetitions within a block; sorting drops the rest.</summary>
    private readonly ulong[] _recent = new ulong[32 * 1024];
    private ulong[] _entries = new ulong[16 * 1024];
    private int _count;
    private BlockFlags _flags;

    internal IndexBuilder() => Clear();

    internal List<IndexBlock> Blocks { get; } = [];

    internal Dictionary<SchemaId, Guid> Schemas { get; } = [];

    /// <summary>A hash in the high half of each entry, and the number of a block in the low half.</summary>
    internal Span<ulong> Entries => _entries.AsSpan(0, _count);

    internal bool IsFull => _count >= EntriesMax - (EntriesMax / 8) || Blocks.Count == BlocksMax;

    /// <summary>Adds the hash of a word to the current block.</summary>
    public void Add(uint hash)
    {
        ulong entry = ((ulong)hash << 32) | (uint)Blocks.Count;
        ref ulong recent = ref _recent[hash % (uint)_recent.Length];
        if (recent == entry)
        {
            return;
        }

        if (_count == EntriesMax)
        {
            MarkIncomplete();
            return;
        }

        if (_count == _entries.Length)
        {
            Array.Resize(ref _entries, 2 * _count);
        }

        _entries[_count++] = recent = entry;
    }

    /// <summary>Records that the words depend on which schema has this id, if any (I12).</summary>
    public void DependOn(SchemaId id, Guid fingerprint)
    {
        if (Schemas.Count < SchemasMax)
        {
            Schemas.TryAdd(id, fingerprint);
        }

        if (!Schemas.TryGetValue(id, out Guid known) || known != fingerprint)
        {
            MarkIncomplete();
        }
    }

    /// <summary>Marks the current block as one that has decoded words instead of those of the stored bytes.</summary>
    public void MarkDecoded() => _flags |= BlockFlags.Decoded;

    /// <summary>Records which parts of the current block's records have fields that cannot be decoded, also if none has (I15).</summary>
    public void MarkUndecoded(SchemaParts parts) => _flags |= BlockFlags.ListsUndecoded | IndexBlock.FlagsOf(parts);

    /// <summary>Marks the current block as one that every search must scan.</summary>
    public void MarkIncomplete() => _flags |= BlockFlags.Incomplete;

    internal void EndBlock(Offset until, int bytes)
    {
        Blocks.Add(new IndexBlock(until, bytes, _flags));
        _flags = BlockFlags.None;
    }

    internal void Clear()
    {
        Array.Fill(_recent, ulong.MaxValue);
        _count = 0;
        _flags = BlockFlags.None;
        Blocks.Clear();
        Schemas.Clear();
    }
}

/// <summary>The reasons to scan a block although a word is not listed for it.</summary>
[Flags]
internal enum BlockFlags : byte
{
    None = 0,
    Incomplete = 1,
    Decoded = 2,

    /// <summary>The next two flags are valid. The files of 0.6.0 lack all three.</summary>
    ListsUndecoded = 4,
    UndecodedKey = 8,
    UndecodedValue = 16,
}

/// <summary>Whole batches from the end of the previous block to <paramref name="Until"/>, and their stored size (I9).</summary>
internal readonly record struct IndexBlock(Offset Until, int Bytes, BlockFlags Flags)
{
    public static BlockFlags FlagsOf(SchemaParts undecoded) =>
        (undecoded.HasFlag(SchemaParts.Key) ? BlockFlags.UndecodedKey : BlockFlags.None)
        | (undecoded.HasFlag(SchemaParts.Value) ? BlockFlags.UndecodedValue : BlockFlags.None);
}
