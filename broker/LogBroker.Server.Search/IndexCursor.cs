using LogBroker.Cluster;
using LogBroker.Protocol;
using LogBroker.Protocol.V1;
using LogBroker.Views;

namespace LogBroker.Server.Search;

/// <summary>Looks up a search's words in a partition's index, a file at a time, and reports why it scans (I7). Not thread-safe.</summary>
internal sealed class IndexCursor(IBroker broker, TopicPartition partition, SearchPlan plan)
{
    /// <summary>The newest records are never indexed; so few bytes of them are not worth a report.</summary>
    private const long UnindexedBytesReported = 2 * 1024 * 1024;

    /// <summary>A topic without an index is reported only where an index would be noticed.</summary>
    private const long BytesReportedWithoutIndex = 256 * 1024 * 1024;

    private const string NotIndexed = "some records are not indexed yet, or were archived without an index of this version";

    private readonly HashSet<string> _reported = [];
    private IReadOnlyList<IndexRun> _runs = [];
    private bool _isIndexed;
    private long _unindexedBytes;

    /// <summary>The run that holds an offset, if the last lookup has it.</summary>
    public IndexRun? Known(Offset offset)
    {
        for (int low = 0, high = _runs.Count; low < high;)
        {
            int middle = (low + high) / 2;
            if (offset >= _runs[middle].From && offset < _runs[middle].Until)
            {
                return _runs[middle];
            }

            (low, high) = offset < _runs[middle].From ? (low, middle) : (middle + 1, high);
        }

        return null;
    }

    /// <summary>Returns the run that holds an offset. May read a file, or a part of an object.</summary>
    public async ValueTask<IndexRun> FindAsync(Offset offset)
    {
        if (Known(offset) is { } run)
        {
            return run;
        }

        _isIndexed = broker.SearchIndexes.IsIndexed(partition);
        _runs = _isIndexed && plan.Words is { } words
            ? await broker.SearchIndexes.Find(partition, offset, words, plan.Decodes)
            : [IndexRun.Everything];
        return Known(offset) ?? IndexRun.Everything;
    }

    /// <summary>Adds the reasons for scanning these bytes to a response, unless they were sent before.</summary>
    public void Explain(IndexRunKind kind, int bytes, SearchResponse response)
    {
        if (kind == IndexRunKind.NotIndexed)
        {
            _unindexedBytes += bytes;
        }

        string? reason = kind switch
        {
            _ when plan.Words is null => null,
            IndexRunKind.Incomplete => "the index does not have all words of some batches",
            IndexRunKind.Decoded => "records with a schema are indexed as JSON, and only a query or decoding searches them as JSON",
            _ when _isIndexed => _unindexedBytes > UnindexedBytesReported ? NotIndexed : null,
            _ => _unindexedBytes > BytesReportedWithoutIndex ? "the topic has no index; the setting search.index=true builds one" : null,
        };
        response.ScanReasons.Add((_isIndexed ? plan.ScanReasons : []).Append(reason).OfType<string>().Where(_reported.Add));
    }
}
