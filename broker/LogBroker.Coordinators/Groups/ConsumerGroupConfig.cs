using System.Globalization;

namespace LogBroker.Coordinators;

/// <summary>
/// A group's own timeouts, for members of Kafka's consumer protocol (KIP-848), which cannot choose any. They are stored with the settings
/// of the queue that has the group's name, because Kafka has one set of settings for all kinds of groups.
/// </summary>
/// <param name="SessionTimeoutMs">Null for the node's default.</param>
/// <param name="HeartbeatIntervalMs">Null to derive it from the session timeout.</param>
public readonly record struct ConsumerGroupConfig(int? SessionTimeoutMs, int? HeartbeatIntervalMs)
{
    /// <summary>The key of <see cref="SessionTimeoutMs"/>.</summary>
    public const string SessionTimeoutKey = "consumer.session.timeout.ms";

    /// <summary>The key of <see cref="HeartbeatIntervalMs"/>.</summary>
    public const string HeartbeatIntervalKey = "consumer.heartbeat.interval.ms";

    /// <summary>True for the two keys.</summary>
    public static bool HasKey(string key) => key is SessionTimeoutKey or HeartbeatIntervalKey;

    /// <summary>Reads a group's stored settings, which may be null.</summary>
    public static ConsumerGroupConfig Of(IReadOnlyDictionary<string, string>? settings) =>
        new(Parse(settings?.GetValueOrDefault(SessionTimeoutKey)), Parse(settings?.GetValueOrDefault(HeartbeatIntervalKey)));

    /// <summary>The value of a key, or null if the text is not a number.</summary>
    public static int? Parse(string? text) => int.TryParse(text, CultureInfo.InvariantCulture, out int ms) ? ms : null;
}
