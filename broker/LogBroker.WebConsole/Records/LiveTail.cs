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

    /// <summary>A tail that omits offline partitions ends after this time, so that the browser retries them in a new request.</summary>
    private static readonly TimeSpan IncompleteTimeout = TimeSpan.FromSeconds(10);

    /// <summary>Streams from the cursor's offsets until the browser disconnects.</summary>
    public static async Task FollowAsync(ApiCall call)
    {
        Dictionary<int, long> next = (await call.Exchange.ReadAsync<Continuation>(Continuation.BytesMax)).Cursor ?? [];
        var from = Position.BeforeEnd(Math.Clamp(RecordsPerPeriod / 2 / Math.Max(1, next.Count), 1, OverlapMax));
        (int[] online, PartitionDescription[] offline) = await RecordPage.PartitionsAsync(call);
        await call.Exchange.SendAsync(
            new { Offline = offline.Select(p => new { p.Partition, p.State }), new RecordRows(call).Layout }, call.Cancellation);
        using var incomplete = new CancellationTokenSource(offline.Length > 0 ? IncompleteTimeout : Timeout.InfiniteTimeSpan, call.Time);
        using var abort = CancellationTokenSource.CreateLinkedTokenSource(call.Cancellation, incomplete.Token);
        try
        {
            if (call.Text("query") is not null)
            {
                await FilteredTail.FollowAsync(call, online, next, abort.Token);
            }

            while (online.Length > 0)
            {
                var events = call.Client.ReadEventsAsync([call.Topic], from, until: null, online, PartitionPager.Options, abort.Token);
                await SendUntilBusyAsync(call, events, next);
                await Task.Delay(Period, call.Time, abort.Token);
            }
        }
        catch (OperationCanceledException) when (incomplete.IsCancellationRequested)
        {
            // The browser sends a new request.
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
