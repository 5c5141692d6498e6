using LogBroker.Protocol;
using LogBroker.Storage;

namespace LogBroker.Metadata;

/// <summary>Where the value of a default comes from.</summary>
public enum DefaultSource
{
    /// <summary>It is built in.</summary>
    BuiltIn,

    /// <summary>The nodes' configuration.</summary>
    Configured,

    /// <summary>It was set while the cluster ran.</summary>
    Set,
}

/// <summary>The defaults that are in force on a node. docs/internals/defaults.md has the rules. Immutable.</summary>
public sealed class EffectiveDefaults
{
    /// <param name="stored">The metadata's defaults; null until it has any, when the node's own apply.</param>
    /// <param name="own">This node's configuration, which counts before the controller has recorded it.</param>
    public EffectiveDefaults(ClusterDefaults? stored, NodeDefaults own)
    {
        Stored = stored;
        Configured = own.Values;
        Values = own.Values;
        if (stored is not null)
        {
            Configured = DefaultKeys.All.Aggregate(own.Values, (values, key) => WithConfigured(key, values, stored, own));
            Values = DefaultKeys.All.Where(key => stored.Set.ContainsKey(key.Name))
                .Aggregate(Configured, (values, key) => With(key, values, stored.Set[key.Name]) ?? values);
        }
    }

    /// <summary>The metadata's defaults, or null.</summary>
    public ClusterDefaults? Stored { get; }

    /// <summary>The values in force.</summary>
    public DefaultValues Values { get; }

    /// <summary>The values that would be in force if none had been set while the cluster ran.</summary>
    public DefaultValues Configured { get; }

    /// <summary>The source of a key's value. A configured value that equals the built-in one counts as built in.</summary>
    public DefaultSource SourceOf(DefaultKey key)
    {
        if (Stored?.Set.ContainsKey(key.Name) == true)
        {
            return DefaultSource.Set;
        }

        return key.Show(Values) == key.BuiltIn ? DefaultSource.BuiltIn : DefaultSource.Configured;
    }

    /// <summary>True if a topic has the same configuration under both.</summary>
    public bool HasSameTopicConfig(EffectiveDefaults other) =>
        Values.Topic.IsCompactionPaused == other.Values.Topic.IsCompactionPaused
        && TopicConfigKeys.All.All(key => key.Show(Values.Topic) == key.Show(other.Values.Topic));

    /// <summary>A topic's configuration. An override that this version rejects is left out, so that the broker still starts.</summary>
    public TopicConfig ConfigOf(string topic, IReadOnlyDictionary<string, string> overrides)
    {
        // Coordinators read their records as they wrote them.
        TopicConfig config = TopicName.IsInternal(topic) ? Values.Topic with { Compression = null } : Values.Topic;
        foreach ((string key, string value) in overrides)
        {
            if (TopicConfigKeys.Find(key)?.Apply(config, value) is { IsOk: true } applied)
            {
                config = applied.Value;
            }
        }

        // The defaults may have changed to what an archived topic cannot have (A2 in docs/internals/archive.md).
        TopicCleanup cleanup = config.Cleanup & ~TopicCleanup.Compact;
        return config.IsArchived ? config with { Durability = TopicDurability.Fsync, Cleanup = cleanup } : config;
    }

    /// <summary>One sentence for each default whose configuration an operator should correct.</summary>
    public IEnumerable<string> Warnings() =>
        Stored is null ? [] : DefaultKeys.All.Where(key => !Stored.Set.ContainsKey(key.Name)).Select(WarningOf).OfType<string>();

    /// <summary>Null for a value that this version rejects.</summary>
    private static DefaultValues? With(DefaultKey key, DefaultValues values, string text)
    {
        if (key.Show(values) == text && !(values.Topic.IsCompactionPaused && key.Name == "cleanup.policy"))
        {
            return values;
        }

        Result<DefaultValues> applied = key.Apply(values, text);
        return applied.IsOk ? applied.Value : null;
    }

    private static DefaultValues WithConfigured(DefaultKey key, DefaultValues values, ClusterDefaults stored, NodeDefaults own)
    {
        bool isStored = !stored.Undecided.Contains(key.Name);
        var reports = stored.Members.Values.Append(own.Explicit);
        string?[] others = [.. reports.Select(given => given.GetValueOrDefault(key.Name) ?? (isStored ? null : key.BuiltIn))];
        DefaultValues result = isStored ? With(key, values, stored.Configured.GetValueOrDefault(key.Name, key.BuiltIn)) ?? values : values;
        if (isStored && !SafestDefault.CanLoseData(key))
        {
            return result;
        }

        foreach (string text in others.OfType<string>().Distinct())
        {
            if (With(key, values, text) is { } other)
            {
                result = SafestDefault.Of(key, result, other, isStored);
            }
        }

        return result;
    }

    private static string Quoted(string value) => value.Length > 0 ? value : "empty";

    private string? WarningOf(DefaultKey key)
    {
        ClusterDefaults stored = Stored!;
        bool isStored = !stored.Undecided.Contains(key.Name);
        string value = stored.Configured.GetValueOrDefault(key.Name, key.BuiltIn);
        if (isStored && value != key.BuiltIn && stored.IsLeftOutEverywhere(key.Name))
        {
            return $"the default {key.Name} is {Quoted(value)}, which no node has in its configuration any more: add it there, "
                + $"or return to {key.BuiltIn} with: logbroker cluster config unset {key.Name}";
        }

        string[] differing =
        [
            .. from member in stored.Members
            let given = member.Value.GetValueOrDefault(key.Name) ?? (isStored ? value : key.BuiltIn)
            where !isStored || given != value
            group member.Key by given into nodes
            select $"{Quoted(nodes.Key)} on {(nodes.Count() == 1 ? "node" : "nodes")} {string.Join(", ", nodes)}",
        ];
        if (differing.Length < (isStored ? 1 : 2))
        {
            return null;
        }

        string inCluster = isStored ? $"{Quoted(value)} in the cluster, but " : "";
        string inForce = Values.Topic.IsCompactionPaused && key.Name == "cleanup.policy"
            ? "compaction waits"
            : $"it is {Quoted(key.Show(Values))}";
        return $"the default {key.Name} is {inCluster}configured as {string.Join(" and as ", differing)}; "
            + $"{inForce} until all nodes are started with the same value";
    }
}
