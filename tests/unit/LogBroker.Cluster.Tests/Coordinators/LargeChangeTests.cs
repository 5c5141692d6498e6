using LogBroker.Protocol;

namespace LogBroker.Cluster.Tests;

/// <summary>
/// Group changes that are too large for a batch. They used to complete twice, which ended the process, and to reset all groups in the same
/// partition of <c>__consumer_offsets</c>.
/// </summary>
public sealed class LargeChangeTests
{
    private const string Group = "readers";
    private const string Other = "others";
    private const int Partitions = 60;

    [Fact]
    public async Task AChangeTooLargeForABatchIsRefusedOnceAndAllGroupsKeepWorking()
    {
        await using TestBroker broker = await Open();
        (TestMember a, TestMember b, TestMember c) = JoinThree(broker);
        string held = a.Inbox.Holds;
        LimitBatches(broker, 100);
        Task<BrokerError?> left = a.Leave().AsTask();
        broker.Pump();
        Assert.Equal(ErrorCode.LimitExceeded, (await left)?.Code);
        TestMember d = new TestMember(broker.Broker.Groups, Group, "d").Join("t");
        broker.Pump();
        Assert.Equal(ErrorCode.LimitExceeded, d.Inbox.Error?.Code);
        Pass(broker, 30, a, b, c); // three seconds in which a new target would be tried
        Assert.All([a, b, c], m => Assert.False(m.Inbox.HasEnded, m.Inbox.Error?.ToString()));
        Assert.Equal(held, a.Inbox.Holds);
        Assert.Equal(Partitions, CountOf(c));

        LimitBatches(broker, 1 << 16);
        Assert.Null((await b.Commit("t", b.Inbox.Last!.Topics[0].Partitions[0], 0)).Value[0]);
        Assert.Null((await c.Commit("t", 0, 7)).Value[0]);
        Assert.Null(await a.Leave());
        Pass(broker, 20, b, c);
        Assert.Equal(Partitions, CountOf(b));
        await broker.Restart();
        Assert.Equal(7, await broker.Broker.Groups.Committed(Other, "t", 0));
    }

    /// <summary>The member is removed even though its partitions cannot be reassigned yet.</summary>
    [Fact]
    public async Task AMemberCanLeaveAlthoughTheNextTargetAssignmentIsTooLargeForABatch()
    {
        await using TestBroker broker = await Open();
        (TestMember a, TestMember b, TestMember c) = JoinThree(broker);
        string held = b.Inbox.Holds;
        LimitBatches(broker, 290); // fits three tombstones and an epoch, but no full target assignment
        Task<BrokerError?> left = a.Leave().AsTask();
        broker.Pump();
        Assert.Null(await left);
        Assert.True(a.Inbox.HasEnded);
        Assert.Null(a.Inbox.Error);
        Pass(broker, 30, b, c);
        Assert.All([b, c], m => Assert.False(m.Inbox.HasEnded, m.Inbox.Error?.ToString()));
        Assert.Equal(held, b.Inbox.Holds);

        LimitBatches(broker, 1 << 16);
        Pass(broker, 20, b, c);
        Assert.Equal(Partitions, CountOf(b));
    }

    /// <summary>
    /// Regression: each attempt to write the target assignment restarted all sessions, so dead members kept their partitions.
    /// </summary>
    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task ADeadMemberIsFencedAlthoughTheTargetAssignmentIsTooLargeForABatch(bool hasAnotherLeft)
    {
        await using TestBroker broker = await Open();
        (TestMember a, TestMember b, TestMember c) = JoinThree(broker);
        TestMember d = new TestMember(broker.Broker.Groups, Group, "d").Join("t");
        Pass(broker, 10, a, b, c, d);
        LimitBatches(broker, 290);
        TestMember[] living = hasAnotherLeft ? [b, c] : [b, c, d];
        if (hasAnotherLeft)
        {
            Task<BrokerError?> left = d.Leave().AsTask();
            broker.Pump();
            Assert.Null(await left);
            Pass(broker, 30, a, b, c);
        }

        Pass(broker, 55, living);
        Assert.False(a.Inbox.HasEnded, a.Inbox.Error?.ToString());
        Pass(broker, 10, living); // its session is 6 s
        Assert.True(a.Inbox.HasEnded);
        Assert.Equal(ErrorCode.UnknownMember, a.Inbox.Error?.Code);
        Assert.All(living, m => Assert.False(m.Inbox.HasEnded, m.Inbox.Error?.ToString()));

        LimitBatches(broker, 1 << 16);
        Pass(broker, 30, living);
        Assert.Equal(hasAnotherLeft ? Partitions : Partitions / 2, CountOf(b));
    }

    private static async Task<TestBroker> Open()
    {
        TestBroker broker = await TestBroker.Open(with: settings => settings with
        {
            Groups = new GroupSettings { OffsetsPartitions = 1 },
        });
        await broker.Create("t", Partitions);
        await broker.ProduceOk("t", 0, GroupTester.Records(10));
        await broker.Broker.Groups.Coordinate(Group);
        return broker;
    }

    /// <summary>Joins two members to one group, and a third to another group in the same offsets partition.</summary>
    private static (TestMember A, TestMember B, TestMember C) JoinThree(TestBroker broker)
    {
        TestMember[] members =
            [new(broker.Broker.Groups, Group, "a"), new(broker.Broker.Groups, Group, "b"), new(broker.Broker.Groups, Other, "c")];
        foreach (TestMember member in members)
        {
            member.Join("t");
            broker.Pump();
        }

        Pass(broker, 10, members);
        Assert.Equal(Partitions / 2, CountOf(members[0]));
        Assert.Equal(Partitions / 2, CountOf(members[1]));
        return (members[0], members[1], members[2]);
    }

    private static void Pass(TestBroker broker, int steps, params TestMember[] members)
    {
        for (int i = 0; i < steps; i++)
        {
            foreach (TestMember member in members)
            {
                member.Acknowledge();
            }

            broker.Pump();
            broker.Time.Advance(TimeSpan.FromMilliseconds(100));
            broker.Pump();
        }
    }

    private static int CountOf(TestMember member) => member.Inbox.Holds.Split(' ').Length;

    private static void LimitBatches(TestBroker broker, int bytesMax)
    {
        PartitionReplica replica = broker.Broker.Hosted.Find(OffsetsTopic.Name)!.Partitions[0].Replica!;
        replica.Configure(replica.Topic with { Config = replica.Topic.Config with { BatchBytesMax = bytesMax } });
        broker.Pump();
    }
}
