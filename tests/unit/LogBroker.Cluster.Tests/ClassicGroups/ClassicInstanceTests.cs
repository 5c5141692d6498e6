using LogBroker.Kafka;

namespace LogBroker.Cluster.Tests;

/// <summary>Static members of classic groups: a restart moves no partition.</summary>
public sealed class ClassicInstanceTests
{
    private static readonly ClassicIdentity Instance = new("", "i1");

    /// <summary>Creates a group with a static leader and one other member.</summary>
    private static (ClassicScript Group, ClassicJoinResponse Leader, ClassicJoinResponse Other) Begin()
    {
        var group = new ClassicScript(new GroupLimits { InitialDelayMs = 100 });
        long[] requests = [group.Join(Instance), group.Join(new ClassicIdentity("", "i2"))];
        group.Pass(1_000);
        (ClassicJoinResponse leader, ClassicJoinResponse other) = (group.Joined(requests[0]), group.Joined(requests[1]));
        Assert.Equal((leader.MemberId, "i1-1"), (leader.Leader, leader.MemberId));
        group.Sync(new ClassicIdentity(leader.MemberId, "i1"), 1, (leader.MemberId, "a"), (other.MemberId, "b"));
        group.Sync(new ClassicIdentity(other.MemberId, "i2"), 1);
        return (group, leader, other);
    }

    [Fact]
    public void ARestartedStaticMemberKeepsItsAssignmentWithoutARebalance()
    {
        (ClassicScript group, ClassicJoinResponse leader, ClassicJoinResponse other) = Begin();
        ClassicJoinResponse again = group.Joined(group.Join(Instance, j => j with
        {
            ClientId = "newer",
            SessionTimeoutMs = 20_000,
            MaySkipAssignment = true,
        }));
        Assert.Equal((1, true, again.MemberId, 2), (again.Generation, again.SkipsAssignment, again.Leader, again.Members.Count));
        Assert.NotEqual(leader.MemberId, again.MemberId);
        Assert.Equal(KafkaError.None, group.Beat(other, "i2"));
        Assert.Equal("a", group.Synced(group.Sync(new ClassicIdentity(again.MemberId, "i1"), 1)));
        GroupMemberDescription described = group.Machine.DescribeAt(group.NowMs, GroupTopics.Empty).Members
            .Single(m => m.MemberId == again.MemberId);
        Assert.Equal(("newer", 20_000), (described.Metadata.ClientId, described.Metadata.SessionTimeoutMs));

        Assert.Equal(KafkaError.FencedInstanceId, group.Beat(leader, "i1"));
        Assert.Equal(KafkaError.FencedInstanceId, group.CodeOf(group.Join(new ClassicIdentity(leader.MemberId, "i1"))));
        Assert.Equal(KafkaError.FencedInstanceId, group.Leave(leader.MemberId, "i1"));
        var earlier = new ClassicIdentity(leader.MemberId, "i1");
        Assert.Equal(KafkaError.FencedInstanceId, group.Machine.ValidateCommit(earlier, 1, group.NowMs));
        group.Failover();
        Assert.Equal(KafkaError.None, group.Beat(again, "i1"));
    }

    [Fact]
    public void ARestartedLeaderWithAnOlderClientRejoinsAsAFollower()
    {
        (ClassicScript group, ClassicJoinResponse leader, _) = Begin();
        ClassicJoinResponse again = group.Joined(group.Join(Instance));
        Assert.Equal((leader.MemberId, 0), (again.Leader, again.Members.Count));
        Assert.NotEqual(leader.MemberId, again.MemberId);
    }

    [Fact]
    public void ARestartedMemberThatWantsOtherTopicsCausesARebalance()
    {
        (ClassicScript group, _, ClassicJoinResponse other) = Begin();
        long requestId = group.Join(Instance, j => j with { Protocols = [new ClassicProtocol("range", ClassicScript.Wants("payments"))] });
        Assert.False(group.HasResponse(requestId));
        Assert.Equal(KafkaError.RebalanceInProgress, group.Beat(other, "i2"));
    }

    [Fact]
    public void AStaticMemberStaysInTheGroupThroughARebalanceThatItMisses()
    {
        (ClassicScript group, ClassicJoinResponse leader, ClassicJoinResponse other) = Begin();
        long requestId = group.Join(new ClassicIdentity(leader.MemberId, "i1"));
        for (int second = 0; second < 60; second++)
        {
            group.Beat(other, "i2");
            group.Pass(1_000);
        }

        Assert.Equal(2, group.Joined(requestId).Members.Count);
    }

    [Fact]
    public void AnOperatorRemovesAStaticMemberByItsInstanceId()
    {
        (ClassicScript group, _, _) = Begin();
        Assert.Equal(KafkaError.None, group.Leave("", "i2"));
        Assert.Equal(KafkaError.UnknownMemberId, group.Leave("", "i2"));
        Assert.Single(group.Machine.MemberIds);
    }
}
