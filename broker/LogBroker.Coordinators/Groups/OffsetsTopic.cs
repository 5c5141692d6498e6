using System.Globalization;
using LogBroker.Protocol;
using LogBroker.Storage;

namespace LogBroker.Coordinators;

/// <summary>The topic that holds groups and their committed offsets.</summary>
internal static class OffsetsTopic
{
    /// <summary>The same name as in Kafka.</summary>
    public const string Name = "__consumer_offsets";

    private const int SegmentBytes = 100 * 1024 * 1024;
    private const int BatchBytesMax = 16 * 1024 * 1024;
    private const long DeleteRetentionMs = 24L * 3600 * 1000;

    public static CoordinatorKind Kind { get; } = new("group", Name);

    /// <summary>The topic to create, without an id yet: unlimited retention, fsync, and a batch limit that fits large groups.</summary>
    public static TopicInfo Plan(GroupSettings settings, TopicConfig defaults, int nodes)
    {
        int odd = nodes % 2 == 0 ? nodes - 1 : nodes;
        int segmentBytes = settings.OffsetsSegmentBytes ?? Math.Min(SegmentBytes, defaults.SegmentBytesMax);
        var overrides = new Dictionary<string, string>(StringComparer.Ordinal)
        {
            ["delete.retention.ms"] = Text(DeleteRetentionMs), // CoordinatorStore relies on it
            ["durability"] = "fsync",
            ["max.message.bytes"] = Text(Math.Min(BatchBytesMax, segmentBytes - EpochRow.Bytes)),
            ["message.timestamp.type"] = "CreateTime",
            ["retention.bytes"] = "-1",
            ["retention.ms"] = "-1",
            ["segment.bytes"] = Text(segmentBytes),
            ["cleanup.policy"] = "compact",
        };
        Result<TopicConfig> config = TopicConfigKeys.Resolve(defaults, overrides);
        Invariant.Require(config.IsOk);
        return new TopicInfo(
            Name, default, settings.OffsetsPartitions, Math.Min(ReplicationFactors.Internal, odd), overrides, config.Value, RequestId: "");
    }

    private static string Text(long value) => value.ToString(CultureInfo.InvariantCulture);
}
