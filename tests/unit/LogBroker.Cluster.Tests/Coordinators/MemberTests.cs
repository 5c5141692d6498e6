using LogBroker.Protocol;
using LogBroker.TestKit;

namespace LogBroker.Cluster.Tests;

/// <summary>Members of a group at one node: assignments, streams, sessions, and commits by epoch.</summary>
public sealed class MemberTests
{
    private const string Group = "readers";

    private static async Task<TestBroker> Open()
    {
        TestBroker broker = await TestBroker.Open(with: GroupTester.FewPartitions);
        await broker.Create("t", 4);
        for (int p = 0; p < 4; p++)
        {
            await broker.ProduceOk("t", p, GroupTester.Records(10));
        }

        await broker.Broker.Groups.Coordinate(Group);
        return broker;
    }

    private static TestMember Join(TestBroker broker, string id)
    {
        TestMember member = new TestMember(broker.Broker.Groups, Group, id).Join("t");
        broker.Pump();
        return member;
    }

    /// <summary>Two members, each with half of the partitions.</summary>
    private static (TestMember A, TestMember B) JoinTwo(TestBroker broker)
    {
        TestMember a = Join(broker, "a");
        TestMember b = Join(broker, "b");
        Settle(broker, a, b);
        return (a, b);
    }

    /// <summary>Lets all members acknowledge until no assignment changes.</summary>
    private static void Settle(TestBroker broker, params TestMember[] members) =>
        Pass(broker, 10, TimeSpan.FromMilliseconds(100), members.Where(m => !m.Inbox.HasEnded));

    /// <summary>Time passes in steps, in each of which the members acknowledge.</summary>
    private static void Pass(TestBroker broker, int steps, TimeSpan step, IEnumerable<TestMember> members)
    {
        for (int i = 0; i < steps; i++)
        {
            foreach (TestMember member in members)
            {
                member.Acknowledge();
            }

            broker.Pump();
            broker.Time.Advance(step);
            broker.Pump();
        }
    }

    [Fact]
    public async Task FirstMemberGetsEverythingAtOnce()
    {
        await using TestBroker broker = await Open();
        TestMember a = Join(broker, "a");
        Assert.Equal("t/0 t/1 t/2 t/3", a.Inbox.Holds);
        Assert.Null((await a.Commit("t", 2, 5)).Value[0]);
        Assert.Equal(5, await broker.Broker.Groups.Committed(Group, "t", 2));
    }

    [Fact]
    public async Task SecondMemberTakesHalfAndGivesItBackWhenItLeaves()
    {
        await using TestBroker broker = await Open();
        (TestMember a, TestMember b) = JoinTwo(broker);
        Assert.Equal(2, a.Inbox.Holds.Split(' ').Length);
        Assert.Equal(2, b.Inbox.Holds.Split(' ').Length);
        Assert.Equal("t/0 t/1 t/2 t/3", string.Join(' ', $"{a.Inbox.Holds} {b.Inbox.Holds}".Split(' ').Order(StringComparer.Ordinal)));

        Assert.Null(await b.Leave());
        broker.Pump();
        Assert.True(b.Inbox.HasEnded);
        Settle(broker, a);
        Assert.Equal("t/0 t/1 t/2 t/3", a.Inbox.Holds);
        Assert.Equal(ErrorCode.UnknownMember, (await b.Leave())?.Code);
    }

    [Fact]
    public async Task EachHeartbeatGetsAResponse()
    {
        await using TestBroker broker = await Open();
        TestMember a = Join(broker, "a");
        a.Acknowledge();
        a.Acknowledge();
        broker.Pump();
        Assert.Equal(2, a.Inbox.Heartbeats);
    }

    [Fact]
    public async Task AMemberWithoutHeartbeatsIsRemovedAfterItsSessionTimeout()
    {
        await using TestBroker broker = await Open();
        (TestMember a, TestMember b) = JoinTwo(broker);
        for (int second = 0; second < 7; second++)
        {
            a.Acknowledge();
            broker.Pump();
            broker.Time.Advance(TimeSpan.FromSeconds(1));
            broker.Pump();
        }

        Assert.Equal("t/0 t/1 t/2 t/3", a.Inbox.Holds);
        Assert.Equal(ErrorCode.UnknownMember, (await b.Commit("t", 0, 1)).Error?.Code);
        Assert.Equal(-1, await broker.Broker.Groups.Committed(Group, "t", 0));
    }

