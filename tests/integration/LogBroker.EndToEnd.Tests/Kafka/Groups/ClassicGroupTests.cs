using System.Text;
using LogBroker.Kafka;
using LogBroker.KafkaWire;

namespace LogBroker.EndToEnd.Tests;

/// <summary>Kafka's classic group protocol on the listener. Each request gets the error code that Kafka was observed to return.</summary>
[Collection(GroupListenerDefinition.Name)]
public sealed class ClassicGroupTests(GroupListener listener)
{
    [Theory]
    [InlineData(0, KafkaError.None)]
    [InlineData(2, KafkaError.InvalidRequest)]
    [InlineData(9, KafkaError.InvalidRequest)]
    public async Task A_coordinator_is_found_for_groups_and_not_for_unknown_kinds(sbyte kind, KafkaError expected)
    {
        string group = await listener.GroupAsync();
        await using KafkaConnection kafka = await listener.ConnectAsync();
        string tooLong = new('g', 1025);
        var request = new FindCoordinatorRequest { Key = group, KeyType = kind, CoordinatorKeys = [group, tooLong, group + "-2"] };
        FindCoordinatorResponse one = await kafka.RequestAsync<FindCoordinatorResponse>(request, version: 3);
        Assert.Equal(expected, (KafkaError)one.ErrorCode);
        FindCoordinatorResponse many = await kafka.RequestAsync<FindCoordinatorResponse>(request, version: 6);
        Assert.Equal([group, tooLong, group + "-2"], many.Coordinators.Select(c => c.Key));
        Assert.Equal(expected, (KafkaError)many.Coordinators[2].ErrorCode);
        if (expected == KafkaError.None)
        {
            Assert.Equal(KafkaError.InvalidGroupId, (KafkaError)many.Coordinators[1].ErrorCode);
            Assert.Equal(listener.Kafka, $"{one.Host}:{one.Port}");
            Assert.Equal((1, one.Port), (many.Coordinators[0].NodeId, many.Coordinators[0].Port));
        }
    }

    [Fact]
    public async Task From_version_4_on_a_member_is_given_its_id_first()
    {
        await using ClassicClient member = await listener.MemberAsync(await listener.GroupAsync());
        JoinGroupResponse joined = await member.SendJoinAsync();
        Assert.Equal((KafkaError.MemberIdRequired, -1), ((KafkaError)joined.ErrorCode, joined.GenerationId));
        Assert.StartsWith("test-", joined.MemberId, StringComparison.Ordinal);
        JoinGroupResponse again = await member.SendJoinAsync();
        Assert.Equal((KafkaError.None, joined.MemberId, joined.MemberId), ((KafkaError)again.ErrorCode, again.MemberId, again.Leader));
        Assert.Equal(("range", "consumer"), (again.ProtocolName, again.ProtocolType));

        await using ClassicClient old = await listener.MemberAsync(await listener.GroupAsync());
        Assert.Equal(KafkaError.None, (KafkaError)(await old.SendJoinAsync(version: 3)).ErrorCode);
    }

    [Fact]
    public async Task A_bad_join_is_refused()
    {
        string group = await listener.GroupAsync();
        await using ClassicClient good = await listener.MemberAsync(group);
        Assert.Equal(KafkaError.None, (KafkaError)(await good.JoinAsync()).ErrorCode);
        await good.SyncAsync((good, [1]));
        await IsRefusedAsync(KafkaError.InvalidGroupId, new(await listener.ConnectAsync(), ""));
        await IsRefusedAsync(KafkaError.InvalidSessionTimeout, new(await listener.ConnectAsync(), group) { SessionTimeoutMs = 5_999 });
        await IsRefusedAsync(KafkaError.InvalidSessionTimeout, new(await listener.ConnectAsync(), group) { SessionTimeoutMs = 1_800_001 });
        await IsRefusedAsync(KafkaError.InconsistentGroupProtocol, new(await listener.ConnectAsync(), group) { Protocols = [] });
        await IsRefusedAsync(KafkaError.InconsistentGroupProtocol, new(await listener.ConnectAsync(), group) { ProtocolType = "" });
        await IsRefusedAsync(KafkaError.InconsistentGroupProtocol, new(await listener.ConnectAsync(), group) { ProtocolType = "connect" });
        await IsRefusedAsync(KafkaError.InconsistentGroupProtocol, new(await listener.ConnectAsync(), group) { Protocols = ["sticky"] });
        await IsRefusedAsync(KafkaError.UnknownMemberId, new(await listener.ConnectAsync(), group) { Id = "stranger" });
        Assert.Equal(KafkaError.None, await good.BeatAsync());
    }

