using LogBroker.Client;
using LogBroker.Protocol;

namespace LogBroker.Cli;

/// <summary>Converts topics to output records, with the field names of the proto.</summary>
internal static class TopicRecords
{
    /// <summary>A line of <c>topic list</c>.</summary>
    public static OutputRecord Summary(TopicDescription topic)
    {
        long records = topic.Partitions.Sum(p => p.Records);
        long bytes = topic.Partitions.Sum(p => p.SizeBytes);
        return new OutputRecord
        {
            { "name", topic.Name },
            { "partitions", topic.Partitions.Count, null, true, false },
            { "replicationFactor", topic.ReplicationFactor },
            { "records", records, HumanSize.Count(records), true, false },
            { "sizeBytes", bytes, HumanSize.Bytes(bytes), true, false },
            { "topicId", topic.TopicId, null, false },
            { "internal", topic.IsInternal, null, false },
            { "partitions", Partitions(topic) },
        };
    }

    /// <summary>All details of a topic, as shown by <c>topic describe</c> and by the commands that change it.</summary>
    public static OutputRecord Details(TopicDescription topic)
    {
        var details = new OutputRecord
        {
            { "name", topic.Name },
            { "topicId", topic.TopicId },
            { "replicationFactor", topic.ReplicationFactor },
            { "internal", topic.IsInternal },
            { "partitions", Partitions(topic) },
            { "config", topic.Config.Select(Config).ToArray() },
        };
        if (IsArchived(topic))
        {
            long local = topic.Partitions.Sum(p => p.SizeBytes);
            long archived = topic.Partitions.Sum(p => p.ArchivedBytes);
            details.Add("localBytes", local, HumanSize.Bytes(local), inJson: false);
            details.Add("archivedBytes", archived, HumanSize.Bytes(archived), inJson: false);
        }

        OutputRecord? mirrored = null;
        if (topic.Mirror is { LastReport: var report } mirror)
        {
            details.Add("mirrorSource", mirror.Source, inJson: false);
            details.Add("mirrorLag", report?.LagRecords, MirrorText.Lag(mirror), inJson: false);
            details.Add("mirrorProblem", report?.Problem ?? "", inTable: report?.Problem.Length > 0, inJson: false);
            OutputRecord? lag = report is null ? null : new OutputRecord
            {
                { "records", report.LagRecords },
                { "timeMs", (long?)report.LagTime?.TotalMilliseconds },
                { "problem", report.Problem },
            };
            mirrored = new OutputRecord
            {
                { "source", mirror.Source },
                { "lastReport", lag },
                { "reportAgeMs", report is null ? null : (long)mirror.ReportAge.TotalMilliseconds },
            };
        }

        details.Add("mirror", mirrored, inTable: false);
        return details;
    }

    /// <summary>A configuration key of a topic.</summary>
    public static OutputRecord Config(TopicConfigEntry entry) => new()
    {
        { "key", entry.Key },
        { "value", entry.Value },
        { "origin", Origin(entry.Origin) },
        { "documentation", entry.Documentation, null, false },
    };

    /// <summary>Returns the word for a value's origin.</summary>
    public static string Origin(ConfigOrigin origin) => origin switch
    {
        ConfigOrigin.Default => "default",
        ConfigOrigin.Broker => "broker",
        ConfigOrigin.Cluster => "cluster",
        ConfigOrigin.Topic => "topic",
        _ => "unknown",
    };

    private static bool IsArchived(TopicDescription topic) => topic.Partitions.Any(p => p.ArchivedBytes > 0)
        || topic.Config.Any(entry => entry is { Key: ArchiveAdmin.EnableKey, Value: "true" });

    private static OutputRecord[] Partitions(TopicDescription topic)
    {
        bool isArchived = IsArchived(topic);
        return [.. topic.Partitions.Select(partition => Partition(partition, isArchived))];
    }

    /// <summary>Tables and TSV have the archive's columns only for an archived topic, and last, so that the others stay in place.</summary>
    private static OutputRecord Partition(PartitionDescription partition, bool isArchived) => new()
    {
        { "partition", partition.Partition },
        { "leaderNodeId", partition.LeaderNodeId },
        { "leaderEpoch", partition.LeaderEpoch },
        { "replicaNodeIds", partition.ReplicaNodeIds },
        { "logStartOffset", partition.LogStartOffset },
        { "highWatermark", partition.HighWatermark },
        { "sizeBytes", partition.SizeBytes, HumanSize.Bytes(partition.SizeBytes) },
        { "state", partition.State.ToString().ToLowerInvariant() },
        { "detail", partition.Detail },
        { "localStartOffset", partition.LocalStartOffset, null, isArchived },
        { "archivedBytes", partition.ArchivedBytes, HumanSize.Bytes(partition.ArchivedBytes), isArchived },
        { "gaps", partition.Gaps.Select(Gap).ToArray(), null, false },
    };

    private static OutputRecord Gap(OffsetGap gap) => new() { { "fromOffset", gap.From }, { "untilOffset", gap.Until } };
}
