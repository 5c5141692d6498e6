using System.Globalization;
using System.Text;
using System.Xml;
using LogBroker.Protocol;

namespace LogBroker.Queues;

/// <summary>A queue setting.</summary>
/// <param name="Name">Its key.</param>
/// <param name="Default">Its default value.</param>
/// <param name="Type">The type of its value: string, boolean, or a 32-bit or 64-bit integer.</param>
/// <param name="Allowed">The allowed values, in words.</param>
/// <param name="Apply">Returns the changed settings, or null if the value is not allowed.</param>
public sealed record QueueConfigKey(
    string Name, string Default, TypeCode Type, string Allowed, Func<QueueConfig, string, QueueConfig?> Apply);

/// <summary>The keys of queue settings. Those that do not start with "queue." are Kafka's group settings. Pure.</summary>
public static class QueueConfigKeys
{
    /// <summary>The key of the dead-letter topic. Setting it needs more permissions than the others.</summary>
    public const string DeadLetterTopic = "errors.deadletterqueue.topic.name";

    /// <summary>The key of the filter.</summary>
    public const string Filter = "queue.filter";

    /// <summary>A mirror stores a queue's settings as lines, in the 4,096 bytes of an offset's metadata.</summary>
    private const int FilterBytesMax = 2_048;

    private const string DurationPrefix = "by_duration:";
    private const long BackoffMsMax = 365L * 24 * 3600 * 1000;
    private const long TtlMsMax = 100 * BackoffMsMax;
    private const int IdCharsMax = 64;

    /// <summary>All keys.</summary>
    public static IReadOnlyList<QueueConfigKey> All { get; } =
    [
        new("share.auto.offset.reset", "latest", TypeCode.String, "earliest, latest, or a duration such as by_duration:PT1H", StartAt),
        Choice("share.isolation.level", ["read_uncommitted", "read_committed"], (c, i) => c with { ReadsCommitted = i == 1 }),
        Number("share.record.lock.duration.ms", 30_000, 1_000, 12 * 3_600_000, (c, n) => c with { LockMs = (int)n }),
        Number("share.delivery.count.limit", 5, -1, short.MaxValue, (c, n) => n == 0 ? null : c with { AttemptsMax = (int)n })
            with { Allowed = "1 to 32767, or -1 for no limit" },
        Number("share.partition.max.record.locks", 2_000, 1, 100_000, (c, n) => c with { LocksMax = (int)n }),
        Flag("share.renew.acknowledge.enable", true, (c, on) => c with { AllowsRenewal = on }),
        Number("share.session.timeout.ms", 45_000, 6_000, 1_800_000, (c, n) => c with { SessionTimeoutMs = (int)n }),
        Number("share.heartbeat.interval.ms", 5_000, 100, 600_000, (c, n) => c with { HeartbeatIntervalMs = (int)n }),
        new(DeadLetterTopic, "", TypeCode.String, "the name of a topic that is not internal, or an empty value", DeadLetterTo),
        Flag("errors.deadletterqueue.copy.record.enable", false, (c, on) => c with { CopiesDeadRecords = on }),
        Choice("queue.order", ["none", "key", "partition"], (c, i) => c with { Order = (QueueOrder)i }),
        Flag("queue.schedule", false, (c, on) => c with { Schedules = on }),
        Flag(NewQueueSettings.ExpiryKey, false, (c, on) => c with { ObeysExpiry = on }),
        Number(NewQueueSettings.TtlKey, -1, -1, TtlMsMax, (c, n) => n == 0 ? null : c with { TtlMs = n > 0 ? n : null })
            with { Allowed = $"1 to {TtlMsMax}, or -1 for no limit" },
        new(Filter, "", TypeCode.String, $"a query on one line, of at most {FilterBytesMax} bytes, or an empty value", FilterBy),
        Number("queue.backoff.ms", 0, 0, BackoffMsMax, (c, n) => c with { BackoffMs = n }),
        Number("queue.backoff.max.ms", 0, 0, BackoffMsMax, (c, n) => c with { BackoffMsMax = n }),
        new(NewQueueSettings.IdKey, "", TypeCode.String, $"up to {IdCharsMax} letters and digits", WithId),
    ];

    /// <summary>The key with this name, or null.</summary>
    public static QueueConfigKey? Find(string name) => All.FirstOrDefault(key => key.Name == name);

