using LogBroker.Cluster;
using LogBroker.Kafka;
using LogBroker.Metadata;
using LogBroker.Protocol;
using LogBroker.Server.Security;

namespace LogBroker.Server.Kafka;

/// <summary>Creates topics. Each succeeds or fails independently.</summary>
internal sealed class CreateTopicsHandler(IBroker broker)
    : ControllerHandler<CreateTopicsRequest, CreateTopicsResponse>(KafkaApi.CreateTopics, 0, 7, broker)
{
    private EffectiveDefaults Defaults => Broker.Defaults.Current;

    /// <summary>In requests: the broker's default.</summary>
    public const int Default = -1;

    protected override async ValueTask<CreateTopicsResponse> ExecuteAsync(
        CreateTopicsRequest request, Caller caller, BrokerError? forwardError, short version, CancellationToken cancellation) => new()
        {
            Topics = await Task.WhenAll(request.Topics.GroupBy(t => t.Name, StringComparer.Ordinal).Select(
                entries => CreateAsync([.. entries], caller, forwardError, request.ValidateOnly, cancellation))),
        };

    private async Task<CreateTopicsResponse.CreatableTopicResult> CreateAsync(
        CreateTopicsRequest.CreatableTopic[] entries,
        Caller caller,
        BrokerError? rejection,
        bool validateOnly,
        CancellationToken cancellation)
    {
        CreateTopicsRequest.CreatableTopic topic = entries[0];
        rejection = Permissions.CheckTopic(caller, topic.Name) ?? rejection;
        if (rejection is not null)
        {
            return Refused(topic.Name, AdminErrors.Of(rejection));
        }

        AdminError error = entries.Length > 1
            ? AdminErrors.Create(KafkaError.InvalidRequest, $"topic {ShownValue.Of(topic.Name)} is in the request twice")
            : Check(topic);
        if (error.IsError)
        {
            return Refused(topic.Name, error);
        }

        bool isAssigned = topic.Assignments.Length > 0;
        var command = new CreateTopicCommand(
            topic.Name,
            isAssigned ? topic.Assignments.Length : Math.Max(0, topic.NumPartitions),
            isAssigned ? topic.Assignments[0].BrokerIds.Length : Math.Max(0, (int)topic.ReplicationFactor),
            ConfigOf(topic),
            Guid.NewGuid().ToString("N"), // a retry counts as a new request, and finds that the topic exists
            validateOnly)
        {
            Replicas = isAssigned
                ? [.. topic.Assignments.OrderBy(a => a.PartitionIndex).Select(a => ReplicaLists.Read(a.BrokerIds))]
                : null,
        };
        Result<TopicDescription> created = await new AuditedChanges(Broker, caller, cancellation).CreateTopic(command);
        if (created.Error?.Code == ErrorCode.TopicAlreadyExists)
        {
            return Refused(topic.Name, AdminErrors.TopicExists(topic.Name));
        }

        if (!created.IsOk)
        {
            return Refused(topic.Name, ReplicaLists.ErrorOf(created.Error, isAssigned));
        }

        if (KafkaPermissions.Of(KafkaApi.DescribeConfigs).AllowsTopic(caller, topic.Name))
        {
            return Created(created.Value, validateOnly);
        }

        return new() { Name = topic.Name, TopicConfigErrorCode = (short)KafkaError.TopicAuthorizationFailed, Configs = [] };
    }

    /// <summary>Validates the fields that are lost when the request becomes a command.</summary>
    private AdminError Check(CreateTopicsRequest.CreatableTopic topic)
    {
        string name = ShownValue.Of(topic.Name);
        if (topic.Name == TopicName.ClusterMetadata)
        {
            return AdminErrors.Create(KafkaError.InvalidRequest, $"topic {name} belongs to the broker");
        }

        if (Broker.Topics.Find(topic.Name) is { IsInternal: true })
        {
            return AdminErrors.TopicExists(topic.Name);
        }

        if (topic.Configs.FirstOrDefault(c => c.Value is null) is { } valueless)
        {
            return AdminErrors.Create(KafkaError.InvalidConfig, $"config: {ShownValue.Of(valueless.Name)} has no value");
        }

        if (topic.Assignments.Length == 0)
        {
            if (topic.NumPartitions is 0 or < Default)
            {
                return AdminErrors.Create(
                    KafkaError.InvalidPartitions,
                    $"topic {name} cannot have {topic.NumPartitions} partitions: at least 1, or -1 for the default");
            }

            if (topic.ReplicationFactor is 0 or < Default)
            {
                return AdminErrors.Create(
                    KafkaError.InvalidReplicationFactor,
                    $"topic {name} cannot have {topic.ReplicationFactor} replicas: at least 1, or -1 for the default");
            }

            return AdminError.None;
        }

        if (topic.NumPartitions != Default || topic.ReplicationFactor != Default)
        {
            return AdminErrors.Create(
                KafkaError.InvalidRequest, "with replicas given for each partition, the numbers of partitions and replicas must be -1");
        }

        return topic.Assignments.Select(a => a.PartitionIndex).Order().SequenceEqual(Enumerable.Range(0, topic.Assignments.Length))
            ? AdminError.None
            : AdminErrors.Create(
                KafkaError.InvalidReplicaAssignment, "replicas must be given for the partitions 0, 1, 2 and so on, once for each");
    }

    private static Dictionary<string, string> ConfigOf(CreateTopicsRequest.CreatableTopic topic)
    {
        var config = new Dictionary<string, string>(StringComparer.Ordinal);
        foreach (CreateTopicsRequest.CreatableTopicConfig entry in topic.Configs)
        {
            config[entry.Name] = entry.Value!;
        }

        return config;
    }

    private CreateTopicsResponse.CreatableTopicResult Created(TopicDescription topic, bool validateOnly) => new()
    {
        Name = topic.Name,
        TopicId = validateOnly ? Guid.Empty : topic.Id.Value,
        NumPartitions = topic.Partitions.Count,
        ReplicationFactor = (short)topic.ReplicationFactor,
        Configs =
        [
            .. KafkaTopicConfigs.Of(topic.Overrides, topic.Config, Defaults).Select(e => new CreateTopicsResponse.CreatableTopicConfigs
            {
                Name = e.Name,
                Value = e.Value,
                ConfigSource = (sbyte)e.Source,
            }),
        ],
    };

    private static CreateTopicsResponse.CreatableTopicResult Refused(string name, AdminError error) =>
        new() { Name = name, ErrorCode = error.Code, ErrorMessage = error.Message, Configs = [] };
}
