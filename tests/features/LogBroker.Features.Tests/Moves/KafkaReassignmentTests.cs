using LogBroker.Client;
using LogBroker.Kafka;
using LogBroker.KafkaWire;

namespace LogBroker.Features.Tests.Moves;

/// <summary>Moves as Kafka's clients see them. The requests of its tool go to node 4, which is never the controller.</summary>
[Collection(FourNodesDefinition.Name)]
public sealed class KafkaReassignmentTests(FourNodes cluster)
{
    private const string LeaderRate = "leader.replication.throttled.rate";

    [Fact]
    public async Task Each_partition_gets_its_own_error_code_and_the_valid_ones_are_reassigned()
    {
        await cluster.NewTopicAsync("k-moved", partitions: 4);
        Assert.Equal("0 39 38 85 3", await AlterAsync("k-moved", [4, 2, 3], [1, 2, 77], [4], null, [1, 2, 3]));
        await cluster.UntilOnAsync("k-moved", "4,2,3 1,2,3 1,2,3 1,2,3");
        Assert.Empty(await ListAsync());
        await cluster.Server.SettleAsync();
        Assert.Equal("4,2,3", string.Join(',', await ReplicasAsync("k-moved")));
    }

    [Fact]
    public async Task A_move_is_listed_until_it_is_cancelled()
    {
        await cluster.NewTopicAsync("k-stuck");
        await cluster.WithUnstartedNodeAsync(async _ =>
        {
            Assert.Equal("0", await AlterAsync("k-stuck", [9, 1, 2]));
            Assert.Equal("k-stuck/0 on 9,1,2,3 +9 -3", Assert.Single(await ListAsync()));
            await cluster.Server.SettleAsync();
            Assert.Equal("9,1,2,3", string.Join(',', await ReplicasAsync("k-stuck")));
            Assert.Equal("0", await AlterAsync("k-stuck", [null]));
            Assert.Empty(await ListAsync());
            await cluster.UntilOnAsync("k-stuck", "1,2,3");
        });
    }

    [Fact]
    public async Task A_throttle_rate_set_on_any_node_applies_to_the_whole_cluster()
    {
        Assert.Equal(0, await ConfigureAsync(LeaderRate, "5000000"));
        Assert.Equal(40, await ConfigureAsync(LeaderRate, "fast"));
        Assert.Equal(42, await ConfigureAsync("num.io.threads", "4"));
        Assert.Equal(0, await ConfigureAsync("replica.alter.log.dirs.io.max.bytes.per.second", null));
        Assert.Equal(5_000_000, (await cluster.Client.Cluster.ListMovesAsync()).ThrottleBytesPerSecond);
        var describe = new DescribeConfigsRequest
        {
            Resources = [new() { ResourceType = 4, ResourceName = "4", ConfigurationKeys = [LeaderRate] }],
        };
        await cluster.Server.SettleAsync();
        Assert.Equal("5000000", Assert.Single((await SendAsync<DescribeConfigsResponse>(describe, 4)).Results[0].Configs).Value);

        Assert.Equal(0, await ConfigureAsync(LeaderRate, null));
        Assert.Equal(0, (await cluster.Client.Cluster.ListMovesAsync()).ThrottleBytesPerSecond);
    }

