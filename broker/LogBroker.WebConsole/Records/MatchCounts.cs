using LogBroker.Client;

namespace LogBroker.WebConsole;

/// <summary>Streams the numbers of a search's matches over time, which the brokers count. The browser merges intervals into bars.</summary>
internal static class MatchCounts
{
    private const int IntervalsMin = 60;
    private const int SampledPartitionsMax = 8;

    /// <summary>Each divides the next, and all wider bars of histogram.js.</summary>
    private static readonly long[] IntervalsMs = [1, 10, 100, 1_000, 10_000, 60_000, 600_000, 3_600_000, 86_400_000];

    public static async Task RunAsync(ApiCall call)
    {
        ShownMatches shown = await call.Exchange.ReadAsync<ShownMatches>();
        (int[] online, _) = await RecordPage.PartitionsAsync(call);
        SearchQuery query = RecordSearch.QueryOf(call) with { Partitions = online };
        double spanMs = (double)shown.Newest - Math.Min(shown.Oldest, await EstimateStartAsync(call, query.From, online));
        long intervalMs = IntervalsMs.LastOrDefault(interval => interval * IntervalsMin <= spanMs, IntervalsMs[0]);
        await foreach (SearchCounts counts in call.Client.SearchCountsAsync(
            call.Topic, query, TimeSpan.FromMilliseconds(intervalMs), call.Cancellation))
        {
            await call.Exchange.SendAsync(new { IntervalMs = intervalMs, counts.Intervals, counts.Progress }, call.Cancellation);
        }
    }

    /// <summary>Returns the oldest timestamp at the start of a few partitions.</summary>
    private static async Task<long> EstimateStartAsync(ApiCall call, Position from, int[] partitions)
    {
        long startMs = long.MaxValue;
        foreach (int partition in partitions.Take(SampledPartitionsMax))
        {
            long firstMs = await call.Client
                .ReadAsync(call.Topic, from, Position.End, [partition], PartitionPager.Options, call.Cancellation)
                .Select(record => record.TimestampMs).FirstOrDefaultAsync(startMs, call.Cancellation);
            startMs = Math.Min(startMs, firstMs);
        }

        return startMs;
    }

    /// <summary>The range of the timestamps of the matches that the page has.</summary>
    private sealed record ShownMatches(long Oldest, long Newest);
}
