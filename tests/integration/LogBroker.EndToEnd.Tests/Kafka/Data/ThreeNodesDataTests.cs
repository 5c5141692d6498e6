using LogBroker.Kafka;
using LogBroker.TestKit;
using KafkaConnection = LogBroker.KafkaWire.KafkaConnection;

namespace LogBroker.EndToEnd.Tests;

/// <summary>Producing to and reading from three nodes, each of which knows the leader.</summary>
public sealed class ThreeNodesDataTests
{
    private const string Topic = "orders";

    [Fact]
    public async Task Clients_are_sent_to_the_leader_and_readers_to_the_replica_in_their_rack()
    {
        await using ThreeKafkaNodes cluster = await ThreeKafkaNodes.StartAsync();
        int epoch = await CreateAsync(cluster, leader: 3);

        ProduceResponse elsewhere = await cluster.RequestAsync<ProduceResponse>(0, Requests.Produce(Topic, TestBatches.Of(2)), 12);
        ProduceResponse.PartitionProduceResponse refused = elsewhere.Responses[0].PartitionResponses[0];
        Assert.Equal((6, 3, epoch), (refused.ErrorCode, refused.CurrentLeader!.LeaderId, refused.CurrentLeader.LeaderEpoch));
        ProduceResponse.NodeEndpoint leader = Assert.Single(elsewhere.NodeEndpoints);
        Assert.Equal((3, cluster.Nodes[2]!.Ready.Kafka, "rack-3"), (leader.NodeId, $"{leader.Host}:{leader.Port}", leader.Rack));
        await using KafkaConnection producer = await KafkaConnection.OpenAsync($"{leader.Host}:{leader.Port}");
        ProduceResponse taken = await producer.RequestAsync<ProduceResponse>(Requests.Produce(Topic, TestBatches.Of(2)), 12);
        Assert.Equal(0, taken.Responses[0].PartitionResponses[0].ErrorCode);

        FetchRequest request = Requests.Fetch(Topic, Requests.From(0, epoch: epoch));
        (request.RackId, request.MaxWaitMs) = ("rack-1", 30_000);
        FetchResponse.PartitionData sent = await FetchAsync(cluster, 2, request, 11);
        Assert.Equal((0, 1, 0), (sent.ErrorCode, sent.PreferredReadReplica, sent.Records.Length));
        FetchResponse.PartitionData near = await FetchAsync(cluster, 0, request, 11);
        Assert.Equal(-1, near.PreferredReadReplica);
        Assert.Equal([0L, 1], Requests.OffsetsIn(near.Records));
        Assert.Equal(6, (await FetchAsync(cluster, 0, request, 10)).ErrorCode); // older clients read from the leader only
    }

    [Fact]
    public async Task A_reader_of_archived_records_is_not_sent_to_the_replica_in_its_rack()
    {
        using var store = new TestDirectory();
        await using ThreeKafkaNodes cluster =
            await ThreeKafkaNodes.StartAsync("--archive", store.Path, "--Storage:RetentionCheckInterval", "50ms");
        await CreateAsync(cluster, leader: 3);
        await cluster.RequestAsync<ProduceResponse>(2, Requests.Produce(Topic, TestBatches.Of(2)), 12);
        FetchRequest request = Requests.Fetch(Topic, Requests.From(0));
        request.RackId = "rack-1";

        (await cluster.RunAsync($"topic alter {Topic} -c remote.storage.enable=true -c local.retention.ms=1 --yes")).MustSucceed();
        await Wait.UntilAsync(async () => await FetchAsync(cluster, 2, request, 11) is { PreferredReadReplica: -1, Records.Length: > 0 });
    }

    [Fact]
    public async Task Records_read_from_a_dead_leader_are_not_reported_as_truncated_by_the_next_one()
    {
        await using ThreeKafkaNodes cluster = await ThreeKafkaNodes.StartAsync();
        int epoch = await CreateAsync(cluster, leader: 3);
        await cluster.RequestAsync<ProduceResponse>(2, Requests.Produce(Topic, TestBatches.Of(5)), 12);
        await cluster.KillAsync(2);
        await cluster.SettleAsync();
        MetadataResponse.MetadataResponsePartition partition = Assert.Single((await cluster.MetadataAsync(0, Topic)).Topics[0].Partitions);
        Assert.InRange(partition.LeaderId, 1, 2);
        Assert.True(partition.LeaderEpoch > epoch);
        var requested = new OffsetForLeaderEpochRequest.OffsetForLeaderPartition
        {
            CurrentLeaderEpoch = partition.LeaderEpoch,
            LeaderEpoch = epoch,
        };
        var request = new OffsetForLeaderEpochRequest
        {
            Topics = [new OffsetForLeaderEpochRequest.OffsetForLeaderTopic { Topic = Topic, Partitions = [requested] }],
        };
        var response = await cluster.RequestAsync<OffsetForLeaderEpochResponse>(partition.LeaderId - 1, request, 4);
        OffsetForLeaderEpochResponse.EpochEndOffset end = response.Topics[0].Partitions[0];
        Assert.Equal((0, epoch, 5L), ((int)end.ErrorCode, end.LeaderEpoch, end.EndOffset));
    }

    /// <summary>Creates the topic with the given leader, and returns the leader epoch.</summary>
    private static async Task<int> CreateAsync(ThreeKafkaNodes cluster, int leader)
    {
        int[] replicas = [leader, .. Enumerable.Range(1, 3).Where(n => n != leader)];
        var request = new CreateTopicsRequest
        {
            TimeoutMs = 30_000,
            Topics =
            [
                new CreateTopicsRequest.CreatableTopic
                {
                    Name = Topic,
                    NumPartitions = -1,
                    ReplicationFactor = -1,
                    Assignments = [new CreateTopicsRequest.CreatableReplicaAssignment { PartitionIndex = 0, BrokerIds = replicas }],
                },
            ],
        };
        await cluster.CreateAsync(0, request);
        await cluster.SettleAsync();
        int epoch = 0;
        for (int at = 0; at < 3; at++)
        {
            MetadataResponse returned = await cluster.UntilAsync(
                at, a => a.Topics[0].Partitions is [{ IsrNodes.Length: 3 } p] && p.LeaderId == leader, Topic);
            epoch = returned.Topics[0].Partitions[0].LeaderEpoch;
        }

        return epoch;
    }

    private static async Task<FetchResponse.PartitionData> FetchAsync(
        ThreeKafkaNodes cluster, int at, FetchRequest request, short version) =>
        (await cluster.RequestAsync<FetchResponse>(at, request, version)).Responses[0].Partitions[0];
}
