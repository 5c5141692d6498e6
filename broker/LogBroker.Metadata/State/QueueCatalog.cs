using System.Collections.Immutable;
using LogBroker.Protocol;

namespace LogBroker.Metadata;

/// <summary>All queue definitions as of one metadata record. Immutable.</summary>
public sealed class QueueCatalog(
    ImmutableSortedDictionary<string, QueueInfo> byName, ImmutableDictionary<TopicId, ImmutableSortedSet<string>> byTopic)
{
    private static readonly ImmutableSortedSet<string> NoNames = ImmutableSortedSet.Create<string>(StringComparer.Ordinal);

    public static QueueCatalog Empty { get; } = new(ImmutableSortedDictionary.Create<string, QueueInfo>(StringComparer.Ordinal), []);

    public int Count => byName.Count;

    public IEnumerable<QueueInfo> All => byName.Values;

    public QueueInfo? Find(string name) => byName.GetValueOrDefault(name);

    /// <summary>The queues that read a topic, in order of name.</summary>
    public IEnumerable<QueueInfo> Reading(TopicId topic) => byTopic.GetValueOrDefault(topic, NoNames).Select(name => byName[name]);

    /// <summary>Replaces a definition. One that neither exists nor has settings is removed.</summary>
    internal QueueCatalog With(QueueInfo queue)
    {
        ImmutableDictionary<TopicId, ImmutableSortedSet<string>> index = byTopic;
        foreach (QueueTopic topic in Find(queue.Name)?.Topics ?? [])
        {
            ImmutableSortedSet<string> others = index[topic.Id].Remove(queue.Name);
            index = others.IsEmpty ? index.Remove(topic.Id) : index.SetItem(topic.Id, others);
        }

        foreach (QueueTopic topic in queue.Topics)
        {
            index = index.SetItem(topic.Id, index.GetValueOrDefault(topic.Id, NoNames).Add(queue.Name));
        }

        return new(queue.Exists || queue.Overrides.Count > 0 ? byName.SetItem(queue.Name, queue) : byName.Remove(queue.Name), index);
    }

    /// <summary>Removes a deleted topic from all queues.</summary>
    internal QueueCatalog Without(TopicId topic, long version) => Reading(topic).Aggregate(
        this, (catalog, queue) => catalog.With(queue with { Topics = [.. queue.Topics.Where(t => t.Id != topic)], Version = version }));
}
