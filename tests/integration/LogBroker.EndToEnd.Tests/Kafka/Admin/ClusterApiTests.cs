using LogBroker.Kafka;

namespace LogBroker.EndToEnd.Tests;

/// <summary>The requests of Kafka's tools about log directories, replicas and leaders.</summary>
public sealed class ClusterApiTests : IAsyncLifetime
{
    private AdminListener _listener = null!;

    public async ValueTask InitializeAsync()
    {
        _listener = await AdminListener.OpenAsync(("Storage:DataDirectory", "/data"));
        await _listener.CreateAsync("t", 2);
        await _listener.CreateAsync("u");
    }

    public ValueTask DisposeAsync() => _listener.DisposeAsync();

    [Theory]
    [InlineData("/data", "t", 1, KafkaError.None)]
    [InlineData("/data/", "t", 0, KafkaError.None)]
    [InlineData("/other", "t", 0, KafkaError.LogDirNotFound)]
    [InlineData("/data", "t", 2, KafkaError.UnknownTopicOrPartition)]
    [InlineData("/data", "nowhere", 0, KafkaError.UnknownTopicOrPartition)]
    public async Task A_replica_can_be_placed_only_in_the_data_directory(string path, string topic, int partition, KafkaError expected)
    {
        AlterReplicaLogDirsResponse response = await _listener.RequestAsync<AlterReplicaLogDirsResponse>(
            KafkaApi.AlterReplicaLogDirs,
            2,
            new AlterReplicaLogDirsRequest { Dirs = [new() { Path = path, Topics = [new() { Name = topic, Partitions = [partition] }] }] });
        Assert.Equal(expected, (KafkaError)response.Results[0].Partitions[0].ErrorCode);
    }

    [Fact]
    public async Task Sizes_are_returned_for_all_partitions_or_the_requested_ones()
    {
        DescribeLogDirsResponse all = await _listener.RequestAsync<DescribeLogDirsResponse>(
            KafkaApi.DescribeLogDirs, 5, new DescribeLogDirsRequest { Topics = null });
        DescribeLogDirsResponse.DescribeLogDirsResult directory = Assert.Single(all.Results);
        Assert.Equal("/data", directory.LogDir);
        Assert.InRange(directory.UsableBytes, 1, directory.TotalBytes);
        Assert.Equal([("t", 2), ("u", 1)], directory.Topics.Select(t => (t.Name, t.Partitions.Length)));
        Assert.All(directory.Topics.SelectMany(t => t.Partitions), p => Assert.True(p.PartitionSize > 0));
        DescribeLogDirsResponse some = await _listener.RequestAsync<DescribeLogDirsResponse>(
            KafkaApi.DescribeLogDirs,
            1,
            new DescribeLogDirsRequest
            {
                Topics =
                [
                    new DescribeLogDirsRequest.DescribableLogDirTopic { Topic = "t", Partitions = [1, 7] },
                    new DescribeLogDirsRequest.DescribableLogDirTopic { Topic = "nowhere", Partitions = [0] },
                ],
            });
        DescribeLogDirsResponse.DescribeLogDirsTopic one = Assert.Single(some.Results[0].Topics);
        Assert.Equal(("t", 1), (one.Name, Assert.Single(one.Partitions).PartitionIndex));
    }

    [Fact]
    public async Task Only_the_metadata_quorum_is_described()
    {
        DescribeQuorumResponse response = await _listener.RequestAsync<DescribeQuorumResponse>(
            KafkaApi.DescribeQuorum, 2, new DescribeQuorumRequest
            {
                Topics = [QuorumOf("__cluster_metadata"), QuorumOf("t")],
            });
        DescribeQuorumResponse.PartitionData metadata = response.Topics[0].Partitions[0];
        Assert.Equal((0, 1), (metadata.ErrorCode, metadata.LeaderId));
        Assert.True(metadata.HighWatermark > 0);
        DescribeQuorumResponse.ReplicaState voter = Assert.Single(metadata.CurrentVoters);
        Assert.Equal((1, metadata.HighWatermark), (voter.ReplicaId, voter.LogEndOffset));
        Assert.True(voter.LastCaughtUpTimestamp > 0);
        Assert.Equal(3, response.Topics[1].Partitions[0].ErrorCode);
        Assert.Equal("broker.example", Assert.Single(response.Nodes).Listeners[0].Host);
    }

