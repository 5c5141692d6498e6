using System.Runtime.InteropServices;
using LogBroker.Protocol.V1;

namespace LogBroker.Server.Search;

/// <summary>Counts the matches of one partition by their timestamps, between two responses. Not thread-safe.</summary>
internal sealed class IntervalCounts(long intervalMs)
{
    private const int IntervalsPerResponse = 10_000;

    private readonly Dictionary<long, long> _counts = [];

    /// <summary>True when the counts should be sent, to bound their memory.</summary>
    public bool IsLarge => _counts.Count >= IntervalsPerResponse;

    public void Add(long timestampMs)
    {
        long rest = timestampMs % intervalMs;
        CollectionsMarshal.GetValueRefOrAddDefault(_counts, unchecked(timestampMs - rest - (rest < 0 ? intervalMs : 0)), out _)++;
    }

    public void MoveTo(SearchResponse response)
    {
        response.Counts.Add(_counts.Select(static pair => new SearchInterval { StartMs = pair.Key, Count = pair.Value }));
        _counts.Clear();
    }
}
