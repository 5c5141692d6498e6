using LogBroker.Kafka;
using LogBroker.Metadata;
using LogBroker.Queues;
using LogBroker.Server.Kafka;
using LogBroker.TestKit;
using Microsoft.Extensions.Time.Testing;

namespace LogBroker.EndToEnd.Tests;

/// <summary>Joining, describing and listing share groups.</summary>
public sealed class ShareMemberTests : ShareGroupTestBase
{
    [Fact]
    public async Task The_feature_is_advertised()
    {
        var request = new ApiVersionsRequest { ClientSoftwareName = "test", ClientSoftwareVersion = "1" };
        ApiVersionsResponse response = await Node.Kafka.RequestAsync<ApiVersionsResponse>(request, 4);
        Assert.Equal(1, response.FinalizedFeatures.Single(f => f.Name == "share.version").MaxVersionLevel);
        Assert.Equal(1, response.SupportedFeatures.Single(f => f.Name == "share.version").MaxVersion);
    }

    [Fact]
    public async Task Every_member_is_assigned_all_partitions_when_it_joins()
    {
        await Node.CreateAsync("wide", partitions: 3);
        foreach (ShareClient member in (ShareClient[])[First, Second, First])
        {
            ShareGroupHeartbeatResponse joined = await member.HeartbeatAsync(["wide", "missing", "not a name"], epoch: 0);
            Assert.Equal((member.Id, true, 5_000), (joined.MemberId, joined.MemberEpoch > 0, joined.HeartbeatIntervalMs));
            Assert.Equal(IdOf("wide"), Assert.Single(joined.Assignment!.TopicPartitions).TopicId);
            Assert.Equal([0, 1, 2], joined.Assignment.TopicPartitions[0].Partitions);
        }
    }

    [Fact]
    public async Task The_assignment_is_sent_when_it_changes_or_may_have_been_lost()
    {
        await First.JoinAsync(Topic);
        int joined = First.MemberEpoch;
        Assert.Null((await First.HeartbeatAsync()).Assignment);
        Assert.NotNull((await First.HeartbeatAsync([Topic])).Assignment);

        await Node.Broker.AddPartitions(new AddPartitionsCommand(Topic, 2, ValidateOnly: false), default);
        Assert.Equal(2, (await First.HeartbeatAsync()).Assignment!.TopicPartitions[0].Partitions.Length);
        Assert.Equal(2, (await First.HeartbeatAsync(epoch: joined)).Assignment!.TopicPartitions[0].Partitions.Length);
        Assert.Equal(joined + 1, First.MemberEpoch);
        Assert.Empty((await First.HeartbeatAsync([])).Assignment!.TopicPartitions);
    }

    [Fact]
    public async Task A_heartbeat_needs_a_known_group_member_and_epoch()
    {
        Assert.Equal(69, (await First.HeartbeatAsync(epoch: 1)).ErrorCode);
        await First.JoinAsync(Topic);
        Assert.Equal(110, (await First.HeartbeatAsync(epoch: First.MemberEpoch + 1)).ErrorCode);
        Assert.Equal(25, (await Second.HeartbeatAsync(epoch: 1)).ErrorCode);
        await First.LeaveAsync();
        Assert.Equal(25, (await First.HeartbeatAsync(epoch: -1)).ErrorCode);
    }

    [Fact]
    public async Task An_invalid_join_creates_nothing()
    {
        Assert.Equal(42, (await (await ConnectAsync(group: "")).HeartbeatAsync([Topic])).ErrorCode);
        Assert.Equal(42, (await First.HeartbeatAsync()).ErrorCode);
        Assert.Equal(42, (await First.HeartbeatAsync([])).ErrorCode);
        Assert.Equal(42, (await First.HeartbeatAsync([Topic], epoch: -2)).ErrorCode);
        (First.Id, Second.Id) = ("", new string('m', 37));
        Assert.Equal(42, (await First.HeartbeatAsync([Topic])).ErrorCode);
        Assert.Equal(42, (await Second.HeartbeatAsync([Topic])).ErrorCode);
        Assert.Empty(Node.Broker.Queues.All);
    }

    [Fact]
    public async Task A_full_group_refuses_further_members()
    {
        await Task.WhenAll(First.JoinAsync(Topic), Second.JoinAsync(Topic), (await ConnectAsync()).JoinAsync(Topic));
        Assert.Equal(81, (await (await ConnectAsync()).HeartbeatAsync([Topic])).ErrorCode);
    }

    [Fact]
    public void A_member_without_heartbeats_expires()
    {
        var time = new FakeTimeProvider();
        var members = new ShareMembers(time);
        void Heartbeat(string id) => members.Store(Group, new ShareMember(id, "", "", null, [Topic]), 45_000, membersMax: 2);
        Heartbeat("dead");
        Heartbeat("alive");
        time.Advance(TimeSpan.FromSeconds(44));
        Heartbeat("alive");
        Assert.Equal(2, members.StateOf(Group).Members.Length);
        time.Advance(TimeSpan.FromSeconds(2));
        Assert.Equal("alive", Assert.Single(members.StateOf(Group).Members).Id);
    }

