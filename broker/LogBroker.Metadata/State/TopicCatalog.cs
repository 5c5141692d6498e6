using System.Collections.Frozen;
using System.Collections.Immutable;
using LogBroker.Protocol;

namespace LogBroker.Metadata;

/// <summary>All topics as of one metadata record. Immutable, thread-safe.</summary>
public sealed class TopicCatalog
{
    private readonly FrozenDictionary<string, TopicInfo> _byName;
    private readonly FrozenDictionary<TopicId, TopicInfo> _byId;
    private readonly string[] _names;

    /// <summary>Builds a catalogue of these topics.</summary>
    public TopicCatalog(IEnumerable<TopicInfo> topics)
    {
        Topics = [.. topics.OrderBy(t => t.Name, StringComparer.Ordinal)];
        _names = [.. Topics.Select(t => t.Name)];
        _byName = Topics.ToFrozenDictionary(t => t.Name, StringComparer.Ordinal);
        _byId = Topics.ToFrozenDictionary(t => t.Id);
    }

    /// <summary>No topics.</summary>
    public static TopicCatalog Empty { get; } = new([]);

    /// <summary>All topics in order of name.</summary>
    public IReadOnlyList<TopicInfo> Topics { get; }

    /// <summary>The topic of this name, or null.</summary>
    public TopicInfo? Find(string name) => _byName.GetValueOrDefault(name);

    /// <summary>The topic of this id, or null.</summary>
    public TopicInfo? Find(TopicId id) => _byId.GetValueOrDefault(id);

    /// <summary>The topics whose names begin with a prefix, in order of name.</summary>
    public IEnumerable<TopicInfo> StartingWith(string prefix)
    {
        int found = Array.BinarySearch(_names, prefix, StringComparer.Ordinal);
        return Topics.Skip(found < 0 ? ~found : found).TakeWhile(topic => topic.Name.StartsWith(prefix, StringComparison.Ordinal));
    }
}
