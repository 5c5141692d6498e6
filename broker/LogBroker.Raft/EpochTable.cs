using LogBroker.Protocol;

namespace LogBroker.Raft;

/// <summary>
/// The epoch rows of a log in order: an index of its files. The epoch of a record is that of the last row that starts at or before it. The
/// first row is the one with which the files begin: the restated row (R9), or (0, 0) where they begin at offset 0. Owned by one
/// <see cref="RaftCore"/>; not thread-safe.
/// </summary>
public sealed class EpochTable
{
    private readonly List<EpochRow> _rows;

    /// <summary>A table of these rows: at least one, epochs ascending, starts never decreasing.</summary>
    public EpochTable(IReadOnlyList<EpochRow> rows)
    {
        Invariant.Require(rows.Count > 0);
        _rows = [rows[0]];
        for (int i = 1; i < rows.Count; i++)
        {
            Append(rows[i]);
        }
    }

    /// <summary>All rows.</summary>
    public IReadOnlyList<EpochRow> Rows => _rows;

    /// <summary>The row the files begin with.</summary>
    public EpochRow First => _rows[0];

    /// <summary>The epoch of the last row, also when no record follows it.</summary>
    public Epoch LastEpoch => _rows[^1].Epoch;

    /// <summary>The start of the last row.</summary>
    public Offset LastStart => _rows[^1].Start;

    /// <summary>The lists of the last row; null while the voters are those of the forming (R31).</summary>
    public VoterLists? LastLists => _rows[^1].Lists;

    /// <summary>Adds a row after all others.</summary>
    public void Append(EpochRow row)
    {
        Invariant.Require(row.Epoch > LastEpoch);
        Invariant.RequireAtMost(LastStart, row.Start);
        _rows.Add(row);
    }

    /// <summary>The epoch of the record at <paramref name="offset"/>, which is not before the first row.</summary>
    public Epoch EpochOf(Offset offset)
    {
        Invariant.RequireAtMost(First.Start, offset);
        return _rows[LastWithStartAtMost(offset)].Epoch;
    }

    /// <summary>The position of a log start: the epoch of the record before it, and itself (R26).</summary>
    public LogPosition StartPosition(Offset start) =>
        start <= First.Start ? new LogPosition(First.Epoch, First.Start) : new LogPosition(EpochOf(start - 1), start);

    /// <summary>True when the table has a row of this epoch.</summary>
    public bool Contains(Epoch epoch)
    {
        int i = LastWithEpochAtMost(epoch);
        return i >= 0 && _rows[i].Epoch == epoch;
    }

    /// <summary>The end of an epoch that the table contains: the start of the next row, or the end of the log for the last one.</summary>
    public Offset EndOf(Epoch epoch, Offset logEnd)
    {
        int i = LastWithEpochAtMost(epoch);
        Invariant.Require(i >= 0 && _rows[i].Epoch == epoch);
        return i + 1 < _rows.Count ? _rows[i + 1].Start : logEnd;
    }

    /// <summary>The greatest epoch of the table that is below <paramref name="epoch"/>, or null.</summary>
    public Epoch? GreatestBelow(Epoch epoch)
    {
        int i = LastWithEpochAtMost(epoch);
        if (i >= 0 && _rows[i].Epoch == epoch)
        {
            i--;
        }

        return i >= 0 ? _rows[i].Epoch : null;
    }

    /// <summary>
    /// Where to cut the log when its leader says that the logs part at (<paramref name="epoch"/>, <paramref name="offset"/>). The longest
    /// prefix stays that has no row of a higher epoch and no record at or after the offset (R17). Rows that start exactly at the cut stay
    /// unless their epoch is higher (S9, S10).
    /// </summary>
    public LogPosition CutAt(Epoch epoch, Offset offset, Offset logEnd)
    {
        int last = LastWithEpochAtMost(epoch);
        Invariant.Require(last >= 0);
        Offset cut = Offset.Min(offset, logEnd);
        if (last + 1 < _rows.Count)
        {
            cut = Offset.Min(cut, _rows[last + 1].Start);
        }

        Invariant.RequireAtMost(First.Start, cut);
        last = Math.Min(last, LastWithStartAtMost(cut));
        var position = new LogPosition(_rows[last].Epoch, cut);
        return position;
    }

