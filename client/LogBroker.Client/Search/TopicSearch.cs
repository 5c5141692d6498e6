using System.Runtime.CompilerServices;
using LogBroker.Protocol;
using LogBroker.Protocol.V1;

namespace LogBroker.Client;

/// <summary>Turns a query into offsets, and the brokers' responses into matches and progress. Thread-safe: no state.</summary>
internal sealed class TopicSearch(BrokerCalls calls, MetadataCache metadata, string topic, SearchQuery query)
{
    private static readonly TimeSpan ProgressInterval = TimeSpan.FromMilliseconds(100);

    public async IAsyncEnumerable<SearchEvent> RunAsync([EnumeratorCancellation] CancellationToken cancellation)
    {
        (SearchRequest request, Dictionary<int, long> resume) = await PlanAsync(cancellation).ConfigureAwait(false);
        var tally = new SearchTally(request);
        SearchEvent Update(SearchProgress progress) => new(null, progress) { ResumeOffsets = new Dictionary<int, long>(resume) };
        yield return Update(tally.Progress);

        TimeProvider time = calls.Options.TimeProvider;
        long? shownAt = null;
        IAsyncEnumerable<SearchAdvance> advances = query.NewestFirst
            ? new NewestFirstMerge(request, tally, page => SearchCalls.RunAsync(calls, metadata, page, cancellation)).RunAsync(query.Limit)
            : InOrderOfArrivalAsync(request, tally, cancellation);
        await foreach ((int partition, long resumeOffset, ConsumedRecord? match) in advances.ConfigureAwait(false))
        {
            resume[partition] = resumeOffset;
            if (match is not null)
            {
                cancellation.ThrowIfCancellationRequested();
                tally.Matches++;
                yield return new SearchEvent(match, tally.Progress);
                if (tally.Matches == query.Limit)
                {
                    yield return Update(tally.Progress with { IsFinished = true, IsLimitReached = true });
                    yield break;
                }
            }
            else if (shownAt is null || time.GetElapsedTime(shownAt.Value) >= ProgressInterval)
            {
                yield return Update(tally.Progress);
                shownAt = time.GetTimestamp();
            }
        }

        yield return Update(tally.Finish());
    }

    public async IAsyncEnumerable<SearchCounts> CountAsync(long intervalMs, [EnumeratorCancellation] CancellationToken cancellation)
    {
        (SearchRequest request, _) = await PlanAsync(cancellation).ConfigureAwait(false);
        request.CountByMs = intervalMs;
        var tally = new SearchTally(request);
        var counts = new Dictionary<long, long>();
        SearchCounts Snapshot(SearchProgress progress) =>
            new([.. counts.Select(static pair => new SearchCount(pair.Key, pair.Value)).OrderBy(static c => c.StartMs)], progress);
        yield return Snapshot(tally.Progress);

        TimeProvider time = calls.Options.TimeProvider;
        long shownAt = time.GetTimestamp();
        await foreach (SearchResponse response in SearchCalls.RunAsync(calls, metadata, request, cancellation).ConfigureAwait(false))
        {
            tally.Add(response);
            foreach (SearchInterval interval in response.Counts)
            {
                counts[interval.StartMs] = counts.GetValueOrDefault(interval.StartMs) + interval.Count;
                tally.Matches += interval.Count;
            }

            if (counts.Count > Limits.SearchIntervalsMax)
            {
                throw new LogBrokerException(
                    ErrorCode.LimitExceeded,
                    $"more than {Limits.SearchIntervalsMax} intervals of {intervalMs} ms have matches; use longer ones or a shorter range");
            }

            // Many intervals take longer to sort, so they are reported less often.
            if (time.GetElapsedTime(shownAt) >= ProgressInterval * (1 + (counts.Count / 20_000)))
            {
                yield return Snapshot(tally.Progress);
                shownAt = time.GetTimestamp();
            }
        }

        yield return Snapshot(tally.Finish());
    }

