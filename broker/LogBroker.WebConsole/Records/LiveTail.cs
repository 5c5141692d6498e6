using LogBroker.Client;

namespace LogBroker.WebConsole;

/// <summary>
/// Streams records as they are written. When a topic grows faster than a person can read, it pauses, resumes near the end, and reports
/// the number of skipped records. A tail therefore costs little, however busy the topic is.
/// </summary>
internal static class LiveTail
{
    private const int RecordsPerPeriod = 500;
    private const int BytesPerPeriod = 16 * 1024 * 1024;

    /// <summary>
    /// A read takes one start position for all partitions, so it resumes up to this many records before the end, and drops those that were
    /// already sent.
    /// </summary>
    private const int OverlapMax = 100;

    private static readonly TimeSpan Period = TimeSpan.FromSeconds(1);
    private static readonly TimeSpan PartitionCheckInterval = TimeSpan.FromSeconds(2);

    /// <summary>
    /// Streams from the cursor's offsets. It ends when a partition is added, goes offline or returns, and the browser then sends a new
    /// request. The parameter partitionCount is the number of partitions when the tail began: later ones are read from their start.
    /// </summary>
    public static async Task FollowAsync(ApiCall call)
    {
        Dictionary<int, long> next = (await call.Exchange.ReadAsync<Continuation>(Continuation.BytesMax)).Cursor ?? [];
        (int[] online, PartitionDescription[] offline) = await RecordPage.PartitionsAsync(call);
        long firstAdded = call.Partitions is null ? call.Number("partitionCount") ?? int.MaxValue : int.MaxValue;
        foreach (int added in online.Where(partition => partition >= firstAdded))
        {
            next.TryAdd(added, 0);
        }

        await call.Exchange.SendAsync(
            new
            {
                Offline = offline.Select(p => new { p.Partition, p.State }),
                PartitionCount = online.Length + offline.Length,
                new RecordRows(call).Layout,
            },
            call.Cancellation);
        using var stop = CancellationTokenSource.CreateLinkedTokenSource(call.Cancellation);
        Task watching = WaitForChangeAsync(call with { Cancellation = stop.Token }, online, offline.Length);
        Task sending = online.Length > 0 ? SendAsync(call, online, next, stop.Token) : watching;
        Task first = await Task.WhenAny(watching, sending);
        await stop.CancelAsync();
        await Task.WhenAll(watching, sending).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        await first;
    }

    private static async Task WaitForChangeAsync(ApiCall call, int[] online, int offlineCount)
    {
        while (true)
        {
            await Task.Delay(PartitionCheckInterval, call.Time, call.Cancellation);
            var now = await RecordPage.PartitionsAsync(call);
            if (!now.Online.SequenceEqual(online) || now.Offline.Length != offlineCount)
            {
                return;
            }
        }
    }

    private static async Task SendAsync(ApiCall call, int[] partitions, Dictionary<int, long> next, CancellationToken stop)
    {
        if (call.Text("query") is not null)
        {
            await FilteredTail.FollowAsync(call, partitions, next, stop);
            return;
        }

        var from = Position.BeforeEnd(Math.Clamp(RecordsPerPeriod / 2 / Math.Max(1, next.Count), 1, OverlapMax));
        while (true)
        {
            var events = call.Client.ReadEventsAsync([call.Topic], from, until: null, partitions, PartitionPager.Options, stop);
            await SendUntilBusyAsync(call, events, next);
            await Task.Delay(Period, call.Time, stop);
        }
    }

    private static async Task SendUntilBusyAsync(ApiCall call, IAsyncEnumerable<ReadEvent> tail, Dictionary<int, long> next)
    {
        long startedAt = call.Time.GetTimestamp();
        int records = 0;
        long bytes = 0;
        var rows = new RecordRows(call);

        // Records were skipped only before a partition's first one, and where they were deleted. Other gaps are markers or aborts.
        var resumed = new HashSet<int>();
        await foreach (ReadEvent read in tail)
        {
            if (read.Kind == ReadEventKind.Truncated)
            {
                resumed.Remove(read.Partition);
            }

            if (read.Kind != ReadEventKind.Record)
            {
                continue;
            }

            ConsumedRecord record = read.Record;
            long expected = next.GetValueOrDefault(record.Partition, record.Offset);
            if (record.Offset < expected)
            {
                continue;
            }

            next[record.Partition] = record.Offset + 1;
            long skipped = resumed.Add(record.Partition) ? record.Offset - expected : 0;
            await call.Exchange.SendAsync(new { Row = await rows.OfAsync(record), Skipped = skipped }, call.Cancellation);
            if (call.Time.GetElapsedTime(startedAt) > Period)
            {
                startedAt = call.Time.GetTimestamp();
                records = 0;
                bytes = 0;
            }

            bytes += record.Value?.Length ?? 0;
            if (++records >= RecordsPerPeriod || bytes >= BytesPerPeriod)
            {
                return;
            }
        }
    }
}
