using System.Globalization;
using System.Text;
using LogBroker.Protocol;
using LogBroker.Storage;

namespace LogBroker.Metadata;

/// <summary>Validates new and changed topics (bad inputs 1 to 11 in docs/internals/faults.md). Pure.</summary>
public static class TopicChecks
{
    private const int RequestIdBytesMax = 64;

    /// <summary>The topic that a command asks for, without an id yet; counts of 0 become the defaults.</summary>
    /// <param name="command">The request.</param>
    /// <param name="defaults">The cluster's defaults.</param>
    /// <param name="nodes">Nodes that can hold replicas.</param>
    internal static Result<TopicInfo> Plan(CreateTopicCommand command, DefaultValues defaults, int nodes)
    {
        if (TopicName.Check(command.Name) is { } badName)
        {
            return badName;
        }

        if (TopicName.IsInternal(command.Name))
        {
            return PartitionErrors.Internal(command.Name);
        }

        int partitions = command.Partitions == 0 ? defaults.Partitions : command.Partitions;
        if (partitions is < 1 or > Limits.PartitionsPerTopicMax)
        {
            return OutOfRange(ErrorCode.InvalidPartitions, "partitions", partitions, 1, Limits.PartitionsPerTopicMax, "");
        }

        // An explicit assignment is taken as given, and is validated by Replicas.
        int replicas = command.ReplicationFactor == 0 ? ReplicationFactors.Default(nodes) : command.ReplicationFactor;
        if (command.Replicas is null && (replicas < 1 || replicas > nodes))
        {
            string why = $"; the cluster has {nodes} {(nodes == 1 ? "node" : "nodes")}";
            return OutOfRange(ErrorCode.InvalidReplicationFactor, "replication_factor", replicas, 1, nodes, why);
        }

        if (command.Replicas is null)
        {
            replicas = ReplicationFactors.RaiseToOdd(replicas, nodes);
        }

        if (Encoding.UTF8.GetByteCount(command.RequestId) > RequestIdBytesMax)
        {
            return new BrokerError(
                ErrorCode.InvalidArgument, $"request_id {ShownValue.Of(command.RequestId)} is longer than {RequestIdBytesMax} bytes");
        }

        var overrides = command.Config.ToDictionary();
        UpdatePromotionMark(overrides, sourceBefore: "");
        Result<TopicConfig> config = TopicConfigKeys.Resolve(defaults.Topic, overrides);
        bool mayBeArchived = config is { IsOk: true, Value: { IsCompacted: false, Durability: TopicDurability.Fsync } };
        if (defaults.ArchivesNewTopics && mayBeArchived && overrides.TryAdd(ArchiveTopicKeys.Enable, "true"))
        {
            config = TopicConfigKeys.Resolve(defaults.Topic, overrides);
        }

        return config.IsOk
            ? new TopicInfo(
                command.Name, default, partitions, replicas, Normalize(overrides, config.Value), config.Value, command.RequestId)
            : config.Error;
    }

    /// <summary>Validates the gaps of a change. They come with a promotion, at most one for each partition.</summary>
    internal static BrokerError? CheckGaps(TopicInfo before, TopicInfo after, IReadOnlyList<(int Partition, OffsetGap Gap)> gaps)
    {
        HashSet<int> seen = [];
        foreach ((int partition, OffsetGap gap) in gaps)
        {
            if (after.Config.IsMirror || (uint)partition >= (uint)before.PartitionCount || !seen.Add(partition)
                || gap.From < 0 || gap.Until <= gap.From)
            {
                return new BrokerError(
                    ErrorCode.InvalidArgument,
                    $"gaps: offsets {gap.From} to {gap.Until} of partition {partition} are not valid; unset mirror.source in the same "
                    + $"request, and give at most one rising range for each of the partitions 0 to {before.PartitionCount - 1}");
            }
        }

        return null;
    }

