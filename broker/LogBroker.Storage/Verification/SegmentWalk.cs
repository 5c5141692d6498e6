using LogBroker.Protocol;

namespace LogBroker.Storage;

/// <summary>Where a batch with records stands in a segment.</summary>
internal readonly record struct BatchPlace(Offset LastOffset, long Position, long End, long MaxTimestampMs);

/// <summary>
/// The verifier's walk over one segment file: what it holds, and the first thing that is wrong. Independent of recovery on purpose.
/// Reads only. Not thread-safe.
/// </summary>
internal sealed class SegmentWalk
{
    private readonly string _path;
    private readonly Offset _base;
    private readonly EpochRow? _reached;
    private readonly List<BatchPlace> _places = [];
    private EpochRow _lastMarker;
    private EpochRow _recordsRow; // of the last record

    /// <param name="path">The segment file.</param>
    /// <param name="baseOffset">From its name.</param>
    /// <param name="reached">Where the file before it ended; null for the first one.</param>
    public SegmentWalk(string path, Offset baseOffset, EpochRow? reached)
    {
        _path = path;
        _base = baseOffset;
        _reached = reached;
        NextOffset = baseOffset;
        _lastMarker = _recordsRow = reached ?? default;
    }

    public List<VerifyFinding> Findings { get; } = [];

    /// <summary>Every good batch with records, for the check of the indexes.</summary>
    public IReadOnlyList<BatchPlace> Places => _places;

    public Offset NextOffset { get; private set; }

    public Epoch LastEpoch => _lastMarker.Epoch;

    public VoterLists? LastLists => _lastMarker.Lists;

    public long Bytes { get; private set; }

    public int Batches { get; private set; }

    public long Records { get; private set; }

    public int EpochRows { get; private set; }

    public long MaxTimestampMs { get; private set; } = -1;

    /// <param name="file">The segment file.</param>
    /// <param name="nextBase">Where the file after it begins; null for the last one.</param>
    public void Run(IDiskFile file, Offset? nextBase)
    {
        if (_reached is { } before && before.Start != _base)
        {
            Damage(0, $"the segment begins at {_base} where {before.Start} is due");
        }

        using var scanner = new BatchScanner(file, 0);
        ScanStep step;
        string? fault = null;
        while (fault is null && (step = scanner.MoveNext()) != ScanStep.Blank)
        {
            fault = step == ScanStep.Bad ? scanner.Fault : Take(scanner.Current, scanner.Position);
            if (fault is null)
            {
                Bytes = scanner.NextPosition;
            }
        }

        if (fault is null && SegmentTail.HasBytes(file, Bytes))
        {
            fault = "bytes after the last entry";
        }

        long recordsEnd = _places.Count > 0 ? _places[^1].End : 0;
        if (nextBase == NextOffset && (fault is not null || Bytes > recordsEnd))
        {
            _lastMarker = _recordsRow;
            Findings.Add(new VerifyFinding(
                VerifySeverity.Note,
                _path,
                recordsEnd,
                "epoch markers after the last record, which the next segment has; truncated at the next start"));
        }
        else if (fault is not null)
        {
            Report(file, fault, isLast: nextBase is null);
        }
    }

    /// <summary>A bad end of the last segment without a good batch after it is a torn tail; everything else is damage.</summary>
    private void Report(IDiskFile file, string fault, bool isLast)
    {
        long dataEnd = SegmentTail.LastByteRange(file, Bytes, stopAtFirst: false);
        if (isLast && !SegmentTail.HasValidBatchAfter(file, Bytes, dataEnd))
        {
            Findings.Add(new VerifyFinding(
                VerifySeverity.Note, _path, Bytes, $"torn tail of {dataEnd - Bytes} bytes, truncated at the next start: {fault}"));
        }
        else
        {
            Damage(Bytes, fault);
        }
    }

    private string? Take(RecordBatch batch, long position)
    {
        if (batch.BaseOffset != NextOffset)
        {
            return $"base offset {batch.BaseOffset} where {NextOffset} is due";
        }

        bool isRestated = position == 0 && _base > Offset.Zero;
        if (batch.IsEpochRow)
        {
            return TakeMarker(EpochRow.Of(batch), isRestated);
        }

        if (isRestated)
        {
            return "the segment does not begin with a restated epoch marker";
        }

        if (batch.LeaderEpoch != LastEpoch)
        {
            return $"leader epoch {batch.LeaderEpoch} where {LastEpoch} is due";
        }

        _places.Add(new BatchPlace(batch.LastOffset, position, position + batch.TotalBytes, batch.MaxTimestampMs));
        _recordsRow = _lastMarker;
        Batches++;
        Records += batch.RecordsCount;
        MaxTimestampMs = Math.Max(MaxTimestampMs, batch.MaxTimestampMs);
        NextOffset = batch.NextOffset;
        return null;
    }

    private string? TakeMarker(EpochRow row, bool isRestated)
    {
        if (isRestated && _reached is not null && row.Epoch != LastEpoch)
        {
            return $"a restated marker of epoch {row.Epoch} after a record of epoch {LastEpoch}";
        }

        if (isRestated && _reached is not null && row.Lists != LastLists)
        {
            return $"a restated marker with other voter sets than epoch {row.Epoch} has";
        }

        if (!isRestated && row.Epoch <= LastEpoch)
        {
            return $"a marker of epoch {row.Epoch} after one of epoch {LastEpoch}";
        }

        if (row.Lists is null && LastLists is not null)
        {
            return $"an epoch marker without voter sets after one with {LastLists}";
        }

        _lastMarker = row;
        EpochRows++;
        return null;
    }

    private void Damage(long position, string reason) =>
        Findings.Add(new VerifyFinding(VerifySeverity.Damage, _path, position, reason));
}
