using LogBroker.Protocol;

namespace LogBroker.Storage;

/// <summary>The location of a batch with records in a segment.</summary>
internal readonly record struct BatchLocation(Offset LastOffset, long Position, long End, long MaxTimestampMs);

/// <summary>
/// The verifier's walk over one segment file: what it holds, and the first thing that is wrong. Independent of recovery on purpose.
/// Reads only. Not thread-safe.
/// </summary>
internal sealed class SegmentWalk
{
    private readonly string _path;
    private readonly Offset _base;
    private readonly EpochMarker? _previousSegmentEnd;
    private readonly List<BatchLocation> _locations = [];
    private EpochMarker _lastMarker;
    private EpochMarker _lastRecordMarker; // the epoch marker in force at the last record

    /// <param name="path">The segment file.</param>
    /// <param name="baseOffset">The base offset in the file's name.</param>
    /// <param name="previousEnd">Where the file before it ended; null for the first one.</param>
    public SegmentWalk(string path, Offset baseOffset, EpochMarker? previousEnd)
    {
        _path = path;
        _base = baseOffset;
        _previousSegmentEnd = previousEnd;
        NextOffset = baseOffset;
        _lastMarker = _lastRecordMarker = previousEnd ?? default;
    }

    public List<VerifyFinding> Findings { get; } = [];

    /// <summary>Every good batch with records, for the check of the indexes.</summary>
    public IReadOnlyList<BatchLocation> Locations => _locations;

    public Offset NextOffset { get; private set; }

    public Epoch LastEpoch => _lastMarker.Epoch;

    public VoterSets? LastVoters => _lastMarker.VoterSets;

    public long Bytes { get; private set; }

    public int Batches { get; private set; }

    public long Records { get; private set; }

    public int EpochMarkers { get; private set; }

    public long MaxTimestampMs { get; private set; } = -1;

    /// <param name="file">The segment file.</param>
    /// <param name="nextBase">Where the file after it begins; null for the last one.</param>
    public void Run(IDiskFile file, Offset? nextBase)
    {
        if (_previousSegmentEnd is { } before && before.Start != _base)
        {
            AddDamage(0, $"the segment begins at {_base}, expected {before.Start}");
        }

        using var scanner = new BatchScanner(file, 0);
        ScanStep step;
        string? fault = null;
        while (fault is null && (step = scanner.MoveNext()) != ScanStep.Blank)
        {
            fault = step == ScanStep.Bad ? scanner.Fault : CheckBatch(scanner.Current, scanner.Position);
            if (fault is null)
            {
                Bytes = scanner.NextPosition;
            }
        }

        if (fault is null && SegmentTail.HasBytes(file, Bytes))
        {
            fault = "bytes after the last entry";
        }

        long recordsEnd = _locations.Count > 0 ? _locations[^1].End : 0;
        if (nextBase == NextOffset && (fault is not null || Bytes > recordsEnd))
        {
            _lastMarker = _lastRecordMarker;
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

    /// <summary>A torn tail ends the last segment, looks like an interrupted write, and has no valid batch after it.</summary>
    private void Report(IDiskFile file, string fault, bool isLast)
    {
        long dataEnd = SegmentTail.FindDataEnd(file, Bytes, stopAtFirst: false);
        if (isLast && TornWrite.Explains(file, Bytes, NextOffset) && !SegmentTail.HasValidBatchAfter(file, Bytes, dataEnd))
        {
            Findings.Add(new VerifyFinding(
                VerifySeverity.Note, _path, Bytes, $"torn tail of {dataEnd - Bytes} bytes, truncated at the next start: {fault}"));
        }
        else
        {
            AddDamage(Bytes, fault);
        }
    }

    private string? CheckBatch(RecordBatch batch, long position)
    {
        if (batch.BaseOffset != NextOffset)
        {
            return $"base offset is {batch.BaseOffset}, expected {NextOffset}";
        }

        bool isRepeatedMarker = position == 0 && _base > Offset.Zero;
        if (batch.IsEpochMarker)
        {
            return CheckMarker(EpochMarker.Of(batch), isRepeatedMarker);
        }

        if (isRepeatedMarker)
        {
            return "the segment does not begin with a repeated epoch marker";
        }

        if (batch.LeaderEpoch != LastEpoch)
        {
            return $"leader epoch is {batch.LeaderEpoch}, expected {LastEpoch}";
        }

        _locations.Add(new BatchLocation(batch.LastOffset, position, position + batch.TotalBytes, batch.MaxTimestampMs));
        _lastRecordMarker = _lastMarker;
        Batches++;
        Records += batch.RecordsCount;
        MaxTimestampMs = Math.Max(MaxTimestampMs, batch.MaxTimestampMs);
        NextOffset = batch.NextOffset;
        return null;
    }

    private string? CheckMarker(EpochMarker marker, bool isRepeatedMarker)
    {
        if (isRepeatedMarker && _previousSegmentEnd is not null && marker.Epoch != LastEpoch)
        {
            return $"a repeated marker of epoch {marker.Epoch} after a record of epoch {LastEpoch}";
        }

        if (isRepeatedMarker && _previousSegmentEnd is not null && marker.VoterSets != LastVoters)
        {
            return $"a repeated marker with other voter sets than epoch {marker.Epoch} has";
        }

        if (!isRepeatedMarker && marker.Epoch <= LastEpoch)
        {
            return $"a marker of epoch {marker.Epoch} after one of epoch {LastEpoch}";
        }

        if (marker.VoterSets is null && LastVoters is not null)
        {
            return $"an epoch marker without voter sets after one with {LastVoters}";
        }

        _lastMarker = marker;
        EpochMarkers++;
        return null;
    }

    private void AddDamage(long position, string reason) =>
        Findings.Add(new VerifyFinding(VerifySeverity.Damage, _path, position, reason));
}
