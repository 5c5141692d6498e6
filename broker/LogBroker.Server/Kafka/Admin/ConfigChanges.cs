using LogBroker.Cluster;
using LogBroker.Kafka;
using LogBroker.Protocol;

namespace LogBroker.Server;

/// <summary>Changes configuration for the two APIs that do it. Only that of topics can change.</summary>
internal sealed class ConfigChanges(IBroker broker)
{
    /// <summary>Changes one resource.</summary>
    /// <param name="caller">Who asks.</param>
    /// <param name="resource">What it is.</param>
    /// <param name="name">Its name.</param>
    /// <param name="isClearing">True when values are only taken back.</param>
    /// <param name="plan">What is to be changed of the topic as it is now.</param>
    /// <param name="cancellation">Nobody waits any more.</param>
    public async ValueTask<AdminError> ApplyAsync(
        Caller caller,
        sbyte resource,
        string name,
        bool isClearing,
        Func<TopicInfo, Result<AlterTopicCommand>> plan,
        CancellationToken cancellation)
    {
        if (caller.CheckConfig(AccessOperation.AlterConfigs, resource, name) is { } denied)
        {
            return AdminErrors.Of(denied);
        }

        switch ((KafkaResource)resource)
        {
            case KafkaResource.Topic:
                break;
            case KafkaResource.Broker when isClearing:
                return AdminError.None; // nothing is set: tools clear throttles that nobody has set
            case KafkaResource.Broker:
                return AdminErrors.Because(
                    KafkaError.InvalidRequest, "the configuration of a node cannot change while it runs: start it with other flags");
            default:
                return AdminErrors.Because(
                    KafkaError.InvalidRequest, $"resources of type {resource} have no configuration that can change: 2 is a topic");
        }

        if (broker.Topics.Find(name) is not { } topic)
        {
            return AdminErrors.Because(KafkaError.UnknownTopicOrPartition, $"topic {ShownValue.Of(name)} does not exist");
        }

        Result<AlterTopicCommand> command = plan(topic);
        var changes = new AuditedChanges(broker, caller, cancellation);
        return AdminErrors.Of(command.IsOk ? (await changes.AlterTopic(command.Value)).Error : command.Error);
    }
}
