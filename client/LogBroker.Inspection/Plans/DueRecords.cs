using LogBroker.Client;
using LogBroker.Protocol;

namespace LogBroker.Inspection;

/// <summary>Counts what a change of a topic's settings makes due for deletion. Upper bounds: retention deletes whole segments.</summary>
internal static class DueRecords
{
    /// <summary>Returns a phrase for each kind of data that may go; none if nothing is due yet.</summary>
    public static async Task<List<string>> DescribeAsync(PlanLookups lookups, SettingsChange change)
    {
        List<string> due = change.StartsCompaction ? ["all but the newest record of each key"] : [];
        if (!change.LowersRetention && !change.EndsArchive)
        {
            return due;
        }

        Lookup<List<string>> counted = await lookups.RunAsync(ct => CountAsync(lookups, change, ct));
        string archive = change.EndsArchive ? "its archive, with " : "";
        return [.. due, .. counted.Value ?? [$"{archive}an unknown number of records ({counted.Failure})"]];
    }

    private static async Task<List<string>> CountAsync(PlanLookups lookups, SettingsChange change, CancellationToken ct)
    {
        SurveyedTopic surveyed = await lookups.Topics.SurveyAsync(change.Topic, ct);
        TopicDescription topic = surveyed.Topic;
        PartitionDescription[] online = [.. topic.Partitions.Where(surveyed.HasFigures)];
        List<string> due = [];
        if (change.LowerRetentionMs is { } ms)
        {
            long expired = await CountOlderAsync(lookups.Client, topic.Name, online, ms, ct);
            if (expired > 0)
            {
                due.Add($"up to {HumanSize.Count(expired)} of {HumanSize.Counted(online.Sum(p => p.Records), "record")}, "
                    + $"written more than {SettingsChange.Duration(ms)} ago");
            }
        }

        if (change.LowerRetentionBytes is { } limit)
        {
            long excess = online.Sum(p => Math.Max(0, p.SizeBytes + p.ArchivedBytes - limit));
            if (excess > 0)
            {
                due.Add($"up to {HumanSize.Bytes(excess)} of the oldest records");
            }
        }

        if (change.EndsArchive)
        {
            long archived = online.Sum(p => p.Gaps.RecordsBetween(p.LogStartOffset, p.LocalStartOffset));
            due.Add($"its archive, with {HumanSize.Counted(archived, "record")} that no node has");
        }

        if (online.Length < topic.Partitions.Count)
        {
            due.Add($"an unknown number of records in {HumanSize.Counted(topic.Partitions.Count - online.Length, "offline partition")}");
        }

        return due;
    }

    /// <summary>
    /// Counts the records that were appended longer ago than an age, by a binary search in all partitions at once. A lookup by timestamp
    /// would be wrong: retention counts from the append, whatever time the producer gave the record. A record of unknown age counts as
    /// older.
    /// </summary>
    private static async Task<long> CountOlderAsync(
        LogBrokerClient client, string topic, PartitionDescription[] partitions, long ageMs, CancellationToken cancellation)
    {
        await client.Metadata.RefreshAsync(topic, cancellation);
        var lookup = new OffsetFinder(client.Calls, client.Metadata) { WithAge = true };
        long[] low = [.. partitions.Select(p => p.LogStartOffset)];
        long[] high = [.. partitions.Select(p => p.HighWatermark)];
        long Middle(int i) => low[i] + ((high[i] - low[i]) / 2);
        while (Enumerable.Range(0, low.Length).Where(i => low[i] < high[i]).ToArray() is { Length: > 0 } open)
        {
            IReadOnlyList<ListedOffset?> found = await lookup.ListKnownAsync(
                [.. open.Select(i => (new TopicPartition(topic, partitions[i].Partition), Position.At(Middle(i))))], cancellation);
            foreach ((int i, ListedOffset? middle) in open.Zip(found))
            {
                if (middle?.Age is not { } age)
                {
                    low[i] = high[i];
                }
                else if (age.TotalMilliseconds >= ageMs)
                {
                    low[i] = Middle(i) + 1;
                }
                else
                {
                    high[i] = Middle(i);
                }
            }
        }

        return low.Select((offset, i) => partitions[i].Gaps.RecordsBetween(partitions[i].LogStartOffset, offset)).Sum();
    }
}