    [Fact]
    public async Task AMemberStaysInTheGroupWhenItsStreamBreaks()
    {
        await using TestBroker broker = await Open();
        (TestMember a, TestMember b) = JoinTwo(broker);
        string held = b.Inbox.Holds;
        int epoch = b.Epoch;
        b.Break();
        broker.Pump();
        broker.Time.Advance(TimeSpan.FromSeconds(2));
        broker.Pump();
        b.Resume(broker.Broker.Groups, "t");
        broker.Pump();
        Assert.False(b.Inbox.HasEnded, b.Inbox.Error?.ToString());
        Assert.Equal(held, b.Inbox.Holds);
        Assert.Equal(epoch, b.Epoch);
    }

    [Fact]
    public async Task SecondStreamOfAMemberEndsTheFirst()
    {
        await using TestBroker broker = await Open();
        TestMember a = Join(broker, "a");
        MemberInbox first = a.Inbox;
        a.Resume(broker.Broker.Groups, "t");
        broker.Pump();
        Assert.Equal(ErrorCode.FencedMemberEpoch, first.Error?.Code);
        Assert.Equal("t/0 t/1 t/2 t/3", a.Inbox.Holds);
    }

    [Fact]
    public async Task MembershipsSurviveARestart()
    {
        await using TestBroker broker = await Open();
        (TestMember a, TestMember b) = JoinTwo(broker);
        string held = b.Inbox.Holds;
        int epoch = b.Epoch;
        Assert.Null((await b.Commit("t", Partition(b), 4)).Value[0]);
        int committed = Partition(b);
        await broker.Restart();
        broker.Pump(); // lets the coordinators load
        Assert.True(b.Inbox.HasEnded);
        a.Resume(broker.Broker.Groups, "t");
        b.Resume(broker.Broker.Groups, "t");
        broker.Pump();
        Assert.Null(b.Inbox.Error);
        Assert.Equal(held, b.Inbox.Holds);
        Assert.Equal(epoch, b.Epoch);
        Assert.Equal(4, await broker.Broker.Groups.Committed(Group, "t", committed));
        Assert.Null((await b.Commit("t", committed, 6)).Value[0]);
    }

    /// <summary>
    /// Regression: a node whose startup took longer than the session timeout loaded its groups before clients could connect. Every session
    /// expired, and all partitions were reassigned.
    /// </summary>
    [Fact]
    public async Task NoSessionExpiresBeforeClientsCanConnect()
    {
        await using TestBroker broker = await Open();
        (_, TestMember b) = JoinTwo(broker);
        (string held, int epoch) = (b.Inbox.Holds, b.Epoch);
        bool isReachable = false;
        broker.Settings = broker.Settings with { Groups = broker.Settings.Groups with { IsReachable = () => isReachable } };
        await broker.Restart();
        PassSeconds(broker, 60);
        isReachable = true;
        PassSeconds(broker, 5);
        b.Resume(broker.Broker.Groups, "t");
        broker.Pump();
        Assert.Null(b.Inbox.Error);
        Assert.Equal((held, epoch), (b.Inbox.Holds, b.Epoch));
    }

    [Fact]
    public async Task CommitOfAnOldEpochCountsOnlyForAPartitionHeldSinceThen()
    {
        await using TestBroker broker = await Open();
        TestMember a = Join(broker, "a");
        int old = a.Epoch;
        TestMember b = Join(broker, "b");
        Settle(broker, a, b);
        Assert.True(a.Epoch > old);
        (int kept, int moved) = (Partition(a), Partition(b));
        Assert.Equal(ErrorCode.StaleMemberEpoch, (await a.Commit("t", moved, 3, epoch: old)).Error?.Code);
        Assert.Equal(ErrorCode.StaleMemberEpoch, (await a.Commit("t", kept, 3, epoch: a.Epoch + 1)).Error?.Code);
        Assert.Equal(ErrorCode.NotAssigned, (await a.Commit("t", moved, 3)).Value[0]?.Code);
        Assert.Null(await b.Leave());
        Settle(broker, a);
        await broker.Restart();
        broker.Pump();
        a.Resume(broker.Broker.Groups, "t");
        broker.Pump();
        Assert.Equal("t/0 t/1 t/2 t/3", a.Inbox.Holds);
        Assert.Equal(ErrorCode.StaleMemberEpoch, (await a.Commit("t", moved, 3, epoch: old)).Error?.Code);
        Assert.Empty((await broker.Broker.Groups.FetchCommitted(Group, null, CancellationToken.None)).Value);

        Assert.Null((await a.Commit("t", kept, 3, epoch: old)).Value[0]);
        Assert.Equal(3, await broker.Broker.Groups.Committed(Group, "t", kept));
    }

