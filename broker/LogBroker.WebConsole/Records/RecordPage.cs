using LogBroker.Client;
using LogBroker.Protocol;

namespace LogBroker.WebConsole;

/// <summary>The position at which a list continues: an offset for each partition.</summary>
internal sealed record Continuation(Dictionary<int, long>? Cursor = null)
{
    /// <summary>Enough for the most partitions that a topic can have.</summary>
    public const int BytesMax = 1024 * 1024;
}

/// <summary>
/// One page of a topic: the newest records first, or the oldest first from a position. Partitions are merged by time, and each keeps its
/// own order.
/// </summary>
internal static class RecordPage
{
    private const int Rows = 50;
    private const int ReadConcurrency = 8;
    private const int SpanMax = 64;

    /// <summary>A node runs a limited number of searches, so only topics with more partitions than this use one.</summary>
    private const int ReadsApartMax = 32;

    public static async Task<object> ReadAsync(ApiCall call)
    {
        Dictionary<int, long>? cursor = (await call.Exchange.ReadAsync<Continuation>(Continuation.BytesMax)).Cursor;
        Position? from = call.PositionOf("from");
        (int[] online, PartitionDescription[] offline) = await PartitionsAsync(call);
        IReadOnlyList<ListedOffset> logStarts = await ListAsync(call, Position.Start, online);
        Dictionary<int, long> starts = logStarts.ToDictionary(o => o.Partition, o => o.Offset);
        Dictionary<int, long> ends = await OffsetsAsync(call, Position.End, online);
        cursor ??= from switch
        {
            null => ends,
            { Kind: PositionKind.Offset, Value: var offset } => online.ToDictionary(p => p, _ => offset),
            { } position => await OffsetsAsync(call, position, online),
        };

        // Only a page that reads forwards can begin after deleted records.
        long deleted = from is null
            ? 0
            : logStarts.Sum(start => start.Gaps.RecordsBetween(cursor.GetValueOrDefault(start.Partition, start.Offset), start.Offset));
        PartitionPager[] pagers =
        [
            .. online.Where(cursor.ContainsKey).Select(p => new PartitionPager(
                call, p, Math.Min(Math.Max(cursor[p], starts[p]), ends[p]), from is null ? starts[p] : ends[p], isBackward: from is null)),
        ];
        var decoded = new RecordRows(call);
        List<RecordRow> rows = await MergeAsync(call, pagers, decoded, isBackward: from is null);
        return new
        {
            Rows = rows,
            decoded.Layout,
            Cursor = pagers.Any(pager => pager.HasMore) ? pagers.ToDictionary(pager => pager.Partition, pager => pager.Cursor) : null,
            Ends = ends,
            Deleted = deleted,
            Offline = offline.Select(p => new { p.Partition, p.State }),
        };
    }

    /// <summary>Splits the requested partitions into online and offline, so that an offline one does not hide the others.</summary>
    public static async Task<(int[] Online, PartitionDescription[] Offline)> PartitionsAsync(ApiCall call)
    {
        TopicDescription topic = await call.Session.Topics.GetAsync(call.Topic, call.Cancellation);
        int[]? requested = call.Partitions;
        PartitionDescription[] all = [.. topic.Partitions.Where(p => requested is null || requested.Contains(p.Partition))];
        return requested is [var one] && all.Length == 0
            ? throw new LogBrokerException(
                ErrorCode.UnknownTopicOrPartition, $"{topic.Name} has no partition {one}; its last is {topic.Partitions.Count - 1}")
            : ([.. all.Where(IsOnline).Select(p => p.Partition)], [.. all.Where(p => !IsOnline(p))]);
    }

    private static bool IsOnline(PartitionDescription partition) => partition.State == PartitionState.Online;

    private static async Task<Dictionary<int, long>> OffsetsAsync(ApiCall call, Position position, int[] partitions) =>
        (await ListAsync(call, position, partitions)).ToDictionary(o => o.Partition, o => o.Offset);

    private static async Task<IReadOnlyList<ListedOffset>> ListAsync(ApiCall call, Position position, int[] partitions) =>
        partitions.Length == 0 ? [] : await call.Client.ListOffsetsAsync(call.Topic, position, partitions, call.Cancellation);

    /// <summary>
    /// Reads the next offsets of many partitions with one search that matches everything, because a read for each would take seconds.
    /// Transaction markers and compaction leave ranges empty, so it tries wider ones. A few partitions are left to read by themselves.
    /// </summary>
    private static async Task FillTogetherAsync(ApiCall call, PartitionPager[] pagers, int firstCount)
    {
        for (long span = firstCount; span <= SpanMax; span *= 4)
        {
            PartitionPager[] empty = [.. pagers.Where(pager => pager.NeedsRecords)];
            if (empty.Length <= ReadConcurrency)
            {
                return;
            }

            var query = new SearchQuery
            {
                Partitions = [.. empty.Select(pager => pager.Partition)],
                FromOffsets = empty.ToDictionary(pager => pager.Partition, pager => pager.NextRange(span).From),
                UntilOffsets = empty.ToDictionary(pager => pager.Partition, pager => pager.NextRange(span).Until),
                AllowGaps = true,
            };
            ILookup<int, PageCandidate> found = await call.Client.SearchAsync(call.Topic, query, call.Cancellation)
                .ToLookupAsync(record => record.Partition, PageCandidate.Of, cancellationToken: call.Cancellation);
            foreach (PartitionPager pager in empty)
            {
                pager.Fill(span, found[pager.Partition]);
            }
        }
    }

    private static async Task<List<RecordRow>> MergeAsync(ApiCall call, PartitionPager[] pagers, RecordRows decoded, bool isBackward)
    {
        // With many partitions, most contribute no row to the page, so read only enough of each to find that out.
        int firstCount = Math.Clamp(4 * Rows / Math.Max(1, pagers.Length), 1, Rows);
        if (pagers.Length > ReadsApartMax)
        {
            await FillTogetherAsync(call, pagers, firstCount);
        }

        var parallel = new ParallelOptions { MaxDegreeOfParallelism = ReadConcurrency, CancellationToken = call.Cancellation };
        await Parallel.ForEachAsync(pagers, parallel, async (pager, _) => await pager.FillAsync(firstCount));
        var rows = new List<RecordRow>(Rows);
        while (rows.Count < Rows && pagers.Where(p => p.Head is not null).MinBy(p => isBackward ? -p.Head!.Time : p.Head!.Time) is { } next)
        {
            if (await next.DequeueAsync() is { } record)
            {
                rows.Add(await decoded.OfAsync(record));
            }

            if (rows.Count < Rows)
            {
                await next.FillAsync(Rows - rows.Count);
            }
        }

        return rows;
    }
}
