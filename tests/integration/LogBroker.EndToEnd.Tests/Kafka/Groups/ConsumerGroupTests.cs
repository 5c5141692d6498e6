using LogBroker.Kafka;
using LogBroker.KafkaWire;

namespace LogBroker.EndToEnd.Tests;

/// <summary>
/// Kafka's new group protocol (KIP-848) on the listener. Each request gets the error code that Kafka was observed to return.
/// </summary>
[Collection(GroupListenerDefinition.Name)]
public sealed class ConsumerGroupTests(GroupListener listener)
{
    private const string Session = "consumer.session.timeout.ms";
    private const string Heartbeat = "consumer.heartbeat.interval.ms";

    /// <summary>Sets a key of a group, or deletes it for null. Returns the error message.</summary>
    private async Task<string?> SetAsync(string group, string key, string? value)
    {
        await using KafkaConnection kafka = await listener.ConnectAsync();
        IncrementalAlterConfigsRequest.AlterableConfig config =
            new() { Name = key, Value = value, ConfigOperation = (sbyte)(value is null ? 1 : 0) };
        var request = new IncrementalAlterConfigsRequest
        {
            Resources = [new() { ResourceType = 32, ResourceName = group, Configs = [config] }],
        };
        return (await kafka.RequestAsync<IncrementalAlterConfigsResponse>(request, 1)).Responses[0].ErrorMessage;
    }

    private async Task<NewClient> MemberAsync(string group, string topic, string? instance = null) =>
        new(await listener.ConnectAsync(), group, topic) { InstanceId = instance };

    [Fact]
    public async Task An_assignment_is_sent_when_it_is_new_or_the_heartbeat_is_a_full_one()
    {
        string topic = await listener.TopicAsync(2);
        await using NewClient member = await MemberAsync(await listener.GroupAsync(), topic);
        ConsumerGroupHeartbeatResponse joined = await member.RequestAsync(member.Join());
        Assert.Equal((KafkaError.None, member.Id), ((KafkaError)joined.ErrorCode, joined.MemberId));
        Assert.True(joined.MemberEpoch > 0 && joined.HeartbeatIntervalMs is > 0 and <= 5_000);
        Assert.Equal([0, 1], member.Partitions);
        Assert.Null((await member.RequestAsync(member.Beat())).Assignment);
        Assert.Null((await member.RequestAsync(member.Beat(holds: true))).Assignment);
        ConsumerGroupHeartbeatRequest full = member.Join();
        (full.MemberEpoch, full.TopicPartitions) = (member.Epoch, member.Beat(holds: true).TopicPartitions);
        Assert.NotNull((await member.RequestAsync(full)).Assignment);
    }

    [Fact]
    public async Task A_group_s_own_timeouts_apply_to_its_members_from_their_next_heartbeat()
    {
        string group = await listener.GroupAsync();
        await using NewClient member = await MemberAsync(group, await listener.TopicAsync());
        await member.JoinAsync();
        async Task<int> IntervalAsync() => (await member.RequestAsync(member.Beat(holds: true))).HeartbeatIntervalMs;
        Assert.Equal(5_000, await IntervalAsync());

        Assert.Null(await SetAsync(group, Heartbeat, "20000"));
        Assert.Equal(20_000, await IntervalAsync());
        Assert.Contains("allowed: 100 to 8999", await SetAsync(group, Session, "9000"), StringComparison.Ordinal);
        Assert.Null(await SetAsync(group, Heartbeat, null));
        Assert.Null(await SetAsync(group, Session, "6000"));
        Assert.Equal(2_000, await IntervalAsync());
        Assert.Equal([0], member.Partitions);

        await using KafkaConnection kafka = await listener.ConnectAsync();
        var describe = new DescribeConfigsRequest { Resources = [new() { ResourceType = 32, ResourceName = group }] };
        var described = (await kafka.RequestAsync<DescribeConfigsResponse>(describe, 4)).Results[0].Configs;
        Assert.Equal([(Heartbeat, "2000", 5), (Session, "6000", 8)], described[..2].Select(c => (c.Name, c.Value!, (int)c.ConfigSource)));

        // The member sends no more heartbeats.
        var members = new ConsumerGroupDescribeRequest { GroupIds = [group] };
        await Wait.UntilAsync(async () => (await kafka.RequestAsync<ConsumerGroupDescribeResponse>(members, 1)).Groups[0].Members is []);
    }