    [Fact]
    [Guarantee("Overload does not stop a broker")]
    public async Task A_name_that_is_too_long_to_store_is_refused()
    {
        string group = await listener.GroupAsync();
        string longest = new('n', short.MaxValue);
        string tooLong = new('é', (short.MaxValue / 2) + 1);
        KafkaConnection named = await listener.ConnectAsync();
        named.ClientId = longest; // the member id begins with it
        await IsRefusedAsync(KafkaError.InvalidRequest, new(named, group));
        await IsRefusedAsync(KafkaError.InvalidRequest, new(await listener.ConnectAsync(), group) { InstanceId = longest });
        await IsRefusedAsync(KafkaError.InvalidRequest, new(await listener.ConnectAsync(), group) { Id = tooLong });
        await IsRefusedAsync(KafkaError.InvalidRequest, new(await listener.ConnectAsync(), group) { ProtocolType = tooLong });
        await IsRefusedAsync(KafkaError.InvalidRequest, new(await listener.ConnectAsync(), group) { Protocols = ["range", tooLong] });

        await using var good = new ClassicClient(await listener.ConnectAsync(), group) { ProtocolType = longest, Protocols = [longest] };
        Assert.Equal(KafkaError.None, (KafkaError)(await good.JoinAsync()).ErrorCode);
        Assert.Equal([1], (await good.SyncAsync((good, [1]))).Assignment);
    }

    private static async Task IsRefusedAsync(KafkaError expected, ClassicClient member)
    {
        await using (member)
        {
            Assert.Equal(expected, (KafkaError)(await member.SendJoinAsync()).ErrorCode);
        }
    }

    [Fact]
    public async Task A_new_member_waits_until_the_others_have_rejoined()
    {
        string group = await listener.GroupAsync();
        await using ClassicClient first = new(await listener.ConnectAsync(), group) { Protocols = ["range", "sticky"] };
        await using ClassicClient second = new(await listener.ConnectAsync(), group) { Protocols = ["sticky", "range"] };
        await first.JoinAsync();
        await first.SyncAsync((first, [1]));
        Task<JoinGroupResponse> coming = second.JoinAsync();
        await first.UntilRebalanceAsync();
        Assert.False(coming.IsCompleted);
        JoinGroupResponse leader = await first.JoinAsync();
        JoinGroupResponse follower = await coming;
        Assert.Equal(leader.GenerationId, follower.GenerationId);
        Assert.Equal(first.Id, follower.Leader);
        Assert.Empty(follower.Members);
        Assert.Equal(new HashSet<string> { first.Id, second.Id }, [.. leader.Members.Select(m => m.MemberId)]);
        Assert.All(leader.Members, m => Assert.Equal(leader.ProtocolName, Encoding.UTF8.GetString(m.Metadata)));
    }

