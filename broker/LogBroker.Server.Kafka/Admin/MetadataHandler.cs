using LogBroker.Kafka;
using LogBroker.Metadata;
using LogBroker.Protocol;
using LogBroker.Replication;
using LogBroker.Server.Security;

namespace LogBroker.Server.Kafka;

/// <summary>Returns the nodes and partition leaders. Clients request this first, and again after each error.</summary>
internal sealed class MetadataHandler(KafkaCluster cluster, TopicAutoCreation? creation)
    : KafkaHandler<MetadataRequest, MetadataResponse>(KafkaApi.Metadata, 0, 13)
{
    private const short NullableNameVersion = 12;

    protected override ValueTask<MetadataResponse?> RespondAsync(MetadataRequest request, KafkaCall call)
    {
        bool isCurrent = cluster.Broker.Health.Outdated is null;
        KafkaNode[] nodes = cluster.Nodes;
        MetadataResponse.MetadataResponseTopic[] topics = TopicsOf(request, call, nodes, isCurrent);

        // An isolated node lists all nodes, and disconnects the clients that it cannot serve. Other clients may stay, because the rest of
        // the cluster may be down.
        call.Client.ShouldTryAnotherNode |= !isCurrent
            && topics.Any(t => t.ErrorCode == (short)KafkaError.LeaderNotAvailable || t.Partitions.Any(p => p.LeaderId < 0));
        return ValueTask.FromResult<MetadataResponse?>(new MetadataResponse
        {
            Brokers = Array.ConvertAll(isCurrent ? nodes : cluster.AllNodes, n => new MetadataResponse.MetadataResponseBroker
            {
                NodeId = n.Id,
                Host = n.Host,
                Port = n.Port,
                Rack = n.Rack,
            }),
            ClusterId = cluster.Broker.ClusterId.ToString(),
            ControllerId = cluster.ControllerOf(nodes),
            Topics = topics,
            ClusterAuthorizedOperations = call.AuthorizedOperations(request.IncludeClusterAuthorizedOperations, AccessResource.Cluster),
        });
    }

    private MetadataResponse.MetadataResponseTopic[] TopicsOf(MetadataRequest request, KafkaCall call, KafkaNode[] nodes, bool isCurrent)
    {
        short version = call.Version;
        bool withOperations = request.IncludeTopicAuthorizedOperations;
        if (request.Topics is null || (version == 0 && request.Topics.Length == 0))
        {
            return AllTopics(nodes, call, withOperations);
        }

        // Deduplicate topics, or the response could grow much faster than the request.
        HashSet<(string?, Guid)>? seen = request.Topics.Length > 1 ? [] : null;
        var topics = new List<MetadataResponse.MetadataResponseTopic>(request.Topics.Length);
        foreach (MetadataRequest.MetadataRequestTopic requested in request.Topics)
        {
            if (seen?.Add((requested.Name, requested.TopicId)) == false)
            {
                continue;
            }

            MetadataResponse.MetadataResponseTopic topic = requested.TopicId != Guid.Empty || requested.Name is null
                ? ById(requested.TopicId, call.Caller, nodes, isCurrent)
                : ByName(requested.Name, call.Caller, nodes, isCurrent, request.AllowAutoTopicCreation);
            topic.Name ??= version < NullableNameVersion ? "" : null;
            topic.TopicAuthorizedOperations = call.AuthorizedOperations(withOperations, AccessResource.Topic, topic.Name ?? "");
            topics.Add(topic);
        }

        return [.. topics];
    }

    private MetadataResponse.MetadataResponseTopic[] AllTopics(KafkaNode[] nodes, KafkaCall call, bool withOperations)
    {
        var topics = new List<MetadataResponse.MetadataResponseTopic>(cluster.Broker.Topics.Topics.Count);
        foreach (TopicInfo topic in cluster.TopicsOf(call.Caller))
        {
            // The topic may have been deleted meanwhile.
            if (cluster.Locate(topic.Name) is { } locations)
            {
                MetadataResponse.MetadataResponseTopic entry = ToWire(locations, nodes);
                entry.TopicAuthorizedOperations = call.AuthorizedOperations(withOperations, AccessResource.Topic, topic.Name);
                topics.Add(entry);
            }
        }

        return [.. topics];
    }

    private MetadataResponse.MetadataResponseTopic ByName(string name, Caller caller, KafkaNode[] nodes, bool isCurrent, bool mayCreate)
    {
        if (Permissions.CheckTopic(caller, name) is not null)
        {
            return Denied(name, Guid.Empty);
        }

        if (cluster.Locate(name) is { } locations)
        {
            return ToWire(locations, nodes);
        }

        KafkaError error = TopicName.Check(name) is not null ? KafkaError.InvalidTopicException
            : isCurrent ? KafkaError.UnknownTopicOrPartition : KafkaError.LeaderNotAvailable;
        if (error == KafkaError.UnknownTopicOrPartition && mayCreate && creation is not null)
        {
            if (KafkaPermissions.Of(KafkaApi.CreateTopics).CheckTopic(caller, name) is not null)
            {
                return Denied(name, Guid.Empty);
            }

            if (cluster.Broker.TopicLimits.CheckNewTopic(name) is { } violation)
            {
                return new() { ErrorCode = KafkaErrors.CodeOf(violation), Name = name, Partitions = [] };
            }

            // Every client retries after LEADER_NOT_AVAILABLE. Kafka 4 returns UNKNOWN_TOPIC_OR_PARTITION, which kafkajs does not retry.
            creation.Begin(name, caller);
            error = KafkaError.LeaderNotAvailable;
        }

        return new MetadataResponse.MetadataResponseTopic
        {
            ErrorCode = (short)error,
            Name = name,
            IsInternal = TopicName.IsInternal(name),
            Partitions = [],
        };
    }

    private MetadataResponse.MetadataResponseTopic ById(Guid id, Caller caller, KafkaNode[] nodes, bool isCurrent) =>
        cluster.Broker.Topics.Find(new TopicId(id)) is { } topic && cluster.Locate(topic.Name) is { } locations
            ? Permissions.CheckTopic(caller, topic.Name) is null ? ToWire(locations, nodes) : Denied(null, id)
            : new MetadataResponse.MetadataResponseTopic
            {
                ErrorCode = (short)(isCurrent ? KafkaError.UnknownTopicId : KafkaError.LeaderNotAvailable),
                TopicId = id,
                Partitions = [],
            };

    private static MetadataResponse.MetadataResponseTopic Denied(string? name, Guid id) =>
        new() { ErrorCode = (short)KafkaError.TopicAuthorizationFailed, Name = name, TopicId = id };

    private static MetadataResponse.MetadataResponseTopic ToWire(TopicLocations locations, KafkaNode[] nodes)
    {
        var partitions = new MetadataResponse.MetadataResponsePartition[locations.Partitions.Count];
        for (int i = 0; i < partitions.Length; i++)
        {
            KafkaPartitionInfo info = KafkaCluster.PartitionOf(locations, i, nodes);
            partitions[i] = new MetadataResponse.MetadataResponsePartition
            {
                ErrorCode = (short)info.Error,
                PartitionIndex = i,
                LeaderId = info.Leader,
                LeaderEpoch = info.LeaderEpoch,
                ReplicaNodes = info.Replicas,
                IsrNodes = info.InSync,
                OfflineReplicas = info.Offline,
            };
        }

        return new MetadataResponse.MetadataResponseTopic
        {
            Name = locations.Topic.Name,
            TopicId = locations.Topic.Id.Value,
            IsInternal = locations.Topic.IsInternal,
            Partitions = partitions,
        };
    }
}
