using System.Collections.Frozen;
using LogBroker.Protocol;

namespace LogBroker.Metadata;

/// <summary>A topic with its partitions on this node. Immutable.</summary>
public sealed record HostedTopic(TopicInfo Info, HostedPartition[] Partitions)
{
    /// <summary>Misplaced keys matter only once the topic is compacted.</summary>
    private IReadOnlyDictionary<string, string> ShownOverrides => Info.Config is { HasMisplacedKeys: true, IsCompacted: false }
        ? Info.Overrides.Where(entry => entry.Key != TopicConfigKeys.MisplacedKeys).ToDictionary()
        : Info.Overrides;

    internal TopicDescription Describe() => new(
        Info.Name, Info.Id, Info.ReplicationFactor, ShownOverrides, Info.Config, [.. Partitions.Select(p => p.Describe())])
    {
        IgnoresCompressionType = Info.IgnoresCompressionType,
    };
}

/// <summary>All topics of this node as of one metadata record; used for partition lookups. Immutable.</summary>
public sealed class HostedTopics
{
    private readonly FrozenDictionary<string, HostedTopic> _byName;

    public HostedTopics(IEnumerable<HostedTopic> topics)
    {
        _byName = topics.ToFrozenDictionary(t => t.Info.Name, StringComparer.Ordinal);
        Catalog = new TopicCatalog(_byName.Values.Select(t => t.Info));
    }

    public static HostedTopics None { get; } = new([]);

    public TopicCatalog Catalog { get; }

    public IEnumerable<HostedTopic> Topics => _byName.Values;

    /// <summary>Partitions of all topics, wherever their replicas are.</summary>
    public int PartitionCount => Topics.Sum(t => t.Partitions.Length);

    public IEnumerable<PartitionReplica> Replicas => ReplicasOf(_ => true);

    /// <summary>The open replicas of some topics. Cheaper than to filter <see cref="Replicas"/>, which touches every partition.</summary>
    public IEnumerable<PartitionReplica> ReplicasOf(Func<TopicInfo, bool> isWanted) =>
        _byName.Values.Where(t => isWanted(t.Info)).SelectMany(t => t.Partitions).Select(p => p.Replica).OfType<PartitionReplica>();

    public HostedTopic? Find(string name) => _byName.GetValueOrDefault(name);

    /// <summary>This node's state of a partition; null until it is hosted.</summary>
    public HostedPartition? Find(PartitionInfo partition) => Find(partition.Topic.Name)?.Partitions.ElementAtOrDefault(partition.Index);

    /// <summary>This node's state of a partition; null until it is hosted.</summary>
    public HostedPartition? Find(PartitionId partition) =>
        Catalog.Find(partition.Topic) is { } topic ? _byName[topic.Name].Partitions.ElementAtOrDefault(partition.Index) : null;

    public BrokerError? Find(TopicPartition name, out HostedPartition partition)
    {
        partition = null!;
        if (Find(name.Topic) is not { } topic)
        {
            return PartitionErrors.Unknown(name, isTopicKnown: false);
        }

        if ((uint)name.Partition >= (uint)topic.Partitions.Length)
        {
            return PartitionErrors.Unknown(name, isTopicKnown: true);
        }

        partition = topic.Partitions[name.Partition];
        return partition.Refusal(name);
    }

    public HostedTopics With(IReadOnlyCollection<HostedTopic> topics)
    {
        foreach (HostedTopic topic in topics)
        {
            HostedPartition[] before = Find(topic.Info.Name) is { } old && old.Info.Id == topic.Info.Id ? old.Partitions : [];
            Invariant.Require(before.Zip(topic.Partitions).All(change => change.First.MayBecome(change.Second)));
        }

        var replaced = topics.Select(t => t.Info.Name).ToHashSet(StringComparer.Ordinal);
        return new HostedTopics(_byName.Values.Where(t => !replaced.Contains(t.Info.Name)).Concat(topics));
    }

    public HostedTopics Without(TopicId id) => new(_byName.Values.Where(t => t.Info.Id != id));
}
