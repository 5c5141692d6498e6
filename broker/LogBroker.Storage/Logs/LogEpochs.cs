using System.Collections.Immutable;
using LogBroker.Protocol;

namespace LogBroker.Storage;

/// <summary>
/// An in-memory index of one log's epoch markers, built from the files. When earlier files are gone, it begins with the restated marker of
/// the first remaining file, whose start is later than the epoch's true start. Immutable, thread-safe.
/// </summary>
public sealed class LogEpochs
{
    private readonly ImmutableArray<EpochRow> _rows;

    private LogEpochs(ImmutableArray<EpochRow> rows) => _rows = rows;

    /// <summary>No markers: epoch 0 everywhere.</summary>
    public static LogEpochs None { get; } = new([]);

    /// <summary>The markers, epochs ascending, starts never decreasing.</summary>
    public ImmutableArray<EpochRow> Rows => _rows;

    /// <summary>Epoch of the last marker, with or without records after it.</summary>
    public Epoch Last => _rows.IsEmpty ? Epoch.None : _rows[^1].Epoch;

    /// <summary>The voter sets of the last marker; null while the voters are still those of cluster bootstrap (R31).</summary>
    public VoterLists? LastLists => _rows.IsEmpty ? null : _rows[^1].Lists;

    /// <summary>Builds the index from markers in log order.</summary>
    public static LogEpochs Of(IEnumerable<EpochRow> rows)
    {
        LogEpochs epochs = None;
        foreach (EpochRow row in rows)
        {
            epochs = epochs.Add(row);
        }

        return epochs;
    }

    /// <summary>Returns a copy with one more marker. Once a marker has voter sets, all later ones must too (R31).</summary>
    public LogEpochs Add(EpochRow row)
    {
        Invariant.Require(_rows.IsEmpty || (row.Epoch > _rows[^1].Epoch && row.Start >= _rows[^1].Start));
        Invariant.Require(!LacksLists(row));
        return new LogEpochs(_rows.Add(row.Lists == LastLists ? row with { Lists = LastLists } : row)); // equal lists are kept once
    }

    /// <summary>The restated marker for an offset that follows a record: that record's epoch and voter sets (R9, R31).</summary>
    public EpochRow RestatedAt(Offset offset) => RowAt(offset - 1) with { Start = offset };

    /// <summary>Epoch of the record at an offset: that of the last marker that starts there or before.</summary>
    public Epoch At(Offset offset) => RowAt(offset).Epoch;

    /// <summary>The start of the first marker after an offset. A read from that offset ends there.</summary>
    public Offset NextStartBehind(Offset offset)
    {
        Offset next = new(long.MaxValue);
        for (int i = _rows.Length - 1; i >= 0 && _rows[i].Start > offset; i--)
        {
            next = _rows[i].Start;
        }

        return next;
    }

    /// <summary>The end of an epoch: the next marker's start, or the log end for the last. Null if the epoch has no marker.</summary>
    public Offset? EndOf(Epoch epoch, Offset logEnd)
    {
        int at = IndexOf(epoch);
        return at < 0 ? null : at == _rows.Length - 1 ? logEnd : _rows[at + 1].Start;
    }

    /// <summary>The greatest known epoch below the given one, which need not be known; else <see cref="Epoch.None"/>.</summary>
    public Epoch GreatestBelow(Epoch epoch)
    {
        for (int i = _rows.Length - 1; i >= 0; i--)
        {
            if (_rows[i].Epoch < epoch)
            {
                return _rows[i].Epoch;
            }
        }

        return Epoch.None;
    }

    /// <summary>True when this epoch has a marker.</summary>
    public bool Has(Epoch epoch) => IndexOf(epoch) >= 0;

    /// <summary>True when a marker has no voter sets but the last one does, so it may not be appended (R31).</summary>
    internal bool LacksLists(EpochRow next) => next.Lists is null && LastLists is not null;

    /// <summary>
    /// The markers that remain after truncating at a position: drops higher epochs and later starts. Returns this instance when all remain,
    /// because every flush calls it.
    /// </summary>
    internal LogEpochs CutTo(LogPosition position)
    {
        int kept = _rows.Length;
        while (kept > 0 && (_rows[kept - 1].Epoch > position.Epoch || _rows[kept - 1].Start > position.Offset))
        {
            kept--;
        }

        return kept == _rows.Length ? this : new LogEpochs(_rows[..kept]);
    }

    /// <summary>Replaces earlier markers with the restated marker of the first remaining file.</summary>
    internal LogEpochs StartingWith(EpochRow restated) =>
        new([restated, .. _rows.Where(r => r.Epoch > restated.Epoch)]);

    private EpochRow RowAt(Offset offset)
    {
        for (int i = _rows.Length - 1; i >= 0; i--)
        {
            if (_rows[i].Start <= offset)
            {
                return _rows[i];
            }
        }

        return default;
    }

    private int IndexOf(Epoch epoch)
    {
        for (int i = _rows.Length - 1; i >= 0; i--)
        {
            if (_rows[i].Epoch == epoch)
            {
                return i;
            }
        }

        return -1;
    }
}
