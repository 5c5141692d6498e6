using System.Text;
using LogBroker.Client;
using LogBroker.Protocol;

namespace LogBroker.WebConsole;

/// <summary>Finds and cancels the jobs of a queue, as <c>queue peek</c> and <c>queue cancel</c> do.</summary>
internal static class JobsApi
{
    private const int ListedMax = 20;
    private const int CancelledMax = 10_000;
    private const int RequestBytesMax = 4 * 1024 * 1024;

    /// <summary>The first unfinished jobs, and the number of partitions whose jobs are unknown.</summary>
    public static async Task<object> ListAsync(ApiCall call)
    {
        QueueDescription queue = await call.Client.Queues.DescribeAsync(call.Required("queue"), call.Cancellation);
        var unfinished = new UnfinishedJobs(call.Client, queue.Definition, call.Time);
        var rows = new RecordRows(call);
        List<Job> jobs = [];
        await foreach ((ConsumedRecord record, QueueEntry entry) in queue.Partitions.Where(p => p.Counts?.Unfinished > 0)
            .ToAsyncEnumerable().SelectMany(p => unfinished.ReadAsync(p, ListedMax, call.Cancellation)).Take(ListedMax))
        {
            jobs.Add(new Job(record.Topic, record.Partition, record.Offset, await rows.OfAsync(record), entry.State));
        }

        return new
        {
            Jobs = jobs,
            queue.Total.Unfinished,
            UnknownPartitions = queue.Partitions.Count(p => p.Counts is null),
            queue.Definition.Topics,
        };
    }

    /// <summary>The jobs with a key, or the one at an offset. Finished ones may be among them.</summary>
    public static async Task<object> FindAsync(ApiCall call)
    {
        Search search = await call.Exchange.ReadAsync<Search>();
        string queue = call.Required("queue");
        if (search.Place is { } place)
        {
            return new[] { await ReadAsync(call, place) };
        }

        byte[] key = Encoding.UTF8.GetBytes(search.Key ?? throw new ArgumentException("the request has neither a key nor a place"));
        IReadOnlyList<JobOffset> found = await call.Client.Queues.FindByKeyAsync(queue, key, topic: null, call.Cancellation);
        return found.Count <= CancelledMax
            ? found
            : throw new ArgumentException(
                $"{found.Count} jobs have this key, and the console cancels at most {CancelledMax}; use: logbroker queue cancel");
    }

    /// <summary>Cancels the jobs that the user saw in the plan, and counts their outcomes.</summary>
    public static async Task<object> CancelAsync(ApiCall call)
    {
        Place[] places = await call.Exchange.ReadAsync<Place[]>(RequestBytesMax);
        IReadOnlyList<CancelResult> results = await call.Client.Queues.CancelOffsetsAsync(
            call.Required("queue"), places.Select(place => new JobOffset(place.Topic, place.Partition, place.Offset)), call.Cancellation);
        return results.CountBy(result => result.Status).Select(same => new { Status = same.Key, Count = same.Value });
    }

    private static async Task<Job> ReadAsync(ApiCall call, Place place)
    {
        IAsyncEnumerable<ConsumedRecord> records = call.Client.ReadAsync(
            place.Topic, Position.At(place.Offset), Position.End, [place.Partition], cancellationToken: call.Cancellation);
        await foreach (ConsumedRecord record in records.Take(1).Where(record => record.Offset == place.Offset))
        {
            return new Job(place.Topic, place.Partition, place.Offset, await new RecordRows(call).OfAsync(record), State: null);
        }

        throw new LogBrokerException(ErrorCode.OffsetOutOfRange, $"{place.Topic}/{place.Partition} has no record at offset {place.Offset}");
    }

    private sealed record Job(string Topic, int Partition, long Offset, RecordRow Record, QueueRecordState? State);

    private sealed record Place(string Topic, int Partition, long Offset);

    private sealed record Search(string? Key = null, Place? Place = null);
}
