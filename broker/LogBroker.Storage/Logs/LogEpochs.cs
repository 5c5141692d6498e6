using System.Collections.Immutable;
using LogBroker.Protocol;

namespace LogBroker.Storage;

/// <summary>
/// The epoch rows of one log in order: an index in memory, built from the files. When earlier files are gone it begins with the restated
/// row of the first remaining file, whose start is later than the true one. Immutable, thread-safe.
/// </summary>
public sealed class LogEpochs
{
    private readonly ImmutableArray<EpochRow> _rows;

    private LogEpochs(ImmutableArray<EpochRow> rows) => _rows = rows;

    /// <summary>No rows: epoch 0 everywhere.</summary>
    public static LogEpochs None { get; } = new([]);

    /// <summary>The rows, epochs ascending, starts never decreasing.</summary>
    public ImmutableArray<EpochRow> Rows => _rows;

    /// <summary>Epoch of the last row, with or without records after it.</summary>
    public Epoch Last => _rows.IsEmpty ? Epoch.None : _rows[^1].Epoch;

    /// <summary>The lists of the last row; null while the voters are those of the forming (R31).</summary>
    public VoterLists? LastLists => _rows.IsEmpty ? null : _rows[^1].Lists;

    /// <summary>The rows given, in order.</summary>
    public static LogEpochs Of(IEnumerable<EpochRow> rows)
    {
        LogEpochs epochs = None;
        foreach (EpochRow row in rows)
        {
            epochs = epochs.Add(row);
        }

        return epochs;
    }

    /// <summary>With one row more. Once a row has lists, all rows behind it must have some (R31).</summary>
    public LogEpochs Add(EpochRow row)
    {
        Invariant.Require(_rows.IsEmpty || (row.Epoch > _rows[^1].Epoch && row.Start >= _rows[^1].Start));
        Invariant.Require(!LacksLists(row));
        return new LogEpochs(_rows.Add(row.Lists == LastLists ? row with { Lists = LastLists } : row)); // equal lists are kept once
    }

    /// <summary>The restated row for a place behind a record: epoch and lists of that record (R9, R31).</summary>
    public EpochRow RestatedAt(Offset offset) => RowAt(offset - 1) with { Start = offset };

    /// <summary>Epoch of the record at an offset: of the last row that starts there or before.</summary>
    public Epoch At(Offset offset) => RowAt(offset).Epoch;

    /// <summary>The start of the first row after an offset: one read from the offset ends there.</summary>
    public Offset NextStartBehind(Offset offset)
    {
        Offset next = new(long.MaxValue);
        for (int i = _rows.Length - 1; i >= 0 && _rows[i].Start > offset; i--)
        {
            next = _rows[i].Start;
        }

        return next;
    }

    /// <summary>
    /// Where an epoch of the table ends: start of the next row, or the log end for the last. Null when there is no such row.
    /// </summary>
    public Offset? EndOf(Epoch epoch, Offset logEnd)
    {
        int at = IndexOf(epoch);
        return at < 0 ? null : at == _rows.Length - 1 ? logEnd : _rows[at + 1].Start;
    }

    /// <summary>
    /// The greatest epoch of the table below a given one, which need not be in the table; <see cref="Epoch.None"/> if there is none.
    /// </summary>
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

    /// <summary>True when the table has a row of this epoch.</summary>
    public bool Has(Epoch epoch) => IndexOf(epoch) >= 0;

    /// <summary>True of a row without lists where the last one has some: it cannot follow (R31).</summary>
    internal bool LacksLists(EpochRow next) => next.Lists is null && LastLists is not null;

    /// <summary>
    /// The rows that remain after a cut: without those of a higher epoch, and those that start after the position. This very table when all
    /// remain, for every flush asks.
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

    /// <summary>The rows when the first remaining file begins with this one: earlier rows are replaced by it.</summary>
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
