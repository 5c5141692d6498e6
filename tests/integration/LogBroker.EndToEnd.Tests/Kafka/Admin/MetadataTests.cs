using LogBroker.Kafka;
using LogBroker.Metadata;

namespace LogBroker.EndToEnd.Tests;

/// <summary>The metadata of nodes, topics and partitions that Kafka clients get.</summary>
public sealed class MetadataTests
{
    [Fact]
    public async Task Every_version_names_the_node_and_the_leader_with_its_epoch()
    {
        await using AdminListener listener = await AdminListener.OpenAsync();
        TopicDescription topic = await listener.CreateAsync("orders", 2);
        for (short version = 0; version <= 13; version++)
        {
            MetadataResponse response = await RequestAsync(listener, version, "orders");
            MetadataResponse.MetadataResponseBroker node = Assert.Single(response.Brokers);
            Assert.Equal((1, "broker.example", 9092), (node.NodeId, node.Host, node.Port));
            MetadataResponse.MetadataResponseTopic returned = Assert.Single(response.Topics);
            Assert.Equal(("orders", 0, false), (returned.Name, returned.ErrorCode, returned.IsInternal));
            Assert.Equal([0, 1], returned.Partitions.Select(p => p.PartitionIndex));
            foreach (MetadataResponse.MetadataResponsePartition partition in returned.Partitions)
            {
                Assert.Equal((0, 1), (partition.ErrorCode, partition.LeaderId));
                Assert.Equal([1], partition.ReplicaNodes);
                Assert.Equal([1], partition.IsrNodes);
                Assert.Empty(partition.OfflineReplicas ?? []);
                int epoch = topic.Partitions[partition.PartitionIndex].LeaderEpoch.Value;
                Assert.True(epoch > 0);
                Assert.Equal(version >= 7 ? epoch : -1, partition.LeaderEpoch);
            }

            if (version >= 2)
            {
                Assert.Equal(listener.Broker.ClusterId.ToString(), response.ClusterId);
            }

            Assert.Equal(version >= 1 ? 1 : -1, response.ControllerId);
            Assert.Equal(version >= 10 ? topic.Id.Value : Guid.Empty, returned.TopicId);
        }
    }

    [Fact]
    public async Task An_empty_list_means_all_topics_in_version_0_and_none_in_later_versions_where_null_means_all()
    {
        await using AdminListener listener = await AdminListener.OpenAsync();
        await listener.CreateAsync("a");
        await listener.CreateAsync("b");
        Assert.Equal(["a", "b"], NamesOf(await RequestAsync(listener, 0)));
        Assert.Empty((await RequestAsync(listener, 1)).Topics);
        var all = new MetadataRequest { Topics = null };
        Assert.Equal(["a", "b"], NamesOf(await listener.RequestAsync<MetadataResponse>(KafkaApi.Metadata, 1, all)));
        Assert.Equal(["a", "b"], NamesOf(await listener.RequestAsync<MetadataResponse>(KafkaApi.Metadata, 13, all)));
    }

    [Fact]
    public async Task Errors_are_returned_per_topic()
    {
        await using AdminListener listener = await AdminListener.OpenAsync();
        TopicDescription topic = await listener.CreateAsync("known");
        var request = new MetadataRequest
        {
            AllowAutoTopicCreation = false,
            Topics =
            [
                new MetadataRequest.MetadataRequestTopic { Name = "known" },
                new MetadataRequest.MetadataRequestTopic { Name = "nowhere" },
                new MetadataRequest.MetadataRequestTopic { Name = "no name" },
                new MetadataRequest.MetadataRequestTopic { TopicId = topic.Id.Value },
                new MetadataRequest.MetadataRequestTopic { TopicId = Guid.Parse("00000000-0000-0000-0000-0000000000ff") },
            ],
        };
        MetadataResponse response = await listener.RequestAsync<MetadataResponse>(KafkaApi.Metadata, 12, request);
        Assert.Equal(
            [("known", 0), ("nowhere", 3), ("no name", 17), ("known", 0), (null, 100)],
            response.Topics.Select(t => (t.Name, (int)t.ErrorCode)));
        Assert.Equal("00000000-0000-0000-0000-0000000000ff", response.Topics[^1].TopicId.ToString());
        Assert.DoesNotContain("nowhere", listener.Broker.Topics.Topics.Select(t => t.Name));
    }

    [Fact]
    public async Task A_missing_topic_is_auto_created_and_appears_on_a_retry()
    {
        await using AdminListener listener = await AdminListener.OpenAsync();
        MetadataResponse first = await RequestAsync(listener, 12, "new");
        Assert.Equal((short)KafkaError.LeaderNotAvailable, Assert.Single(first.Topics).ErrorCode);
        Assert.Empty(first.Topics[0].Partitions);
        MetadataResponse later = first;
        await Wait.UntilAsync(async () =>
        {
            later = await RequestAsync(listener, 12, "new");
            return later.Topics[0].ErrorCode != (short)KafkaError.LeaderNotAvailable;
        });
        Assert.Equal((0, 3), (later.Topics[0].ErrorCode, later.Topics[0].Partitions.Length));
    }

