using LogBroker.Protocol;

namespace LogBroker.Raft;

/// <summary>
/// The ordered index of a log's epoch markers, the entries that start each leader epoch. A record's epoch is that of the last marker that
/// starts at or before it. The first marker is the one that the files begin with: the repeated marker, which restates the current epoch at
/// the start of a segment (R9), or (0, 0) if they begin at offset 0. Owned by one <see cref="RaftCore"/>; not thread-safe.
/// Rule numbers refer to docs/internals/replication.md.
/// </summary>
public sealed class EpochTable
{
    private readonly List<EpochMarker> _markers;

    /// <summary>Creates a table from markers: at least one, epochs ascending, starts never decreasing.</summary>
    public EpochTable(IReadOnlyList<EpochMarker> markers)
    {
        Invariant.Require(markers.Count > 0);
        _markers = [markers[0]];
        for (int i = 1; i < markers.Count; i++)
        {
            Append(markers[i]);
        }
    }

    /// <summary>All epoch markers.</summary>
    public IReadOnlyList<EpochMarker> Markers => _markers;

    /// <summary>The marker that the files begin with.</summary>
    public EpochMarker First => _markers[0];

    /// <summary>The epoch of the last marker, even if no record follows it.</summary>
    public Epoch LastEpoch => _markers[^1].Epoch;

    /// <summary>The start offset of the last marker.</summary>
    public Offset LastStart => _markers[^1].Start;

    /// <summary>The voter sets of the last marker; null while the initial voters apply (R31).</summary>
    public VoterSets? LastVoters => _markers[^1].VoterSets;

    /// <summary>Appends a marker.</summary>
    public void Append(EpochMarker marker)
    {
        Invariant.Require(marker.Epoch > LastEpoch);
        Invariant.RequireAtMost(LastStart, marker.Start);
        _markers.Add(marker);
    }

    /// <summary>The epoch of the record at <paramref name="offset"/>, which is not before the first marker.</summary>
    public Epoch EpochOf(Offset offset)
    {
        Invariant.RequireAtMost(First.Start, offset);
        return _markers[LastWithStartAtMost(offset)].Epoch;
    }

    /// <summary>The position of a log start: that offset, with the epoch of the record before it (R26).</summary>
    public LogPosition StartPosition(Offset start) =>
        start <= First.Start ? new LogPosition(First.Epoch, First.Start) : new LogPosition(EpochOf(start - 1), start);

    /// <summary>True when the table has a marker of this epoch.</summary>
    public bool Contains(Epoch epoch)
    {
        int i = LastWithEpochAtMost(epoch);
        return i >= 0 && _markers[i].Epoch == epoch;
    }

    /// <summary>
    /// The end of an epoch that the table contains: the start of the next marker, or the end of the log for the last one.
    /// </summary>
    public Offset EndOf(Epoch epoch, Offset logEnd)
    {
        int i = LastWithEpochAtMost(epoch);
        Invariant.Require(i >= 0 && _markers[i].Epoch == epoch);
        return i + 1 < _markers.Count ? _markers[i + 1].Start : logEnd;
    }

    /// <summary>The greatest epoch of the table that is below <paramref name="epoch"/>, or null.</summary>
    public Epoch? GreatestBelow(Epoch epoch)
    {
        int i = LastWithEpochAtMost(epoch);
        if (i >= 0 && _markers[i].Epoch == epoch)
        {
            i--;
        }

        return i >= 0 ? _markers[i].Epoch : null;
    }

    /// <summary>
    /// Computes the truncation point when the leader reports divergence at (<paramref name="epoch"/>, <paramref name="offset"/>). Keeps the
    /// longest prefix with no marker of a higher epoch and no record at or after the offset (R17). Markers that start exactly at the
    /// truncation point stay unless their epoch is higher (S9, S10).
    /// </summary>
    public LogPosition TruncationPoint(Epoch epoch, Offset offset, Offset logEnd)
    {
        int last = LastWithEpochAtMost(epoch);
        Invariant.Require(last >= 0);
        Offset newEnd = Offset.Min(offset, logEnd);
        if (last + 1 < _markers.Count)
        {
            newEnd = Offset.Min(newEnd, _markers[last + 1].Start);
        }

        Invariant.RequireAtMost(First.Start, newEnd);
        last = Math.Min(last, LastWithStartAtMost(newEnd));
        var position = new LogPosition(_markers[last].Epoch, newEnd);
        return position;
    }

