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

        return new { topic.TopicId, Ranges = ranges };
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

    public static async Task<object> PlanQueueAsync(ApiCall call)
    {
        string queue = call.Required("queue");
        await call.Client.Queues.ResetAsync(queue, Position.End, validateOnly: true, cancellationToken: call.Cancellation);
        return (await call.Client.Queues.DescribeAsync(queue, call.Cancellation)).Partitions
            .Select(p => new { p.Topic, p.Partition, p.Counts?.Unfinished });
    }

    public static async Task<object> PurgeQueueAsync(ApiCall call) =>
        await call.Client.Queues.ResetAsync(call.Required("queue"), Position.End, cancellationToken: call.Cancellation);

    private sealed record Planned(string TopicId, Dictionary<int, long> Before);
}