    [Fact]
    public async Task AssignmentIsSentAgainOnRequest()
    {
        await using TestBroker broker = await Open();
        TestMember a = Join(broker, "a");
        Settle(broker, a);
        MemberMessage.Assigned first = a.Inbox.Last!;
        a.AskForAssignment();
        broker.Pump();
        Assert.Equal((first.Epoch, first.Number + 1, "t/0 t/1 t/2 t/3"), (a.Epoch, a.Inbox.Last!.Number, a.Inbox.Holds));
    }

    [Fact]
    public async Task GroupWithMembersIsNotAltered()
    {
        await using TestBroker broker = await Open();
        IGroups groups = broker.Broker.Groups;
        TestMember a = Join(broker, "a");
        OffsetTarget[] targets = [new(new TopicPartition("t", 0), 1)];
        BrokerError?[] errors =
        [
            (await groups.Alter(Group, targets, validateOnly: true, CancellationToken.None)).Error,
            (await groups.Alter(Group, targets, validateOnly: false, CancellationToken.None)).Error,
            await groups.Delete(Group, validateOnly: false, CancellationToken.None),
            await groups.Commit(Group, "t", 0, 1),
        ];
        Assert.All(errors, e =>
        {
            Assert.Equal(ErrorCode.GroupNotEmpty, e?.Code);
            Assert.Contains(a.Id, e!.Message, StringComparison.Ordinal);
        });
        Assert.Equal(-1, await groups.Committed(Group, "t", 0));
        Assert.Null(await a.Leave());
        Assert.True((await groups.Alter(Group, targets, validateOnly: false, CancellationToken.None)).IsOk);
        Assert.Equal(1, await groups.Committed(Group, "t", 0));
    }

    [Fact]
    public async Task AFullGroupRefusesNewMembers()
    {
        await using TestBroker broker = await TestBroker.Open(
            with: s => s with { Groups = new GroupSettings { OffsetsPartitions = 1, MembersMax = 1 } });
        await broker.Create("t", 2);
        await broker.Broker.Groups.Coordinate(Group);
        TestMember a = Join(broker, "a");
        TestMember b = Join(broker, "b");
        Assert.Equal(ErrorCode.GroupFull, b.Inbox.Error?.Code);
        Assert.Equal("t/0 t/1", a.Inbox.Holds);
        GroupListing listed = Assert.Single(await broker.Broker.Groups.List(CancellationToken.None));
        Assert.Equal(1, listed.Members);
    }

    [Fact]
    public async Task OffsetsExpireFromTheTimeWhenTheLastMemberLeft()
    {
        await using TestBroker broker = await TestBroker.Open(with: s => s with
        {
            Groups = new GroupSettings { OffsetsPartitions = 1, OffsetsCheckMs = 5_000 },
            Defaults = s.Defaults with { OffsetsRetentionMs = 60_000 },
        });
        await broker.Create("t", 1);
        await broker.Broker.Groups.Coordinate(Group);
        TestMember a = Join(broker, "a");
        Assert.Null((await a.Commit("t", 0, 0)).Value[0]);
        PassSeconds(broker, 90, a);
        Assert.Equal(0, await broker.Broker.Groups.Committed(Group, "t", 0));
        Assert.Null(await a.Leave());
        PassSeconds(broker, 55);
        await broker.Restart();
        broker.Pump(); // the next coordinator also knows when the group became empty
        Assert.Equal(0, await broker.Broker.Groups.Committed(Group, "t", 0));
        PassSeconds(broker, 15);
        Assert.Equal(-1, await broker.Broker.Groups.Committed(Group, "t", 0));
        Assert.Empty(await broker.Broker.Groups.List(CancellationToken.None));
    }

    private static void PassSeconds(TestBroker broker, int seconds, params TestMember[] alive) =>
        Pass(broker, seconds, TimeSpan.FromSeconds(1), alive);

    [Fact]
    public async Task NewPartitionsAreAssigned()
    {
        await using TestBroker broker = await Open();
        TestMember a = Join(broker, "a");
        Assert.True((await broker.AddPartitions("t", 5)).IsOk);
        Settle(broker, a);
        Assert.Equal("t/0 t/1 t/2 t/3 t/4", a.Inbox.Holds);
    }