    /// <summary>librdkafka treated records of an epoch that it had not requested as a truncation, and read them again.</summary>
    [Fact]
    public async Task A_fetch_of_the_epoch_before_a_move_is_fenced_though_the_leader_stays()
    {
        await cluster.NewTopicAsync("k-fenced");
        await cluster.Server.SettleAsync();
        int before = (await cluster.Client.Cluster.ListPartitionsAsync("k-fenced"))[0].LeaderEpoch;
        Assert.InRange(before, 1, int.MaxValue);
        await cluster.Client.Cluster.ReassignAsync([new WantedNodes("k-fenced", 0, [1, 2, 4])]);
        await cluster.UntilOnAsync("k-fenced", "1,2,4");

        // Retries after a late response or an election.
        FetchResponse.PartitionData old = null!;
        await Wait.UntilAsync(async () =>
        {
            var now = (await cluster.Client.Cluster.ListPartitionsAsync("k-fenced"))[0];
            int leader = Math.Max(1, now.LeaderNodeId);
            old = await FetchAsync(leader, "k-fenced", before);
            return now.LeaderEpoch > before
                && !(await FetchAsync(leader, "k-fenced", now.LeaderEpoch)).Records.Bytes.IsEmpty
                && (KafkaError)old.ErrorCode is KafkaError.None or KafkaError.FencedLeaderEpoch;
        });
        Assert.Equal(KafkaError.FencedLeaderEpoch, (KafkaError)old.ErrorCode);
        Assert.True(old.Records.Bytes.IsEmpty);
    }

    private async Task<FetchResponse.PartitionData> FetchAsync(int node, string topic, int epoch)
    {
        var request = new FetchRequest
        {
            MinBytes = 1,
            Topics = [new() { Topic = topic, Partitions = [new() { CurrentLeaderEpoch = epoch, PartitionMaxBytes = 1 << 20 }] }],
        };
        return (await SendAsync<FetchResponse>(request, 12, node)).Responses[0].Partitions[0];
    }

    /// <summary>Reassigns partitions 0, 1 and so on without allowing a new replication factor, and returns the error codes.</summary>
    private async Task<string> AlterAsync(string topic, params int[]?[] replicas)
    {
        var request = new AlterPartitionReassignmentsRequest
        {
            AllowReplicationFactorChange = false,
            Topics =
            [
                new()
                {
                    Name = topic,
                    Partitions =
                    [
                        .. replicas.Select((nodes, p) =>
                            new AlterPartitionReassignmentsRequest.ReassignablePartition { PartitionIndex = p, Replicas = nodes }),
                    ],
                },
            ],
        };
        var response = await SendAsync<AlterPartitionReassignmentsResponse>(request, 1);
        return string.Join(' ', response.Responses[0].Partitions.Select(p => p.ErrorCode));
    }

    private async Task<string[]> ListAsync()
    {
        var response = await SendAsync<ListPartitionReassignmentsResponse>(new ListPartitionReassignmentsRequest { Topics = null }, 0);
        Assert.Equal(0, response.ErrorCode);
        return
        [
            .. response.Topics.SelectMany(topic => topic.Partitions.Select(p => $"{topic.Name}/{p.PartitionIndex} on "
                + $"{string.Join(',', p.Replicas)} +{string.Join(',', p.AddingReplicas)} -{string.Join(',', p.RemovingReplicas)}")),
        ];
    }

    private async Task<int[]> ReplicasAsync(string topic) =>
        (await SendAsync<MetadataResponse>(new MetadataRequest { Topics = [new() { Name = topic }] }, 12))
            .Topics[0].Partitions[0].ReplicaNodes;

    /// <summary>Sets a key of node 4, or with null deletes it; returns the code.</summary>
    private async Task<int> ConfigureAsync(string key, string? value)
    {
        var config = new IncrementalAlterConfigsRequest.AlterableConfig
        {
            Name = key,
            Value = value,
            ConfigOperation = (sbyte)(value is null ? 1 : 0),
        };
        var request = new IncrementalAlterConfigsRequest
        {
            Resources = [new() { ResourceType = 4, ResourceName = "4", Configs = [config] }],
        };
        return (await SendAsync<IncrementalAlterConfigsResponse>(request, 1)).Responses[0].ErrorCode;
    }

    private async Task<TResponse> SendAsync<TResponse>(IKafkaMessage request, short version, int node = 4)
        where TResponse : IKafkaMessage<TResponse>
    {
        await using KafkaConnection connection = await KafkaConnection.OpenAsync(cluster.Server.Nodes[node - 1].KafkaServer);
        return await connection.RequestAsync<TResponse>(request, version);
    }
}
