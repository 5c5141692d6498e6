using LogBroker.Client;
using LogBroker.Mirror.Source;
using LogBroker.Protocol;

namespace LogBroker.Mirror.Topics;

/// <summary>Decides which of a topic's settings are copied. Pure.</summary>
internal static class TopicSettings
{
    /// <summary>Marks a <c>retention.ms</c> that was the source's default, so that it still waits for queues.</summary>
    public const string InheritedKey = "retention.ms.inherited";

    /// <summary>As many ids as fit into the value of <c>mirror.origins</c>.</summary>
    private const int OriginsMax = 30;

    private const string RetentionKey = "retention.ms";
    private const string DifferenceKey = "message.timestamp.difference.max.ms";
    private const string AfterKey = "message.timestamp.after.max.ms";
    private const string BeforeKey = "message.timestamp.before.max.ms";
    private const string NoLimit = "9223372036854775807";

    /// <summary>Settings that refer to the source's own brokers, message formats or remote storage.</summary>
    private static readonly string[] NeverCopied =
    [
        MirrorsAdmin.SourceKey, "leader.replication.throttled.replicas", "follower.replication.throttled.replicas",
        "message.format.version", "message.downconversion.enable", ArchiveAdmin.EnableKey, "remote.log.copy.disable",
        "remote.log.delete.on.disable", "local.retention.ms", "local.retention.bytes", InheritedKey, MirrorsAdmin.PromotedFromKey,
    ];

    /// <summary>
    /// Adds a LogBroker's topic id to its <c>mirror.origins</c>, because its dead letters and the progress of its redrives name that id.
    /// </summary>
    public static IReadOnlyList<SourceSetting> WithOrigin(IReadOnlyList<SourceSetting> settings, TopicPair pair)
    {
        if (!IsOfLogBroker(settings))
        {
            return settings;
        }

        string earlier = settings.FirstOrDefault(s => s.Name == MirrorsAdmin.OriginsKey).Value ?? "";
        IEnumerable<string> ids = $"{pair.Source.Id:N},{earlier}".Split(',', StringSplitOptions.RemoveEmptyEntries).Distinct();
        var origins = new SourceSetting(MirrorsAdmin.OriginsKey, string.Join(',', ids.Take(OriginsMax)), SettingSource.Topic);
        return [.. settings.Where(s => s.Name != MirrorsAdmin.OriginsKey), origins];
    }

    /// <summary>
    /// Replaces the one limit on timestamps of Kafka before 4.0 with the two newer keys. Kafka 3.6 to 3.9 has all three, and applies the
    /// old one wherever a newer one sets no limit.
    /// </summary>
    public static IReadOnlyList<SourceSetting> WithNewerKeys(IReadOnlyList<SourceSetting> settings)
    {
        SourceSetting difference = settings.FirstOrDefault(s => s.Name == DifferenceKey);
        if (difference.Value is null)
        {
            return settings;
        }

        SourceSetting Effective(string key) =>
            settings.FirstOrDefault(s => s.Name == key) is { Value: not (null or NoLimit) } own ? own : difference with { Name = key };
        return [.. settings.Where(s => s.Name is not (DifferenceKey or AfterKey or BeforeKey)), Effective(AfterKey), Effective(BeforeKey)];
    }

    /// <summary>Returns what must be set so that the target's topic behaves like the source's.</summary>
    public static Dictionary<string, string> ChangesOf(IReadOnlyList<SourceSetting> source, TopicDescription target)
    {
        var current = target.Config.ToDictionary(c => c.Key);

        // The target lists some keys only when they are set. Their defaults are Kafka's.
        bool NeedsChange(SourceSetting setting) => current.TryGetValue(setting.Name, out TopicConfigEntry? entry)
            ? entry.Value != setting.Value || (setting.Source == SettingSource.Topic && entry.Origin != ConfigOrigin.Topic)
            : setting.Source != SettingSource.Default;
        Dictionary<string, string> changes = source.Where(s => s.Value is not null && !NeverCopied.Contains(s.Name) && NeedsChange(s))
            .ToDictionary(s => s.Name, s => s.Value!);

        // A change of retention.ms removes the target's mark.
        bool setsRetention = changes.ContainsKey(RetentionKey);
        bool isMarked = !setsRetention && current.GetValueOrDefault(InheritedKey)?.Value == "true";
        bool needsMark = HasDefaultRetention(source)
            && (setsRetention || current.GetValueOrDefault(RetentionKey)?.Origin == ConfigOrigin.Topic);
        if (needsMark != isMarked)
        {
            changes[InheritedKey] = needsMark ? "true" : "false";
        }

        return changes;
    }

    public static bool IsOfLogBroker(IEnumerable<SourceSetting> settings) => settings.Any(s => s.Name == MirrorsAdmin.SourceKey);

    /// <summary>Explains the settings that make the target refuse records whose schemas it lacks.</summary>
    public static IEnumerable<string> WarningsWithoutSchemas(string topic, IEnumerable<SourceSetting> settings) =>
        from setting in settings
        where setting.Name is "confluent.key.schema.validation" or "confluent.value.schema.validation" or "schema.content.validation"
        where string.Equals(setting.Value, "true", StringComparison.OrdinalIgnoreCase)
        select $"it has {setting.Name}=true, but no schemas are copied, so the target will refuse its producers. Import the schemas, "
            + $"or run this after the promotion: logbroker topic alter {topic} --set {setting.Name}=false";

    /// <summary>Explains a setting that the target accepts but does not fully apply; otherwise null.</summary>
    public static string? WarningOf(SourceSetting setting) => setting switch
    {
        { Name: "unclean.leader.election.enable", Value: "true" } =>
            "unclean.leader.election.enable=true has no effect: only a replica with every acknowledged record is elected",
        { Name: ArchiveAdmin.EnableKey, Value: "true" } =>
            $"the setting {ArchiveAdmin.EnableKey} is not copied, so all records stay on the target's disks unless you set it there",
        { Name: "max.message.bytes" } when long.TryParse(setting.Value, out long bytes) && bytes > Limits.BatchBytesMax =>
            $"max.message.bytes is {bytes}, but a batch above {Limits.BatchBytesMax} bytes stops its partition",
        _ => null,
    };

    private static bool HasDefaultRetention(IReadOnlyList<SourceSetting> source) => IsOfLogBroker(source)
        && source.Any(s => s is { Name: RetentionKey, Source: not SettingSource.Topic } or { Name: InheritedKey, Value: "true" });
}