    [Theory]
    [InlineData(Session, "5999", "allowed: 6000 to 1800000")]
    [InlineData(Session, "45s", "allowed: 6000 to 1800000")]
    [InlineData(Heartbeat, "45000", "allowed: 100 to 44999")]
    [InlineData("consumer.session.timeout", "50000", "consumer groups have " + Session)]
    [InlineData("streams.session.timeout.ms", "50000", "is not supported")]
    public async Task An_invalid_setting_is_refused_as_a_consumer_group_setting(string key, string value, string expected) =>
        Assert.Contains(expected, await SetAsync(listener.Name("readers"), key, value), StringComparison.Ordinal);

    [Fact]
    public async Task A_queue_of_the_same_name_neither_shows_nor_deletes_the_group_s_settings()
    {
        string group = await listener.GroupAsync();
        string topic = await listener.TopicAsync();
        Assert.Null(await SetAsync(group, Heartbeat, "7000"));
        await using NewClient member = await MemberAsync(group, topic);
        await member.JoinAsync();
        CliRun created = await CliRun.With(["queue", "create", group, "--topic", topic, "-s", listener.Grpc], "");
        CliRun described = await CliRun.With(["queue", "describe", group, "-o", "json", "-s", listener.Grpc], "");
        CliRun deleted = await CliRun.With(["queue", "delete", group, "--yes", "-s", listener.Grpc], "");
        Assert.All([created, described, deleted], run => Assert.True(run.ExitCode == 0, run.Error));
        Assert.DoesNotContain(Heartbeat, described.Output, StringComparison.Ordinal);
        Assert.Equal(7_000, (await member.RequestAsync(member.Beat(holds: true))).HeartbeatIntervalMs);
    }

    [Fact]
    public async Task A_classic_member_shares_the_partitions_with_one_of_the_new_protocol()
    {
        string group = await listener.GroupAsync();
        string topic = await listener.TopicAsync(2);
        await using NewClient member = await MemberAsync(group, topic);
        await member.JoinAsync();
        Assert.Equal([0, 1], member.Partitions);
        await using var classic = new ClassicClient(await listener.ConnectAsync(), group) { Topic = topic };
        Assert.Equal(KafkaError.None, (KafkaError)(await classic.JoinAsync()).ErrorCode);
        int[] shared = [];
        await Wait.UntilAsync(async () =>
        {
            await member.RequestAsync(member.Beat(holds: true));
            if (await classic.BeatAsync() == KafkaError.RebalanceInProgress)
            {
                await classic.JoinAsync();
            }

            shared = await classic.PartitionsAsync();
            return member.Partitions.Length == 1 && shared.Length == 1;
        });
        Assert.Equal([0, 1], shared.Concat(member.Partitions).Order());
    }

    [Fact]
    public async Task A_classic_member_of_another_protocol_type_is_refused_in_a_group_of_the_new_protocol()
    {
        string group = await listener.GroupAsync();
        await using NewClient member = await MemberAsync(group, await listener.TopicAsync());
        await member.JoinAsync();
        await using var worker = new ClassicClient(await listener.ConnectAsync(), group) { ProtocolType = "connect" };
        Assert.Equal(KafkaError.InconsistentGroupProtocol, (KafkaError)(await worker.SendJoinAsync()).ErrorCode);
    }

    [Fact]
    public async Task The_broker_generates_the_member_id_for_version_0()
    {
        await using NewClient member = await MemberAsync(await listener.GroupAsync(), await listener.TopicAsync());
        member.Id = "";
        Assert.Equal(KafkaError.InvalidRequest, await member.CodeOfAsync(member.Join()));
        Assert.Equal(KafkaError.None, await member.CodeOfAsync(member.Join(), version: 0));
        Assert.NotEmpty(member.Id);
        Assert.Equal(KafkaError.None, await member.CodeOfAsync(member.Beat(), version: 0));
    }

