using System.Buffers;
using System.Runtime.CompilerServices;

namespace LogBroker.Queues;

/// <summary>The state of one unfinished record. It holds none of the record's bytes.</summary>
internal struct QueueEntry
{
    public const int Bytes = 24;

    /// <summary>When it is or was due, in Unix milliseconds; 0 if it never waited.</summary>
    public long DueMs;

    /// <summary>The hash of its key; 0 if it waits for no other record.</summary>
    public ulong Key;

    public short Failures;

    /// <summary>Zero once it is removed.</summary>
    public QueueEntryState State;

    /// <summary>Its offset, relative to the start of its page.</summary>
    public byte Slot;

    /// <summary>True if it may have crashed its last worker, and has one attempt left (Q11).</summary>
    public bool IsSuspect;

    /// <summary>True if the record before it is in the same batch. Not stored.</summary>
    public bool ContinuesBatch;
}

/// <summary>The entries of up to 256 consecutive offsets, sorted. Its memory follows the number of entries, not of offsets.</summary>
internal sealed class EntryPage(long number)
{
    /// <summary>The pool has no smaller arrays.</summary>
    private const int PooledMin = 16;

    private QueueEntry[] _entries = [];
    private int _used;

    public long Number => number;

    public int Count { get; private set; }

    public bool IsChanged { get; set; }

    /// <summary>The entries, including removed ones that stay until the next resize.</summary>
    public Span<QueueEntry> Entries => _entries.AsSpan(0, _used);

    /// <summary>The entry, or a null reference. It is valid until the next addition or removal.</summary>
    public ref QueueEntry Find(int slot)
    {
        int at = IndexOf(slot);
        return ref at >= 0 && _entries[at].State != 0 ? ref _entries[at] : ref Unsafe.NullRef<QueueEntry>();
    }

    public void Add(in QueueEntry entry)
    {
        if (_used == _entries.Length)
        {
            Resize(Math.Clamp(2 * Count, 1, 256));
        }

        int at = IndexOf(entry.Slot);
        if (at < 0)
        {
            at = ~at;
            Array.Copy(_entries, at, _entries, at + 1, _used++ - at);
        }

        _entries[at] = entry;
        Count++;
    }

    public void Remove(int slot)
    {
        Find(slot).State = 0;
        if (--Count <= _entries.Length / 4)
        {
            Resize(Count);
        }
    }

    /// <summary>The index of a slot, or the complement of the index at which it belongs.</summary>
    private int IndexOf(int slot)
    {
        int low = 0;
        int high = _used - 1;
        int at = _used == 0 ? 0 : Math.Clamp(slot - _entries[0].Slot, 0, high); // the first probe hits if the page has no gaps
        for (; low <= high; at = (low + high) / 2)
        {
            if (_entries[at].Slot == slot)
            {
                return at;
            }

            (low, high) = _entries[at].Slot < slot ? (at + 1, high) : (low, at - 1);
        }

        return ~low;
    }

    private void Resize(int capacity)
    {
        QueueEntry[] resized = capacity < PooledMin ? new QueueEntry[capacity] : ArrayPool<QueueEntry>.Shared.Rent(capacity);
        int kept = 0;
        foreach (ref QueueEntry entry in Entries)
        {
            if (entry.State != 0)
            {
                resized[kept++] = entry;
            }
        }

        if (_entries.Length >= PooledMin)
        {
            ArrayPool<QueueEntry>.Shared.Return(_entries);
        }

        _entries = resized;
        _used = kept;
    }
}
