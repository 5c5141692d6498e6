using LogBroker.Client;

namespace LogBroker.WebConsole;

/// <summary>
/// Sends records as they are written. When a topic grows faster than anybody can read, it pauses, goes on near the end, and says how many
/// records it has skipped: so a tail costs little, however busy the topic is.
/// </summary>
internal static class LiveTail
{
    private const int RecordsPerPeriod = 500;
    private const int BytesPerPeriod = 16 * 1024 * 1024;

    /// <summary>A read has one position for all partitions. It begins this far before the end, and drops what was sent.</summary>
    private const int OverlapMax = 100;

    private static readonly TimeSpan Period = TimeSpan.FromSeconds(1);

    /// <summary>Goes on behind the offsets of the cursor, until the browser leaves.</summary>
    public static async Task FollowAsync(ApiCall call)
    {
        Dictionary<int, long> next = (await call.Exchange.ReadAsync<Continuation>(Continuation.BytesMax)).Cursor ?? [];
        var from = Position.BeforeEnd(Math.Clamp(RecordsPerPeriod / 2 / Math.Max(1, next.Count), 1, OverlapMax));
        await call.Exchange.SendAsync(new { IsLive = true }, call.Over);
        while (true)
        {
            await FollowUntilBusyAsync(call, from, next);
            await Task.Delay(Period, call.Time, call.Over);
        }
    }

    private static async Task FollowUntilBusyAsync(ApiCall call, Position from, Dictionary<int, long> next)
    {
        (long begun, int records, long bytes) = (call.Time.GetTimestamp(), 0, 0);
        await foreach (ConsumedRecord record in call.Client.ReadAsync(
            call.Topic, from, until: null, call.Partitions, PartitionLane.Reading, call.Over))
        {
            long expected = next.GetValueOrDefault(record.Partition, record.Offset);
            if (record.Offset < expected)
            {
                continue;
            }

            next[record.Partition] = record.Offset + 1;
            await call.Exchange.SendAsync(new { Row = RecordRow.Of(record), Skipped = record.Offset - expected }, call.Over);
            if (call.Time.GetElapsedTime(begun) > Period)
            {
                (begun, records, bytes) = (call.Time.GetTimestamp(), 0, 0);
            }

            bytes += record.Value?.Length ?? 0;
            if (++records >= RecordsPerPeriod || bytes >= BytesPerPeriod)
            {
                return;
            }
        }
    }
}
