using LogBroker.Client;
using LogBroker.Protocol;

namespace LogBroker.WebConsole;

/// <summary>The dead letters of groups, requests to replay them, and copies to their original topics.</summary>
internal static class DeadLettersApi
{
    private const int LettersMax = 50;
    private const int CountedMax = 1_000;
    private const int TopicsMax = 20;

    /// <summary>The first dead letters that a group has not replayed, in the default dead-letter topics that the user may read.</summary>
    public static async Task<object> OfGroupAsync(ApiCall call)
    {
        string group = call.Required("group");
        var (rows, found) = (new RecordRows(call), new List<object>());
        IReadOnlyList<GroupOffset> committed = await call.Client.Groups.GetCommittedAsync(group, call.Cancellation);
        foreach (string topic in committed.Select(o => o.Topic).Distinct().Where(t => TopicName.Check(t + ".dead") is null).Take(TopicsMax))
        {
            try
            {
                var letters = await call.Client.ReadDeadLettersAsync(topic, group, null, call.Cancellation).Take(LettersMax + 1)
                    .Select(async (ConsumedRecord dead, CancellationToken _) =>
                        new { Origin = DeadLetter.From(dead.Headers)! with { Details = "" }, Record = await rows.OfAsync(dead) })
                    .ToListAsync(call.Cancellation);
                if (letters.Count > 0)
                {
                    found.Add(new { Topic = topic + ".dead", Letters = letters.Take(LettersMax), HasMore = letters.Count > LettersMax });
                }
            }
            catch (LogBrokerException e) when (e.Reason == ErrorCode.NotAuthorized)
            {
                // The user may not know whether this topic has dead letters.
            }
        }

        return found;
    }

    /// <summary>Counts the dead letters that a replay would handle. When the first one changes, a replay has started.</summary>
    public static async Task<object> PendingAsync(ApiCall call)
    {
        int limit = (int)(call.Number("limit", CountedMax) ?? CountedMax);
        var places = await call.Client.ReadDeadLettersAsync(call.Topic, call.Required("group"), call.Required("dead"), call.Cancellation)
            .Select(dead => new { dead.Partition, dead.Offset }).Take(limit + 1).ToListAsync(call.Cancellation);
        return new { Count = Math.Min(places.Count, limit), HasMore = places.Count > limit, First = places.FirstOrDefault() };
    }

    public static async Task<object> RequestReplayAsync(ApiCall call)
    {
        await call.Client.RequestReplayAsync(call.Topic, call.Required("group"), call.Required("dead"), call.Cancellation);
        return new { };
    }

    /// <summary>Writes a dead letter to its original topic, without the headers that dead-lettering has added.</summary>
    public static async Task<object> CopyAsync(ApiCall call)
    {
        ConsumedRecord dead = await SingleRecord.ReadAsync(call);
        DeadLetter origin = DeadLetter.From(dead.Headers) is { HasRecord: true } letter ? letter
            : throw new ArgumentException($"{call.Topic}/{dead.Partition} at {dead.Offset} is not a dead letter with its record's value");
        int partitions = (await call.Client.Metadata.RefreshAsync(origin.Topic, call.Cancellation)).Partitions.Count;
        return await SingleRecord.WriteAsync(call, origin.Topic, new ProducerRecord(dead.Key, dead.Value)
        {
            Partition = (uint)origin.Partition < partitions ? origin.Partition : null,
            Headers = [.. DeadLetter.OriginalHeaders(dead.Headers)],
        });
    }
}
