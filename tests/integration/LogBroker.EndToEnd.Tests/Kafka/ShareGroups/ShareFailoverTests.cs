using LogBroker.Kafka;
using LogBroker.KafkaWire;
using LogBroker.TestKit;
using static LogBroker.EndToEnd.Tests.ShareClient;

namespace LogBroker.EndToEnd.Tests;

/// <summary>A share group on three nodes, whose coordinator also leads the partition and then stops doing so.</summary>
public sealed class ShareFailoverTests : IAsyncLifetime
{
    private const string Topic = "jobs";
    private const string Group = "workers";

    private ThreeKafkaNodes _cluster = null!;
    private Guid _topicId;
    private int _leader;

    private int Other => (_leader % 3) + 1;

    public async ValueTask InitializeAsync()
    {
        _cluster = await ThreeKafkaNodes.StartAsync("--groups:offsetspartitions", "1", "--queues:partitions", "1");
        _leader = await FindCoordinatorAsync(not: 0);
        CreateTopicsRequest.CreatableReplicaAssignment replicas = new() { BrokerIds = [_leader, Other, (Other % 3) + 1] };
        var create = new CreateTopicsRequest
        {
            Topics = [new() { Name = Topic, NumPartitions = -1, ReplicationFactor = -1, Assignments = [replicas] }],
        };
        _topicId = await _cluster.CreateAsync(0, create);
        await _cluster.UntilAsync(_leader - 1, m => m.Topics[0].Partitions is [{ IsrNodes.Length: 3 } p] && p.LeaderId == _leader, Topic);
    }

    public ValueTask DisposeAsync() => _cluster.DisposeAsync();

    /// <summary>KAFKA-19567.</summary>
    [Fact]
    public async Task A_waiting_fetch_is_redirected_when_the_leadership_moves()
    {
        await using ShareClient member = await TakeSixAsync();
        await using ShareClient misled = await ConnectAsync(Other);
        Assert.Equal(16, (await misled.DescribeAsync()).ErrorCode);
        Assert.Empty((await misled.Kafka.RequestAsync<ListGroupsResponse>(new ListGroupsRequest(), 5)).Groups);
        ShareFetchResponse redirect = await misled.SendAsync(misled.Fetch());
        Assert.Equal((6, _leader), (PartitionOf(redirect).ErrorCode, PartitionOf(redirect).CurrentLeader.LeaderId));
        Assert.Equal(_leader, Assert.Single(redirect.NodeEndpoints).NodeId);

        Task<ShareFetchResponse> waiting = member.SendAsync(member.Fetch(acks: Ack(0, 4, Accept)));
        await Wait.UntilAsync(async () => await misled.OffsetsAsync() == "jobs/0 from 5, lag 1");
        await _cluster.RunAsync($"cluster drain {_leader}");
        Assert.Equal(6, PartitionOf(await waiting).ErrorCode);
        Assert.Equal(6, await member.AcknowledgeAsync(Ack(5, 5, Accept)));
    }

    [HeavyFact]
    public async Task After_a_kill_members_continue_and_acknowledgements_and_counts_are_kept()
    {
        await using ShareClient before = await TakeSixAsync();
        Assert.Equal("2-2#2", await before.TakeAsync(1, Ack(0, 1, Accept), Ack(2, 3, Release)));
        await _cluster.KillAsync(_leader - 1);

        await using ShareClient member = await ConnectAsync(await FindCoordinatorAsync(not: _leader));
        (member.Id, member.MemberEpoch) = (before.Id, before.MemberEpoch);
        Assert.Equal(25, (await member.HeartbeatAsync()).ErrorCode);
        Assert.Equal(before.MemberEpoch, (await member.HeartbeatAsync([Topic])).MemberEpoch);

        await Wait.UntilAsync(async () => await member.OffsetsAsync() == "jobs/0 from 2, lag 4");
        await _cluster.SettleAsync();
        MetadataResponse now = await _cluster.MetadataAsync(Other - 1, Topic);
        Assert.NotEqual(_leader, now.Topics[0].Partitions[0].LeaderId);
        await using ShareClient after = await ConnectAsync(now.Topics[0].Partitions[0].LeaderId);
        after.Id = before.Id;
        Assert.Equal(122, await after.AcknowledgeAsync(before.SessionEpoch, isRenewAck: false));
        Assert.Equal("2-3#2 4-5", await after.TakeAsync());
    }

    private async Task<ShareClient> TakeSixAsync()
    {
        ShareClient member = await ConnectAsync(_leader);
        await member.JoinAsync(Topic);
        await member.Kafka.RequestAsync<ProduceResponse>(Requests.Produce(Topic, TestBatches.Of(6)), 12);
        Assert.Equal("0-5", await member.TakeAsync());
        return member;
    }

    private async Task<ShareClient> ConnectAsync(int node) =>
        new(await KafkaConnection.OpenAsync(_cluster.Nodes[node - 1]!.Ready.Kafka), Group, _topicId);

    private async Task<int> FindCoordinatorAsync(int not)
    {
        int node = 0;
        var request = new FindCoordinatorRequest { Key = Group };
        await Wait.UntilAsync(async () =>
            (node = (await _cluster.RequestAsync<FindCoordinatorResponse>(Other - 1, request, 3)).NodeId) > 0 && node != not);
        return node;
    }
}
