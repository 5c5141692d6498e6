using LogBroker.Cluster;
using LogBroker.Coordinators;
using LogBroker.Kafka;
using LogBroker.Metadata;
using LogBroker.Protocol;
using LogBroker.Queues;
using LogBroker.Server.Security;

namespace LogBroker.Server.Kafka;

/// <summary>The configuration of groups, which is that of the queue with the group's name. It may exist without the queue.</summary>
internal static class ShareGroupConfigs
{
    /// <summary>The groups that have settings, as far as the caller may see them.</summary>
    public static IEnumerable<string> Names(IBroker broker, Caller caller) => broker.Queues.All
        .Where(queue => queue.Overrides.Count > 0).Select(queue => queue.Name)
        .Where(name => caller.MayDescribeGroup(name) || caller.May(AccessOperation.DescribeConfigs, AccessResource.Group, name));

    /// <summary>The error for a name that no group can have.</summary>
    public static AdminError CheckName(string group) =>
        GroupChecks.GroupId(group) is { } error ? AdminErrors.Create(KafkaError.InvalidRequest, error.Message) : AdminError.None;

    /// <summary>Every key with its value and source, except a dead-letter topic that the caller may not describe.</summary>
    public static IEnumerable<KafkaConfigEntry> Of(QueueInfo? queue, Caller caller)
    {
        foreach (QueueConfigKey key in caller.VisibleSettings(queue))
        {
            var byDefault = new KafkaConfigSynonym(key.Name, key.Default, KafkaConfigSource.Default);
            KafkaConfigSynonym[] values = queue?.Overrides.GetValueOrDefault(key.Name) is { } value
                ? [new(key.Name, value, KafkaConfigSource.Group), byDefault]
                : [byDefault];
            yield return new KafkaConfigEntry(key.Name, TypeOf(key), $"Allowed: {key.Allowed}.", IsReadOnly: false, values);
        }
    }

    /// <summary>Returns the settings that a request changes. Deleting a key that is not set is no error.</summary>
    /// <param name="queue">The group's current definition, or null.</param>
    /// <param name="changes">Each key with its new value, null to delete it, or the reason why the request's entry is invalid.</param>
    /// <param name="replacesAll">True to delete the keys that are not named.</param>
    public static Result<Dictionary<string, string?>> Plan(
        QueueInfo? queue, IEnumerable<(string Key, Result<string?> Value)> changes, bool replacesAll)
    {
        var settings = new Dictionary<string, string?>(StringComparer.Ordinal);
        foreach ((string key, Result<string?> value) in changes)
        {
            if (!value.IsOk || !settings.TryAdd(key, value.Value))
            {
                return value.Error ?? new BrokerError(ErrorCode.InvalidArgument, $"{ShownValue.Of(key)} is in the request twice");
            }
        }

        foreach (string key in replacesAll ? queue?.Overrides.Keys ?? [] : [])
        {
            settings.TryAdd(key, null);
        }

        return settings.Where(setting => setting.Value != queue?.Overrides.GetValueOrDefault(setting.Key)).ToDictionary();
    }

    /// <summary>The value to set, or an error if the request has none.</summary>
    public static Result<string?> Required(string key, string? value) =>
        value is null ? new BrokerError(ErrorCode.InvalidArgument, $"{ShownValue.Of(key)} has no value") : value;

    private static TopicConfigType TypeOf(QueueConfigKey key) => key.Type switch
    {
        TypeCode.Boolean => TopicConfigType.Flag,
        TypeCode.Int32 => TopicConfigType.Int32,
        TypeCode.Int64 => TopicConfigType.Int64,
        _ => TopicConfigType.Text,
    };
}