    [Fact]
    public async Task A_bad_heartbeat_is_refused()
    {
        string group = await listener.GroupAsync();
        await using NewClient member = await MemberAsync(group, await listener.TopicAsync());
        await IsRefusedAsync(member, KafkaError.InvalidRequest, r => r.GroupId = "");
        await IsRefusedAsync(member, KafkaError.InvalidRequest, r => r.InstanceId = "");
        await IsRefusedAsync(member, KafkaError.InvalidRequest, r => r.RebalanceTimeoutMs = -1);
        await IsRefusedAsync(member, KafkaError.InvalidRequest, r => r.SubscribedTopicNames = null);
        await IsRefusedAsync(member, KafkaError.InvalidRequest, r => r.TopicPartitions = null);
        await IsRefusedAsync(member, KafkaError.InvalidRequest, r => r.TopicPartitions = [new() { Partitions = [0] }]);
        await IsRefusedAsync(member, KafkaError.InvalidRequest, r => r.MemberEpoch = -3);
        await IsRefusedAsync(member, KafkaError.InvalidRequest, r => r.MemberEpoch = -2);
        await IsRefusedAsync(member, KafkaError.UnsupportedAssignor, r => r.ServerAssignor = "by-dice");
        await IsRefusedAsync(member, KafkaError.InvalidRegularExpression, r => r.SubscribedTopicRegex = "ord[ers");
        await IsRefusedAsync(member, KafkaError.InvalidRegularExpression, r => r.SubscribedTopicRegex = "(?=orders).*");
        await IsRefusedAsync(member, KafkaError.GroupIdNotFound, r => r.MemberEpoch = 3);
        await using NewClient good = await MemberAsync(group, await listener.TopicAsync());
        await good.JoinAsync();
        await IsRefusedAsync(member, KafkaError.UnknownMemberId, r => r.MemberEpoch = 3);
        await IsRefusedAsync(member, KafkaError.UnknownMemberId, r => r.MemberEpoch = -1);
    }

    private static async Task IsRefusedAsync(NewClient member, KafkaError expected, Action<ConsumerGroupHeartbeatRequest> change)
    {
        ConsumerGroupHeartbeatRequest request = member.Join();
        change(request);
        ConsumerGroupHeartbeatResponse response = await member.RequestAsync(request);
        Assert.Equal((expected, true), ((KafkaError)response.ErrorCode, response.ErrorMessage?.Length > 0));
    }

    [Fact]
    public async Task Two_members_share_the_partitions_without_stopping()
    {
        (string group, string topic) = (await listener.GroupAsync(), await listener.TopicAsync(2));
        await using NewClient first = await MemberAsync(group, topic);
        await using NewClient second = await MemberAsync(group, topic);
        await first.JoinAsync();
        await first.RequestAsync(first.Beat(holds: true));
        int epoch = first.Epoch;
        await second.JoinAsync();
        await SettleAsync(first, second);
        Assert.Equal([0, 1], first.Partitions.Concat(second.Partitions).Order());
        Assert.Equal(epoch + 1, first.Epoch);

        await using KafkaConnection kafka = await listener.ConnectAsync();
        (NewClient owner, NewClient other) = first.Partitions.Contains(0) ? (first, second) : (second, first);
        KafkaError heldSince = owner == first ? KafkaError.None : KafkaError.StaleMemberEpoch;
        Assert.Equal(heldSince, await CommitAsync(kafka, group, topic, owner.Id, epoch, version: 9));
        Assert.Equal(KafkaError.StaleMemberEpoch, await CommitAsync(kafka, group, topic, other.Id, epoch, version: 9));
        Assert.Equal(KafkaError.UnsupportedVersion, await CommitAsync(kafka, group, topic, first.Id, first.Epoch, version: 8));
        Assert.Equal(KafkaError.None, await CommitAsync(kafka, group, topic, first.Id, first.Epoch, version: 9));
        Assert.Equal(KafkaError.UnknownMemberId, await CommitAsync(kafka, group, topic, "stranger", epoch, version: 9));
        Assert.Equal(KafkaError.StaleMemberEpoch, await FetchAsync(kafka, group, first.Id, epoch));
        Assert.Equal(KafkaError.UnknownMemberId, await FetchAsync(kafka, group, "stranger", epoch));
        Assert.Equal(KafkaError.None, await FetchAsync(kafka, group, first.Id, first.Epoch));

        second.Epoch += 5;
        Assert.Equal(KafkaError.FencedMemberEpoch, await second.CodeOfAsync(second.Beat()));
        second.Epoch = 0;
        await second.JoinAsync();
        await second.LeaveAsync();
        await SettleAsync(first);
        Assert.Equal([0, 1], first.Partitions);
    }

