using System.Globalization;
using LogBroker.Coordinators;
using LogBroker.Metadata;
using LogBroker.Protocol;
using LogBroker.Server.Configuration;
using static LogBroker.Coordinators.ConsumerGroupConfig;

namespace LogBroker.Server.Kafka;

/// <summary>Describes and validates a <see cref="ConsumerGroupConfig"/>, with this node's defaults and limits.</summary>
internal sealed class ConsumerGroupConfigs(EffectiveConfig config)
{
    private const int HeartbeatMsMin = 100;

    private int SessionMsDefault => (int)config.Number(ConfigTable.GroupsSessionTimeout);

    private long SessionMsMin => config.Number(ConfigTable.GroupsMinTimeout);

    private long SessionMsMax => config.Number(ConfigTable.GroupsMaxTimeout);

    private string AllowedSessions => $"{SessionMsMin} to {SessionMsMax} (Groups:MinTimeout and Groups:MaxTimeout)";

    /// <summary>Both keys, each with its value and source.</summary>
    public IEnumerable<KafkaConfigEntry> Describe(QueueInfo? stored)
    {
        ConsumerGroupConfig own = Of(stored?.Overrides);
        int sessionMs = own.SessionTimeoutMs ?? SessionMsDefault;
        int heartbeatMs = new GroupLimits().HeartbeatMsFor(sessionMs);
        yield return Entry(HeartbeatIntervalKey, AllowedHeartbeats(sessionMs), own.HeartbeatIntervalMs, heartbeatMs);
        yield return Entry(SessionTimeoutKey, AllowedSessions, own.SessionTimeoutMs, SessionMsDefault);
    }

    /// <summary>Validates the changes that are not meant for a share group; a null value deletes its key.</summary>
    public BrokerError? Check(QueueInfo? stored, IReadOnlyDictionary<string, string?> changes)
    {
        if (changes.Keys.FirstOrDefault(IsUnsupported) is { } unsupported)
        {
            return new BrokerError(
                ErrorCode.InvalidConfig,
                $"the group setting {ShownValue.Of(unsupported)} is not supported; "
                    + $"consumer groups have {SessionTimeoutKey} and {HeartbeatIntervalKey}");
        }

        if (!changes.Keys.Any(HasKey))
        {
            return null;
        }

        string? ValueOf(string key) => changes.TryGetValue(key, out string? changed) ? changed : stored?.Overrides.GetValueOrDefault(key);
        string? session = ValueOf(SessionTimeoutKey);
        int sessionMs = Parse(session) ?? SessionMsDefault;
        return CheckRange(SessionTimeoutKey, session, SessionMsMin, SessionMsMax, AllowedSessions)
            ?? CheckRange(HeartbeatIntervalKey, ValueOf(HeartbeatIntervalKey), HeartbeatMsMin, sessionMs - 1, AllowedHeartbeats(sessionMs));
    }

    private static bool IsUnsupported(string key) =>
        !HasKey(key) && (key.StartsWith("consumer.", StringComparison.Ordinal) || key.StartsWith("streams.", StringComparison.Ordinal));

    private static string AllowedHeartbeats(int sessionMs) => $"{HeartbeatMsMin} to {sessionMs - 1} (below {SessionTimeoutKey})";

    private static BrokerError? CheckRange(string key, string? text, long min, long max, string allowed) =>
        text is null || (text.Length <= Limits.TopicNameCharsMax && Parse(text) is { } ms && ms >= min && ms <= max)
            ? null
            : new BrokerError(ErrorCode.InvalidConfig, $"the group setting {key} is {ShownValue.Of(text)}; allowed: {allowed}");

    private static KafkaConfigEntry Entry(string key, string allowed, int? own, int byDefault)
    {
        KafkaConfigSynonym Value(int ms, KafkaConfigSource source) => new(key, ms.ToString(CultureInfo.InvariantCulture), source);
        KafkaConfigSynonym fallback = Value(byDefault, KafkaConfigSource.Default);
        KafkaConfigSynonym[] values = own is { } set ? [Value(set, KafkaConfigSource.Group), fallback] : [fallback];
        return new KafkaConfigEntry(key, TopicConfigType.Int32, $"Allowed: {allowed}.", IsReadOnly: false, values);
    }
}
