using System.Globalization;
using LogBroker.Protocol;
using LogBroker.Storage;

namespace LogBroker.Metadata;

/// <summary>One of the cluster's defaults.</summary>
/// <param name="Name">The topic key, or else a name in the style of Kafka's broker keys.</param>
/// <param name="Type">The type of its values.</param>
/// <param name="Documentation">What it does.</param>
/// <param name="Apply">Parses a value and applies it, or returns an error.</param>
/// <param name="Show">Formats a value as text that <paramref name="Apply"/> accepts.</param>
public sealed record DefaultKey(
    string Name,
    TopicConfigType Type,
    string Documentation,
    Func<DefaultValues, string, Result<DefaultValues>> Apply,
    Func<DefaultValues, string> Show)
{
    /// <summary>Its built-in value.</summary>
    public string BuiltIn { get; } = Show(new DefaultValues());

    /// <summary>The key of topics that it is the default of; null if existing topics do not depend on it.</summary>
    public TopicConfigKey? TopicKey { get; init; }
}

/// <summary>The keys of the cluster's defaults. Pure.</summary>
public static class DefaultKeys
{
    /// <summary>The key of <see cref="DefaultValues.Partitions"/>.</summary>
    public const string Partitions = "num.partitions";

    /// <summary>The key of <see cref="DefaultValues.OffsetsRetentionMs"/>.</summary>
    public const string OffsetsRetention = "offsets.retention.ms";

    /// <summary>The key of <see cref="DefaultValues.TransactionalIdExpiryMs"/>.</summary>
    public const string TransactionalIdExpiry = "transactional.id.expiration.ms";

    /// <summary>The key of <see cref="DefaultValues.ArchivesNewTopics"/>.</summary>
    public const string ArchivesNewTopics = ArchiveTopicKeys.Enable;

    /// <summary>The key of <see cref="DefaultValues.ReplaceAfterMs"/>.</summary>
    public const string ReplaceAfter = "node.replace.after.ms";

    /// <summary>The least value of <see cref="ReplaceAfter"/>, apart from -1.</summary>
    public const long ReplaceAfterMsMin = 1_000;

    private const long ExpiryMsMin = 60_000;
    private const long ExpiryMsMax = long.MaxValue / 2;

    /// <summary>The keys that only a topic itself can have.</summary>
    private static readonly string[] OfTopicsOnly =
    [
        TopicConfigKeys.MirrorSource, TopicConfigKeys.MirrorOrigins, TopicConfigKeys.RetentionQueues, "search.index",
        TopicConfigKeys.MisplacedKeys, TopicConfigKeys.InheritedRetention, TopicConfigKeys.DeadLetters, TopicConfigKeys.PromotedFrom,
        ArchiveTopicKeys.Enable, ArchiveTopicKeys.DeleteOnDisable, "remote.log.copy.disable",
        "follower.replication.throttled.replicas", "leader.replication.throttled.replicas",
        .. SchemaTopicKeys.All.Select(key => key.Key),
    ];

    /// <summary>All keys in order of name.</summary>
    public static IReadOnlyList<DefaultKey> All { get; } =
        [.. TopicConfigKeys.All.ExceptBy(OfTopicsOnly, key => key.Key).Select(OfTopics).Concat(Others())
            .OrderBy(key => key.Name, StringComparer.Ordinal)];

    private static readonly Dictionary<string, DefaultKey> ByName = All.ToDictionary(key => key.Name);

    /// <summary>The key of this name, or null.</summary>
    public static DefaultKey? Find(string name) => ByName.GetValueOrDefault(name);

    /// <summary>The default that existing topics have for a key, or null.</summary>
    public static DefaultKey? Of(TopicConfigKey key) => Find(key.Key) is { TopicKey: not null } known ? known : null;

    /// <summary>The error message for a name that is no key.</summary>
    public static string UnknownKey(string name)
    {
        if (OfTopicsOnly.Contains(name))
        {
            return $"{name} has no default; set it on each topic";
        }

        string? nearest = NearestName.Of(name, All.Select(key => key.Name));
        return $"unknown key {ShownValue.Of(name)}; "
            + (nearest is null ? "`logbroker cluster config show` lists them" : $"did you mean {nearest}?");
    }

    private static DefaultKey OfTopics(TopicConfigKey key) => new(
        key.Key,
        key.Type,
        key.Documentation,
        (values, text) =>
        {
            Result<TopicConfig> applied = key.Apply(values.Topic, text);
            return applied.IsOk ? values with { Topic = applied.Value } : applied.Error;
        },
        values => key.Show(values.Topic))
    {
        TopicKey = key,
    };

    private static DefaultKey[] Others() =>
    [
        new(Partitions, TopicConfigType.Int32, "The partition count of a new topic that specifies none.",
            (values, text) => int.TryParse(text, CultureInfo.InvariantCulture, out int count)
                && count is >= 1 and <= Limits.PartitionsPerTopicMax
                ? values with { Partitions = count }
                : Invalid(Partitions, text, $"a number from 1 to {Limits.PartitionsPerTopicMax}"),
            values => values.Partitions.ToString(CultureInfo.InvariantCulture)),
        new(ArchivesNewTopics, TopicConfigType.Flag,
            "true: a new topic gets remote.storage.enable=true, unless it is compacted, internal or has durability=memory.",
            (values, text) => bool.TryParse(text, out bool isOn)
                ? values with { ArchivesNewTopics = isOn }
                : Invalid(ArchivesNewTopics, text, "true or false"),
            values => values.ArchivesNewTopics ? "true" : "false"),
        Expiry(OffsetsRetention, "How long committed offsets are kept after their group lost its last member; -1 keeps them forever.",
            values => values.OffsetsRetentionMs, (values, ms) => values with { OffsetsRetentionMs = ms }, allowsUnbounded: true),
        Expiry(TransactionalIdExpiry, "How long a transactional id without transactions is kept.",
            values => values.TransactionalIdExpiryMs, (values, ms) => values with { TransactionalIdExpiryMs = ms }),
        Expiry(ReplaceAfter, "How long a node may be unreachable before its replicas are moved to other nodes; -1 never moves them.",
            values => values.ReplaceAfterMs, (values, ms) => values with { ReplaceAfterMs = ms }, allowsUnbounded: true, ReplaceAfterMsMin),
    ];

    private static DefaultKey Expiry(
        string name, string documentation, Func<DefaultValues, long> get, Func<DefaultValues, long, DefaultValues> set,
        bool allowsUnbounded = false, long msMin = ExpiryMsMin) => new(
        name,
        TopicConfigType.Int64,
        documentation,
        (values, text) => text.Trim() switch
        {
            "-1" when allowsUnbounded => set(values, -1),
            _ when HumanUnits.TryParseMilliseconds(text, out long ms) && ms >= msMin && ms <= ExpiryMsMax => set(values, ms),
            _ => Invalid(name, text, $"a time from {msMin} to {ExpiryMsMax} ms, such as 30d{(allowsUnbounded ? ", or -1" : "")}"),
        },
        values => get(values).ToString(CultureInfo.InvariantCulture));

    private static BrokerError Invalid(string name, string text, string expected) =>
        new(ErrorCode.InvalidConfig, $"{name}: {ShownValue.Of(text)} is not {expected}");
}