    [Fact]
    public async Task Followers_get_the_assignment_that_the_group_leader_sends()
    {
        string group = await listener.GroupAsync();
        await using ClassicClient first = await listener.MemberAsync(group);
        await using ClassicClient second = await listener.MemberAsync(group);
        await JoinBothAsync(first, second);
        Assert.Equal(KafkaError.None, await first.BeatAsync());
        Task<SyncGroupResponse> waiting = second.SyncAsync();
        SyncGroupResponse own = await first.SyncAsync((first, [1, 2]), (second, [3]));
        Assert.Equal<byte>([1, 2], own.Assignment);
        SyncGroupResponse others = await waiting;
        Assert.Equal<byte>([3], others.Assignment);
        second.Generation++;
        Assert.Equal(KafkaError.IllegalGeneration, (KafkaError)(await second.SyncAsync()).ErrorCode);
        Assert.Equal(KafkaError.IllegalGeneration, await second.BeatAsync());
        second.Generation--;
        Assert.Equal(KafkaError.None, await second.BeatAsync());
        await using ClassicClient other = new(await listener.ConnectAsync(), group) { Protocols = ["sticky"] };
        (other.Id, other.Generation) = (second.Id, second.Generation);
        Assert.Equal(KafkaError.InconsistentGroupProtocol, (KafkaError)(await other.SyncAsync()).ErrorCode);
        other.Id = "stranger";
        Assert.Equal(KafkaError.UnknownMemberId, await other.BeatAsync());
    }

    /// <summary>Other brokers delayed the response for 30 s, because they did not notice that the last missing member had left.</summary>
    [Fact]
    public async Task A_member_that_leaves_completes_the_join_of_the_others()
    {
        string group = await listener.GroupAsync();
        await using ClassicClient first = await listener.MemberAsync(group);
        await using ClassicClient second = await listener.MemberAsync(group);
        await JoinBothAsync(first, second);
        await first.SyncAsync((first, [1]), (second, [2]));
        await using ClassicClient third = await listener.MemberAsync(group);
        Task<JoinGroupResponse> coming = third.JoinAsync();
        await first.UntilRebalanceAsync();
        Task<JoinGroupResponse> again = second.JoinAsync();
        Assert.Equal(KafkaError.None, await first.LeaveAsync());
        Assert.Equal((await coming).GenerationId, (await again).GenerationId);
        Assert.Equal(KafkaError.UnknownMemberId, await first.LeaveAsync());
    }

    [Fact]
    public async Task A_static_member_comes_back_without_a_rebalance()
    {
        string group = await listener.GroupAsync();
        await using ClassicClient first = new(await listener.ConnectAsync(), group) { InstanceId = "one" };
        JoinGroupResponse joined = await first.SendJoinAsync();
        Assert.Equal(KafkaError.None, (KafkaError)joined.ErrorCode);
        Assert.StartsWith("one-", joined.MemberId, StringComparison.Ordinal);
        await first.SyncAsync((first, [7]));

        await using ClassicClient second = new(await listener.ConnectAsync(), group) { InstanceId = "one" };
        JoinGroupResponse again = await second.SendJoinAsync();
        Assert.Equal((joined.GenerationId, true), (again.GenerationId, again.SkipAssignment));
        Assert.NotEqual(joined.MemberId, again.MemberId);
        SyncGroupResponse synced = await second.SyncAsync();
        Assert.Equal<byte>([7], synced.Assignment);
        Assert.Equal(KafkaError.FencedInstanceId, await first.BeatAsync());
        Assert.Equal(KafkaError.None, await second.BeatAsync());
    }

    /// <summary>A client that disconnects during a pending join frees its connection, and does not block the other members.</summary>
    [Fact]
    public async Task A_pending_join_ends_when_its_client_disconnects()
    {
        string group = await listener.GroupAsync();
        await using ClassicClient first = await listener.MemberAsync(group);
        await first.JoinAsync();
        await first.SyncAsync((first, [1]));
        ClassicClient second = await listener.MemberAsync(group);
        Task<JoinGroupResponse> coming = second.JoinAsync();
        await first.UntilRebalanceAsync();
        await second.DisposeAsync();
        await Assert.ThrowsAnyAsync<Exception>(() => coming);
        JoinGroupResponse alone = await first.JoinAsync();
        Assert.Equal(KafkaError.None, (KafkaError)alone.ErrorCode);
    }

    private static async Task JoinBothAsync(ClassicClient first, ClassicClient second)
    {
        await first.JoinAsync();
        await first.SyncAsync((first, [1]));
        Task<JoinGroupResponse> coming = second.JoinAsync();
        await first.UntilRebalanceAsync();
        await first.JoinAsync();
        await coming;
    }
}