    /// <summary>Drops the rows after a position that <see cref="CutAt"/> gave. The first row never goes.</summary>
    public void Truncate(LogPosition to)
    {
        int last = LastWithEpochAtMost(to.Epoch);
        Invariant.Require(last >= 0 && _rows[last].Epoch == to.Epoch);
        Invariant.RequireAtMost(_rows[last].Start, to.Offset);
        _rows.RemoveRange(last + 1, _rows.Count - last - 1);
    }

    /// <summary>Drops the rows before the files' present beginning, which is this restated row (R26).</summary>
    public void DropFront(EpochRow restated)
    {
        int at = LastWithEpochAtMost(restated.Epoch);
        Invariant.Require(at >= 0 && _rows[at].Epoch == restated.Epoch);
        Invariant.RequireAtMost(_rows[at].Start, restated.Start);
        _rows.RemoveRange(0, at);
        _rows[0] = restated;
    }

    /// <summary>Replaces all rows by this restated row: the log begins anew there (R26, reset).</summary>
    public void Reset(EpochRow restated)
    {
        _rows.Clear();
        _rows.Add(restated);
    }

    /// <summary>True when a position names a prefix of a log that ends at <paramref name="logEnd"/>, as far as rows tell (R15).</summary>
    public bool Names(LogPosition position, Offset logEnd) =>
        Contains(position.Epoch) && position.Offset <= EndOf(position.Epoch, logEnd);

    /// <summary>The lists of an epoch that the table contains, if it has any (R31).</summary>
    public VoterLists? ListsOf(Epoch epoch) => _rows[LastWithEpochAtMost(epoch)].Lists;

    /// <summary>
    /// R34: true when the last row has two lists, and nobody can have finished that change in an epoch up to the row's. That is so when the
    /// epochs follow each other without a gap since the row that began the change, or since one that is known to be committed. The leader
    /// of a missing epoch may hold a row with the new list alone, and be elected by that list (S47).
    /// </summary>
    public bool MayTakeBack(Offset highWatermark)
    {
        for (int i = _rows.Count - 1; _rows[i].Lists is { IsJoint: true }; i--)
        {
            bool isCommitted = i == 0 || highWatermark > _rows[i].Start;
            if (isCommitted || _rows[i - 1].Lists is not { IsJoint: true })
            {
                return true;
            }

            if (_rows[i].Epoch != _rows[i - 1].Epoch.Next)
            {
                return false;
            }
        }

        return false;
    }

    /// <summary>
    /// R15: compares a follower's position with the log. A batch may lie across the log start: it is served whole, and a reset goes to its
    /// base offset, which is <paramref name="itemStart"/> (R26 speaks of batches of one record).
    /// </summary>
    public FetchOutcome Judge(LogPosition position, Offset itemStart, Offset logEnd, out LogPosition target)
    {
        (Epoch q, Offset o) = (position.Epoch, position.Offset);
        target = default;
        if (q < First.Epoch)
        {
            target = StartPosition(itemStart);
            return FetchOutcome.Reset; // (a)
        }

        if (!Contains(q))
        {
            Epoch below = GreatestBelow(q)!.Value;
            target = new LogPosition(below, EndOf(below, logEnd));
            return FetchOutcome.Diverging; // (b)
        }

        bool isBehindEnd = o > EndOf(q, logEnd);
        if (isBehindEnd)
        {
            target = new LogPosition(q, EndOf(q, logEnd));
            return FetchOutcome.Diverging; // (c) S14: knowing the epoch is not enough
        }

        if (o < itemStart)
        {
            target = StartPosition(itemStart);
            return FetchOutcome.Reset; // (d)
        }

        return FetchOutcome.Items; // (e)
    }

    private int LastWithStartAtMost(Offset offset)
    {
        int low = 0;
        int high = _rows.Count - 1;
        while (low < high)
        {
            int middle = (low + high + 1) >>> 1;
            if (_rows[middle].Start <= offset)
            {
                low = middle;
            }
            else
            {
                high = middle - 1;
            }
        }

        return low;
    }

    private int LastWithEpochAtMost(Epoch epoch)
    {
        int low = -1;
        int high = _rows.Count - 1;
        while (low < high)
        {
            int middle = (low + high + 1) >> 1;
            if (_rows[middle].Epoch <= epoch)
            {
                low = middle;
            }
            else
            {
                high = middle - 1;
            }
        }

        return low;
    }
}