    /// <summary>Drops the markers after a position returned by <see cref="TruncationPoint"/>. The first marker is never dropped.</summary>
    public void Truncate(LogPosition to)
    {
        int last = LastWithEpochAtMost(to.Epoch);
        Invariant.Require(last >= 0 && _markers[last].Epoch == to.Epoch);
        Invariant.RequireAtMost(_markers[last].Start, to.Offset);
        _markers.RemoveRange(last + 1, _markers.Count - last - 1);
    }

    /// <summary>Drops the markers before this repeated marker, with which the files now begin (R26).</summary>
    public void DropBefore(EpochMarker repeated)
    {
        int at = LastWithEpochAtMost(repeated.Epoch);
        Invariant.Require(at >= 0 && _markers[at].Epoch == repeated.Epoch);
        Invariant.RequireAtMost(_markers[at].Start, repeated.Start);
        _markers.RemoveRange(0, at);
        _markers[0] = repeated;
    }

    /// <summary>Replaces all markers with this repeated marker, when the log is reset (R26).</summary>
    public void Reset(EpochMarker repeated)
    {
        _markers.Clear();
        _markers.Add(repeated);
    }

    /// <summary>True if, by the markers, a position is a prefix of a log that ends at <paramref name="logEnd"/> (R15).</summary>
    public bool IsPrefix(LogPosition position, Offset logEnd) =>
        Contains(position.Epoch) && position.Offset <= EndOf(position.Epoch, logEnd);

    /// <summary>The voter sets of an epoch that the table contains, if it has any (R31).</summary>
    public VoterSets? VotersOf(Epoch epoch) => _markers[LastWithEpochAtMost(epoch)].VoterSets;

    /// <summary>
    /// R34: true if the last marker holds a joint configuration that no leader can have completed in an epoch up to the marker's. That
    /// holds if the epochs are consecutive since the marker that began the change, or since one that is known to be committed. The leader
    /// of a missing epoch may hold a marker with only the new voter set, and be elected by that set (S47).
    /// </summary>
    public bool MayRollBack(Offset highWatermark)
    {
        for (int i = _markers.Count - 1; _markers[i].VoterSets is { IsJoint: true }; i--)
        {
            bool isCommitted = i == 0 || highWatermark > _markers[i].Start;
            if (isCommitted || _markers[i - 1].VoterSets is not { IsJoint: true })
            {
                return true;
            }

            if (_markers[i].Epoch != _markers[i - 1].Epoch.Next)
            {
                return false;
            }
        }

        return false;
    }

    /// <summary>
    /// R15: compares a follower's position with the log. A batch may span the log start: that batch is served whole, and a follower that
    /// must discard its log restarts at the batch's base offset, <paramref name="batchStart"/> (R26 assumes batches of one record).
    /// </summary>
    public FetchOutcome Validate(LogPosition position, Offset batchStart, Offset logEnd, out LogPosition target)
    {
        Epoch epoch = position.Epoch;
        Offset offset = position.Offset;
        target = default;
        if (epoch < First.Epoch)
        {
            target = StartPosition(batchStart);
            return FetchOutcome.Reset; // (a)
        }

        if (!Contains(epoch))
        {
            Epoch below = GreatestBelow(epoch)!.Value;
            target = new LogPosition(below, EndOf(below, logEnd));
            return FetchOutcome.Diverging; // (b)
        }

        bool isAfterEnd = offset > EndOf(epoch, logEnd);
        if (isAfterEnd)
        {
            target = new LogPosition(epoch, EndOf(epoch, logEnd));
            return FetchOutcome.Diverging; // (c) S14: knowing the epoch is not enough
        }

        if (offset < batchStart)
        {
            target = StartPosition(batchStart);
            return FetchOutcome.Reset; // (d)
        }

        return FetchOutcome.Entries; // (e)
    }

    private int LastWithStartAtMost(Offset offset)
    {
        int low = 0;
        int high = _markers.Count - 1;
        while (low < high)
        {
            int middle = (low + high + 1) >>> 1;
            if (_markers[middle].Start <= offset)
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
        int high = _markers.Count - 1;
        while (low < high)
        {
            int middle = (low + high + 1) >> 1;
            if (_markers[middle].Epoch <= epoch)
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
