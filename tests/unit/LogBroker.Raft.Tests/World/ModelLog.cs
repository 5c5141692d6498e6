using LogBroker.Protocol;

namespace LogBroker.Raft.Tests;

/// <summary>A log entry: an epoch marker, or a record with a client's value and its epoch.</summary>
internal readonly record struct Item(Epoch Epoch, Offset Offset, string? Payload, VoterLists? Lists = null)
{
    public bool IsRow => Payload is null;

    public EpochRow Row => new(Epoch, Offset) { Lists = Lists };

    public static Item Of(EpochRow row) => new(row.Epoch, row.Start, null, row.Lists);

    public override string ToString() => Payload ?? $"{Epoch}@{Offset}{Rendering.Of(Lists)}";
}

/// <summary>
/// A log as a list of entries, of which a prefix is flushed. It implements the storage rules literally, independently of the code under
/// test.
/// </summary>
internal sealed class ModelLog
{
    private readonly List<Item> _items = [];
#if INJECTED
    private readonly List<Item> _ghosts = []; // stale bytes left by a truncation
#endif

    public IReadOnlyList<Item> Items => _items;

    /// <summary>The epoch marker at the start of the files: a repeated marker, or (0, 0).</summary>
    public EpochRow FilesBegin { get; private set; } = new(Epoch.None, Offset.Zero);

    public LogPosition Start { get; private set; }

    /// <summary>The number of flushed entries.</summary>
    public int Durable { get; private set; }

    public LogPosition Position => PositionBehind(_items.Count);

    public LogPosition DurablePosition => PositionBehind(Durable);

    public IReadOnlyList<EpochRow> Rows => [FilesBegin, .. _items.Where(i => i.IsRow).Select(i => i.Row)];

    public LogPosition PositionBehind(int items)
    {
        Epoch epoch = FilesBegin.Epoch;
        Offset end = FilesBegin.Start;
        foreach (Item item in _items.Take(items))
        {
            (epoch, end) = item.IsRow ? (item.Epoch, end) : (epoch, item.Offset + 1);
        }

        return new LogPosition(epoch, end);
    }

    /// <summary>Appends an entry, which must continue the log (R10).</summary>
    public void Append(Item item)
    {
        LogPosition at = Position;
        Assert.Equal(at.Offset, item.Offset);
        Assert.True(item.IsRow ? item.Epoch > at.Epoch : item.Epoch == at.Epoch, $"{item} of epoch {item.Epoch} behind {at}");
        _items.Add(item);
    }

    public void Flush(LogPosition upTo)
    {
        while (Durable < _items.Count && PositionBehind(Durable + 1) <= upTo)
        {
            Durable++;
        }
    }

    /// <summary>R15 (e): the entries after a position, in log order.</summary>
    public IEnumerable<Item> Behind(LogPosition position)
    {
        int at = 0;
        while (at < _items.Count && PositionBehind(at + 1) <= position)
        {
            at++;
        }

        return _items.Skip(at);
    }

    /// <summary>R17: the number of entries that a truncation keeps.</summary>
    public int KeptBy(LogPosition diverging)
    {
        Func<Item, bool> goes = i => i.IsRow ? i.Epoch > diverging.Epoch : i.Offset >= diverging.Offset;
        int kept = _items.TakeWhile(i => !goes(i)).Count();
#if INJECTED
        while (InjectedBugs.Has(9) && kept > 0 && _items[kept - 1].IsRow && _items[kept - 1].Offset == diverging.Offset)
        {
            kept--;
        }
#endif
        return kept;
    }

    /// <summary>Truncates the log durably to this number of entries.</summary>
    public void CutTo(int items)
    {
#if INJECTED
        _ghosts.AddRange(_items.Skip(items));
#endif
        _items.RemoveRange(items, _items.Count - items);
        Durable = Math.Min(Durable, items);
    }

    /// <summary>Resets the log to a leader's log start (R26).</summary>
    public void Reset(LogPosition start, VoterLists? lists = null)
    {
        _items.Clear();
        Durable = 0;
        Start = start;
        FilesBegin = new EpochRow(start.Epoch, start.Offset) { Lists = lists };
    }

    /// <summary>R26, R9: moves the log start. The files may keep earlier entries, or begin there with a repeated epoch marker.</summary>
    public void Trim(LogPosition start, bool unlinks)
    {
        Start = start;
        if (!unlinks)
        {
            return;
        }

        EpochRow restated = Rows.Last(r => r.Epoch <= start.Epoch) with { Start = start.Offset };
        int gone = _items.TakeWhile(i => i.Offset < start.Offset).Count();
#if INJECTED
        restated = InjectedBugs.Has(42) ? restated with { Lists = null } : restated;
        if (InjectedBugs.Has(19))
        {
            gone = _items.TakeWhile(i => i.Offset < start.Offset || i.IsRow).Count();
            restated = restated with { Epoch = PositionBehind(gone).Epoch };
        }
#endif
        _items.RemoveRange(0, gone);
        Durable -= gone;
        FilesBegin = restated;
    }

    /// <summary>A power loss: keeps the flushed entries and the first few of the others.</summary>
    public void LoseUnflushed(int kept)
    {
        int left = Math.Min(Durable + kept, _items.Count);
        _items.RemoveRange(left, _items.Count - left);
#if INJECTED
        if (InjectedBugs.Has(11))
        {
            _items.AddRange(_ghosts.Where(g => !g.IsRow && g.Offset == Position.Offset).Take(1).ToList());
        }
#endif
    }

    /// <summary>R20 (4): recovered entries are rewritten and flushed before they count.</summary>
    public void Recover()
    {
#if INJECTED
        if (InjectedBugs.Has(21))
        {
            return;
        }
#endif
        Durable = _items.Count;
    }

    /// <summary>A new, empty disk.</summary>
    public void Wipe()
    {
        Reset(LogPosition.Zero);
    }

    public override string ToString()
    {
        string front = FilesBegin.Start == Offset.Zero ? "" : $"({Item.Of(FilesBegin)}) ";
        IEnumerable<string> items = _items.Select((item, i) => (i == Durable ? "~ " : "") + item);
        return $"[{front}{string.Join(' ', items)}]".Replace(" ]", "]", StringComparison.Ordinal);
    }
}