    [Fact]
    public async Task ADescriptionListsPartitionOwnersAndLag()
    {
        await using TestBroker broker = await Open();
        TestMember a = Join(broker, "a");
        Settle(broker, a);
        Assert.Null((await a.Commit("t", 1, 4)).Value[0]);
        DescribedGroup described = (await broker.Broker.Groups.Describe(Group, CancellationToken.None)).Value;
        Assert.Equal(GroupPhase.Stable, described.Group.Phase);
        Assert.Equal("a", Assert.Single(described.Group.Members).MemberId);
        Assert.Equal(4, described.Partitions.Count);
        DescribedPartition one = described.Partitions[1];
        Assert.Equal(("a", 4L, 10L), (one.Member, one.Committed.Offset, one.HighWatermark));
        broker.Time.Advance(TimeSpan.FromSeconds(2));
        broker.Pump();
        GroupSnapshot figures = Assert.Single(broker.Broker.Coordinators.SelectMany(c => c.Descriptions.Snapshots));
        Assert.Equal((Group, 1), (figures.Group, figures.Members));
    }

    /// <summary>
    /// Regression: descriptions showed unwritten state. A coordinator that was killed then lost an assignment that clients had seen, and
    /// the next one computed a different assignment with the same epoch.
    /// </summary>
    [Fact]
    public async Task ADescribedAssignmentSurvivesAPowerLoss()
    {
        await using TestBroker broker = await TestBroker.Open(
            with: s => s with { Groups = new GroupSettings { OffsetsPartitions = 1 } });
        await broker.Create("t", 4);
        await broker.Broker.Groups.Coordinate(Group);
        GroupCoordinator coordinator = broker.Broker.Coordinators.Single();
        Result<DescribedGroup>? described = null;
        IReadOnlyList<GroupListing>? listed = null;
        _ = new TestMember(broker.Broker.Groups, Group, "a").Join("t");
        coordinator.Descriptions.Describe(Group, _ => -1, response => described = response);
        coordinator.Descriptions.List(response => listed = response);
        var threads = (PumpedThreads)broker.Broker.Threads;
        while (described is null || listed is null)
        {
            Assert.True(threads.Step(), "nobody answers");
        }

        await broker.Crash(LossMode.LoseUnsynced);
        broker.Pump();
        Result<DescribedGroup> again = await broker.Broker.Groups.Describe(Group, CancellationToken.None);
        Assert.True(again.IsOk, again.Error?.ToString());
        DescribedGroup after = again.Value;
        Assert.Equal(described.Value.Value.Group.TargetEpoch, after.Group.TargetEpoch);
        Assert.Equal(4, Assert.Single(after.Group.Members).Target.Sum(t => t.Partitions.Count));
        Assert.Equal((Group, 1), (Assert.Single(listed).Group, listed[0].Members));
    }

    private static int Partition(TestMember member) => member.Inbox.Last!.Topics[0].Partitions[0];

    [Fact]
    public async Task TheCoordinatorRecoversFromAChangeTooLargeForABatch()
    {
        await using TestBroker broker = await TestBroker.Open(
            with: s => s with { Groups = new GroupSettings { OffsetsPartitions = 1 } });
        await broker.Create("t", 4);
        await broker.Broker.Groups.Coordinate(Group);
        TestMember a = Join(broker, "a");
        Settle(broker, a);
        string[] others = [.. Enumerable.Range(0, 5).Select(i => $"other-{i}")];
        TestMember[] more = [.. others.Select(g => new TestMember(broker.Broker.Groups, g, "m").Join("t"))];
        broker.Pump();
        string[] names = [.. Enumerable.Range(0, 900).Select(i => $"{new string('n', 200)}-{i}")];
        TestMember large = new TestMember(broker.Broker.Groups, "large", "l").Join(names);
        broker.Pump();
        Assert.Equal(ErrorCode.LimitExceeded, large.Inbox.Error?.Code);

        broker.Time.Advance(TimeSpan.FromSeconds(2));
        broker.Pump();
        a.Resume(broker.Broker.Groups, "t");
        broker.Pump();
        Settle(broker, a);
        Assert.False(a.Inbox.HasEnded);
        Assert.Equal("t/0 t/1 t/2 t/3", a.Inbox.Holds);
        Assert.Null((await a.Commit("t", 2, 0)).Value[0]);
        await broker.Restart();
        broker.Pump();
        Assert.Equal(6, (await broker.Broker.Groups.List(CancellationToken.None)).Count(g => g.Members == 1));
        Assert.Equal(5, more.Length);
    }
}
