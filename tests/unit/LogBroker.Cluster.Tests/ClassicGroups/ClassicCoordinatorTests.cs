using LogBroker.Kafka;
using LogBroker.Protocol;

namespace LogBroker.Cluster.Tests;

/// <summary>Classic groups at their coordinator: pending requests, records, commits, descriptions and deletion.</summary>
public sealed class ClassicCoordinatorTests
{
    private const string Group = "readers";

    private static async Task<ClassicClient> Join(TestBroker broker)
    {
        var client = new ClassicClient(broker.Broker.Groups, Group, "c");
        Assert.Equal(KafkaError.None, await ClassicTester.Run(broker, client.Join(4)));
        return client;
    }

    [Fact]
    public async Task TwoMembersShareTheTopicAndCommit()
    {
        await using TestBroker broker = await ClassicTester.Open(Group);
        ClassicClient a = await Join(broker);
        Assert.Equal([0, 1, 2, 3], a.Holds);
        var b = new ClassicClient(broker.Broker.Groups, Group, "c");
        Task<KafkaError> joining = b.Join(4);
        using var timeout = new CancellationTokenSource(TimeSpan.FromSeconds(30));
        while (await ClassicTester.Run(broker, a.Beat()) == KafkaError.None)
        {
            Assert.False(timeout.IsCancellationRequested, "no rebalance began");
            broker.Pump();
            await Task.Yield();
        }

        Task<KafkaError> rejoining = a.Join(4);
        Assert.Equal(KafkaError.None, await ClassicTester.Run(broker, rejoining));
        Assert.Equal(KafkaError.None, await ClassicTester.Run(broker, joining));
        Assert.Equal([0, 1, 2, 3], a.Holds.Concat(b.Holds).Order());
        Assert.Equal(2, a.Holds.Length);
        Assert.Equal(KafkaError.None, await ClassicTester.Run(broker, a.Commit(b.Holds[0], 99)));
        Assert.Equal(KafkaError.IllegalGeneration, await ClassicTester.Run(broker, a.Commit(0, 1, generation: 1)));
        Assert.Equal(KafkaError.UnknownTopicOrPartition, await ClassicTester.Run(broker, a.Commit(7, 1)));
        Assert.Equal(99, await broker.Broker.Groups.Committed(Group, "t", b.Holds[0]));
    }

    [Fact]
    public async Task ARestartKeepsTheGenerationAndTheMembers()
    {
        await using TestBroker broker = await ClassicTester.Open(Group);
        ClassicClient a = await Join(broker);
        await broker.Restart();
        broker.Pump();
        a.ConnectTo(broker.Broker.Groups);
        Assert.Equal(KafkaError.None, await ClassicTester.Run(broker, a.Beat()));
        Assert.Equal(KafkaError.None, await ClassicTester.Run(broker, a.Commit(2, 5)));
        broker.Time.Advance(TimeSpan.FromSeconds(7));
        broker.Pump();
        Assert.Equal(KafkaError.UnknownMemberId, await ClassicTester.Run(broker, a.Beat()));
    }

    [Fact]
    public async Task ACommitWithoutAMemberCreatesTheGroupAndIsRefusedOnceItHasMembers()
    {
        await using TestBroker broker = await ClassicTester.Open(Group);
        var nonMember = new ClassicClient(broker.Broker.Groups, Group, "c");
        Assert.Equal(KafkaError.GroupIdNotFound, await ClassicTester.Run(broker, nonMember.Commit(0, 3, generation: 4)));
        Assert.Equal(KafkaError.None, await ClassicTester.Run(broker, nonMember.Commit(0, 3)));
        GroupListing listed = Assert.Single(await broker.Broker.Groups.List(CancellationToken.None));
        Assert.Equal((GroupKind.Classic, "Empty", ""), (listed.Kafka.Kind, listed.Kafka.State, listed.Kafka.ProtocolType));
        await Join(broker);
        Assert.Equal(KafkaError.UnknownMemberId, await ClassicTester.Run(broker, nonMember.Commit(0, 4)));
        Assert.Equal(3, await broker.Broker.Groups.Committed(Group, "t", 0));
    }

    [Fact]
    public async Task AdminToolsGetTheSameGroupDescriptionsAsFromKafka()
    {
        await using TestBroker broker = await ClassicTester.Open(Group);
        ClassicClient a = await Join(broker);
        GroupListing listed = Assert.Single(await broker.Broker.Groups.List(CancellationToken.None));
        Assert.Equal((1, new KafkaGroupInfo(GroupKind.Classic, "Stable", "consumer", "range")), (listed.Members, listed.Kafka));
        DescribedGroup described = (await broker.Broker.Groups.Describe(Group, CancellationToken.None)).Value;
        GroupMemberDescription member = Assert.Single(described.Group.Members);
        Assert.Equal((a.Identity.MemberId, "c", "/127.0.0.1"), (member.MemberId, member.Metadata.ClientId, member.Metadata.Host));
        Assert.Equal(ClassicScript.Wants("t"), member.Classic!.Metadata);
        Assert.Equal([0, 1, 2, 3], ConsumerProtocol.AssignmentOf(member.Classic.Assignment)!.AssignedPartitions[0].Partitions);
        Assert.Equal(4, described.Partitions.Count(p => p.Member == member.MemberId));
    }

    [Fact]
    public async Task AGroupIsDeletedWhenItsMembersHaveLeft()
    {
        await using TestBroker broker = await ClassicTester.Open(Group);
        ClassicClient a = await Join(broker);
        await ClassicTester.Run(broker, a.Commit(0, 3));
        IGroups groups = broker.Broker.Groups;
        Assert.Equal(ErrorCode.GroupNotEmpty, (await groups.Delete(Group, false, CancellationToken.None))?.Code);
        Assert.Equal(KafkaError.GroupSubscribedToTopic, (await groups.Classic.DeleteOffsets(
            Group, [new TopicPartition("t", 0)], CancellationToken.None)).Partitions[0]);
        Assert.Equal(KafkaError.None, await ClassicTester.Run(broker, a.Leave()));
        Assert.Equal(KafkaError.None, (await groups.Classic.DeleteOffsets(
            Group, [new TopicPartition("t", 0)], CancellationToken.None)).Partitions[0]);
        Assert.Equal(-1, await groups.Committed(Group, "t", 0));
        Assert.Null(await groups.Delete(Group, false, CancellationToken.None));
        await broker.Restart();
        broker.Pump();
        Assert.Empty(await broker.Broker.Groups.List(CancellationToken.None));
    }

    [Fact]
    public async Task AnEmptyGroupTakesTheProtocolOfTheNextMemberAndItsGenerationsContinue()
    {
        await using TestBroker broker = await ClassicTester.Open(Group);
        ClassicClient a = await Join(broker);
        Assert.Equal(KafkaError.None, await ClassicTester.Run(broker, a.Commit(1, 4)));
        Assert.Equal(KafkaError.None, await ClassicTester.Run(broker, a.Leave()));
        TestMember member = new TestMember(broker.Broker.Groups, Group, "m").Join("t");
        broker.Pump();
        Assert.Equal("t/0 t/1 t/2 t/3", member.Inbox.Holds);
        Assert.True(member.Epoch > a.Generation);
        Assert.Null(await member.Leave());
        broker.Pump();
        await broker.Restart();
        broker.Pump();
        ClassicClient b = await Join(broker);
        Assert.True(b.Generation > member.Epoch);
        Assert.Equal(4, await broker.Broker.Groups.Committed(Group, "t", 1));
    }
}