    [Fact]
    public async Task No_election_is_held_if_the_preferred_leader_already_leads()
    {
        var request = new ElectLeadersRequest
        {
            TopicPartitions =
            [
                new ElectLeadersRequest.ElectedTopic { Topic = "t", Partitions = [0, 9] },
                new ElectLeadersRequest.ElectedTopic { Topic = "nowhere", Partitions = [0] },
            ],
        };
        ElectLeadersResponse response = await _listener.RequestAsync<ElectLeadersResponse>(KafkaApi.ElectLeaders, 2, request);
        Assert.Equal(
            [("nowhere", 0, 3), ("t", 0, 84), ("t", 9, 3)],
            response.ReplicaElectionResults
                .SelectMany(t => t.PartitionResult.Select(p => (t.Topic, p.PartitionId, (int)p.ErrorCode))).Order());
        request.ElectionType = 1;
        request.TopicPartitions = [request.TopicPartitions[0]];
        response = await _listener.RequestAsync<ElectLeadersResponse>(KafkaApi.ElectLeaders, 1, request);
        Assert.Equal([84, 3], response.ReplicaElectionResults[0].PartitionResult.Select(p => (int)p.ErrorCode));

        request.TopicPartitions = null; // a request for all omits partitions that need no election
        Assert.Empty((await _listener.RequestAsync<ElectLeadersResponse>(KafkaApi.ElectLeaders, 2, request)).ReplicaElectionResults);
    }

    [Fact]
    public async Task On_a_single_node_only_a_reassignment_to_the_same_replica_is_accepted()
    {
        (string Case, int Code, int Partition, int[]? Replicas)[] rows =
        [
            ("the same", 0, 0, [1]),
            ("an unknown broker", 39, 0, [2]),
            ("a broker twice", 39, 0, [1, 1]),
            ("none", 39, 0, []),
            ("a cancellation", 85, 0, null),
            ("an unknown partition", 3, 7, [1]),
        ];
        foreach ((string @case, int code, int partition, int[]? replicas) in rows)
        {
            AlterPartitionReassignmentsResponse response = await _listener.RequestAsync<AlterPartitionReassignmentsResponse>(
                KafkaApi.AlterPartitionReassignments,
                1,
                new AlterPartitionReassignmentsRequest
                {
                    Topics =
                    [
                        new AlterPartitionReassignmentsRequest.ReassignableTopic
                        {
                            Name = "t",
                            Partitions =
                            [
                                new AlterPartitionReassignmentsRequest.ReassignablePartition
                                {
                                    PartitionIndex = partition,
                                    Replicas = replicas,
                                },
                            ],
                        },
                    ],
                });
            AlterPartitionReassignmentsResponse.ReassignablePartitionResponse result = response.Responses[0].Partitions[0];
            Assert.True(code == result.ErrorCode, $"{@case}: {result.ErrorCode} {result.ErrorMessage}");
        }

        Assert.Empty((await _listener.RequestAsync<ListPartitionReassignmentsResponse>(
            KafkaApi.ListPartitionReassignments, 0, new ListPartitionReassignmentsRequest { Topics = null })).Topics);
    }

    [Fact]
    public async Task ACL_requests_report_that_security_is_disabled()
    {
        DescribeAclsResponse response = await _listener.RequestAsync<DescribeAclsResponse>(
            KafkaApi.DescribeAcls,
            3,
            new DescribeAclsRequest { ResourceTypeFilter = 1, PatternTypeFilter = 1, Operation = 1, PermissionType = 1 });
        Assert.Equal(54, response.ErrorCode);
    }

    private static DescribeQuorumRequest.TopicData QuorumOf(string topic) => new()
    {
        TopicName = topic,
        Partitions = [new DescribeQuorumRequest.PartitionData { PartitionIndex = 0 }],
    };
}
