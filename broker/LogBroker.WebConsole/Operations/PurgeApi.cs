using LogBroker.Client;
using LogBroker.Protocol;

namespace LogBroker.WebConsole;

/// <summary>Plans and runs <c>topic trim</c>, and <c>queue reset --to end</c>. A plan fails if the user lacks the permission.</summary>
internal static class PurgeApi
{
    public static async Task<object> PlanTopicAsync(ApiCall call)
    {
        Position before = call.PositionOf("before") ?? throw new ArgumentException("the parameter before is missing");
        (int[] online, PartitionDescription[] offline) = await RecordPage.PartitionsAsync(call);
        if (offline is [var first, ..])
        {
            throw new ArgumentException($"partition {first.Partition} of {call.Topic} is offline; wait for it, or choose another one");
        }

        TopicDescription topic = await call.Session.Topics.GetAsync(call.Topic, call.Cancellation);
        TrimmedRange[] ranges = await TrimmedRange.PlanAsync(call.Client, topic, before, online, call.Cancellation);
        if (ranges.Length > 0)
        {
            await call.Client.Topics.DeleteRecordsAsync(
                call.Topic, ranges.ToDictionary(r => r.Partition, r => r.Before), validateOnly: true, call.Cancellation);
        }

        return new
        {
            topic.TopicId,
            Ranges = ranges,
            Starts = topic.Partitions.Select(p => p.LogStartOffset),
            Warnings = await TrimmedRange.WarningsAsync(call.Client, topic, ranges, call.Cancellation),
        };
    }

    /// <summary>Deletes the offsets that the user saw in the plan, and none that were written since.</summary>
    public static async Task<object> PurgeTopicAsync(ApiCall call)
    {
        Planned plan = await call.Exchange.ReadAsync<Planned>(Continuation.BytesMax);
        return (await call.Client.Topics.GetAsync(call.Topic, call.Cancellation)).TopicId == plan.TopicId
            ? await call.Client.Topics.DeleteRecordsAsync(call.Topic, plan.Before, validateOnly: false, call.Cancellation)
            : throw new LogBrokerException(
                ErrorCode.UnknownTopicOrPartition, $"topic {call.Topic} was deleted and created again since the plan; make a new plan");
    }

    public static Task<object> PlanQueueAsync(ApiCall call) => ResetToEndAsync(call, validateOnly: true);

    public static Task<object> PurgeQueueAsync(ApiCall call) => ResetToEndAsync(call, validateOnly: false);

    /// <summary>For a queue that reads committed records, a partition ends at its oldest open transaction, so the rest is left.</summary>
    private static async Task<object> ResetToEndAsync(ApiCall call, bool validateOnly)
    {
        QueueDescription before = await call.Client.Queues.DescribeAsync(call.Required("queue"), call.Cancellation);
        IReadOnlyList<QueueStartOffset> starts = await call.Client.Queues.ResetAsync(
            before.Name, Position.End, validateOnly: validateOnly, cancellationToken: call.Cancellation);
        return from partition in before.Partitions
               join start in starts on (partition.Topic, partition.Partition) equals (start.Topic, start.Partition)
               let left = Math.Max(partition.End - start.Offset, 0)
               let skipped = partition.Counts is { } counts ? Math.Max(counts.Unfinished - left, 0) : default(long?)
               select new { partition.Topic, partition.Partition, partition.Start, Skipped = skipped, Left = left };
    }

    private sealed record Planned(string TopicId, Dictionary<int, long> Before);
}
