using LogBroker.Client;

namespace LogBroker.WebConsole;

/// <summary>
/// Streams the new records that match a query. The brokers search what was written since the last step, so only matches reach the console.
/// A step that has more records or matches than its limits keeps the newest, and reports the offsets that it has skipped.
/// </summary>
internal static class FilteredTail
{
    private const int MatchesPerStep = 250;
    private const int RecordsPerStep = 1_000_000;

    private static readonly TimeSpan Interval = TimeSpan.FromMilliseconds(500);

    /// <summary>Streams from the offsets in <paramref name="next"/>, and from the end of the partitions that it lacks.</summary>
    public static async Task FollowAsync(ApiCall call, int[] partitions, Dictionary<int, long> next, CancellationToken cancellation)
    {
        SearchQuery query = RecordSearch.QueryOf(call) with
        {
            From = Position.Start,
            Until = Position.End,
            NewestFirst = true,
            Limit = MatchesPerStep,
        };
        var rows = new RecordRows(call);
        while (true)
        {
            Dictionary<int, long> ends = (await call.Client.ListOffsetsAsync(call.Topic, Position.End, partitions, cancellation))
                .ToDictionary(end => end.Partition, end => end.Offset);
            Dictionary<int, long> starts = ends.Where(end => next.GetValueOrDefault(end.Key, end.Value) < end.Value)
                .ToDictionary(end => end.Key, end => Math.Max(next[end.Key], end.Value - (RecordsPerStep / partitions.Length)));
            (List<RecordRow> matches, long unsearched, long undecoded) = starts.Count == 0 ? ([], 0, 0) : await SearchAsync(
                call, query with { Partitions = starts.Keys, FromOffsets = starts, UntilOffsets = ends }, rows, cancellation);
            long skipped = unsearched + starts.Sum(start => start.Value - next[start.Key]);
            long searched = starts.Sum(start => ends[start.Key] - start.Value) - unsearched;
            if (starts.Count > 0 || ends.Keys.Any(partition => !next.ContainsKey(partition)))
            {
                var step = new { Rows = matches, Cursor = ends, Searched = searched, Skipped = skipped, Undecoded = undecoded };
                await call.Exchange.SendAsync(step, call.Cancellation);
            }

            foreach ((int partition, long end) in ends)
            {
                next[partition] = end;
            }

            await Task.Delay(Interval, call.Time, cancellation);
        }
    }

    /// <summary>
    /// Returns the newest matches, oldest first, the number of offsets before them that were not searched, and the number of records that
    /// may match but cannot be decoded.
    /// </summary>
    private static async Task<(List<RecordRow> Matches, long Unsearched, long Undecoded)> SearchAsync(
        ApiCall call, SearchQuery query, RecordRows rows, CancellationToken cancellation)
    {
        List<RecordRow> matches = [];
        long unsearched = 0;
        long undecoded = 0;
        await foreach (SearchEvent found in call.Client.SearchEventsAsync(call.Topic, query, cancellation))
        {
            undecoded = found.Progress.RecordsUndecoded;
            if (found.Match is { } record)
            {
                matches.Add(await rows.OfAsync(record));
            }
            else if (found is { Progress.IsLimitReached: true, ResumeOffsets: { } resume })
            {
                unsearched = resume.Sum(until => Math.Max(0, until.Value - query.FromOffsets[until.Key]));
            }
            else if (found.Progress.IsFinished)
            {
                unsearched = found.Progress.RecordsDeleted;
            }
        }

        matches.Reverse();
        return (matches, unsearched, undecoded);
    }
}
