using System.Globalization;
using LogBroker.Metadata;
using LogBroker.Protocol;

namespace LogBroker.Server.Kafka;

/// <summary>
/// The broker keys with which Kafka's tools throttle reassignments. All map to one cluster-wide throttle: setting or deleting any of them,
/// on any node, changes it. Pure.
/// </summary>
internal static class ThrottleKeys
{
    /// <summary>Throttles moves between the data directories of a node. There are no such moves, so any limit holds.</summary>
    private const string LogDirThrottleKey = "replica.alter.log.dirs.io.max.bytes.per.second";

    /// <summary>The throttle keys, in order of name.</summary>
    public static IReadOnlyList<string> All { get; } = ["follower.replication.throttled.rate", "leader.replication.throttled.rate"];

    /// <summary>The throttle that the changes request: the lower rate, 0 for no limit, null if they do not affect it.</summary>
    /// <param name="changes">The keys, each with its new value or with null when it is deleted.</param>
    public static Result<long?> Read(IEnumerable<(string Key, string? Value)> changes)
    {
        long? rate = null;
        foreach ((string key, string? value) in changes)
        {
            long bytes = long.MaxValue;
            if (!All.Contains(key))
            {
                // Deleting a key that cannot be set is a no-op.
                if (value is null || key == LogDirThrottleKey)
                {
                    continue;
                }

                if (KafkaDefaults.Find(key) is not null)
                {
                    return new BrokerError(
                        ErrorCode.InvalidArgument, $"{key} is the same on all nodes; change it for the default broker (--entity-default)");
                }

                if (KafkaDefaults.InMilliseconds(key) is { } inMs)
                {
                    return new BrokerError(
                        ErrorCode.InvalidArgument, $"{key} cannot be changed; set {inMs} for the default broker (--entity-default)");
                }

                return new BrokerError(
                    ErrorCode.InvalidArgument,
                    $"{ShownValue.Of(key)} of a node cannot be changed by a Kafka request. docs/reference/configuration.md lists a node's "
                    + "options, which apply at its next start; `logbrokerd reload` applies a new log level at once");
            }

            if (value is not null && !(long.TryParse(value, NumberStyles.Integer, CultureInfo.InvariantCulture, out bytes) && bytes > 0))
            {
                return new BrokerError(
                    ErrorCode.InvalidConfig, $"{key}: {ShownValue.Of(value)} is not a positive byte count; delete the key for no limit");
            }

            rate = Math.Min(rate ?? bytes, bytes);
        }

        return rate == long.MaxValue ? (long?)0 : rate;
    }

    /// <summary>The config entries that report a throttle; empty if there is none.</summary>
    public static IEnumerable<KafkaConfigEntry> EntriesOf(long bytesPerSecond) => bytesPerSecond == 0 ? [] : All.Select(key =>
        new KafkaConfigEntry(
            key,
            TopicConfigType.Int64,
            "Bytes per second that each node copies for moves. It is one value for both keys and all nodes.",
            IsReadOnly: false,
            [new KafkaConfigSynonym(key, bytesPerSecond.ToString(CultureInfo.InvariantCulture), KafkaConfigSource.DynamicBroker)]));
}
