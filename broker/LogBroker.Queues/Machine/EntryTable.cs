using System.Runtime.CompilerServices;

namespace LogBroker.Queues;

/// <summary>The entries of one partition by offset, counted by state. It remembers which pages the next write must store.</summary>
/// <param name="pageBits">See <see cref="QueueSettings.PageBits"/>.</param>
/// <param name="keyBytes">The size of a page's key in the state topic.</param>
internal sealed class EntryTable(int pageBits, int keyBytes)
{
    private const int PageMemoryBytes = 160;

    private readonly Dictionary<long, EntryPage> _pages = [];
    private readonly SortedSet<long> _numbers = [];
    private readonly List<EntryPage> _changed = [];
    private readonly int[] _counts = new int[(int)QueueEntryState.DeadLettering + 1];
    private EntryPage? _last;

    public int Count { get; private set; }

    /// <summary>Changes whenever a page does.</summary>
    public long Version { get; private set; }

    public long MemoryBytes => ((long)Count * QueueEntry.Bytes) + ((long)_pages.Count * PageMemoryBytes);

    /// <summary>An upper bound on the stored size of the changed pages.</summary>
    public long ChangedBytes { get; private set; }

    public IEnumerable<EntryPage> Pages => _numbers.Select(number => _pages[number]);

    /// <summary>The entry of an offset, which must exist. The reference is valid until the next addition or removal.</summary>
    public ref QueueEntry this[long offset] => ref PageOf(offset)!.Find(SlotOf(offset));

    public int CountOf(QueueEntryState state) => _counts[(int)state];

    public bool Contains(long offset) => PageOf(offset) is { } page && !Unsafe.IsNullRef(ref page.Find(SlotOf(offset)));

    public long BaseOf(long pageNumber) => pageNumber << pageBits;

    /// <summary>The offsets that have entries, ascending. The caller may remove entries meanwhile, but not add any.</summary>
    public IEnumerable<long> OffsetsFrom(long from)
    {
        foreach (long number in _numbers.GetViewBetween(from >> pageBits, long.MaxValue))
        {
            EntryPage page = _pages[number];
            for (long offset = Math.Max(from, BaseOf(number)); page.Count > 0 && SlotsRemain(page, offset); offset++)
            {
                offset = Math.Max(offset, BaseOf(number) + page.Entries[0].Slot);
                if (Contains(offset))
                {
                    yield return offset;
                }
            }
        }
    }

    public void Add(long offset, QueueEntry entry)
    {
        if (PageOf(offset) is not { } page)
        {
            page = new EntryPage(offset >> pageBits);
            _pages.Add(page.Number, page);
            _numbers.Add(page.Number);
        }

        MarkChanged(offset);
        entry.Slot = (byte)SlotOf(offset);
        page.Add(entry);
        Tally(entry.State, 1);
    }

    public void Remove(long offset)
    {
        MarkChanged(offset);
        Tally(this[offset].State, -1);
        PageOf(offset)!.Remove(SlotOf(offset));
    }

    /// <summary>
    /// Changes a state in memory. Call <see cref="MarkChanged"/> too, unless loading the page again gives the same state.
    /// </summary>
    public void SetState(ref QueueEntry entry, QueueEntryState state)
    {
        _counts[(int)entry.State]--;
        _counts[(int)state]++;
        entry.State = state;
    }

    public void MarkChanged(long offset)
    {
        Version++;
        if (PageOf(offset) is { IsChanged: false } page)
        {
            page.IsChanged = true;
            _changed.Add(page);
            ChangedBytes += keyBytes + (page.Count * PageCodec.EntryBytesMax);
        }
    }

    /// <summary>Returns the changed pages, and drops those of them that are empty.</summary>
    public EntryPage[] TakeChanged()
    {
        EntryPage[] changed = [.. _changed];
        foreach (EntryPage page in changed)
        {
            page.IsChanged = false;
            if (page.Count == 0)
            {
                _pages.Remove(page.Number);
                _numbers.Remove(page.Number);
            }
        }

        _changed.Clear();
        _last = null;
        ChangedBytes = 0;
        return changed;
    }

    private bool SlotsRemain(EntryPage page, long offset) => offset <= BaseOf(page.Number) + page.Entries[^1].Slot;

    private void Tally(QueueEntryState state, int change)
    {
        _counts[(int)state] += change;
        Count += change;
        ChangedBytes += change * PageCodec.EntryBytesMax;
    }

    private int SlotOf(long offset) => (int)(offset & ((1 << pageBits) - 1));

    private EntryPage? PageOf(long offset) =>
        _last?.Number == offset >> pageBits || _pages.TryGetValue(offset >> pageBits, out _last) ? _last : null;
}
