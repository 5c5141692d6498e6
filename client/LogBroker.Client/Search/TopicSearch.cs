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
        SearchRequest request = await PlanAsync(cancellation).ConfigureAwait(false);
        var tally = new SearchTally(request);
        yield return new SearchEvent(null, tally.Progress);

        TimeProvider time = calls.Options.TimeProvider;
        long? shownAt = null;
        await foreach (SearchResponse response in SearchCalls.RunAsync(calls, metadata, request, cancellation).ConfigureAwait(false))
        {
            tally.Add(response);
            foreach (ConsumedRecord match in MatchesOf(response))
            {
                cancellation.ThrowIfCancellationRequested();
                tally.Matches++;
                yield return new SearchEvent(match, tally.Progress);
                if (tally.Matches == query.Limit)
                {
                    yield return new SearchEvent(null, tally.Progress with { IsFinished = true, IsLimitReached = true });
                    yield break;
                }
            }

            if (shownAt is null || time.GetElapsedTime(shownAt.Value) >= ProgressInterval)
            {
                yield return new SearchEvent(null, tally.Progress);
                shownAt = time.GetTimestamp();
            }
        }

        yield return new SearchEvent(null, tally.Progress with { IsFinished = true });
    }

    /// <summary>The request for all partitions that have something in the range.</summary>
    private async Task<SearchRequest> PlanAsync(CancellationToken cancellation)
    {
        TopicMetadata known = await metadata.RefreshAsync(topic, cancellation).ConfigureAwait(false);
        int[] partitions = [.. query.Partitions?.Distinct() ?? known.Partitions.Select(static p => p.Partition)];
        foreach (int partition in partitions.Concat(query.FromOffsets.Keys))
        {
            OffsetLookup.CheckPartition(known, partition);
        }

        var request = new SearchRequest
        {
            Topic = topic,
            TopicId = known.TopicId,
            Text = query.Text,
            Where = { query.Where },
            IgnoreCase = query.IgnoreCase,
            Limit = query.Limit ?? 0,
        };
        if (query.Until.Kind == PositionKind.Timestamp)
        {
            (request.FromTimestampMs, request.UntilTimestampMs) = TimeWindow.Of(query.From, query.Until);
        }

        request.Partitions.Add(await RangesAsync(partitions, cancellation).ConfigureAwait(false));
        return request;
    }

    /// <summary>Explicit offsets are clamped here instead of being looked up, because the broker rejects out-of-range ones.</summary>
    private async Task<IEnumerable<SearchPartition>> RangesAsync(int[] partitions, CancellationToken cancellation)
    {
        long untilOffset = query.Until.Kind == PositionKind.Offset ? query.Until.Value : long.MaxValue;
        Position until = query.Until.Kind is PositionKind.Offset or PositionKind.Timestamp ? Position.End : query.Until;
        long? FromOffsetOf(int partition) =>
            query.FromOffsets.TryGetValue(partition, out long offset) ? offset
            : query.From.Kind == PositionKind.Offset ? query.From.Value
            : null;

        // List the ends first. A start time that no record has reached resolves to the current end, which must not be before them.
        var lookup = new OffsetLookup(calls, metadata);
        IReadOnlyList<ListedOffset> ends = await lookup.ListAsync(topic, until, partitions, cancellation).ConfigureAwait(false);
        IReadOnlyList<ListedOffset> starts = await lookup.ListAsync(
            [.. partitions.Select(p => (new TopicPartition(topic, p), FromOffsetOf(p) is null ? query.From : Position.Start))],
            cancellation).ConfigureAwait(false);
        return partitions
            .Select((partition, i) => new SearchPartition
            {
                Partition = partition,
                FromOffset = Math.Max(starts[i].Offset, FromOffsetOf(partition) ?? 0),
                UntilOffset = Math.Min(ends[i].Offset, untilOffset),
            })
            .Where(static range => range.FromOffset < range.UntilOffset);
    }

    private IEnumerable<ConsumedRecord> MatchesOf(SearchResponse response)
    {
        for (ReadOnlyMemory<byte> rest = response.Batches.Memory; !rest.IsEmpty;)
        {
            BrokerError? error = RecordReader.TryOpen(rest, InflationBounds.BytesMax, out RecordReader reader);
            while (error is null && reader.MoveNext())
            {
                yield return new ConsumedRecord(topic, response.Partition, reader.Current);
            }

            if ((error ?? reader.Error) is { } fault)
            {
                throw new LogBrokerException(fault.Code, $"matches of {topic}-{response.Partition} cannot be read: {fault.Message}")
                {
                    Topic = topic,
                    Partition = response.Partition,
                };
            }

            rest = rest[reader.TotalBytes..];
        }
    }
}
