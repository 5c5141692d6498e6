using System.Collections.Immutable;
using System.Globalization;
using LogBroker.Protocol;
using LogBroker.Storage;

namespace LogBroker.Metadata;

/// <summary>
/// Kafka topic configs that have no effect here. Kafka's tools, Streams and Connect set them, and rejecting one would fail the topic's
/// creation. So they are validated as in Kafka, stored and shown; a value that implies a guarantee this broker lacks is rejected. Pure.
/// </summary>
internal static class NoEffectTopicKeys
{
    private const string FlushCountKey = "flush.messages";
    private const string FlushTimeKey = "flush.ms";

    public static IReadOnlyList<TopicConfigKey> All { get; } =
    [
        Number("file.delete.delay.ms", "Files are deleted once they have no readers.", 60_000, 0, long.MaxValue, TopicConfigType.Int64),
        Number(FlushCountKey, "With durability=fsync, records are on disk before they are acknowledged, whatever is set here.",
            long.MaxValue, 1, long.MaxValue, TopicConfigType.Int64),
        Number(FlushTimeKey, "With durability=fsync, records are on disk before they are acknowledged, whatever is set here.",
            long.MaxValue, 0, long.MaxValue, TopicConfigType.Int64),
        Throttled("follower.replication.throttled.replicas"),
        Throttled("leader.replication.throttled.replicas"),
        Flag("preallocate", "Segment files grow as they are written."),
        Number("segment.index.bytes", "Indexes grow with their segment.", 10 * 1024 * 1024, 4, int.MaxValue, TopicConfigType.Int32),
        Number("segment.jitter.ms", "Segments are rolled by segment.ms alone.", 0, 0, long.MaxValue, TopicConfigType.Int64),
        Flag("unclean.leader.election.enable", "Only a replica that has every acknowledged record is elected, whatever is set here."),
    ];

    /// <summary>The key and error message of a guarantee that the configuration cannot provide, or null.</summary>
    public static (string Key, string Message)? FindViolation(TopicConfig config)
    {
        if (config.Durability == TopicDurability.Fsync)
        {
            return null;
        }

        string? key = Array.Find([FlushCountKey, FlushTimeKey], config.VerbatimSettings.ContainsKey);
        return key is null
            ? null
            : (key, $"{key}: with durability=memory records are not synced; durability=fsync syncs them before they are acknowledged");
    }

    private static TopicConfigKey Number(
        string key, string documentation, long defaultValue, long min, long max, TopicConfigType type) => Kept(
        key,
        documentation,
        defaultValue.ToString(CultureInfo.InvariantCulture),
        type,
        text =>
        {
            string range = max == long.MaxValue ? $"a number of at least {min}" : $"a number from {min} to {max}";
            return long.TryParse(text, NumberStyles.AllowLeadingSign, CultureInfo.InvariantCulture, out long value)
                && value >= min && value <= max
                    ? value.ToString(CultureInfo.InvariantCulture)
                    : Refused(key, text, $"is not {range}");
        });

    private static TopicConfigKey Flag(string key, string documentation) => Kept(
        key,
        documentation,
        "false",
        TopicConfigType.Flag,
        text => bool.TryParse(text, out bool value) ? Text(value) : Refused(key, text, "is neither true nor false"));

    /// <summary>Reassignment tools set these lists, and clear them afterwards.</summary>
    private static TopicConfigKey Throttled(string key) => Kept(
        key,
        "Replicas are not throttled.",
        "",
        TopicConfigType.List,
        text => text is "*" || text.Split(',', StringSplitOptions.TrimEntries | StringSplitOptions.RemoveEmptyEntries).All(IsReplica)
            ? text
            : Refused(key, text, "is neither * nor a list such as 0:1,0:2, of partition and node"));

    private static bool IsReplica(string text)
    {
        string[] parts = text.Split(':');
        return parts.Length == 2
            && parts.All(p => long.TryParse(p.Trim(), NumberStyles.None, CultureInfo.InvariantCulture, out _));
    }

    private static string Text(bool value) => value ? "true" : "false";

    private static BrokerError Refused(string key, string text, string why) =>
        new(ErrorCode.InvalidConfig, $"{key}: {ShownValue.Of(text)} {why}");

    private static TopicConfigKey Kept(
        string key, string documentation, string defaultValue, TopicConfigType type, Func<string, Result<string>> read) => new(
        key,
        documentation + " Kept for Kafka's tools.",
        (config, text) =>
        {
            Result<string> value = read(text.Trim());
            if (!value.IsOk)
            {
                return value.Error;
            }

            ImmutableSortedDictionary<string, string> kept = value.Value == defaultValue
                ? config.VerbatimSettings.Remove(key)
                : config.VerbatimSettings.SetItem(key, value.Value);
            return config with { VerbatimSettings = kept };
        },
        config => config.VerbatimSettings.GetValueOrDefault(key, defaultValue))
        {
            Type = type,
            IsListedOnlyWhenSet = true,
        };
}
