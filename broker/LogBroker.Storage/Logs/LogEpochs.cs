using System.Collections.Immutable;
using LogBroker.Protocol;

namespace LogBroker.Storage;

/// <summary>
/// An in-memory index of one log's epoch markers, the entries that start a leader epoch. Every segment but the first begins with a repeated
/// marker: a copy of the marker in force there. After older segments are deleted, the index begins with such a copy, whose start is later
/// than the epoch's true start. R-numbers refer to docs/internals/replication.md. Immutable, thread-safe.
/// </summary>
public sealed class LogEpochs
{
    private readonly ImmutableArray<EpochMarker> _markers;

    private LogEpochs(ImmutableArray<EpochMarker> markers) => _markers = markers;

    /// <summary>No markers: epoch 0 everywhere.</summary>
    public static LogEpochs None { get; } = new([]);

    /// <summary>The markers, epochs ascending, starts never decreasing.</summary>
    public ImmutableArray<EpochMarker> Markers => _markers;

    /// <summary>Epoch of the last marker, with or without records after it.</summary>
    public Epoch Last => _markers.IsEmpty ? Epoch.None : _markers[^1].Epoch;

    /// <summary>The voter sets of the last marker; null while the voters are still those of cluster bootstrap (R31).</summary>
    public VoterSets? LastVoters => _markers.IsEmpty ? null : _markers[^1].VoterSets;

    /// <summary>Builds the index from markers in log order.</summary>
    public static LogEpochs Of(IEnumerable<EpochMarker> markers)
    {
        LogEpochs epochs = None;
        foreach (EpochMarker marker in markers)
        {
            epochs = epochs.Add(marker);
        }

        return epochs;
    }

    /// <summary>Returns a copy with one more marker. Once a marker has voter sets, all later ones must too (R31).</summary>
    public LogEpochs Add(EpochMarker marker)
    {
        Invariant.Require(_markers.IsEmpty || (marker.Epoch > _markers[^1].Epoch && marker.Start >= _markers[^1].Start));
        Invariant.Require(!LacksVoters(marker));
        // Equal voter sets are shared.
        return new LogEpochs(_markers.Add(marker.VoterSets == LastVoters ? marker with { VoterSets = LastVoters } : marker));
    }

    /// <summary>The repeated marker for an offset that follows a record: that record's epoch and voter sets (R9, R31).</summary>
    public EpochMarker RepeatedMarkerAt(Offset offset) => MarkerAt(offset - 1) with { Start = offset };

    /// <summary>Epoch of the record at an offset: that of the last marker that starts there or before.</summary>
    public Epoch At(Offset offset) => MarkerAt(offset).Epoch;

    /// <summary>The start of the first marker after an offset. A read from that offset ends there.</summary>
    public Offset NextStartAfter(Offset offset)
    {
        Offset next = new(long.MaxValue);
        for (int i = _markers.Length - 1; i >= 0 && _markers[i].Start > offset; i--)
        {
            next = _markers[i].Start;
        }

        return next;
    }

    /// <summary>The end of an epoch: the next marker's start, or the log end for the last. Null if the epoch has no marker.</summary>
    public Offset? EndOf(Epoch epoch, Offset logEnd)
    {
        int at = IndexOf(epoch);
        if (at < 0)
        {
            return null;
        }

        return at == _markers.Length - 1 ? logEnd : _markers[at + 1].Start;
    }

    /// <summary>The greatest known epoch below the given one, which need not be known; else <see cref="Epoch.None"/>.</summary>
    public Epoch GreatestBelow(Epoch epoch)
    {
        for (int i = _markers.Length - 1; i >= 0; i--)
        {
            if (_markers[i].Epoch < epoch)
            {
                return _markers[i].Epoch;
            }
        }

        return Epoch.None;
    }

    /// <summary>True when this epoch has a marker.</summary>
    public bool Has(Epoch epoch) => IndexOf(epoch) >= 0;

    /// <summary>True when a marker has no voter sets but the last one does, so it may not be appended (R31).</summary>
    internal bool LacksVoters(EpochMarker next) => next.VoterSets is null && LastVoters is not null;

    /// <summary>
    /// The markers that remain after truncating at a position: drops higher epochs and later starts. Returns this instance when all remain,
    /// because every flush calls it.
    /// </summary>
    internal LogEpochs TruncateTo(LogPosition position)
    {
        int kept = _markers.Length;
        while (kept > 0 && (_markers[kept - 1].Epoch > position.Epoch || _markers[kept - 1].Start > position.Offset))
        {
            kept--;
        }

        return kept == _markers.Length ? this : new LogEpochs(_markers[..kept]);
    }

    /// <summary>Replaces earlier markers with the repeated marker of the first remaining file.</summary>
    internal LogEpochs StartingWith(EpochMarker repeated) =>
        new([repeated, .. _markers.Where(r => r.Epoch > repeated.Epoch)]);

    /// <summary>The markers in the file that begins at an offset, the repeated one first, and then those of later files.</summary>
    internal ImmutableArray<EpochMarker> MarkersFrom(Offset baseOffset) =>
        _markers is [var first, ..] && first.Start < baseOffset ? StartingWith(RepeatedMarkerAt(baseOffset)).Markers : _markers;

    private EpochMarker MarkerAt(Offset offset)
    {
        for (int i = _markers.Length - 1; i >= 0; i--)
        {
            if (_markers[i].Start <= offset)
            {
                return _markers[i];
            }
        }

        return default;
    }

    private int IndexOf(Epoch epoch)
    {
        for (int i = _markers.Length - 1; i >= 0; i--)
        {
            if (_markers[i].Epoch == epoch)
            {
                return i;
            }
        }

        return -1;
    }
}