    [Fact]
    public async Task No_topic_is_created_if_auto_creation_is_disabled()
    {
        await using AdminListener listener = await AdminListener.OpenAsync(("Kafka:AutoCreateTopics", "false"));
        Assert.Equal(3, (await RequestAsync(listener, 12, "new")).Topics[0].ErrorCode);
        await listener.CreateAsync("new"); // fails if it had been auto-created
    }

    [Fact]
    public async Task Authorized_operations_are_returned_on_request()
    {
        await using AdminListener listener = await AdminListener.OpenAsync();
        await listener.CreateAsync("a");
        MetadataResponse notRequested = await RequestAsync(listener, 8, "a");
        Assert.Equal(
            (int.MinValue, int.MinValue), (notRequested.ClusterAuthorizedOperations, notRequested.Topics[0].TopicAuthorizedOperations));
        var request = new MetadataRequest
        {
            Topics = [new MetadataRequest.MetadataRequestTopic { Name = "a" }],
            IncludeClusterAuthorizedOperations = true,
            IncludeTopicAuthorizedOperations = true,
        };
        MetadataResponse returned = await listener.RequestAsync<MetadataResponse>(KafkaApi.Metadata, 8, request);
        Assert.Equal((8_096, 3_576), (returned.ClusterAuthorizedOperations, returned.Topics[0].TopicAuthorizedOperations));
    }

    [Fact]
    public async Task DescribeCluster_lists_brokers_and_refuses_the_controller_endpoint_type()
    {
        await using AdminListener listener = await AdminListener.OpenAsync();
        DescribeClusterResponse response = await listener.RequestAsync<DescribeClusterResponse>(
            KafkaApi.DescribeCluster, 2, new DescribeClusterRequest { IncludeClusterAuthorizedOperations = true });
        DescribeClusterResponse.DescribeClusterBroker node = Assert.Single(response.Brokers);
        Assert.Equal((1, "broker.example", 9092), (node.BrokerId, node.Host, node.Port));
        Assert.Equal((0, 1, 8_096), (response.ErrorCode, response.ControllerId, response.ClusterAuthorizedOperations));
        Assert.Equal(listener.Broker.ClusterId.ToString(), response.ClusterId);
        DescribeClusterResponse refused = await listener.RequestAsync<DescribeClusterResponse>(
            KafkaApi.DescribeCluster, 1, new DescribeClusterRequest { EndpointType = 2 });
        Assert.Equal(114, refused.ErrorCode);
        refused = await listener.RequestAsync<DescribeClusterResponse>(
            KafkaApi.DescribeCluster, 1, new DescribeClusterRequest { EndpointType = 3 });
        Assert.Equal(115, refused.ErrorCode);
    }

    [Fact]
    public async Task Partitions_are_described_in_pages_in_order_of_topic()
    {
        await using AdminListener listener = await AdminListener.OpenAsync();
        await listener.CreateAsync("a", 3);
        await listener.CreateAsync("b", 2);
        var seen = new List<string>();
        var request = new DescribeTopicPartitionsRequest { Topics = [], ResponsePartitionLimit = 2 };
        while (true)
        {
            DescribeTopicPartitionsResponse page = await listener.RequestAsync<DescribeTopicPartitionsResponse>(
                KafkaApi.DescribeTopicPartitions, 0, request);
            Assert.InRange(page.Topics.Sum(t => t.Partitions.Length), 1, 2);
            seen.AddRange(page.Topics.SelectMany(t => t.Partitions.Select(p => $"{t.Name}{p.PartitionIndex}")));
            if (page.NextCursor is not { } next)
            {
                break;
            }

            request.Cursor = new DescribeTopicPartitionsRequest.PageCursor
            {
                TopicName = next.TopicName,
                PartitionIndex = next.PartitionIndex,
            };
        }

        Assert.Equal(["a0", "a1", "a2", "b0", "b1"], seen);
        request = new DescribeTopicPartitionsRequest { Topics = [new DescribeTopicPartitionsRequest.TopicRequest { Name = "nowhere" }] };
        Assert.Equal(3, (await listener.RequestAsync<DescribeTopicPartitionsResponse>(
            KafkaApi.DescribeTopicPartitions, 0, request)).Topics[0].ErrorCode);
    }

    private static IEnumerable<string?> NamesOf(MetadataResponse response) => response.Topics.Select(t => t.Name);

    private static Task<MetadataResponse> RequestAsync(AdminListener listener, short version, params string[] topics) =>
        listener.RequestAsync<MetadataResponse>(KafkaApi.Metadata, version, new MetadataRequest
        {
            Topics = [.. topics.Select(name => new MetadataRequest.MetadataRequestTopic { Name = name })],
        });
}
