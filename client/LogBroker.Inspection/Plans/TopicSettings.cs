using System.Globalization;
using LogBroker.Client;

namespace LogBroker.Inspection;

/// <summary>Reads from a topic's settings how long its records are kept. Pure.</summary>
internal sealed class TopicSettings(IReadOnlyList<TopicConfigEntry> config)
{
    public const string RetentionMsKey = "retention.ms";
    public const string RetentionBytesKey = "retention.bytes";

    /// <summary>Decides whether retention waits for queues (Q20 in docs/internals/queues.md).</summary>
    public const string QueuesKey = "retention.queues";
    public const string Wait = "wait";

    /// <summary>A caller who may not describe the topic's configuration gets at most its policy.</summary>
    public bool AreKnown => ValueOf(RetentionMsKey) is not null;

    public bool Compacts => HasPolicy("compact");

    /// <summary>Retention deletes nothing in a mirror topic.</summary>
    public bool Deletes => HasPolicy("delete") && string.IsNullOrEmpty(ValueOf(MirrorsAdmin.SourceKey));

    /// <summary>The time limit in effect; null for none.</summary>
    public long? RetentionMs => Deletes ? LimitOf(RetentionMsKey) : null;

    /// <summary>The size limit in effect; null for none.</summary>
    public long? RetentionBytes => Deletes ? LimitOf(RetentionBytesKey) : null;

    public string? ValueOf(string key) => config.FirstOrDefault(entry => entry.Key == key)?.Value;

    public bool IsOn(string key) => ValueOf(key) == "true";

    /// <summary>Null for a negative value, which means no limit.</summary>
    public long? LimitOf(string key) =>
        long.TryParse(ValueOf(key), CultureInfo.InvariantCulture, out long limit) && limit >= 0 ? limit : null;

    /// <summary>The settings after a change of the defaults that they inherit.</summary>
    public TopicSettings With(IReadOnlyDictionary<string, string> defaults) => new(
    [
        .. defaults.Select(value => new TopicConfigEntry(value.Key, value.Value, ConfigOrigin.Cluster, ""))
            .UnionBy(config, entry => entry.Key),
    ]);

    /// <summary>Returns why retention can delete records that a queue has not finished, or null if it cannot.</summary>
    /// <param name="queue">Null for any queue that has a dead-letter topic.</param>
    public string? WhyJobsCanBeDeleted(QueueDefinition? queue) =>
        RetentionBytes is not null && ValueOf(QueuesKey) != Wait ? "it has a size limit" : WhyJobsCanExpire(queue);

    /// <summary>The same for the time limit alone.</summary>
    public string? WhyJobsCanExpire(QueueDefinition? queue)
    {
        if (RetentionMs is null || ValueOf(QueuesKey) == Wait)
        {
            return null;
        }

        if (ValueOf(QueuesKey) == "ignore")
        {
            return $"it has {QueuesKey}=ignore";
        }

        if (config.Any(entry => entry is { Key: RetentionMsKey, Origin: ConfigOrigin.Topic }) && !IsOn("retention.ms.inherited"))
        {
            return "it has a time limit of its own";
        }

        // The setting is missing if the caller may not describe that topic.
        return queue?.ValueOf(QueueSetting.DeadLetterTopic) == "" ? $"queue {queue.Name} has no dead-letter topic" : null;
    }

    private bool HasPolicy(string policy) => ValueOf("cleanup.policy")?.Contains(policy, StringComparison.Ordinal) == true;
}
