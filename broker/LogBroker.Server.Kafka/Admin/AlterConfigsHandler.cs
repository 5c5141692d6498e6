using LogBroker.Cluster;
using LogBroker.Kafka;
using LogBroker.Metadata;
using LogBroker.Protocol;
using LogBroker.Replication;
using LogBroker.Server.Security;

namespace LogBroker.Server.Kafka;

/// <summary>Replaces the configuration of a topic or group: omitted keys are reset. Some clients support only this API.</summary>
internal sealed class AlterConfigsHandler(IBroker broker, ConsumerGroupConfigs consumerGroups)
    : ControllerHandler<AlterConfigsRequest, AlterConfigsResponse>(KafkaApi.AlterConfigs, 0, 2, broker)
{
    private readonly ConfigChanges _changes = new(broker, consumerGroups, KafkaApi.AlterConfigs);

    protected override async ValueTask<AlterConfigsResponse> ExecuteAsync(
        AlterConfigsRequest request, Caller caller, BrokerError? forwardError, short version, CancellationToken cancellation)
    {
        var responses = new List<AlterConfigsResponse.AlterConfigsResourceResponse>();
        foreach (IGrouping<(sbyte Type, string Name), AlterConfigsRequest.AlterConfigsResource> entries in
            request.Resources.GroupBy(r => (r.ResourceType, r.ResourceName)))
        {
            AdminError error;
            if (forwardError is not null)
            {
                error = AdminErrors.Of(forwardError);
            }
            else if (entries.Skip(1).Any())
            {
                error = AdminErrors.Create(KafkaError.InvalidRequest, "a resource is in the request twice");
            }
            else if (entries.Key.Type == (sbyte)KafkaResource.Group)
            {
                error = await _changes.ApplyToGroupAsync(
                    caller,
                    entries.Key.Name,
                    entries.First().Configs.Select(c => (c.Name, ShareGroupConfigs.Required(c.Name, c.Value))),
                    request.ValidateOnly,
                    cancellation);
            }
            else
            {
                error = await _changes.ApplyAsync(
                    caller,
                    entries.Key.Type,
                    entries.Key.Name,
                    BrokerKeyChanges(entries.First().Configs),
                    request.ValidateOnly,
                    topic => Plan(topic, entries.First().Configs, request.ValidateOnly),
                    cancellation);
            }

            responses.Add(new()
            {
                ErrorCode = error.Code,
                ErrorMessage = error.Message,
                ResourceType = entries.Key.Type,
                ResourceName = entries.Key.Name
            });
        }

        return new AlterConfigsResponse { Responses = [.. responses] };
    }

    /// <summary>A throttle key that the request omits is reset. A default stays, because resetting it could delete records.</summary>
    private static IEnumerable<(string Key, string? Value)> BrokerKeyChanges(AlterConfigsRequest.AlterableConfig[] configs) =>
        ThrottleKeys.All.Select(key => (key, (string?)null)).Concat(configs.Select(c => (c.Name, (string?)(c.Value ?? ""))));

    private static Result<AlterTopicCommand> Plan(TopicInfo topic, AlterConfigsRequest.AlterableConfig[] configs, bool validateOnly)
    {
        var set = new Dictionary<string, string>(StringComparer.Ordinal);
        foreach (AlterConfigsRequest.AlterableConfig config in configs)
        {
            if (config.Value is not { } value)
            {
                return new BrokerError(
                    ErrorCode.InvalidArgument, $"{ShownValue.Of(config.Name)} has no value; to reset a key, leave it out");
            }

            if (!set.TryAdd(config.Name, value))
            {
                return new BrokerError(ErrorCode.InvalidArgument, $"{ShownValue.Of(config.Name)} is in the request twice");
            }
        }

        // A tool that does not know mirror.source must not promote a mirror topic by leaving the key out.
        string[] unset = [.. topic.Overrides.Keys.Where(k => !set.ContainsKey(k) && !TopicConfigKeys.IsState(k))];
        return new AlterTopicCommand(topic.Name, set, unset, validateOnly);
    }
}
