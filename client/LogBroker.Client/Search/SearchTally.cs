using LogBroker.Protocol.V1;

namespace LogBroker.Client;

/// <summary>Adds up the responses of a search. Used by one caller at a time.</summary>
internal sealed class SearchTally
{
    /// <summary>The offset that each partition has reached, and the one at which it is done.</summary>
    private readonly Dictionary<int, (long Next, long Last)> _left;
    private readonly HashSet<string> _scanReasons = [];
    private readonly HashSet<string> _schemaNotes = [];
    private readonly SearchRequest _request;
    private readonly long _offsets;
    private long _offsetsLeft;
    private SearchProgress _sums;

    /// <summary>The notes that every response has had; null before the first.</summary>
    private string[]? _absentFields;

    public SearchTally(SearchRequest request)
    {
        _request = request;
        _left = request.Partitions.ToDictionary(
            static p => p.Partition, p => request.NewestFirst ? (p.UntilOffset, p.FromOffset) : (p.FromOffset, p.UntilOffset));
        _offsetsLeft = _offsets = request.Partitions.Sum(static p => p.UntilOffset - p.FromOffset);
    }

    public long Matches { get; set; }

    public SearchProgress Progress => _sums with
    {
        Matches = Matches,
        RecordsTotal = _sums.RecordsSearched + _offsetsLeft,
        Fraction = _offsets == 0 ? 1 : 1 - ((double)_offsetsLeft / _offsets),
    };

    /// <summary>The progress of a search that has reached the end of its range.</summary>
    public SearchProgress Finish()
    {
        IEnumerable<string> absentFields = _sums.RecordsSearched > 0 ? _absentFields ?? [] : [];
        string[] notes = Matches > 0 ? [] : [.. QueryNotes.Of(_request.Query, _request.Where), .. _schemaNotes, .. absentFields];
        return Progress with { IsFinished = true, NoMatchNote = notes.Length == 0 ? null : string.Join('\n', notes) };
    }

    /// <summary>Returns the offset that the response's partition has reached.</summary>
    public long Add(SearchResponse response)
    {
        (long before, long last) = _left[response.Partition];
        long next = response.Done ? last : response.NextOffset;
        _left[response.Partition] = (next, last);
        _offsetsLeft -= Math.Abs(next - before);
        _scanReasons.UnionWith(response.ScanReasons);
        _absentFields = [.. _absentFields?.Intersect(response.AbsentFields) ?? response.AbsentFields];
        if (response.SchemaNote.Length > 0)
        {
            _schemaNotes.Add(response.SchemaNote);
        }

        _sums = _sums with
        {
            RecordsSearched = _sums.RecordsSearched + response.RecordsSearched,
            BytesSearched = _sums.BytesSearched + response.BytesSearched,
            RecordsDeleted = _sums.RecordsDeleted + response.OffsetsDeleted,
            RecordsSkipped = _sums.RecordsSkipped + response.OffsetsSkipped,
            BytesSkipped = _sums.BytesSkipped + response.BytesSkipped,
            ScanReason = response.ScanReasons.Count > 0 ? string.Join("\n", _scanReasons.Order(StringComparer.Ordinal)) : _sums.ScanReason,
        };
        return next;
    }
}
