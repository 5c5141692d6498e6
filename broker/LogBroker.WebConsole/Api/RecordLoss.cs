using System.Globalization;
using LogBroker.Client;
using LogBroker.Protocol;

namespace LogBroker.WebConsole;

/// <summary>Estimates what a topic configuration change deletes. Upper bounds, because retention deletes whole segments.</summary>
/// <param name="Records">The records that the topic has.</param>
/// <param name="Expired">The records that were appended longer ago than <paramref name="RetentionMs"/>.</param>
/// <param name="RetentionMs">The new retention.ms if it is lower; else null.</param>
/// <param name="ExcessBytes">The bytes by which partitions exceed a lower retention.bytes.</param>
/// <param name="Compacts">True when compaction starts, or may remove records sooner.</param>
/// <param name="Offline">The partitions that could not be counted.</param>
internal sealed record RecordLoss(long Records, long Expired, long? RetentionMs, long ExcessBytes, bool Compacts, int Offline)
{
    /// <summary>The records that are only in an archive which the change switches off.</summary>
    public long Archived { get; init; }

    /// <summary>Null when the change deletes none of the records that the topic has now.</summary>
    public static async Task<RecordLoss?> EstimateAsync(
        LogBrokerClient client, TopicDescription current, TopicDescription planned, CancellationToken cancellation)
    {
        long? LoweredLimit(string policy, string key)
        {
            var limit = LimitOf(planned, policy, key);
            return limit < LimitOf(current, policy, key) ? limit : null;
        }

        long? ageMs = LoweredLimit("delete", "retention.ms");
        long? bytes = LoweredLimit("delete", "retention.bytes");
        bool compacts = (LoweredLimit("compact", "min.compaction.lag.ms") ?? LoweredLimit("compact", "delete.retention.ms")) is not null;
        bool endsArchive = IsArchived(current) && !IsArchived(planned);
        if (ageMs is null && bytes is null && !compacts && !endsArchive)
        {
            return null;
        }

        PartitionDescription[] online = [.. current.Partitions.Where(p => p.State == PartitionState.Online && p.HighWatermark >= 0)];
        long records = online.Sum(p => p.Records);
        long expired = ageMs is null ? 0 : await CountOlderAsync(client, current.Name, online, ageMs.Value, cancellation);
        long excess = bytes is null ? 0 : online.Sum(p => Math.Max(0, p.SizeBytes + p.ArchivedBytes - bytes.Value));
        long archived = endsArchive ? online.Sum(p => p.Gaps.RecordsBetween(p.LogStartOffset, p.LocalStartOffset)) : 0;
        int offline = current.Partitions.Count - online.Length;
        return offline > 0 || (records > 0 && (expired > 0 || excess > 0 || archived > 0 || compacts))
            ? new RecordLoss(records, expired, ageMs, excess, compacts, offline) { Archived = archived }
            : null;
    }

    private static bool IsArchived(TopicDescription topic) => topic.Config.Any(c => c is { Key: ArchiveAdmin.EnableKey, Value: "true" });

    /// <summary>The value of a key; unlimited when it is negative, or when the topic does not apply the policy that uses it.</summary>
    private static long LimitOf(TopicDescription topic, string policy, string key)
    {
        string ValueOf(string name) => topic.Config.FirstOrDefault(c => c.Key == name)?.Value ?? "";
        return ValueOf("cleanup.policy").Contains(policy, StringComparison.OrdinalIgnoreCase)
            && (topic.Mirror is null || policy != "delete")
            && long.TryParse(ValueOf(key), CultureInfo.InvariantCulture, out long limit) && limit >= 0 ? limit : long.MaxValue;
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