    [Fact]
    public async Task Groups_are_described_and_listed()
    {
        Assert.Equal(69, (await First.DescribeAsync()).ErrorCode);
        Assert.Equal(24, (await (await ConnectAsync(group: "")).DescribeAsync()).ErrorCode);
        await First.JoinAsync(Topic);
        ShareGroupDescribeResponse.DescribedGroup group = await First.DescribeAsync();
        ShareGroupDescribeResponse.Member member = Assert.Single(group.Members);
        Assert.Equal(("Stable", First.Id, "test", "/127.0.0.1"), (group.GroupState, member.MemberId, member.ClientId, member.ClientHost));
        Assert.Equal(Topic, Assert.Single(member.Assignment.TopicPartitions).TopicName);
        Assert.Equal(["workers share share Stable"], await ListAsync());
        Assert.Empty(await ListAsync("consumer", "classic"));

        await First.LeaveAsync();
        Assert.Equal("Empty", (await First.DescribeAsync()).GroupState);
        Assert.Equal(["workers share share Empty"], await ListAsync("Share"));
    }

    [Fact]
    public async Task A_share_group_does_not_become_a_consumer_group()
    {
        await First.JoinAsync(Topic);
        await using var consumer = new NewClient(await Node.ConnectAsync(), Group, Topic);
        Assert.Equal(KafkaError.GroupIdNotFound, await consumer.CodeOfAsync(consumer.Join()));
        Assert.Equal(69, await CommitAsync());
        var join = new JoinGroupRequest { GroupId = Group, SessionTimeoutMs = 30_000, ProtocolType = "consumer", Protocols = [new()] };
        Assert.Equal(23, (await Node.Kafka.RequestAsync<JoinGroupResponse>(join, 9)).ErrorCode);
        Assert.Empty((await Node.Kafka.RequestAsync<OffsetFetchResponse>(new OffsetFetchRequest { GroupId = Group }, 7)).Topics);
        var classic = await Node.Kafka.RequestAsync<DescribeGroupsResponse>(new DescribeGroupsRequest { Groups = [Group] }, 6);
        var modern =
            await Node.Kafka.RequestAsync<ConsumerGroupDescribeResponse>(new ConsumerGroupDescribeRequest { GroupIds = [Group] }, 1);
        Assert.Equal((69, 69), (classic.Groups[0].ErrorCode, modern.Groups[0].ErrorCode));
    }

    [Fact]
    public async Task A_consumer_group_does_not_become_a_share_group()
    {
        Assert.Equal(0, await First.ConfigureAsync("share.auto.offset.reset", "earliest"));
        Assert.Equal(0, await CommitAsync());
        Assert.Equal(69, (await First.HeartbeatAsync([Topic])).ErrorCode);
        Assert.Equal(69, await First.ResetAsync(Topic, 0));
        Assert.Empty(await ListAsync("share"));
    }

    [Fact]
    public async Task A_consumer_group_keeps_working_when_a_queue_gets_its_name()
    {
        Assert.Equal(0, await CommitAsync());
        var creation = new QueueChange(Group, QueueChangeMode.Create) { AddTopics = [Topic] };
        Assert.Null((await Node.Broker.Queues.Change(creation, default)).Error);
        Assert.Equal(0, await CommitAsync());
        await using var consumer = new NewClient(await Node.ConnectAsync(), Group, Topic);
        await consumer.JoinAsync();
        await First.JoinAsync(Topic);
        await consumer.LeaveAsync();

        Assert.Equal(0, await First.DeleteGroupAsync());
        Assert.Equal(["workers share share Stable"], await ListAsync());
    }

    [Fact]
    public async Task Latest_skips_only_records_from_before_the_join()
    {
        await ProduceAsync(3);
        await First.JoinAsync(Topic, "later");
        await ProduceAsync(2);
        await Node.Broker.AddPartitions(new AddPartitionsCommand(Topic, 2, ValidateOnly: false), default);
        ProduceRequest toAdded = Requests.Produce(Topic, TestBatches.Of(4));
        toAdded.TopicData[0].PartitionData[0].Index = 1;
        await Node.Kafka.RequestAsync<ProduceResponse>(toAdded, 12);
        await Node.CreateAsync("later");
        await Node.ProduceOkAsync("later", TestBatches.Of(6));
        await First.HeartbeatAsync();

        const string expected = "jobs/0 from 3, lag 2; jobs/1 from 0, lag 4; later/0 from 0, lag 6";
        await Wait.UntilAsync(async () => await First.OffsetsAsync() == expected);
        Assert.Equal("3-4", await First.TakeAsync());
    }

    private async Task<int> CommitAsync()
    {
        var request = new OffsetCommitRequest { GroupId = Group, Topics = [new() { Name = Topic, Partitions = [new()] }] };
        return (await Node.Kafka.RequestAsync<OffsetCommitResponse>(request, 9)).Topics[0].Partitions[0].ErrorCode;
    }
}
