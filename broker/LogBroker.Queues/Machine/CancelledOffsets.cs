using System.Numerics;
using Google.Protobuf;
using LogBroker.Protocol.Peer.V1;

namespace LogBroker.Queues;

/// <summary>
/// The cancelled offsets of one partition, as bitmaps (Q28 in docs/internals/queues.md). A bitmap is stored without its trailing zero
/// bytes, and the lowest bit of its first byte is its first offset. It remembers which bitmaps the next write must store.
/// </summary>
/// <param name="pageBits">See <see cref="QueueSettings.PageBits"/>. A bitmap covers 16 pages.</param>
/// <param name="keyBytes">The size of a bitmap's key in the state topic.</param>
internal sealed class CancelledOffsets(int pageBits, int keyBytes)
{
    /// <summary>The id of the stored item for bitmap 0. The ids of pages are lower.</summary>
    public const long FirstItemId = 1L << 62;

    private readonly int _bits = pageBits + 4;
    private readonly Dictionary<long, byte[]> _bitmaps = [];
    private readonly SortedSet<long> _numbers = [];
    private readonly HashSet<long> _changed = [];

    /// <summary>An upper bound on the stored size of the changed bitmaps.</summary>
    public long ChangedBytes => (long)_changed.Count * (keyBytes + BitmapBytes);

    private int BitmapBytes => 1 << (_bits - 3);

    public bool Contains(long offset) =>
        _bitmaps.Count > 0 && _bitmaps.TryGetValue(offset >> _bits, out byte[]? bitmap) && (bitmap[ByteOf(offset)] & BitOf(offset)) != 0;

    public void Add(long offset)
    {
        BitmapOf(offset >> _bits)[ByteOf(offset)] |= BitOf(offset);
        _changed.Add(offset >> _bits);
    }

    /// <summary>The cancelled offsets from one on, ascending.</summary>
    public IEnumerable<long> From(long from) =>
        _numbers.GetViewBetween(from >> _bits, long.MaxValue).SelectMany(OffsetsOf).Where(offset => offset >= from);

    /// <summary>Counts the cancelled offsets in [from, until).</summary>
    public long CountBetween(long from, long until)
    {
        if (from >= until || _bitmaps.Count == 0)
        {
            return 0;
        }

        long count = 0;
        foreach (long number in _numbers.GetViewBetween(from >> _bits, (until - 1) >> _bits))
        {
            bool isWhole = number > from >> _bits && number < until >> _bits;
            count += isWhole ? CountOf(_bitmaps[number]) : OffsetsOf(number).Count(offset => offset >= from && offset < until);
        }

        return count;
    }

    /// <summary>Removes the first bitmap if all its offsets are before one. Returns false if there is no such bitmap.</summary>
    public bool TryRemoveFirstBefore(long offset)
    {
        if (_numbers.Count == 0 || _numbers.Min >= offset >> _bits)
        {
            return false;
        }

        Remove(_numbers.Min);
        return true;
    }

    /// <summary>Clears the offsets from one on in the last bitmap. Returns false if it has none of them.</summary>
    public bool TryClearLastFrom(long from)
    {
        long[] cleared = _numbers.Count == 0 ? [] : [.. OffsetsOf(_numbers.Max).Where(offset => offset >= from)];
        if (cleared.Length == 0)
        {
            return false;
        }

        long number = _numbers.Max;
        foreach (long offset in cleared)
        {
            _bitmaps[number][ByteOf(offset)] ^= BitOf(offset);
        }

        _changed.Add(number);
        if (CountOf(_bitmaps[number]) == 0)
        {
            Remove(number);
        }

        return true;
    }

    /// <exception cref="IOException">The item is too long.</exception>
    public void Load(QueueStateItem item)
    {
        if (!item.Value.Span.TryCopyTo(BitmapOf(item.Id - FirstItemId)))
        {
            throw new IOException($"a bitmap of cancelled offsets has {item.Value.Length} bytes, at most {BitmapBytes}");
        }
    }

    /// <summary>Returns the items of the bitmaps that have changed since the last call.</summary>
    public QueueStateItem[] TakeChanged()
    {
        QueueStateItem[] items = _changed.Count == 0 ? [] : [.. _changed.Select(ItemOf)];
        _changed.Clear();
        return items;
    }

    private static byte BitOf(long offset) => (byte)(1 << (int)(offset & 7));

    private static int CountOf(byte[] bitmap) => bitmap.Sum(static bits => BitOperations.PopCount(bits));

    private int ByteOf(long offset) => (int)(offset >> 3) & (BitmapBytes - 1);

    private byte[] BitmapOf(long number)
    {
        if (_numbers.Add(number))
        {
            _bitmaps.Add(number, new byte[BitmapBytes]);
        }

        return _bitmaps[number];
    }

    private IEnumerable<long> OffsetsOf(long number)
    {
        byte[] bitmap = _bitmaps[number];
        for (int i = 0; i < bitmap.Length; i++)
        {
            for (int bits = bitmap[i]; bits != 0; bits &= bits - 1)
            {
                yield return (number << _bits) + (8 * i) + BitOperations.TrailingZeroCount(bits);
            }
        }
    }

    private void Remove(long number)
    {
        _bitmaps.Remove(number);
        _numbers.Remove(number);
        _changed.Add(number);
    }

    private QueueStateItem ItemOf(long number) =>
        new() { Id = FirstItemId + number, Value = ByteString.CopyFrom(_bitmaps.GetValueOrDefault(number, []).AsSpan().TrimEnd((byte)0)) };
}
