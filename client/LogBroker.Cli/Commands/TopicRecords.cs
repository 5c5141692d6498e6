using LogBroker.Client;

namespace LogBroker.Cli;

/// <summary>Converts topics to output records, with the field names of the proto.</summary>
internal static class TopicRecords
{
    /// <summary>A line of <c>topic list</c>.</summary>
    public static OutputRecord Summary(TopicDescription topic)
    {
        long records = topic.Partitions.Sum(p => p.HighWatermark - p.LogStartOffset);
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
            { "partitions", topic.Partitions.Select(Partition).ToArray() },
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
            { "partitions", topic.Partitions.Select(Partition).ToArray() },
            { "config", topic.Config.Select(Config).ToArray() },
        };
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
        ConfigOrigin.Topic => "topic",
        _ => "unknown",
    };

    private static OutputRecord Partition(PartitionDescription partition) => new()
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
    };
}
