using System.Globalization;
using LogBroker.Client;
using LogBroker.Protocol;

namespace LogBroker.Inspection;

/// <summary>The effects of a change of a queue's settings or topics.</summary>
/// <param name="Update">The update to send.</param>
/// <param name="Before">The queue now.</param>
/// <param name="After">The queue as the broker would change it.</param>
/// <param name="Warnings">The jobs that are lost, and how others become less safe.</param>
internal sealed record QueueChangePlan(QueueUpdate Update, QueueDefinition Before, QueueDefinition After, IReadOnlyList<string> Warnings)
{
    private const string CopyKey = "errors.deadletterqueue.copy.record.enable";
    private const string IsolationKey = "share.isolation.level";

    public string[] RemovedLines => [.. LinesOf(Before).Except(LinesOf(After))];

    public string[] AddedLines => [.. LinesOf(After).Except(LinesOf(Before))];

    public bool Differs => RemovedLines.Length + AddedLines.Length > 0;

    /// <summary>Lets the broker check the update. An unset key gets the value that a new queue has.</summary>
    public static async Task<QueueChangePlan> OfAsync(LogBrokerClient client, string name, QueueUpdate update, CancellationToken ct)
    {
        QueueDefinition before = await client.Queues.GetAsync(name, ct);
        update = WithValuesOfNewQueue(update, before);
        QueueDefinition after = await client.Queues.UpdateAsync(name, update, validateOnly: true, ct);

        var lookups = new PlanLookups(client, ct);
        Task<string[]> lost =
            Task.WhenAll(before.Topics.Except(after.Topics).Select(topic => DeletionPlan.LostJobsAsync(lookups, name, topic)));

        // By default, retention waits only for queues that have a dead-letter topic.
        bool startsDropping = before.DeadLetterTopic is not null && after.DeadLetterTopic is null;
        List<string> ofTopics =
            await QueueTopicWarnings.DescribeAsync(lookups, startsDropping ? after.Topics : after.Topics.Except(before.Topics), after);
        return new QueueChangePlan(update, before, after, [.. await lost, .. WarningsOfSettings(before, after), .. ofTopics]);
    }

    /// <summary>The warnings that need no lookup.</summary>
    public static IEnumerable<string> WarningsOfSettings(QueueDefinition before, QueueDefinition after)
    {
        bool Becomes(string key, string value) => before.ValueOf(key) != value && after.ValueOf(key) == value;
        string fate = after.DeadLetterTopic is null ? "dropped" : "dead-lettered";
        if (before.DeadLetterTopic is { } old && after.DeadLetterTopic != old)
        {
            if (after.DeadLetterTopic is null)
            {
                yield return "without a dead-letter topic, a job that fails or expires is dropped";
            }

            yield return $"the dead letters in topic {old} stay there, and the queue no longer lists or redrives them";
        }

        if (Becomes(CopyKey, "false"))
        {
            yield return "a new dead letter has no copy of its record, so the job is lost once retention deletes that record";
        }

        if (LoweredLimit(before, after, QueueSetting.Attempts) is { } attempts)
        {
            yield return $"a job is {fate} after {HumanSize.Counted(attempts, "failed attempt")}";
        }

        if (LoweredLimit(before, after, QueueSetting.TtlMs) is { } ttlMs)
        {
            yield return $"a job that no worker has started {SettingsChange.Duration(ttlMs)} after it was due is {fate}; "
                + "that includes the backlog";
        }

        if (Becomes(QueueSetting.Expiry, "true"))
        {
            yield return $"a job whose expires-at header has passed is {fate}; that includes the backlog";
        }

        if (after.Filter is not null && after.Filter != before.Filter)
        {
            yield return "the records that do not match the filter are finished without a delivery, unless the queue has examined them";
        }

        if (Becomes(IsolationKey, "read_uncommitted"))
        {
            yield return "workers also get the records of open and aborted transactions";
        }
    }

    /// <summary>The new value of a limit if it is lower; else null. A negative value means no limit.</summary>
    private static long? LoweredLimit(QueueDefinition before, QueueDefinition after, string key)
    {
        long LimitOf(QueueDefinition queue) =>
            long.TryParse(queue.ValueOf(key), CultureInfo.InvariantCulture, out long limit) && limit >= 0 ? limit : long.MaxValue;
        return LimitOf(after) < LimitOf(before) ? LimitOf(after) : null;
    }

    private static IEnumerable<string> LinesOf(QueueDefinition queue) => queue.Topics.Select(topic => $"topic {topic}")
        .Concat(queue.Settings.Select(s => $"{s.Key}={s.Value}{(s.IsDefault ? " (default)" : "")}"));

    /// <summary>The broker would unset a key to Kafka's default, which for example drops dead records.</summary>
    private static QueueUpdate WithValuesOfNewQueue(QueueUpdate update, QueueDefinition queue)
    {
        string? firstTopic = queue.Topics.Except(update.RemoveTopics).Concat(update.AddTopics).FirstOrDefault();
        if (firstTopic is null && update.Unset.Contains(QueueSetting.DeadLetterTopic))
        {
            throw new LogBrokerException(
                ErrorCode.InvalidArgument,
                $"{QueueSetting.DeadLetterTopic}: a new queue names it after its first topic, and queue {queue.Name} reads none; "
                    + "name the dead-letter topic");
        }

        IReadOnlyDictionary<string, string> ofNewQueue = NewQueueSettings.For(firstTopic ?? "");
        return update with
        {
            Set = update.Set.Concat(ofNewQueue.Where(setting => update.Unset.Contains(setting.Key))).ToDictionary(),
            Unset = [.. update.Unset.Except(ofNewQueue.Keys)],
        };
    }
}
