using LogBroker.Kafka;

namespace LogBroker.Cluster.Tests;

/// <summary>The rules of Kafka's classic group protocol: join, sync, heartbeat, leave and commit.</summary>
public sealed class ClassicGroupTests
{
    private static ClassicIdentity Of(ClassicJoinResponse joined) => new(joined.MemberId, null);

    [Fact]
    public void ANewClientIsGivenItsIdFirst()
    {
        var group = new ClassicScript();
        ClassicJoinResponse given = group.Joined(group.Join(with: j => j with { RequiresMemberId = true }));
        Assert.Equal((KafkaError.MemberIdRequired, "client-1", -1), (given.Error, given.MemberId, given.Generation));
        Assert.Equal(0, group.Machine.MembersCount);

        ClassicJoinResponse joined = group.Joined(group.Join(Of(given), with: j => j with { RequiresMemberId = true }));
        Assert.Equal((KafkaError.None, "client-1", 1, "client-1"), (joined.Error, joined.MemberId, joined.Generation, joined.Leader));
    }

    [Fact]
    public void AnUnusedMemberIdExpires()
    {
        var group = new ClassicScript();
        ClassicJoinResponse given = group.Joined(group.Join(with: j => j with { RequiresMemberId = true }));
        group.Pass(10_000);
        Assert.Equal(KafkaError.UnknownMemberId, group.CodeOf(group.Join(Of(given))));
        Assert.True(group.Machine.IsUnused);
    }

    [Fact]
    public void AnEmptyGroupDelaysItsFirstRebalanceForMoreMembers()
    {
        var group = new ClassicScript(new GroupLimits { InitialDelayMs = 3_000 });
        long first = group.Join();
        group.Pass(2_000);
        long second = group.Join();
        group.Pass(1_500);
        Assert.False(group.HasResponse(first));
        group.Pass(2_500);
        Assert.Equal((1, 1), (group.Joined(first).Generation, group.Joined(second).Generation));
    }

    [Fact]
    public void OnlyTheLeaderReceivesTheMemberList()
    {
        var group = new ClassicScript();
        ClassicJoinResponse first = group.Settled(1)[0];
        long other = group.Join();
        Assert.False(group.HasResponse(other));
        Assert.Equal(KafkaError.RebalanceInProgress, group.Beat(first));
        ClassicJoinResponse leader = group.Joined(group.Join(Of(first)));
        ClassicJoinResponse follower = group.Joined(other);
        Assert.Equal((2, leader.MemberId), (follower.Generation, follower.Leader));
        Assert.Equal([leader.MemberId, follower.MemberId], leader.Members.Select(m => m.Member.MemberId));
        Assert.All(leader.Members, m => Assert.Equal(ClassicScript.Wants("orders"), m.Metadata));
        Assert.Empty(follower.Members);
    }

    [Fact]
    public void TheGroupPicksTheMostPreferredProtocolThatAllMembersSupport()
    {
        var group = new ClassicScript(new GroupLimits { InitialDelayMs = 100 });
        long[] requests =
        [
            group.Join(protocols: ["own", "range", "sticky"]), group.Join(protocols: ["sticky", "range"]),
            group.Join(protocols: ["sticky", "range"]),
        ];
        group.Pass(1_000);
        Assert.All(requests, a => Assert.Equal("sticky", group.Joined(a).Protocol));
    }

    [Fact]
    public void FollowersWaitForTheLeadersSyncAndAnOmittedMemberGetsAnEmptyAssignment()
    {
        var group = new ClassicScript(new GroupLimits { InitialDelayMs = 100 });
        long[] requests = [group.Join(), group.Join(), group.Join()];
        group.Pass(1_000);
        ClassicJoinResponse[] joined = [.. requests.Select(group.Joined)];
        long waits = group.Sync(joined[1]);
        Assert.False(group.HasResponse(waits));
        Assert.Equal(KafkaError.None, group.Beat(joined[2]));
        Assert.Equal("a", group.Synced(group.Sync(joined[0], (joined[0].MemberId, "a"), (joined[1].MemberId, "b"))));
        Assert.Equal("b", group.Synced(waits));
        Assert.Equal("", group.Synced(group.Sync(joined[2])));
        Assert.Equal(1, group.Writes);
    }