    /// <summary>The topic with the configuration that a command asks for.</summary>
    internal static Result<TopicInfo> PlanConfig(TopicInfo topic, AlterTopicCommand command, TopicConfig defaults)
    {
        // Keep keys set by a newer version: both versions run during a rolling upgrade.
        ILookup<bool, KeyValuePair<string, string>> known = topic.Overrides.ToLookup(o => TopicConfigKeys.Find(o.Key) is not null);
        var unknownKeys = known[false].ToDictionary(o => o.Key, o => o.Value, StringComparer.Ordinal);
        var overrides = known[true].ToDictionary(o => o.Key, o => o.Value, StringComparer.Ordinal);
        var errors = new SortedDictionary<string, string>(StringComparer.Ordinal);
        foreach (string key in command.Unset)
        {
            if (TopicConfigKeys.Find(key) is null && !unknownKeys.Remove(key))
            {
                errors[key] = TopicConfigKeys.UnknownKey(key);
            }
            else if (command.Set.ContainsKey(key))
            {
                errors[key] = $"{key} is both set and unset";
            }

            overrides.Remove(key);
        }

        if (command.Set.ContainsKey(TopicConfigKeys.RetentionMs) || command.Unset.Contains(TopicConfigKeys.RetentionMs))
        {
            overrides.Remove(TopicConfigKeys.InheritedRetention);
        }

        foreach ((string key, string value) in command.Set)
        {
            overrides[key] = value;
        }

        UpdatePromotionMark(overrides, topic.Config.MirrorSource);
        Result<TopicConfig> config = TopicConfigKeys.Resolve(defaults, overrides);
        if (!config.IsOk)
        {
            foreach ((string key, string error) in config.Error.Metadata)
            {
                errors.TryAdd(key, error);
            }
        }

        if (errors.Count > 0)
        {
            return TopicConfigKeys.InvalidConfig(errors);
        }

        Dictionary<string, string> normalized = Normalize(overrides, config.Value);
        foreach ((string key, string value) in unknownKeys)
        {
            normalized[key] = value;
        }

        return topic with { Overrides = normalized, Config = config.Value };
    }

    /// <summary>Null unless more partitions would map the keys of a table to partitions that lack their records.</summary>
    internal static BrokerError? CheckTableGrowth(TopicInfo topic, int partitions, bool? hasRecords)
    {
        if (!topic.Config.IsCompacted || topic.Config.IsMirror || hasRecords == false)
        {
            return null;
        }

        string compacted = $"topic {ShownValue.Of(topic.Name)} is compacted";
        return hasRecords is null
            ? new BrokerError(ErrorCode.Busy, $"{compacted}, and not all its leaders have reported whether it has records; try again")
            : new BrokerError(
                ErrorCode.InvalidPartitions,
                $"partitions: {compacted} and has records, whose keys would map to other partitions with {partitions} in place of "
                + $"{topic.PartitionCount}; create a topic with {partitions}, and run: "
                + $"logbroker topic copy {topic.Name} NEW --repartition");
    }

    /// <summary>Null if the name is free; the topic if this same request already created it; otherwise an error.</summary>
    public static Result<TopicInfo>? FindExisting(TopicInfo topic, TopicCatalog catalog)
    {
        if (catalog.Find(topic.Name) is { } existing)
        {
            bool isSame = topic.RequestId.Length > 0
                && topic.RequestId == existing.RequestId
                && topic.PartitionCount == existing.PartitionCount
                && topic.ReplicationFactor == existing.ReplicationFactor
                && topic.Overrides.Count == existing.Overrides.Count
                && topic.Overrides.All(o => existing.Overrides.TryGetValue(o.Key, out string? value) && value == o.Value);
            return isSame
                ? existing : TopicError(ErrorCode.TopicAlreadyExists, topic.Name, $"topic {ShownValue.Of(topic.Name)} exists already");
        }

        string folded = Fold(topic.Name);
        if (catalog.Topics.FirstOrDefault(t => Fold(t.Name) == folded) is not { } other)
        {
            return null;
        }

        return TopicError(
            ErrorCode.TopicCollision,
            topic.Name,
            $"topic {ShownValue.Of(topic.Name)} collides with {ShownValue.Of(other.Name)}: they differ only in '.' and '_'");
    }

