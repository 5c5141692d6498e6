using LogBroker.Client;
using LogBroker.Kafka;
using LogBroker.TestKit;

namespace LogBroker.EndToEnd.Tests;

/// <summary>Administration of three nodes through any one of them.</summary>
public sealed class ThreeKafkaNodesTests
{
    [Fact]
    public async Task Any_node_carries_out_any_change_and_all_return_the_same_metadata()
    {
        await using ThreeKafkaNodes cluster = await ThreeKafkaNodes.StartAsync();
        for (int at = 0; at < 3; at++)
        {
            // The replicas are explicit, so the test knows the leader.
            string name = $"t{at}";
            await cluster.CreateAsync(at, Topic(name, [3, 1, 2]));
            MetadataResponse.MetadataResponsePartition[] returned = await Task.WhenAll(Enumerable.Range(0, 3).Select(async node =>
                (await cluster.UntilAsync(node, a => a.Topics[0].Partitions is [{ LeaderId: 3, IsrNodes.Length: 3 }], name))
                    .Topics[0].Partitions[0]));
            Assert.Single(returned.Select(p => p.LeaderEpoch).Distinct());
            Assert.All(returned, p => Assert.Equal([3, 1, 2], p.ReplicaNodes));
            Assert.True(returned[0].LeaderEpoch > 0);

            await cluster.ChangeAsync<IncrementalAlterConfigsResponse>(at, Retention(name, "5000"), 1, r => r.Responses[0].ErrorCode);
        }

        DescribeQuorumResponse quorum = await cluster.RequestAsync<DescribeQuorumResponse>(1, Quorum(), 2);
        Assert.Equal([1, 2, 3], quorum.Topics[0].Partitions[0].CurrentVoters.Select(v => v.ReplicaId).Order());
        for (int at = 0; at < 3; at++)
        {
            var deletion = new DeleteTopicsRequest { TopicNames = [$"t{at}"] };
            await cluster.ChangeAsync<DeleteTopicsResponse>(at, deletion, 5, r => r.Responses[0].ErrorCode);
        }
    }

    /// <summary>kafka-transactions find-hanging queries one node about all its replicas.</summary>
    [Fact]
    public async Task Followers_describe_the_producers_of_their_replicas()
    {
        await using ThreeKafkaNodes cluster = await ThreeKafkaNodes.StartAsync();
        await cluster.CreateAsync(0, Topic("t", [3, 1, 2]));
        Assert.Equal(0, (await cluster.RunAsync("produce t", "a\n")).ExitCode);
        var request = new DescribeProducersRequest { Topics = [new() { Name = "t", PartitionIndexes = [0] }] };
        foreach (int at in Enumerable.Range(0, 3))
        {
            await Wait.UntilAsync(async () => (await cluster.RequestAsync<DescribeProducersResponse>(at, request, 0)).Topics[0].Partitions
                is [{ ErrorCode: 0, ActiveProducers: [{ LastSequence: 0, CurrentTxnStartOffset: -1 }] }]);
        }
    }

    [Fact]
    public async Task A_dead_node_is_omitted_from_metadata_until_it_returns()
    {
        await using ThreeKafkaNodes cluster = await ThreeKafkaNodes.StartAsync();
        await cluster.CreateAsync(0, Topic("t", [3, 1, 2]));
        MetadataResponse before = await cluster.UntilAsync(0, a => a.Topics[0].Partitions is [{ LeaderId: 3 }], "t");
        await cluster.KillAsync(2);
        for (int at = 0; at < 2; at++)
        {
            MetadataResponse now = await cluster.UntilAsync(
                at, a => a.Topics[0].Partitions is [{ LeaderId: 1 or 2, IsrNodes.Length: 2, OfflineReplicas: [3] }], "t");
            Assert.Equal([1, 2], now.Brokers.Select(b => b.NodeId));
            Assert.True(now.Topics[0].Partitions[0].LeaderEpoch > before.Topics[0].Partitions[0].LeaderEpoch);
        }

        await cluster.StartAsync(2);
        await cluster.UntilAsync(0, a => a.Brokers.Length == 3 && a.Topics[0].Partitions is [{ IsrNodes.Length: 3 }], "t");
    }

    [Fact]
    public async Task A_preferred_leader_is_elected_through_a_node_that_does_not_lead()
    {
        await using ThreeKafkaNodes cluster = await ThreeKafkaNodes.StartAsync();
        await cluster.CreateAsync(0, Topic("t", [3, 1, 2]));
        await cluster.UntilAsync(0, a => a.Topics[0].Partitions is [{ LeaderId: 3 }], "t");

        // A draining node gets its leaderships back only through an explicit election.
        await using var client = new LogBrokerClient(string.Join(',', cluster.Nodes.Select(n => n!.GrpcAddress)));
        await client.Cluster.SetDrainingAsync(3, true);
        MetadataResponse moved = await cluster.UntilAsync(0, a => a.Topics[0].Partitions is [{ LeaderId: 1 or 2 }], "t");
        int leader = moved.Topics[0].Partitions[0].LeaderId;
        int other = leader == 1 ? 1 : 0;
        await cluster.SettleAsync();
        Assert.Equal(leader, (await cluster.MetadataAsync(other, "t")).Topics[0].Partitions[0].LeaderId);
        ProduceResponse written = await cluster.RequestAsync<ProduceResponse>(leader - 1, Requests.Produce("t", TestBatches.Of(1)), 12);
        Assert.Equal(0, written.Responses[0].PartitionResponses[0].ErrorCode);
        ElectLeadersResponse elected = await cluster.RequestAsync<ElectLeadersResponse>(
            other,
            new ElectLeadersRequest { TopicPartitions = [new ElectLeadersRequest.ElectedTopic { Topic = "t", Partitions = [0] }] },
            2);
        ElectLeadersResponse.PartitionResult result = elected.ReplicaElectionResults[0].PartitionResult[0];
        Assert.True(result.ErrorCode == 0, result.ErrorMessage);
    }

    private static CreateTopicsRequest Topic(string name, int[] replicas) => new()
    {
        Topics =
        [
            new CreateTopicsRequest.CreatableTopic
            {
                Name = name,
                NumPartitions = -1,
                ReplicationFactor = -1,
                Assignments = [new CreateTopicsRequest.CreatableReplicaAssignment { BrokerIds = replicas }],
                Configs = [],
            },
        ],
    };

    private static IncrementalAlterConfigsRequest Retention(string topic, string value) => new()
    {
        Resources =
        [
            new IncrementalAlterConfigsRequest.AlterConfigsResource
            {
                ResourceType = 2,
                ResourceName = topic,
                Configs = [new IncrementalAlterConfigsRequest.AlterableConfig { Name = "retention.ms", Value = value }],
            },
        ],
    };

    private static DescribeQuorumRequest Quorum() => new()
    {
        Topics =
        [
            new DescribeQuorumRequest.TopicData
            {
                TopicName = "__cluster_metadata",
                Partitions = [new DescribeQuorumRequest.PartitionData()],
            },
        ],
    };
}