    [Fact]
    public void RequestsOfAnotherGenerationOrMemberAreRefused()
    {
        var group = new ClassicScript();
        ClassicJoinResponse joined = group.Settled(1)[0];
        Assert.Equal(KafkaError.IllegalGeneration, group.Beat(joined, generation: 7));
        Assert.Equal(KafkaError.UnknownMemberId, group.Beat(joined with { MemberId = "another" }));
        Assert.Equal(KafkaError.IllegalGeneration, group.CodeOf(group.Sync(Of(joined), 7)));
        var sync = new ClassicSync(ClassicScript.Group, Of(joined), joined.Generation, "connect", null, []);
        Assert.Equal(
            KafkaError.InconsistentGroupProtocol, group.CodeOf(group.Submit(requestId => new ClassicEvent.Synced(requestId, sync))));
        Assert.Equal(KafkaError.UnknownMemberId, group.Leave("another"));
    }

    [Theory]
    [InlineData(KafkaError.InvalidSessionTimeout, 5_999, "consumer", "range")]
    [InlineData(KafkaError.InvalidSessionTimeout, 1_800_001, "consumer", "range")]
    [InlineData(KafkaError.InconsistentGroupProtocol, 10_000, "", "range")]
    [InlineData(KafkaError.InconsistentGroupProtocol, 10_000, "connect", "range")]
    [InlineData(KafkaError.InconsistentGroupProtocol, 10_000, "consumer", "another")]
    [InlineData(KafkaError.InconsistentGroupProtocol, 10_000, "consumer", null)]
    public void BadJoinsAreRefused(KafkaError expected, int sessionMs, string type, string? protocol)
    {
        var group = new ClassicScript();
        ClassicJoinResponse member = group.Settled(1)[0];
        long requestId = group.Join(with: j => j with
        {
            SessionTimeoutMs = sessionMs,
            ProtocolType = type,
            Protocols = protocol is null ? [] : [new ClassicProtocol(protocol, [])],
        });
        Assert.Equal(expected, group.CodeOf(requestId));
        Assert.Equal(KafkaError.None, group.Beat(member));
    }

    [Fact]
    public void AFullGroupRefusesNewMembers()
    {
        var group = new ClassicScript(new GroupLimits { InitialDelayMs = 0, MembersMax = 1 });
        ClassicJoinResponse member = group.Settled(1)[0];
        Assert.Equal(KafkaError.GroupMaxSizeReached, group.CodeOf(group.Join()));
        Assert.Equal(2, group.Joined(group.Join(Of(member))).Generation);
    }

    [Fact]
    public void ARebalanceCompletesWhenTheAwaitedMemberLeaves()
    {
        var group = new ClassicScript();
        ClassicJoinResponse[] members = group.Settled(2);
        long requestId = group.Join(Of(members[0]));
        Assert.False(group.HasResponse(requestId));
        Assert.Equal(KafkaError.None, group.Leave(members[1].MemberId));
        Assert.Single(group.Joined(requestId).Members);
    }

    [Fact]
    public void AMemberThatDoesNotRejoinInTimeIsRemoved()
    {
        var group = new ClassicScript();
        ClassicJoinResponse[] members = group.Settled(2);
        long requestId = group.Join(Of(members[0]));
        for (int second = 0; second < 59; second++)
        {
            group.Pass(1_000);
            Assert.Equal(KafkaError.RebalanceInProgress, group.Beat(members[1]));
        }

        Assert.False(group.HasResponse(requestId));
        group.Pass(1_000);
        Assert.Single(group.Joined(requestId).Members);
        Assert.Equal(KafkaError.UnknownMemberId, group.Beat(members[1]));
    }

    [Fact]
    public void ASessionExpiresWithoutHeartbeats()
    {
        var group = new ClassicScript();
        ClassicJoinResponse[] members = group.Settled(2);
        for (int second = 0; second < 10; second++)
        {
            Assert.Equal(KafkaError.None, group.Beat(members[0]));
            group.Pass(1_000);
        }

        Assert.Equal([members[0].MemberId], group.Machine.MemberIds);
        Assert.Equal(KafkaError.RebalanceInProgress, group.Beat(members[0]));
    }