    /// <summary>Applies overrides to the defaults, or returns InvalidConfig for the first that is wrong.</summary>
    public static Result<QueueConfig> Resolve(IReadOnlyDictionary<string, string> overrides)
    {
        QueueConfig config = QueueConfig.Default;
        foreach ((string name, string value) in overrides)
        {
            if (Find(name) is not { } key)
            {
                return Unknown(name);
            }

            if (name == Filter && SubscriptionFilter.Parse(value).Error is { } syntax)
            {
                return Invalid($"queue setting {name}: {syntax.Message}");
            }

            if ((name != Filter && value.Length > Limits.TopicNameCharsMax) || key.Apply(config, value) is not { } applied)
            {
                return Invalid($"queue setting {name} is {ShownValue.Of(value)}; allowed: {key.Allowed}");
            }

            config = applied;
        }

        return config.HeartbeatIntervalMs < config.SessionTimeoutMs ? config : Invalid(
            $"queue setting share.heartbeat.interval.ms is {config.HeartbeatIntervalMs}; "
            + $"it must be below share.session.timeout.ms, which is {config.SessionTimeoutMs}");
    }

    internal static BrokerError Unknown(string name) => Invalid(
        $"there is no queue setting {ShownValue.Of(name)}; "
        + (NearestName.Of(name, All.Select(key => key.Name)) is { } nearest
            ? $"did you mean {nearest}?"
            : $"the settings are {string.Join(", ", All.Select(key => key.Name))}"));

    private static BrokerError Invalid(string message) => new(ErrorCode.InvalidConfig, message);

    private static QueueConfigKey Number(string name, long byDefault, long min, long max, Func<QueueConfig, long, QueueConfig?> set) => new(
        name, byDefault.ToString(CultureInfo.InvariantCulture), max > int.MaxValue ? TypeCode.Int64 : TypeCode.Int32, $"{min} to {max}",
        (config, text) => long.TryParse(text, CultureInfo.InvariantCulture, out long n) && n >= min && n <= max ? set(config, n) : null);

    private static QueueConfigKey Flag(string name, bool byDefault, Func<QueueConfig, bool, QueueConfig> set) => new(
        name, byDefault ? "true" : "false", TypeCode.Boolean, "true, false",
        (config, text) => bool.TryParse(text, out bool on) ? set(config, on) : null);

    private static QueueConfigKey Choice(string name, string[] choices, Func<QueueConfig, int, QueueConfig> set) => new(
        name, choices[0], TypeCode.String, string.Join(", ", choices),
        (config, text) =>
        {
            int index = Array.IndexOf(choices, text.Trim().ToLowerInvariant());
            return index >= 0 ? set(config, index) : null;
        });

    private static QueueConfig? DeadLetterTo(QueueConfig config, string topic) =>
        topic.Length == 0 || (TopicName.Check(topic) is null && !TopicName.IsInternal(topic))
            ? config with { DeadLetterTopic = topic }
            : null;

    private static QueueConfig? WithId(QueueConfig config, string id) =>
        id.Length <= IdCharsMax && id.All(char.IsAsciiLetterOrDigit) ? config with { Id = id } : null;

    private static QueueConfig? FilterBy(QueueConfig config, string text) =>
        Encoding.UTF8.GetByteCount(text) <= FilterBytesMax && !text.Contains('\n') && SubscriptionFilter.Parse(text).IsOk
            ? config with { Filter = SubscriptionFilter.Normalize(text) }
            : null;

    private static QueueConfig? StartAt(QueueConfig config, string text) => text.Trim() switch
    {
        "latest" => config with { StartsAgo = null },
        "earliest" => config with { StartsAgo = TimeSpan.MaxValue },
        var other when other.StartsWith(DurationPrefix, StringComparison.Ordinal)
            && ParseDuration(other[DurationPrefix.Length..]) is { Ticks: >= 0 } ago => config with { StartsAgo = ago },
        _ => null,
    };

    /// <summary>Parses an ISO 8601 duration.</summary>
    private static TimeSpan? ParseDuration(string text)
    {
        try
        {
            return XmlConvert.ToTimeSpan(text.ToUpperInvariant());
        }
        catch (Exception e) when (e is FormatException or OverflowException)
        {
            return null;
        }
    }
}
