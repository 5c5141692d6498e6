using LogBroker.Cluster;
using LogBroker.Kafka;
using LogBroker.Metadata;
using LogBroker.Protocol;
using LogBroker.Replication;
using LogBroker.Server.Security;

namespace LogBroker.Server.Kafka;

/// <summary>Changes individual keys of topics and groups, and the reassignment throttle.</summary>
internal sealed class IncrementalAlterConfigsHandler(IBroker broker, ConsumerGroupConfigs consumerGroups)
    : ControllerHandler<IncrementalAlterConfigsRequest, IncrementalAlterConfigsResponse>(KafkaApi.IncrementalAlterConfigs, 0, 1, broker)
{
    private readonly ConfigChanges _changes = new(broker, consumerGroups, KafkaApi.IncrementalAlterConfigs);

    /// <summary>The operation on a key; numbers as in Kafka's protocol.</summary>
    private enum Operation : sbyte
    {
        Set = 0,
        Delete = 1,
        Append = 2,
        Subtract = 3,
    }

    protected override async ValueTask<IncrementalAlterConfigsResponse> ExecuteAsync(
        IncrementalAlterConfigsRequest request, Caller caller, BrokerError? forwardError, short version, CancellationToken cancellation)
    {
        var responses = new List<IncrementalAlterConfigsResponse.AlterConfigsResourceResponse>();
        foreach (IGrouping<(sbyte Type, string Name), IncrementalAlterConfigsRequest.AlterConfigsResource> entries in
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
                    entries.First().Configs.Select(c => (c.Name, GroupValueOf(c))),
                    request.ValidateOnly,
                    cancellation);
            }
            else
            {
                error = await AlterAsync(entries.First(), caller, request.ValidateOnly, cancellation);
            }

            responses.Add(new()
            {
                ErrorCode = error.Code,
                ErrorMessage = error.Message,
                ResourceType = entries.Key.Type,
                ResourceName = entries.Key.Name
            });
        }

        return new IncrementalAlterConfigsResponse { Responses = [.. responses] };
    }

    private ValueTask<AdminError> AlterAsync(
        IncrementalAlterConfigsRequest.AlterConfigsResource resource, Caller caller, bool validateOnly, CancellationToken cancellation) =>
        _changes.ApplyAsync(
            caller,
            resource.ResourceType,
            resource.ResourceName,
            resource.Configs.Select(c => (c.Name, (Operation)c.ConfigOperation switch
            {
                Operation.Delete => null,
                Operation.Set => c.Value ?? "",
                _ => "",
            })),
            validateOnly,
            topic => Plan(topic, resource.Configs, validateOnly),
            cancellation);

    private static Result<string?> GroupValueOf(IncrementalAlterConfigsRequest.AlterableConfig config) =>
        (Operation)config.ConfigOperation switch
        {
            Operation.Set => ShareGroupConfigs.Required(config.Name, config.Value),
            Operation.Delete => (string?)null,
            _ => new BrokerError(ErrorCode.InvalidConfig, $"{ShownValue.Of(config.Name)} is not a list: it supports only set and delete"),
        };

    private static Result<AlterTopicCommand> Plan(
        TopicInfo topic, IncrementalAlterConfigsRequest.AlterableConfig[] configs, bool validateOnly)
    {
        var set = new Dictionary<string, string>(StringComparer.Ordinal);
        var unset = new HashSet<string>(StringComparer.Ordinal);
        foreach (IncrementalAlterConfigsRequest.AlterableConfig config in configs)
        {
            string key = config.Name;
            if (set.ContainsKey(key) || unset.Contains(key))
            {
                return new BrokerError(ErrorCode.InvalidArgument, $"{ShownValue.Of(key)} is in the request twice");
            }

            var operation = (Operation)config.ConfigOperation;
            if (operation == Operation.Delete)
            {
                // Deleting a key that is not set succeeds, even if the key is unknown.
                if (topic.Overrides.ContainsKey(key))
                {
                    unset.Add(key);
                }

                continue;
            }

            if (config.Value is not { } value)
            {
                return new BrokerError(ErrorCode.InvalidArgument, $"{ShownValue.Of(key)} has no value; to reset a key, delete it");
            }

            Result<string> planned = operation switch
            {
                Operation.Set => value,
                Operation.Append or Operation.Subtract => EditList(topic, key, value, operation == Operation.Append),
                _ => new BrokerError(ErrorCode.InvalidArgument, $"operation {config.ConfigOperation} is none of 0 to 3"),
            };
            if (!planned.IsOk)
            {
                return planned.Error;
            }

            set[key] = planned.Value;
        }

        return new AlterTopicCommand(topic.Name, set, unset, validateOnly);
    }

    /// <summary>The effective list with the given items appended or subtracted.</summary>
    private static Result<string> EditList(TopicInfo topic, string key, string items, bool isAppend)
    {
        if (TopicConfigKeys.Find(key) is not { } known)
        {
            return new BrokerError(ErrorCode.InvalidConfig, TopicConfigKeys.UnknownKey(key));
        }

        if (known.Type != TopicConfigType.List)
        {
            return new BrokerError(ErrorCode.InvalidConfig, $"{key} is not a list: it supports set, but not append or subtract");
        }

        string[] current = known.Show(topic.Config).Split(',', StringSplitOptions.TrimEntries | StringSplitOptions.RemoveEmptyEntries);
        string[] given = items.Split(',', StringSplitOptions.TrimEntries | StringSplitOptions.RemoveEmptyEntries);
        return string.Join(',', isAppend ? current.Union(given, StringComparer.Ordinal) : current.Except(given, StringComparer.Ordinal));
    }
}
