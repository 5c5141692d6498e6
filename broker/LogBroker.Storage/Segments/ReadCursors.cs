using LogBroker.Protocol;

namespace LogBroker.Storage;

/// <summary>
/// Remembers where reads ended, so that a reader that continues needs no index. It has a few slots; a slot is only a hint, and another
/// reader may overwrite it. Thread-safe.
/// </summary>
internal sealed class ReadCursors
{
    private const int Slots = 32;

    private readonly Cursor?[] _slots = new Cursor?[Slots];

    /// <summary>The byte at which the batch with this base offset begins in this segment, if that is remembered.</summary>
    public long? Find(Segment segment, Offset offset)
    {
        Cursor? cursor = Volatile.Read(ref _slots[SlotOf(offset)]);
        return cursor is not null && cursor.Segment == segment.Id && cursor.Offset == offset ? cursor.Position : null;
    }

    public void Remember(Segment segment, Offset offset, long position) =>
        Volatile.Write(ref _slots[SlotOf(offset)], new Cursor(segment.Id, offset, position));

    /// <summary>Call after a truncation.</summary>
    public void Clear() => Array.Clear(_slots);

    private static int SlotOf(Offset offset) => (int)((ulong)(offset.Value * -7046029254386353131L) >> 59);

    /// <summary>Has only the id of its segment, so that a deleted one and its index do not stay in memory.</summary>
    private sealed record Cursor(long Segment, Offset Offset, long Position);
}
