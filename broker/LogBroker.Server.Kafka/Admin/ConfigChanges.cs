using LogBroker.Cluster;
using LogBroker.Kafka;
using LogBroker.Metadata;
using LogBroker.Protocol;
using LogBroker.Queues;
using LogBroker.Replication;
using LogBroker.Server.Security;

namespace LogBroker.Server.Kafka;

/// <summary>Implements AlterConfigs and IncrementalAlterConfigs. Topics, groups, defaults and the throttle of moves can change.</summary>
internal sealed class ConfigChanges(IBroker broker, ConsumerGroupConfigs consumerGroups, KafkaApi api)
{
    /// <summary>Changes one resource that is not a group.</summary>
    /// <param name="caller">The caller.</param>
    /// <param name="resource">The resource type.</param>
    /// <param name="name">Its name.</param>
    /// <param name="brokerKeys">For any resource but a topic: its keys, each with its new value, or null to reset it.</param>
    /// <param name="validateOnly">True when nothing is to change.</param>
    /// <param name="plan">Computes the change from the topic's current state.</param>
    /// <param name="cancellation">Cancels the wait.</param>
    public async ValueTask<AdminError> ApplyAsync(
        Caller caller,
        sbyte resource,
        string name,
        IEnumerable<(string Key, string? Value)> brokerKeys,
        bool validateOnly,
        Func<TopicInfo, Result<AlterTopicCommand>> plan,
        CancellationToken cancellation)
    {
        if (KafkaPermissions.Of(api).CheckConfig(caller, resource, name) is { } denied)
        {
            return AdminErrors.Of(denied);
        }

        switch ((KafkaResource)resource)
        {
            case KafkaResource.Topic:
                break;
            case KafkaResource.Broker:
                return await ApplyToBrokerAsync(caller, isDefault: name.Length == 0, [.. brokerKeys], validateOnly, cancellation);
            case KafkaResource.ClientMetrics or KafkaResource.BrokerLogger when brokerKeys.All(c => c.Value is null):
                return AdminError.None; // they have no keys, so there is nothing to delete
            default:
                return AdminErrors.Create(
                    KafkaError.InvalidRequest,
                    $"resources of type {resource} have no configuration that can change: 2 is a topic, 32 a group");
        }

        if (broker.Topics.Find(name) is not { } topic)
        {
            return AdminErrors.Create(KafkaError.UnknownTopicOrPartition, $"topic {ShownValue.Of(name)} does not exist");
        }

        Result<AlterTopicCommand> command = plan(topic);
        var changes = new AuditedChanges(broker, caller, cancellation);
        return AdminErrors.Of(command.IsOk ? (await changes.AlterTopic(command.Value)).Error : command.Error);
    }

    /// <summary>Changes the settings of a group; see <see cref="ShareGroupConfigs.Plan"/>.</summary>
    public async ValueTask<AdminError> ApplyToGroupAsync(
        Caller caller, string group, IEnumerable<(string Key, Result<string?> Value)> changes, bool validateOnly, CancellationToken token)
    {
        if ((KafkaPermissions.Of(api).CheckGroup(caller, group) ?? broker.NotReady) is { } refused)
        {
            return AdminErrors.Of(refused);
        }

        if (ShareGroupConfigs.CheckName(group) is { IsError: true } badName)
        {
            return badName;
        }

        QueueInfo? stored = broker.Queues.Find(group);
        var settings = ShareGroupConfigs.Plan(stored, changes, replacesAll: api == KafkaApi.AlterConfigs);
        if (!settings.IsOk || settings.Value.Count == 0)
        {
            return AdminErrors.Of(settings.Error);
        }

        if (consumerGroups.Check(stored, settings.Value) is { } invalid)
        {
            return AdminErrors.Of(invalid);
        }

        var change = new QueueChange(group, QueueChangeMode.Configure) { Settings = settings.Value, ValidateOnly = validateOnly };
        BrokerError? error = (await new AuditedChanges(broker, caller, token).ChangeQueue(change)).Error;
        return error?.Code == ErrorCode.UnsupportedVersion
            ? AdminErrors.Create(KafkaError.UnsupportedVersion, error.Message)
            : AdminErrors.Of(error);
    }

    private async ValueTask<AdminError> ApplyToBrokerAsync(
        Caller caller, bool isDefault, (string Key, string? Value)[] keys, bool validateOnly, CancellationToken cancellation)
    {
        Result<long?> rate = ThrottleKeys.Read(keys.Where(change => !isDefault || KafkaDefaults.Find(change.Key) is null));
        Result<DefaultsChange> defaults = rate.Error ?? KafkaDefaults.ChangeOf(isDefault ? keys : [], validateOnly);
        BrokerError? error = defaults.Error;
        if (error is null && defaults.Value.Set.Count + defaults.Value.Unset.Count > 0)
        {
            error = (await new AuditedChanges(broker, caller, cancellation).ChangeDefaults(defaults.Value)).Error;
            if (error?.Code is ErrorCode.InvalidConfig or ErrorCode.UnsupportedVersion)
            {
                return AdminErrors.Create(KafkaError.InvalidRequest, KafkaDefaults.MessageOf(error)); // as Kafka does for a broker key
            }
        }

        // Tools set and clear the throttle for each node in turn, even when no throttle is set.
        if (error is null && rate.Value is { } bytes && !validateOnly && !IsCurrentRate(bytes))
        {
            error = await new AuditedMoves(broker.Moves, caller, cancellation).Throttle(bytes);
        }

        return AdminErrors.Of(error);
    }

    private bool IsCurrentRate(long bytesPerSecond) => broker.Controller == broker.NodeId && broker.Moves.BytesPerSecond == bytesPerSecond;
}
