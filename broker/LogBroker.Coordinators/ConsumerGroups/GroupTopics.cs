using System.Collections.Frozen;
using LogBroker.Protocol;

namespace LogBroker.Coordinators;

/// <summary>A topic as groups see it.</summary>
/// <param name="Name">Its name.</param>
/// <param name="Id">Its id: a topic that was deleted and recreated has a new one.</param>
/// <param name="PartitionCount">Partitions 0 to this minus 1 exist.</param>
public sealed record GroupTopic(string Name, TopicId Id, int PartitionCount)
{
    /// <summary>The racks of each partition's replicas, by partition index. Partitions with unknown racks may be missing.</summary>
    public IReadOnlyList<IReadOnlyList<string>> Racks { get; init; } = [];

    /// <summary>The racks of a partition's replicas; empty when they are not known.</summary>
    public IReadOnlyList<string> RacksOf(int partition) => partition < Racks.Count ? Racks[partition] : [];
}

/// <summary>A coordinator's snapshot of the existing topics. A new instance signals a possible change. Immutable, thread-safe.</summary>
public sealed class GroupTopics
{
    private readonly FrozenDictionary<string, GroupTopic> _byName;
    private readonly FrozenDictionary<TopicId, GroupTopic> _byId;

    /// <summary>A snapshot of these topics; names and ids are unique.</summary>
    public GroupTopics(IEnumerable<GroupTopic> topics)
    {
        All = [.. topics.OrderBy(t => t.Name, StringComparer.Ordinal)];
        _byName = All.ToFrozenDictionary(t => t.Name, StringComparer.Ordinal);
        _byId = All.ToFrozenDictionary(t => t.Id);
    }

    /// <summary>No topics.</summary>
    public static GroupTopics Empty { get; } = new([]);

    /// <summary>All topics in order of name.</summary>
    public IReadOnlyList<GroupTopic> All { get; }

    /// <summary>The topic of this name, or null.</summary>
    public GroupTopic? Find(string name) => _byName.GetValueOrDefault(name);

    /// <summary>The topic of this id, or null.</summary>
    public GroupTopic? Find(TopicId id) => _byId.GetValueOrDefault(id);
}

/// <summary>Partitions of one topic, in order, as shown to members and operators.</summary>
public sealed record GroupTopicPartitions(string Name, TopicId Id, IReadOnlyList<int> Partitions)
{
    public override string ToString() => $"{Name}/{string.Join(',', Partitions)}";
}
