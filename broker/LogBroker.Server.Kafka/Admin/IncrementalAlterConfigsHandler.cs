using LogBroker.Cluster;
using LogBroker.Kafka;
using LogBroker.Metadata;
using LogBroker.Protocol;
using LogBroker.Replication;
using LogBroker.Server.Security;
using LogBroker.Storage;

namespace LogBroker.Server.Kafka;

/// <summary>Changes individual keys of topics and groups, defaults, and the reassignment throttle.</summary>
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

    private async ValueTask<AdminError> AlterAsync(
        IncrementalAlterConfigsRequest.AlterConfigsResource resource, Caller caller, bool validateOnly, CancellationToken cancellation)
    {
        bool isDefault = resource is { ResourceType: (sbyte)KafkaResource.Broker, ResourceName: "" };
        (string Key, Result<string?> Value)[] keys = [.. resource.Configs.Select(c => (c.Name, BrokerValueOf(c, isDefault)))];
        if (keys.Select(key => key.Value.Error).FirstOrDefault(error => error is not null) is { } invalid)
        {
            return AdminErrors.Of(Permissions.CheckConfig(caller, resource.ResourceType, resource.ResourceName) ?? invalid);
        }

        return await _changes.ApplyAsync(
            caller,
            resource.ResourceType,
            resource.ResourceName,
            keys.Select(key => (key.Key, key.Value.Value)),
            validateOnly,
            topic => Plan(topic, resource.Configs, validateOnly),
            cancellation);
    }

    /// <summary>The new value of a broker key, or null if it is deleted.</summary>
    private Result<string?> BrokerValueOf(IncrementalAlterConfigsRequest.AlterableConfig config, bool isDefault)
    {
        var operation = (Operation)config.ConfigOperation;
        if (operation == Operation.Delete)
        {
            return (string?)null;
        }

        if (!isDefault || KafkaDefaults.Find(config.Name) is not { } key)
        {
            return operation == Operation.Set ? config.Value ?? "" : "";
        }

        Result<string> value = ValueOf(config, Broker.Defaults.Current.Values.Topic, key.Name);
        return value.IsOk ? value.Value : value.Error;
    }

    /// <summary>The value that setting, appending or subtracting gives a topic key.</summary>
    private static Result<string> ValueOf(IncrementalAlterConfigsRequest.AlterableConfig config, TopicConfig current, string key)
    {
        if (config.Value is not { } value)
        {
            return new BrokerError(ErrorCode.InvalidArgument, $"{ShownValue.Of(config.Name)} has no value; to reset a key, delete it");
        }

        var operation = (Operation)config.ConfigOperation;
        return operation switch
        {
            Operation.Set => value,
            Operation.Append or Operation.Subtract => EditList(current, key, value, operation == Operation.Append),
            _ => new BrokerError(ErrorCode.InvalidArgument, $"operation {config.ConfigOperation} is none of 0 to 3"),
        };
    }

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

            Result<string> planned = ValueOf(config, topic.Config, key);
            if (!planned.IsOk)
            {
                return planned.Error;
            }

            set[key] = planned.Value;
        }

        return new AlterTopicCommand(topic.Name, set, unset, validateOnly);
    }

    /// <summary>The effective list with the given items appended or subtracted.</summary>
    private static Result<string> EditList(TopicConfig config, string key, string items, bool isAppend)
    {
        if (TopicConfigKeys.Find(key) is not { } known)
        {
            return new BrokerError(ErrorCode.InvalidConfig, TopicConfigKeys.UnknownKey(key));
        }

        if (known.Type != TopicConfigType.List)
        {
            return new BrokerError(ErrorCode.InvalidConfig, $"{key} is not a list: it supports set, but not append or subtract");
        }

        string[] current = known.Show(config).Split(',', StringSplitOptions.TrimEntries | StringSplitOptions.RemoveEmptyEntries);
        string[] given = items.Split(',', StringSplitOptions.TrimEntries | StringSplitOptions.RemoveEmptyEntries);
        return string.Join(',', isAppend ? current.Union(given, StringComparer.Ordinal) : current.Except(given, StringComparer.Ordinal));
    }
}
