using LogBroker.Client;
using LogBroker.Protocol;

namespace LogBroker.WebConsole;

/// <summary>The dead letters of groups, requests to replay them, and copies to their original topics.</summary>
internal static class DeadLettersApi
{
    private const int LettersMax = 50;
    private const int CountedMax = 1_000;
    private const int TopicsMax = 20;

    /// <summary>A large topic of other groups' dead letters must not fail the page of this one.</summary>
    private static readonly TimeSpan ScanTimeMax = TimeSpan.FromSeconds(10);

    /// <summary>
    /// The first dead letters that a group has not replayed, in the default dead-letter topics that the user may read. If the time runs
    /// out, it also names the topic whose dead letters were being read.
    /// </summary>
    public static async Task<object> OfGroupAsync(ApiCall call)
    {
        string group = call.Required("group");
        var rows = new RecordRows(call);
        var found = new List<object>();
        List<string> denied = [];
        string[] without = call.Text("without")?.Split(',') ?? [];
        using var timeout = new CancellationTokenSource(ScanTimeMax, call.Time);
        using var scan = CancellationTokenSource.CreateLinkedTokenSource(timeout.Token, call.Cancellation);
        IReadOnlyList<GroupOffset> committed = await call.Client.Groups.GetCommittedAsync(group, call.Cancellation);
        IEnumerable<string> topics = committed.Select(o => o.Topic).Distinct().Where(t => TopicName.Check(t + ".dead") is null);
        foreach (string topic in topics.Take(TopicsMax).Except(without))
        {
            List<object> letters = [];
            bool isCutShort = false;
            try
            {
                await foreach (ConsumedRecord dead in
                    call.Client.ReadDeadLettersAsync(topic, group, null, includeGaps: true, scan.Token).Take(LettersMax + 1))
                {
                    letters.Add(new { Origin = DeadLetter.From(dead.Headers)! with { Details = "" }, Record = await rows.OfAsync(dead) });
                }
            }
            catch (OperationCanceledException) when (timeout.IsCancellationRequested)
            {
                isCutShort = true;
            }
            catch (LogBrokerException e) when (e.Reason == ErrorCode.NotAuthorized)
            {
                // The user may not know whether this topic has dead letters.
                denied.Add(topic);
            }

            if (letters.Count > 0)
            {
                bool hasMore = isCutShort || letters.Count > LettersMax;
                found.Add(new { Topic = topic + ".dead", Letters = letters.Take(LettersMax), HasMore = hasMore });
            }

            if (isCutShort)
            {
                return new { Found = found, Denied = denied, StoppedAt = topic };
            }
        }

        return new { Found = found, Denied = denied };
    }

    /// <summary>Counts the dead letters that a replay would handle. When the first one changes, a replay has started.</summary>
    public static async Task<object> PendingAsync(ApiCall call)
    {
        int limit = (int)(call.Number("limit", CountedMax) ?? CountedMax);
        var places = await call.Client.ReadDeadLettersAsync(call.Topic, call.Required("group"), call.Required("dead"), call.Cancellation)
            .Select(dead => new { dead.Partition, dead.Offset }).Take(limit + 1).ToListAsync(call.Cancellation);
        return new { Count = Math.Min(places.Count, limit), HasMore = places.Count > limit, First = places.FirstOrDefault() };
    }

    /// <summary>
    /// Plans a reset of the group to the lowest original of its pending dead letters in each partition. It never moves the group forward.
    /// </summary>
    public static async Task<object> PlanResetAsync(ApiCall call)
    {
        string group = call.Required("group");
        Dictionary<TopicPartition, long> lowest = [];
        Lookup<object> scan = await new PlanLookups(call.Client, call.Cancellation).RunAsync<object>(async ct =>
        {
            await foreach (ConsumedRecord dead in call.Client.ReadDeadLettersAsync(call.Topic, group, call.Required("dead"), ct))
            {
                DeadLetter origin = DeadLetter.From(dead.Headers)!;
                var partition = new TopicPartition(call.Topic, origin.Partition);
                lowest[partition] = Math.Min(origin.Offset, lowest.GetValueOrDefault(partition, long.MaxValue));
            }

            return lowest;
        });
        string[] incomplete = scan.Failure is null ? [] : [$"whether other dead letters have earlier originals is unknown: {scan.Failure}"];
        if (lowest.Count == 0)
        {
            return new { Changes = Array.Empty<OffsetChange>(), Notices = incomplete };
        }

        OffsetPlan plan = (await call.Client.Groups.PlanResetAsync(group, lowest, call.Cancellation))
            .Where(change => change.After < change.Before);
        return new { plan.Changes, Notices = ResetNotices.Of(plan.Clamps).Concat(incomplete) };
    }

    public static async Task<object> RequestReplayAsync(ApiCall call)
    {
        string dead = call.Required("dead");
        var replay = new DeadLetterReplay(call.Client, call.Topic, call.Required("group"), new() { DeadLetterTopic = dead });
        try
        {
            // This trial needs the permissions of the CLI's replay: Read on the replay's group, and on the dead letters.
            OffsetPlan trial = await call.Client.Groups.PlanResetAsync(replay.ReplayGroup, Position.Start, [dead], call.Cancellation);
            await trial.ApplyAsync(validateOnly: true, call.Cancellation);
        }
        catch (LogBrokerException e) when (e.Reason == ErrorCode.GroupNotEmpty)
        {
            // A replay is running, and takes the request when it has ended.
        }

        await replay.Requests.AddAsync(call.Cancellation);
        return new { };
    }

    /// <summary>Writes a dead letter to its original topic, with headers that let queues deliver it.</summary>
    public static async Task<object> CopyAsync(ApiCall call)
    {
        ConsumedRecord dead = await SingleRecord.ReadAsync(call);
        DeadLetter origin = DeadLetter.From(dead.Headers) is { HasRecord: true } letter ? letter
            : throw new ArgumentException($"{call.Topic}/{dead.Partition} at {dead.Offset} is not a dead letter with its record's value");
        int partitions = (await call.Client.Metadata.RefreshAsync(origin.Topic, call.Cancellation)).Partitions.Count;
        return await SingleRecord.WriteAsync(call, origin.Topic, new ProducerRecord(dead.Key, dead.Value)
        {
            Partition = (uint)origin.Partition < partitions ? origin.Partition : null,
            Headers = DeadLetter.HeadersOfCopy(dead.Headers),
        });
    }
}