    private async IAsyncEnumerable<SearchAdvance> InOrderOfArrivalAsync(
        SearchRequest request, SearchTally tally, [EnumeratorCancellation] CancellationToken cancellation)
    {
        await foreach (SearchResponse response in SearchCalls.RunAsync(calls, metadata, request, cancellation).ConfigureAwait(false))
        {
            long next = tally.Add(response);
            foreach (ConsumedRecord match in SearchAdvance.MatchesOf(topic, response))
            {
                yield return new SearchAdvance(response.Partition, match.Offset + 1, match);
            }

            yield return new SearchAdvance(response.Partition, next, null);
        }
    }

    /// <summary>The request for all partitions that have something in the range, and the offset at which each partition begins.</summary>
    private async Task<(SearchRequest Request, Dictionary<int, long> Begins)> PlanAsync(CancellationToken cancellation)
    {
        TopicMetadata known = await metadata.RefreshAsync(topic, cancellation).ConfigureAwait(false);
        int[] partitions = [.. query.Partitions?.Distinct() ?? known.Partitions.Select(static p => p.Partition)];
        foreach (int partition in partitions.Concat(query.FromOffsets.Keys).Concat(query.UntilOffsets.Keys))
        {
            OffsetFinder.CheckPartition(known, partition);
        }

        var request = new SearchRequest
        {
            Topic = topic,
            TopicId = known.TopicId,
            Text = query.Text,
            Where = { query.Where },
            IgnoreCase = query.IgnoreCase,
            Limit = query.NewestFirst ? 0 : query.Limit ?? 0,
            Query = query.Query,
            Decode = query.Decode,
            NewestFirst = query.NewestFirst,
        };
        if (query.Until.Kind == PositionKind.Timestamp)
        {
            (request.FromTimestampMs, request.UntilTimestampMs) = TimeWindow.Of(query.From, query.Until);
        }

        SearchPartition[] ranges = [.. await RangesAsync(partitions, cancellation).ConfigureAwait(false)];
        request.Partitions.Add(ranges.Where(static range => range.FromOffset < range.UntilOffset));
        return (request, ranges.ToDictionary(static r => r.Partition, r => query.NewestFirst ? r.UntilOffset : r.FromOffset));
    }

    /// <summary>Explicit offsets are clamped here instead of being looked up, because the broker rejects out-of-range ones.</summary>
    private async Task<IEnumerable<SearchPartition>> RangesAsync(int[] partitions, CancellationToken cancellation)
    {
        long untilOffset = query.Until.Kind == PositionKind.Offset ? query.Until.Value : long.MaxValue;
        Position until = query.Until.Kind is PositionKind.Offset or PositionKind.Timestamp ? Position.End : query.Until;
        long? FromOffsetOf(int partition)
        {
            if (query.FromOffsets.TryGetValue(partition, out long offset))
            {
                return offset;
            }

            return query.From.Kind == PositionKind.Offset ? query.From.Value : null;
        }

        // List the ends first. A start time that no record has reached resolves to the current end, which must not be before them.
        var lookup = new OffsetFinder(calls, metadata);
        IReadOnlyList<ListedOffset> ends = await lookup.ListAsync(topic, until, partitions, cancellation).ConfigureAwait(false);
        IReadOnlyList<ListedOffset> starts = await lookup.ListAsync(
            [.. partitions.Select(p => (new TopicPartition(topic, p), FromOffsetOf(p) is null ? query.From : Position.Start))],
            cancellation).ConfigureAwait(false);
        return partitions
            .Select((partition, i) => new SearchPartition
            {
                Partition = partition,
                FromOffset = Math.Max(starts[i].Offset, FromOffsetOf(partition) ?? 0),
                UntilOffset = Math.Min(Math.Min(ends[i].Offset, untilOffset), query.UntilOffsets.GetValueOrDefault(partition, untilOffset)),
            });
    }
}
