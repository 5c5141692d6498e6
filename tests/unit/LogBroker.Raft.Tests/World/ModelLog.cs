using LogBroker.Protocol;

namespace LogBroker.Raft.Tests;

/// <summary>A log entry: an epoch marker, or a record with a client's value and its epoch.</summary>
internal readonly record struct LogEntry(Epoch Epoch, Offset Offset, string? Payload, VoterSets? VoterSets = null)
{
    public bool IsMarker => Payload is null;

    public EpochMarker Marker => new(Epoch, Offset) { VoterSets = VoterSets };

    public static LogEntry Of(EpochMarker marker) => new(marker.Epoch, marker.Start, null, marker.VoterSets);

    public override string ToString() => Payload ?? $"{Epoch}@{Offset}{Rendering.Of(VoterSets)}";
}

/// <summary>
/// A log as a list of entries, of which a prefix is flushed. It implements the storage rules literally, independently of the code under
/// test.
/// </summary>
internal sealed class ModelLog
{
    private readonly List<LogEntry> _entries = [];
#if INJECTED
    private readonly List<LogEntry> _ghosts = []; // stale bytes left by a truncation
#endif

    public IReadOnlyList<LogEntry> Entries => _entries;

    /// <summary>The epoch marker at the start of the files: a repeated marker, or (0, 0).</summary>
    public EpochMarker FilesBegin { get; private set; } = new(Epoch.None, Offset.Zero);

    public LogPosition Start { get; private set; }

    /// <summary>The number of flushed entries.</summary>
    public int Durable { get; private set; }

    public LogPosition Position => PositionAfter(_entries.Count);

    public LogPosition DurablePosition => PositionAfter(Durable);

    public IReadOnlyList<EpochMarker> Markers => [FilesBegin, .. _entries.Where(i => i.IsMarker).Select(i => i.Marker)];

    public LogPosition PositionAfter(int entries)
    {
        Epoch epoch = FilesBegin.Epoch;
        Offset end = FilesBegin.Start;
        foreach (LogEntry entry in _entries.Take(entries))
        {
            (epoch, end) = entry.IsMarker ? (entry.Epoch, end) : (epoch, entry.Offset + 1);
        }

        return new LogPosition(epoch, end);
    }

    /// <summary>Appends an entry, which must continue the log (R10).</summary>
    public void Append(LogEntry entry)
    {
        LogPosition at = Position;
        Assert.Equal(at.Offset, entry.Offset);
        Assert.True(entry.IsMarker ? entry.Epoch > at.Epoch : entry.Epoch == at.Epoch, $"{entry} of epoch {entry.Epoch} behind {at}");
        _entries.Add(entry);
    }

    public void Flush(LogPosition upTo)
    {
        while (Durable < _entries.Count && PositionAfter(Durable + 1) <= upTo)
        {
            Durable++;
        }
    }

    /// <summary>R15 (e): the entries after a position, in log order.</summary>
    public IEnumerable<LogEntry> EntriesAfter(LogPosition position)
    {
        int at = 0;
        while (at < _entries.Count && PositionAfter(at + 1) <= position)
        {
            at++;
        }

        return _entries.Skip(at);
    }

    /// <summary>R17: the number of entries that a truncation keeps.</summary>
    public int KeptBy(LogPosition diverging)
    {
        Func<LogEntry, bool> goes = i => i.IsMarker ? i.Epoch > diverging.Epoch : i.Offset >= diverging.Offset;
        int kept = _entries.TakeWhile(i => !goes(i)).Count();
#if INJECTED
        while (InjectedBugs.Has(9) && kept > 0 && _entries[kept - 1].IsMarker && _entries[kept - 1].Offset == diverging.Offset)
        {
            kept--;
        }
#endif
        return kept;
    }

    /// <summary>Truncates the log durably to this number of entries.</summary>
    public void TruncateTo(int entries)
    {
#if INJECTED
        _ghosts.AddRange(_entries.Skip(entries));
#endif
        _entries.RemoveRange(entries, _entries.Count - entries);
        Durable = Math.Min(Durable, entries);
    }

    /// <summary>Resets the log to a leader's log start (R26).</summary>
    public void Reset(LogPosition start, VoterSets? voterSets = null)
    {
        _entries.Clear();
        Durable = 0;
        Start = start;
        FilesBegin = new EpochMarker(start.Epoch, start.Offset) { VoterSets = voterSets };
    }

    /// <summary>R26, R9: moves the log start. The files may keep earlier entries, or begin there with a repeated epoch marker.</summary>
    public void Trim(LogPosition start, bool unlinks)
    {
        Start = start;
        if (!unlinks)
        {
            return;
        }

        EpochMarker restated = Markers.Last(r => r.Epoch <= start.Epoch) with { Start = start.Offset };
        int gone = _entries.TakeWhile(i => i.Offset < start.Offset).Count();
#if INJECTED
        restated = InjectedBugs.Has(42) ? restated with { VoterSets = null } : restated;
        if (InjectedBugs.Has(19))
        {
            gone = _entries.TakeWhile(i => i.Offset < start.Offset || i.IsMarker).Count();
            restated = restated with { Epoch = PositionAfter(gone).Epoch };
        }
#endif
        _entries.RemoveRange(0, gone);
        Durable -= gone;
        FilesBegin = restated;
    }

    /// <summary>A power loss: keeps the flushed entries and the first few of the others.</summary>
    public void LoseUnflushed(int kept)
    {
        int left = Math.Min(Durable + kept, _entries.Count);
        _entries.RemoveRange(left, _entries.Count - left);
#if INJECTED
        if (InjectedBugs.Has(11))
        {
            _entries.AddRange(_ghosts.Where(g => !g.IsMarker && g.Offset == Position.Offset).Take(1).ToList());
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
        Durable = _entries.Count;
    }

    /// <summary>A new, empty disk.</summary>
    public void Wipe()
    {
        Reset(LogPosition.Zero);
    }

    public override string ToString()
    {
        string prefix = FilesBegin.Start == Offset.Zero ? "" : $"({LogEntry.Of(FilesBegin)}) ";
        IEnumerable<string> entries = _entries.Select((entry, i) => (i == Durable ? "~ " : "") + entry);
        return $"[{prefix}{string.Join(' ', entries)}]".Replace(" ]", "]", StringComparison.Ordinal);
    }
}