    [Fact]
    public async Task A_static_member_keeps_its_partitions_while_it_is_away()
    {
        (string group, string topic) = (await listener.GroupAsync(), await listener.TopicAsync(2));
        await using NewClient first = await MemberAsync(group, topic, "one");
        await using NewClient again = await MemberAsync(group, topic, "one");
        await first.JoinAsync();
        Assert.Equal(KafkaError.UnreleasedInstanceId, await again.CodeOfAsync(again.Join()));
        first.Epoch = -2;
        Assert.Equal((KafkaError.None, -2), (await first.CodeOfAsync(first.Beat()), first.Epoch));
        await again.JoinAsync();
        Assert.Equal([0, 1], again.Partitions);
    }

    [Fact]
    public async Task A_member_subscribes_by_an_expression_of_RE2()
    {
        string topic = await listener.TopicAsync();
        await using NewClient member = await MemberAsync(await listener.GroupAsync(), topic);
        ConsumerGroupHeartbeatRequest join = member.Join();
        (join.SubscribedTopicNames, join.SubscribedTopicRegex) = (null, $@"(?P<all>\Q{topic}\E|[[:digit:]]+)");
        Assert.Equal(KafkaError.None, await member.CodeOfAsync(join));
        Assert.Equal([0], member.Partitions);
    }

    [Fact]
    public async Task ConsumerGroupDescribe_describes_a_group_of_the_new_protocol()
    {
        (string group, string topic) = (await listener.GroupAsync(), await listener.TopicAsync());
        await using NewClient member = await MemberAsync(group, topic);
        await member.JoinAsync();
        await using KafkaConnection kafka = await listener.ConnectAsync();
        var describe = new ConsumerGroupDescribeRequest { GroupIds = [group, "nobody"] };
        ConsumerGroupDescribeResponse described = await kafka.RequestAsync<ConsumerGroupDescribeResponse>(describe, version: 1);
        Assert.Equal([KafkaError.None, KafkaError.GroupIdNotFound], described.Groups.Select(g => (KafkaError)g.ErrorCode));
        ConsumerGroupDescribeResponse.Member shown = described.Groups[0].Members.Single();
        Assert.Equal(("Stable", member.Id, 1), (described.Groups[0].GroupState, shown.MemberId, shown.MemberType));
        Assert.Equal([topic], shown.SubscribedTopicNames);
        Assert.Equal([0], shown.Assignment.TopicPartitions.Single().Partitions);
        var old = new DescribeGroupsRequest { Groups = [group] };
        short error = (await kafka.RequestAsync<DescribeGroupsResponse>(old, version: 6)).Groups[0].ErrorCode;
        Assert.Equal(KafkaError.GroupIdNotFound, (KafkaError)error);
        Assert.Equal("Dead", (await kafka.RequestAsync<DescribeGroupsResponse>(old, version: 5)).Groups[0].GroupState);
    }

    /// <summary>Sends heartbeats for all members until their assignments stop changing.</summary>
    private static async Task SettleAsync(params NewClient[] members)
    {
        bool isNew = true;
        while (isNew || members.Sum(m => m.Partitions.Length) < 2)
        {
            isNew = false;
            foreach (NewClient member in members)
            {
                isNew |= (await member.RequestAsync(member.Beat(holds: true))).Assignment is not null;
            }
        }
    }

    private static async Task<KafkaError> CommitAsync(
        KafkaConnection kafka, string group, string topic, string member, int epoch, short version)
    {
        var request = new OffsetCommitRequest
        {
            GroupId = group,
            MemberId = member,
            GenerationIdOrMemberEpoch = epoch,
            Topics = [new() { Name = topic, Partitions = [new() { CommittedOffset = 1 }] }],
        };
        OffsetCommitResponse response = await kafka.RequestAsync<OffsetCommitResponse>(request, version);
        return (KafkaError)response.Topics.Single().Partitions.Single().ErrorCode;
    }

    private static async Task<KafkaError> FetchAsync(KafkaConnection kafka, string group, string member, int epoch)
    {
        var request = new OffsetFetchRequest { Groups = [new() { GroupId = group, MemberId = member, MemberEpoch = epoch }] };
        return (KafkaError)(await kafka.RequestAsync<OffsetFetchResponse>(request, version: 9)).Groups.Single().ErrorCode;
    }
}
