using System.Globalization;
using LogBroker.Client;
using LogBroker.Protocol;

namespace LogBroker.Cli;

/// <summary>Describes what a change of the cluster's defaults, or of a topic's settings, makes due for deletion.</summary>
internal static class DueDeletions
{
    private const int ParallelTopics = 16;
    private const string Policy = "cleanup.policy";
    private const string RetentionMs = "retention.ms";
    private const string RetentionBytes = "retention.bytes";

    /// <summary>One line for each kind of data that may go. A topic that cannot be examined is named as unknown.</summary>
    public static async Task<List<string>> DescribeAsync(
        LogBrokerClient client, ClusterDefaultsUpdate plan, DateTimeOffset now, CancellationToken ct)
    {
        List<string> lines = [];
        var topics = plan.Topics.Where(topic => topic.Values.Keys.Any(key => key is Policy or RetentionMs or RetentionBytes));
        foreach (TopicConfigChange[] some in topics.Chunk(ParallelTopics))
        {
            lines.AddRange((await Task.WhenAll(some.Select(topic => OfTopicAsync(client, topic, now, ct)))).SelectMany(line => line));
        }

        foreach ((ClusterDefault before, ClusterDefault after) in plan.Changes)
        {
            string? what = after.Key switch
            {
                "offsets.retention.ms" => "the offsets of groups that have had no member",
                "transactional.id.expiration.ms" => "the transactional ids that have been idle",
                _ => null,
            };
            if (what is not null && after.Value != "-1" && (before.Value == "-1" || Number(after.Value) < Number(before.Value)))
            {
                lines.Add($"{what} for {HumanUnits.OfMilliseconds(Number(after.Value))}");
            }
        }

        return lines;
    }

    /// <summary>One line for each kind of a topic's data that may go.</summary>
    public static async Task<List<string>> DescribeAsync(
        LogBrokerClient client, TopicDescription before, TopicDescription after, DateTimeOffset now, CancellationToken ct)
    {
        Dictionary<string, string> changes = after.Config
            .Where(entry => entry.Key is Policy or RetentionMs or RetentionBytes)
            .Where(entry => entry.Value != TopicComparison.ValueOf(before, entry.Key))
            .ToDictionary(entry => entry.Key, entry => entry.Value);
        List<string> lines = changes.Count > 0 ? await OfTopicAsync(client, before, changes, now, ct) : [];
        if (IsArchived(before) && !IsArchived(after))
        {
            lines.Add($"{before.Name}: its archive, with the records that no disk has");
        }

        return lines;

        static bool IsArchived(TopicDescription topic) => TopicComparison.ValueOf(topic, SettingValues.ArchiveKey) == "true";
    }

    private static long Number(string text) => long.Parse(text, CultureInfo.InvariantCulture);

    private static async Task<List<string>> OfTopicAsync(
        LogBrokerClient client, TopicConfigChange change, DateTimeOffset now, CancellationToken ct)
    {
        try
        {
            TopicDescription topic = await client.Topics.GetAsync(change.Topic, ct);
            return topic.Config.Count == 0
                ? [$"{topic.Name}: unknown, without the permission to describe its configuration"]
                : await OfTopicAsync(client, topic, change.Values, now, ct);
        }
        catch (LogBrokerException e)
        {
            return [$"{change.Topic}: unknown, because {e.Message}"];
        }
    }

    private static async Task<List<string>> OfTopicAsync(
        LogBrokerClient client, TopicDescription topic, IReadOnlyDictionary<string, string> changes, DateTimeOffset now,
        CancellationToken ct)
    {
        string Before(string key) => topic.Config.First(entry => entry.Key == key).Value;
        string After(string key) => changes.GetValueOrDefault(key) ?? Before(key);
        bool Has(string policy, string word) => policy.Split(',').Contains(word);

        List<string> lines = [];
        if (Has(After(Policy), "compact") && !Has(Before(Policy), "compact"))
        {
            lines.Add($"{topic.Name}: all but the newest record of each key");
        }

        if (!Has(After(Policy), "delete") || topic.Mirror is not null)
        {
            return lines;
        }

        long ms = Number(After(RetentionMs));
        if (ms >= 0 && ms < now.ToUnixTimeMilliseconds())
        {
            var starts = await client.ListOffsetsAsync(topic.Name, Position.Start, null, ct);
            var kept = await client.ListOffsetsAsync(topic.Name, Position.AtTimestampMs(now.ToUnixTimeMilliseconds() - ms), null, ct);
            long records = starts
                .Zip(kept, (start, first) => topic.Partitions[start.Partition].Gaps.RecordsBetween(start.Offset, first.Offset)).Sum();
            if (records > 0)
            {
                lines.Add($"{topic.Name}: {HumanSize.Counted(records, "record")} with timestamps "
                    + $"older than {HumanUnits.OfMilliseconds(ms)}");
            }
        }

        long limit = Number(After(RetentionBytes));
        long excess = limit < 0 ? 0 : topic.Partitions.Sum(partition => Math.Max(0, partition.SizeBytes - limit));
        if (excess > 0)
        {
            lines.Add($"{topic.Name}: the oldest {HumanSize.Bytes(excess)} on the disks, "
                + $"beyond {HumanUnits.OfBytes(limit)} for each partition");
        }

        return lines;
    }
}
