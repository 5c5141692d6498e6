using LogBroker.Protocol.V1;

namespace LogBroker.Client;

/// <summary>Adds up the responses of a search. Used by one caller at a time.</summary>
internal sealed class SearchTally
{
    /// <summary>The offset that each partition has reached, and the one at which it is done.</summary>
    private readonly Dictionary<int, (long Next, long Last)> _left;
    private readonly HashSet<string> _scanReasons = [];
    private readonly HashSet<string> _schemaNotes = [];

    /// <summary>The partitions in which deleted records are a gap.</summary>
    private readonly HashSet<int> _begun;
    private readonly SearchRequest _request;
    private readonly long _offsets;
    private long _offsetsLeft;
    private SearchProgress _sums;

    /// <summary>The notes that every response has had; null before the first.</summary>
    private string[]? _absentFields;

    /// <param name="request">The request for all partitions.</param>
    /// <param name="withStartOffset">The partitions whose start the query gives as an offset.</param>
    public SearchTally(SearchRequest request, IEnumerable<int> withStartOffset)
    {
        _begun = [.. withStartOffset];
        _request = request;
        _left = request.Partitions.ToDictionary(
            static p => p.Partition, p => request.NewestFirst ? (p.UntilOffset, p.FromOffset) : (p.FromOffset, p.UntilOffset));
        _offsetsLeft = _offsets = request.Partitions.Sum(static p => p.UntilOffset - p.FromOffset);
    }

    public long Matches { get; set; }

    /// <summary>Where the first gap begins; see <see cref="SearchProgress.HasGap"/>.</summary>
    public (int Partition, long Offset)? Gap { get; private set; }

    public SearchProgress Progress => _sums with
    {
        HasGap = Gap is not null,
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

    /// <summary>Counts the records between a start offset of the query and the log start.</summary>
    public void AddDeletedStart(int partition, long offset, long records)
    {
        Gap ??= (partition, offset);
        _sums = _sums with { RecordsDeleted = _sums.RecordsDeleted + records };
    }

    /// <summary>Returns the offset that the response's partition has reached.</summary>
    public long Add(SearchResponse response)
    {
        (long before, long last) = _left[response.Partition];
        long next = response.Done ? last : response.NextOffset;
        _left[response.Partition] = (next, last);
        _offsetsLeft -= Math.Abs(next - before);
        CheckForGap(response, _request.NewestFirst ? last : before);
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
            RecordsUndecoded = _sums.RecordsUndecoded + response.RecordsUndecoded,
            DecodingProblem = _sums.DecodingProblem ?? (response.RecordsUndecoded > 0 ? response.DecodingProblem : null),
            RecordsSkipped = _sums.RecordsSkipped + response.OffsetsSkipped,
            BytesSkipped = _sums.BytesSkipped + response.BytesSkipped,
            ScanReason = response.ScanReasons.Count > 0 ? string.Join("\n", _scanReasons.Order(StringComparer.Ordinal)) : _sums.ScanReason,
        };
        return next;
    }

    /// <summary>
    /// The matches of a response follow its deleted records, but its counts may precede them. A search from the newest record finds the
    /// deleted ones at the start of its range, so they follow no match.
    /// </summary>
    private void CheckForGap(SearchResponse response, long from)
    {
        if (response.Counts.Count > 0)
        {
            _begun.Add(response.Partition);
        }

        if (response.OffsetsDeleted > 0 && _begun.Contains(response.Partition))
        {
            Gap ??= (response.Partition, from);
        }

        if (!response.Batches.IsEmpty && !_request.NewestFirst)
        {
            _begun.Add(response.Partition);
        }
    }
}