    [Fact]
    public void ALeaderThatNeverAssignsIsRemoved()
    {
        var group = new ClassicScript();
        ClassicJoinResponse leader = group.Joined(group.Join());
        long other = group.Join();
        leader = group.Joined(group.Join(Of(leader)));
        long waits = group.Sync(group.Joined(other));
        for (int second = 0; second < 60; second++)
        {
            Assert.False(group.HasResponse(waits));
            Assert.Equal(KafkaError.None, group.Beat(leader));
            group.Pass(1_000);
        }

        Assert.Equal(KafkaError.RebalanceInProgress, group.CodeOf(waits));
        Assert.Equal([group.Joined(other).MemberId], group.Machine.MemberIds);
    }

    [Fact]
    public void ARepeatedJoinGetsTheSameResponseWithoutARebalance()
    {
        var group = new ClassicScript();
        ClassicJoinResponse[] members = group.Settled(2);
        ClassicJoinResponse again = group.Joined(group.Join(Of(members[1])));
        Assert.Equal((2, members[0].MemberId), (again.Generation, again.Leader));
        Assert.Equal(KafkaError.None, group.Beat(members[0]));

        // The leader requests a rebalance in this way, for instance because a topic has more partitions.
        Assert.False(group.HasResponse(group.Join(Of(members[0]))));
        Assert.Equal(KafkaError.RebalanceInProgress, group.Beat(members[1]));
    }

    [Fact]
    public void AfterTheLastMemberLeavesTheGroupAcceptsAnyProtocolType()
    {
        var group = new ClassicScript();
        ClassicJoinResponse member = group.Settled(1)[0];
        Assert.Equal(KafkaError.None, group.Leave(member.MemberId));
        Assert.Equal((ClassicGroupState.Empty, 2, 2), (group.Machine.State, group.Machine.Generation, group.Writes));
        ClassicJoinResponse worker = group.Joined(group.Join(with: j => j with
        {
            ProtocolType = "connect",
            Protocols = [new ClassicProtocol("sessioned", [0xFF])],
        }));
        Assert.Equal((3, "connect", "sessioned"), (worker.Generation, worker.ProtocolType, worker.Protocol));
        Assert.Equal([0xFF], worker.Members[0].Metadata);
        Assert.Null(group.Machine.SubscribedTopics());
    }

    [Fact]
    public void AFailoverKeepsGenerationMembersAndAssignments()
    {
        var group = new ClassicScript();
        string client = new string('é', 200) + " \u0001/?";
        ClassicJoinResponse first = group.Joined(group.Join(with: j => j with { ClientId = client }));
        Assert.Equal("x", group.Synced(group.Sync(first, (first.MemberId, "x"))));
        group.Pass(9_000);
        group.Failover();
        group.Pass(9_000);
        Assert.Equal(KafkaError.None, group.Beat(first));
        Assert.Equal("x", group.Synced(group.Sync(first)));
        Assert.StartsWith(client, group.Machine.MemberIds.Single(), StringComparison.Ordinal);
        Assert.Equal(KafkaError.None, group.Machine.ValidateCommit(Of(first), 1, group.NowMs));
    }

    [Fact]
    public void CommitsFollowKafkasRules()
    {
        var group = new ClassicScript();
        var nonMember = new ClassicIdentity("", null);
        KafkaError Commit(ClassicIdentity member, int generation) => group.Machine.ValidateCommit(member, generation, group.NowMs);
        Assert.Equal(KafkaError.None, Commit(nonMember, -1));
        ClassicJoinResponse[] members = group.Settled(2);
        Assert.Equal(KafkaError.UnknownMemberId, Commit(nonMember, -1));
        Assert.Equal(KafkaError.UnknownMemberId, Commit(new ClassicIdentity("another", null), 2));
        Assert.Equal(KafkaError.UnknownMemberId, Commit(new ClassicIdentity(members[0].MemberId, "no instance"), 2));
        Assert.Equal(KafkaError.IllegalGeneration, Commit(Of(members[0]), 1));
        Assert.Equal(KafkaError.None, Commit(Of(members[0]), 2));

        group.Join(Of(members[0]));
        Assert.Equal(ClassicGroupState.PreparingRebalance, group.Machine.State);
        Assert.Equal(KafkaError.None, Commit(Of(members[1]), 2));
        group.Join(Of(members[1]));
        Assert.Equal(KafkaError.RebalanceInProgress, Commit(Of(members[1]), 3));
    }
}
