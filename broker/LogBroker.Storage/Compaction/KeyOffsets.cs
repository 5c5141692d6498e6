using LogBroker.Protocol;

namespace LogBroker.Storage;

/// <summary>
/// The last offset of each key in the part of a log that is to be compacted. An entry has 24 bytes, with the key as a hash of 128 bits; at
/// most nine tenths are filled. Its memory is allocated once. One per compaction; not thread-safe.
/// </summary>
internal sealed class KeyOffsets
{
    public const int EntryBytes = 24;

    private readonly KeyHash _hash;
    private readonly Entry[] _entries;
    private readonly int _countMax;

    /// <summary>Creates a map of this many bytes, but with at least 16 entries.</summary>
    public KeyOffsets(long bytes, KeyHash hash)
    {
        _hash = hash;
        _entries = new Entry[(int)Math.Clamp(bytes / EntryBytes, 16, Array.MaxLength / 2)];
        _countMax = (int)(_entries.Length * 9L / 10);
    }

    public int Count { get; private set; }

    /// <summary>Records the offset of a key. Returns false and changes nothing when the key is new and the map is full.</summary>
    public bool TryPut(ReadOnlySpan<byte> key, Offset offset)
    {
        ref Entry entry = ref Find(key, out (ulong Low, ulong High) hash);
        if (entry.OffsetPlusOne == 0)
        {
            if (Count >= _countMax)
            {
                return false;
            }

            Count++;
            (entry.Low, entry.High) = hash;
        }

        entry.OffsetPlusOne = Math.Max(entry.OffsetPlusOne, offset.Value + 1);
        return true;
    }

    /// <summary>The last offset recorded for a key, or none.</summary>
    public Offset Find(ReadOnlySpan<byte> key) => new(Find(key, out _).OffsetPlusOne - 1);

    private ref Entry Find(ReadOnlySpan<byte> key, out (ulong Low, ulong High) hash)
    {
        hash = _hash.Of(key);
        int slot = (int)(hash.Low % (ulong)_entries.Length);
        while (true)
        {
            ref Entry entry = ref _entries[slot];
            if (entry.OffsetPlusOne == 0 || (entry.Low == hash.Low && entry.High == hash.High))
            {
                return ref entry;
            }

            slot = slot + 1 == _entries.Length ? 0 : slot + 1;
        }
    }

    private struct Entry
    {
        public ulong Low;
        public ulong High;
        public long OffsetPlusOne;
    }
}