    /// <summary>Validates a topic's new partition count; null if it is allowed.</summary>
    internal static BrokerError? CheckPartitionCount(TopicInfo topic, int partitions)
    {
        return partitions < topic.PartitionCount || partitions > Limits.PartitionsPerTopicMax
            ? OutOfRange(
                ErrorCode.InvalidPartitions, "partitions", partitions, topic.PartitionCount, Limits.PartitionsPerTopicMax,
                $"; topic {ShownValue.Of(topic.Name)} has {topic.PartitionCount} and cannot shrink")
            : null;
    }

    /// <summary>Checks the cluster's partition limit; null if the new partitions fit.</summary>
    public static BrokerError? Capacity(int hosted, int more) => hosted + more > Limits.PartitionsPerNodeMax
        ? new BrokerError(
            ErrorCode.LimitExceeded,
            $"{more} more partitions do not fit: the cluster has {hosted} of at most {Limits.PartitionsPerNodeMax}; "
                + "ask for fewer, or delete a topic")
        : null;

    /// <summary>Validates an explicit replica assignment; null if it is valid.</summary>
    /// <param name="replicas">The nodes of each partition, or null if the request has no assignment.</param>
    /// <param name="partitions">New partitions.</param>
    /// <param name="replicationFactor">Replicas of each.</param>
    /// <param name="isNode">Whether a node is a member that is not being removed.</param>
    internal static BrokerError? Replicas(
        IReadOnlyList<IReadOnlyList<NodeId>>? replicas, int partitions, int replicationFactor, Func<NodeId, bool> isNode)
    {
        if (replicas is null)
        {
            return null;
        }

        if (replicas.Count != partitions)
        {
            return Invalid($"the assignment lists {replicas.Count} new partitions, but {partitions} are being created");
        }

        foreach (IReadOnlyList<NodeId> nodes in replicas)
        {
            string shown = string.Join(", ", nodes);
            if (nodes.Count != replicationFactor)
            {
                return Invalid($"the assignment [{shown}] has {nodes.Count} replicas, but the replication factor is {replicationFactor}");
            }

            if (nodes.Distinct().Count() < nodes.Count)
            {
                return Invalid($"the replicas [{shown}] name a node twice");
            }

            if (nodes.Any(n => !isNode(n)))
            {
                return Invalid($"the replicas [{shown}] name node {nodes.First(n => !isNode(n))}, which is not in the cluster");
            }
        }

        return null;

        static BrokerError Invalid(string message) => new(ErrorCode.InvalidArgument, message);
    }

    /// <summary>Marks a topic that ceases to be a mirror with its source's cluster id. A mirror topic never has that mark.</summary>
    private static void UpdatePromotionMark(Dictionary<string, string> overrides, string sourceBefore)
    {
        if (overrides.GetValueOrDefault(TopicConfigKeys.MirrorSource, "").Length > 0)
        {
            overrides.Remove(TopicConfigKeys.PromotedFrom);
        }
        else if (sourceBefore.Length > 0)
        {
            overrides[TopicConfigKeys.PromotedFrom] = sourceBefore.Split('/')[0];
        }
    }

    /// <summary>Normalizes overrides, so that equivalent requests compare equal.</summary>
    private static Dictionary<string, string> Normalize(IReadOnlyDictionary<string, string> overrides, TopicConfig config) =>
        overrides.Where(o => o.Key != TopicConfigKeys.RetentionQueues || config.RetentionForQueues != RetentionForQueues.Auto)
            .ToDictionary(o => o.Key, o => TopicConfigKeys.Find(o.Key)!.Show(config), StringComparer.Ordinal);

    /// <summary>Two names collide if this gives the same for both.</summary>
    internal static string Fold(string name) => name.Replace('.', '_');

    private static BrokerError TopicError(ErrorCode code, string topic, string message) => new(code, message)
    {
        Metadata = new Dictionary<string, string> { ["topic"] = ShownValue.Of(topic)[1..^1] },
    };

    private static BrokerError OutOfRange(ErrorCode code, string field, int value, int min, int max, string why) =>
        new(code, string.Create(CultureInfo.InvariantCulture, $"{field} {value} is outside {min} to {max}{why}"))
        {
            Metadata = new Dictionary<string, string>
            {
                [field] = value.ToString(CultureInfo.InvariantCulture),
                ["min"] = min.ToString(CultureInfo.InvariantCulture),
                ["max"] = max.ToString(CultureInfo.InvariantCulture),
            },
        };
}
