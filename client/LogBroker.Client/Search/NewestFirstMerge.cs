using LogBroker.Protocol.V1;

namespace LogBroker.Client;

/// <summary>
/// Merges the backward searches of a topic's partitions by timestamp (I6 in docs/internals/search.md). It requests a page of a partition
/// only when the next match could be in it. Pages double in size, so at most about twice the needed bytes are read. Used once.
/// </summary>
/// <param name="request">The request for all partitions.</param>
/// <param name="tally">Gets every response.</param>
/// <param name="call">Runs a request until each of its partitions is done or has paused.</param>
internal sealed class NewestFirstMerge(SearchRequest request, SearchTally tally, Func<SearchRequest, IAsyncEnumerable<SearchResponse>> call)
{
    private const long FirstPageBytes = 32 * 1024;
    private const long PageBytesMax = 128 * 1024 * 1024;

    /// <summary>The partitions that have something left, the one with the latest timestamp first; among equal ones the lowest.</summary>
    private readonly PriorityQueue<Cursor, (long Age, int Partition)> _queue = new();

    /// <summary>The caller takes at most <paramref name="limit"/> matches, so no partition keeps more than that.</summary>
    public async IAsyncEnumerable<SearchAdvance> RunAsync(long? limit)
    {
        SearchRequest template = request.Clone();
        foreach (SearchPartition range in template.Partitions)
        {
            Enqueue(new Cursor(range));
        }

        template.Partitions.Clear();
        while (_queue.TryPeek(out Cursor? newest, out _))
        {
            if (newest.Matches.TryDequeue(out ConsumedRecord match))
            {
                Enqueue(_queue.Dequeue());
                yield return newest.Advance(match);
                continue;
            }

            var needed = new Dictionary<int, Cursor>();
            SearchRequest page = template.Clone();
            while (_queue.TryPeek(out Cursor? cursor, out _) && cursor.Matches.Count == 0)
            {
                needed.Add(cursor.Range.Partition, _queue.Dequeue());
                cursor.Range.PauseAfterBytes = Math.Clamp(2 * cursor.Range.PauseAfterBytes, FirstPageBytes, PageBytesMax);
                page.Partitions.Add(cursor.Range);
            }

            await foreach (SearchResponse response in call(page).ConfigureAwait(false))
            {
                Cursor cursor = needed[response.Partition];
                cursor.Range.UntilOffset = tally.Add(response);
                if (response.HasRemainingTimestampMsMax)
                {
                    cursor.RemainingMsMax = response.RemainingTimestampMsMax;
                }

                foreach (ConsumedRecord found in SearchAdvance.MatchesOf(request.Topic, response).Reverse())
                {
                    if (cursor.Matches.Count == limit)
                    {
                        cursor.DroppedBefore ??= found.Offset + 1;
                        break;
                    }

                    // A copy does not keep the whole response alive.
                    cursor.Matches.Enqueue(limit is null ? found : found.Copy());
                }

                yield return cursor.Advance(null);
            }

            foreach (Cursor cursor in needed.Values)
            {
                Enqueue(cursor);
            }
        }
    }

    private void Enqueue(Cursor cursor)
    {
        bool hasMatch = cursor.Matches.TryPeek(out ConsumedRecord match);
        if (hasMatch || cursor.Range.FromOffset < cursor.Range.UntilOffset)
        {
            _queue.Enqueue(cursor, (~(hasMatch ? match.TimestampMs : cursor.RemainingMsMax), cursor.Range.Partition));
        }
    }

    /// <summary>One partition: the offsets that the brokers have not searched, and the matches that the caller has not taken.</summary>
    private sealed class Cursor(SearchPartition range)
    {
        public SearchPartition Range => range;

        /// <summary>The highest offset first.</summary>
        public Queue<ConsumedRecord> Matches { get; } = new();

        /// <summary>No record in <see cref="Range"/> has a later timestamp.</summary>
        public long RemainingMsMax { get; set; } = long.MaxValue;

        /// <summary>The offset after the newest match that was beyond the limit; null if none was.</summary>
        public long? DroppedBefore { get; set; }

        public SearchAdvance Advance(ConsumedRecord? match) =>
            new(range.Partition, Matches.TryPeek(out ConsumedRecord next) ? next.Offset + 1 : DroppedBefore ?? range.UntilOffset, match);
    }
}
