using System.Runtime.CompilerServices;
using LogBroker.Protocol;
using LogBroker.Protocol.V1;

namespace LogBroker.Client;

/// <summary>Turns a query into offsets, and the brokers' responses into matches and progress. Thread-safe: no state.</summary>
internal sealed class TopicSearch(BrokerCalls calls, MetadataCache metadata, string topic, SearchQuery query)
{
    private static readonly TimeSpan ProgressInterval = TimeSpan.FromMilliseconds(100);

    /// <summary>Yields only the matches. Its caller sees no progress, so the log reports the records that could not be decided.</summary>
    public async IAsyncEnumerable<ConsumedRecord> FindAsync([EnumeratorCancellation] CancellationToken cancellation)
    {
        await foreach ((ConsumedRecord? match, SearchProgress progress) in RunAsync(!query.AllowGaps, cancellation).ConfigureAwait(false))
        {
            if (match is { } record)
            {
                yield return record;
            }
            else if (progress is { IsFinished: true, DecodingProblem: { } problem })
            {
                LogEvents.SearchLeftUndecoded(calls.Log, topic, progress.RecordsUndecoded, problem);
            }
        }
    }

    public async IAsyncEnumerable<SearchEvent> RunAsync(bool failsOnGap, [EnumeratorCancellation] CancellationToken cancellation)
    {
        (SearchRequest request, SearchTally tally, Dictionary<int, long> resume) = await PlanAsync(cancellation).ConfigureAwait(false);
        SearchEvent Update(SearchProgress progress) => new(null, progress) { ResumeOffsets = new Dictionary<int, long>(resume) };
        yield return Update(tally.Progress);

        TimeProvider time = calls.Options.TimeProvider;
        long? shownAt = null;
        IAsyncEnumerable<SearchAdvance> advances = query.NewestFirst
            ? new NewestFirstMerge(request, tally, page => SearchCalls.RunAsync(calls, metadata, page, cancellation)).RunAsync(query.Limit)
            : InOrderOfArrivalAsync(request, tally, cancellation);
        await foreach ((int partition, long resumeOffset, ConsumedRecord? match) in advances.ConfigureAwait(false))
        {
            if (failsOnGap && tally.Gap is not null)
            {
                break;
            }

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

        if (failsOnGap && tally.Gap is (int gapPartition, long firstMissed))
        {
            var lookup = new OffsetFinder(calls, metadata);
            var start = await lookup.ListAsync(topic, Position.Start, [gapPartition], cancellation).ConfigureAwait(false);
            throw RecordsDeletedException.OfRead(new TopicPartition(topic, gapPartition), firstMissed, start[0].Offset);
        }

        yield return Update(tally.Finish());
    }

    public async IAsyncEnumerable<SearchCounts> CountAsync(long intervalMs, [EnumeratorCancellation] CancellationToken cancellation)
    {
        (SearchRequest request, SearchTally tally, _) = await PlanAsync(cancellation).ConfigureAwait(false);
        request.CountByMs = intervalMs;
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
    private async Task<(SearchRequest Request, SearchTally Tally, Dictionary<int, long> Begins)> PlanAsync(CancellationToken cancellation)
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

        (SearchPartition[] ranges, IReadOnlyList<ListedOffset> starts) = await RangesAsync(partitions, cancellation).ConfigureAwait(false);
        request.Partitions.Add(ranges.Where(static range => range.FromOffset < range.UntilOffset));
        var tally = new SearchTally(request, partitions.Where(p => FromOffsetOf(p) is not null));
        foreach ((SearchPartition range, ListedOffset start) in ranges.Zip(starts))
        {
            long from = FromOffsetOf(range.Partition) ?? start.Offset;
            long deleted = start.Gaps.RecordsBetween(from, Math.Min(start.Offset, range.UntilOffset));
            if (deleted > 0)
            {
                tally.AddDeletedStart(range.Partition, from, deleted);
            }
        }

        return (request, tally, ranges.ToDictionary(static r => r.Partition, r => query.NewestFirst ? r.UntilOffset : r.FromOffset));
    }

    private long? FromOffsetOf(int partition)
    {
        if (query.FromOffsets.TryGetValue(partition, out long offset))
        {
            return offset;
        }

        return query.From.Kind == PositionKind.Offset ? query.From.Value : null;
    }

    /// <summary>Explicit offsets are clamped here instead of being looked up, because the broker rejects out-of-range ones.</summary>
    private async Task<(SearchPartition[] Ranges, IReadOnlyList<ListedOffset> Starts)> RangesAsync(
        int[] partitions, CancellationToken cancellation)
    {
        long untilOffset = query.Until.Kind == PositionKind.Offset ? query.Until.Value : long.MaxValue;
        Position until = query.Until.Kind is PositionKind.Offset or PositionKind.Timestamp ? Position.End : query.Until;

        // List the ends first. A start time that no record has reached resolves to the current end, which must not be before them.
        var lookup = new OffsetFinder(calls, metadata);
        IReadOnlyList<ListedOffset> ends = await lookup.ListAsync(topic, until, partitions, cancellation).ConfigureAwait(false);
        IReadOnlyList<ListedOffset> starts = await lookup.ListAsync(
            [.. partitions.Select(p => (new TopicPartition(topic, p), FromOffsetOf(p) is null ? query.From : Position.Start))],
            cancellation).ConfigureAwait(false);
        IEnumerable<SearchPartition> ranges = partitions
            .Select((partition, i) => new SearchPartition
            {
                Partition = partition,
                FromOffset = Math.Max(starts[i].Offset, FromOffsetOf(partition) ?? 0),
                UntilOffset = Math.Min(Math.Min(ends[i].Offset, untilOffset), query.UntilOffsets.GetValueOrDefault(partition, untilOffset)),
            });
        return ([.. ranges], starts);
    }
}
