using LogBroker.Protocol;
using LogBroker.Protocol.V1;
using LogBroker.Rpc.Server;

namespace LogBroker.Client.Tests;

/// <summary>The fake broker's Topics service, and the methods of its Cluster service other than metadata.</summary>
internal static class FakeAdmin
{
    public static void Add(GrpcServices services, FakeBroker broker)
    {
        services.Unary(TopicMethods.CreateTopic, async (request, context) =>
        {
            await broker.AwakeAsync(context);
            return Create(broker, request);
        });
        services.Unary(TopicMethods.GetTopic, (request, _) => Task.FromResult(Describe(broker, request.Name)));
        services.Unary(TopicMethods.ListTopics, (request, _) => Task.FromResult(List(broker, request)));
        services.Unary(TopicMethods.UpdateTopic, (request, _) =>
        {
            Topic topic = Describe(broker, request.Name);
            topic.Config.Add(request.Set.Select(s => new ConfigEntry
            {
                Key = s.Key,
                Value = s.Value,
                Origin = ConfigEntry.Types.Origin.Topic,
            }));
            return Task.FromResult(topic);
        });
        services.Unary(TopicMethods.AddPartitions, (request, _) =>
        {
            Describe(broker, request.Name);
            while (broker.Partitions(request.Name).Count < request.Partitions)
            {
                broker.AddPartition(request.Name);
            }

            return Task.FromResult(Describe(broker, request.Name));
        });
        services.Unary(TopicMethods.DeleteTopic, (request, _) =>
        {
            broker.RequireController();
            Topic topic = Describe(broker, request.Name);
            broker.RemoveTopic(request.Name);
            broker.LoseResponseOnce();
            return Task.FromResult(new DeleteTopicResponse { TopicId = topic.TopicId });
        });
        services.Unary(TopicMethods.DeleteRecords, (request, _) =>
        {
            var response = new DeleteRecordsResponse();
            broker.RequireLeader(request.Partitions[0].Partition);
            foreach (DeleteRecordsPartition p in request.Partitions)
            {
                FakePartition partition = broker.Partition(request.Topic, p.Partition);
                partition.Trim(p.BeforeOffset < 0 ? partition.End : p.BeforeOffset);
                response.Partitions.Add(new DeletedRecords { Partition = p.Partition, LogStartOffset = partition.LogStart });
            }

            return Task.FromResult(response);
        });
        services.Unary(ClusterMethods.GetStatus, (_, _) => Task.FromResult(Status(broker)));
        services.Unary(ClusterMethods.ListNodes, (_, _) => Task.FromResult(new ListNodesResponse()));
        services.Unary(ClusterMethods.ListClusterPartitions, (_, _) => Task.FromResult(new ListClusterPartitionsResponse()));
        services.Unary(ClusterMethods.ListConfig, (_, _) =>
        {
            var response = new ListConfigResponse();
            response.Entries.Add(new Protocol.V1.NodeConfigEntry { Key = "Node:Id", Value = "1", Origin = "default" });
            return Task.FromResult(response);
        });
    }

    private static GetStatusResponse Status(FakeBroker broker)
    {
        broker.RequireAllowed("GetStatus");
        return new GetStatusResponse
        {
            ClusterId = "fake",
            NodeId = 1,
            Version = "1.2.3",
            UptimeMs = 1500,
            Healthy = true,
            Summary = "all is well",
        };
    }

    private static Topic Create(FakeBroker broker, CreateTopicRequest request)
    {
        broker.RequireController();
        if (broker.IsRepeated(request.RequestId))
        {
            return Describe(broker, request.Name);
        }

        if (broker.TryGetTopic(request.Name, out FakePartition[] _))
        {
            throw FakeBroker.Error(ErrorCode.TopicAlreadyExists, $"topic \"{request.Name}\" exists");
        }

        broker.AddTopic(request.Name, Math.Max(1, request.Partitions));
        broker.LoseResponseOnce();
        return Describe(broker, request.Name);
    }

    private static ListTopicsResponse List(FakeBroker broker, ListTopicsRequest request)
    {
        // Pages of two, so that paging is exercised.
        string[] names = [.. broker.TopicNames.Where(n => string.CompareOrdinal(n, request.PageToken) > 0)];
        var response = new ListTopicsResponse();
        response.Topics.Add(names.Take(2).Select(n => Describe(broker, n)));
        response.NextPageToken = names.Length > 2 ? names[1] : string.Empty;
        return response;
    }

    private static Topic Describe(FakeBroker broker, string name)
    {
        if (!broker.TryGetTopic(name, out FakePartition[] partitions))
        {
            throw FakeBroker.Error(ErrorCode.UnknownTopicOrPartition, $"topic \"{name}\" does not exist");
        }

        var topic = new Topic { Name = name, TopicId = partitions[0].TopicId, ReplicationFactor = 1 };
        topic.Partitions.Add(partitions.Select((p, i) => new Partition
        {
            Partition_ = i,
            LeaderNodeId = 1,
            LogStartOffset = p.LogStart,
            HighWatermark = p.End,
            State = Partition.Types.State.Online,
        }));
        return topic;
    }
}
