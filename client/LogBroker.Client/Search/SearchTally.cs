using LogBroker.Protocol.V1;

namespace LogBroker.Client;

/// <summary>Adds up the responses of a search. Used by one caller at a time.</summary>
internal sealed class SearchTally
{
    private readonly Dictionary<int, (long Next, long Until)> _left;
    private readonly long _offsets;
    private long _offsetsLeft;
    private long _records;
    private long _bytes;
    private long _deleted;

    public SearchTally(SearchRequest request)
    {
        _left = request.Partitions.ToDictionary(static p => p.Partition, static p => (p.FromOffset, p.UntilOffset));
        _offsetsLeft = _offsets = request.Partitions.Sum(static p => p.UntilOffset - p.FromOffset);
    }

    public long Matches { get; set; }

    public SearchProgress Progress => new()
    {
        Matches = Matches,
        RecordsSearched = _records,
        RecordsTotal = _records + _offsetsLeft,
        BytesSearched = _bytes,
        RecordsDeleted = _deleted,
        Fraction = _offsets == 0 ? 1 : 1 - ((double)_offsetsLeft / _offsets),
    };

    public void Add(SearchResponse response)
    {
        (long before, long until) = _left[response.Partition];
        long next = response.Done ? until : response.NextOffset;
        _left[response.Partition] = (next, until);
        _offsetsLeft -= next - before;
        _records += response.RecordsSearched;
        _bytes += response.BytesSearched;
        _deleted += response.OffsetsDeleted;
    }
}
