using LogBroker.Kafka;
using LogBroker.Protocol;

namespace LogBroker.Cluster.Tests;

/// <summary>Classic and other members in one group. The coordinator assigns, and classic members rejoin to get their assignment.</summary>
public sealed class MixedGroupTests
{
    private const string Group = "readers";

    private static async Task<ClassicClient> Join(TestBroker broker, string clientId = "c")
    {
        var client = new ClassicClient(broker.Broker.Groups, Group, clientId);
        Assert.Equal(KafkaError.None, await ClassicTester.Run(broker, client.Join(4)));
        return client;
    }

    private static TestMember JoinOther(TestBroker broker, string id)
    {
        TestMember member = new TestMember(broker.Broker.Groups, Group, id).Join("t");
        broker.Pump();
        return member;
    }

    /// <summary>Runs all members until the group is stable. Returns how often classic members had to rejoin.</summary>
    private static async Task<int> Settle(TestBroker broker, ClassicClient[] classic, params TestMember[] others)
    {
        int joins = 0;
        for (int round = 0; round < 12; round++)
        {
            Array.ForEach(others, m => m.Acknowledge());
            broker.Pump();
            broker.Time.Advance(TimeSpan.FromMilliseconds(50));
            broker.Pump();
            var rejoins = new List<Task<KafkaError>>(); // in a classic group, each waits for the others
            foreach (ClassicClient client in classic)
            {
                KafkaError heard = await ClassicTester.Run(broker, client.Beat());
                if (heard == KafkaError.RebalanceInProgress)
                {
                    rejoins.Add(client.Join(4));
                }
                else
                {
                    Assert.Equal(KafkaError.None, heard);
                }
            }

            joins += rejoins.Count;
            foreach (Task<KafkaError> rejoin in rejoins)
            {
                Assert.Equal(KafkaError.None, await ClassicTester.Run(broker, rejoin));
            }
        }

        string[] held = [.. classic.SelectMany(c => c.Holds.Select(p => $"t/{p}")), .. others.SelectMany(m => m.Inbox.Holds.Split(' '))];
        Assert.Equal(["t/0", "t/1", "t/2", "t/3"], held.Order(StringComparer.Ordinal));
        return joins;
    }

    private static async Task<GroupDescription> Describe(TestBroker broker) =>
        (await broker.Broker.Groups.Describe(Group, CancellationToken.None)).Value.Group;

    [Theory]
    [InlineData("range", GroupAssignors.Range, false)]
    [InlineData("cooperative-sticky", GroupAssignors.Uniform, false)]
    [InlineData("range", GroupAssignors.Range, true)]
    public async Task AVisitOfAnotherMemberKeepsTheAssignorAndEndsInAClassicGroup(string protocol, string assignor, bool restarts)
    {
        await using TestBroker broker = await ClassicTester.Open(Group);
        var a = new ClassicClient(broker.Broker.Groups, Group, "a") { Protocol = protocol, UserData = [1] };
        Assert.Equal(KafkaError.None, await ClassicTester.Run(broker, a.Join(4)));
        TestMember visitor = JoinOther(broker, "visitor");
        await Settle(broker, [a], visitor);
        Assert.Equal(assignor, (await Describe(broker)).Assignor);

        Assert.Null(await visitor.Leave());
        broker.Time.Advance(TimeSpan.FromMilliseconds(50));
        broker.Pump();
        if (restarts)
        {
            await broker.Restart();
            broker.Pump();
            a.ConnectTo(broker.Broker.Groups);
        }

        Assert.Equal(GroupKind.Classic, (await Describe(broker)).Kafka.Kind);
        Assert.Equal(KafkaError.None, await ClassicTester.Run(broker, a.Commit(a.Holds[0], 1)));
        int mixedEpoch = a.Generation;
        Assert.Equal(KafkaError.None, await ClassicTester.Run(broker, a.Join(4)));
        Assert.Equal(mixedEpoch + 1, a.Generation);
        Assert.Equal(0, await Settle(broker, [a]));
    }

    [Fact]
    public async Task AMemberThatMissedAVisitCanCommitAndDoesNotGetTheVisitorsEpoch()
    {
        await using TestBroker broker = await ClassicTester.Open(Group);
        var a = new ClassicClient(broker.Broker.Groups, Group, "a");
        Assert.Equal(KafkaError.None, await ClassicTester.Run(broker, a.Join(4)));
        TestMember visitor = JoinOther(broker, "visitor");
        broker.Pump();
        int visitorsEpoch = (await Describe(broker)).Epoch;
        Assert.Null(await visitor.Leave());
        broker.Time.Advance(TimeSpan.FromMilliseconds(50));
        broker.Pump();

        Assert.Equal(GroupKind.Classic, (await Describe(broker)).Kafka.Kind);
        Assert.Equal(KafkaError.None, await ClassicTester.Run(broker, a.Commit(a.Holds[0], 1)));
        Assert.Equal(KafkaError.None, await ClassicTester.Run(broker, a.Join(4)));
        Assert.Equal(visitorsEpoch + 1, a.Generation);
    }

    [Fact]
    public async Task ARemovedMemberLearnsThatAlsoIfTheGroupIsConvertedBeforeTheCommit()
    {
        await using TestBroker broker = await ClassicTester.Open(Group);
        var a = new ClassicClient(broker.Broker.Groups, Group, "a");
        Assert.Equal(KafkaError.None, await ClassicTester.Run(broker, a.Join(4)));
        _ = broker.Broker.Groups.Classic.Leave(Group, [a.Identity], CancellationToken.None).AsTask();
        Task<KafkaError> heartbeat = a.Beat();
        JoinOther(broker, "visitor");
        Assert.Equal(KafkaError.UnknownMemberId, await ClassicTester.Run(broker, heartbeat));
    }

    [Fact]
    public async Task AGroupWhoseOwnAssignorSendsDataIsNotConverted()
    {
        await using TestBroker broker = await ClassicTester.Open(Group);
        var a = new ClassicClient(broker.Broker.Groups, Group, "a") { Protocol = "stream", UserData = [1] };
        Assert.Equal(KafkaError.None, await ClassicTester.Run(broker, a.Join(4)));
        TestMember b = JoinOther(broker, "b");
        Assert.Contains("their own assignor \"stream\"", b.Inbox.Error!.Message, StringComparison.Ordinal);
        Assert.Equal(0, await Settle(broker, [a]));
    }

    [Fact]
    public async Task AClassicGroupIsConvertedWhenAnotherKindOfMemberJoins()
    {
        await using TestBroker broker = await ClassicTester.Open(Group);
        ClassicClient a = await Join(broker);
        int generation = a.Generation;
        Assert.Equal(KafkaError.None, await ClassicTester.Run(broker, a.Commit(3, 7)));
        TestMember b = JoinOther(broker, "b");
        Assert.Equal(KafkaError.None, await ClassicTester.Run(broker, a.Commit(3, 8)));
        Assert.Equal("", b.Inbox.Holds);
        await Settle(broker, [a], b);
        Assert.Equal((2, true), (a.Holds.Length, a.Generation > generation));
        Assert.Equal(KafkaError.IllegalGeneration, await ClassicTester.Run(broker, a.Commit(3, 9, generation)));
        Assert.Equal(KafkaError.None, await ClassicTester.Run(broker, a.Commit(a.Holds[0], 9)));
        GroupDescription described = await Describe(broker);
        Assert.Equal(GroupKind.Consumer, described.Kafka.Kind);
        Assert.Equal([MemberProtocol.LogBroker, MemberProtocol.Classic], described.Members.Select(m => m.Metadata.Protocol).Order());
        Assert.Equal(0, await Settle(broker, [a], b));
    }

    [Fact]
    public async Task ClassicMembersJoinAGroupOfTheOtherKindAndOutliveIt()
    {
        await using TestBroker broker = await ClassicTester.Open(Group);
        TestMember b = JoinOther(broker, "b");
        ClassicClient a = await Join(broker, new string('ü', 90));
        ClassicClient c = await Join(broker);
        await Settle(broker, [a, c], b);
        Assert.Null(await b.Leave());
        await Settle(broker, [a, c]);
        Assert.Equal(KafkaError.None, await ClassicTester.Run(broker, c.Leave()));
        await Settle(broker, [a]);
        Assert.Equal([0, 1, 2, 3], a.Holds);
        Assert.Equal(KafkaError.None, await ClassicTester.Run(broker, a.Leave()));
        Assert.Equal(KafkaError.UnknownMemberId, await ClassicTester.Run(broker, a.Beat()));
        ClassicClient next = await Join(broker);
        Assert.Equal([0, 1, 2, 3], next.Holds);
    }

    [Fact]
    public async Task ANewCoordinatorContinuesWithoutARebalance()
    {
        await using TestBroker broker = await ClassicTester.Open(Group);
        TestMember b = JoinOther(broker, "b");
        ClassicClient a = await Join(broker);
        await Settle(broker, [a], b);
        (int generation, string held) = (a.Generation, b.Inbox.Holds);
        await broker.Restart();
        broker.Pump();
        a.ConnectTo(broker.Broker.Groups);
        b.Resume(broker.Broker.Groups, "t");
        broker.Pump();
        Assert.Equal(0, await Settle(broker, [a], b));
        Assert.Equal((generation, held), (a.Generation, b.Inbox.Holds));
    }

    [Fact]
    public async Task AClassicMemberThatDoesNotRejoinIsRemoved()
    {
        await using TestBroker broker = await ClassicTester.Open(Group);
        ClassicClient a = await Join(broker);
        TestMember b = JoinOther(broker, "b");
        KafkaError heard = KafkaError.None;
        for (int second = 0; second < 25 && heard != KafkaError.UnknownMemberId; second++)
        {
            b.Acknowledge();
            heard = await ClassicTester.Run(broker, a.Beat());
            broker.Time.Advance(TimeSpan.FromSeconds(1));
            broker.Pump();
        }

        Assert.Equal(KafkaError.UnknownMemberId, heard);
        await Settle(broker, [], b);
    }

    [Fact]
    public async Task AGroupOfAnotherProtocolTypeIsNotConverted()
    {
        await using TestBroker broker = await ClassicTester.Open(Group);
        var join = new ClassicJoin(
            Group, new ClassicIdentity("", null), "w", "", 10_000, 10_000, "connect", [new ClassicProtocol("sessioned", [1])]);
        Task<ClassicJoinResponse> joining = broker.Broker.Groups.Classic.Join(join, CancellationToken.None).AsTask();
        using var timeout = new CancellationTokenSource(TimeSpan.FromSeconds(30));
        while (!joining.IsCompleted)
        {
            Assert.False(timeout.IsCancellationRequested, "the join did not complete");
            broker.Pump();
            await Task.Yield();
        }

        ClassicJoinResponse worker = await joining;
        Assert.Equal(KafkaError.None, worker.Error);
        TestMember b = JoinOther(broker, "b");
        Assert.Equal(ErrorCode.UnknownGroup, b.Inbox.Error?.Code);
        Assert.Contains("\"connect\"", b.Inbox.Error!.Message, StringComparison.Ordinal);
        Assert.Equal(KafkaError.None, await ClassicTester.Run(broker, broker.Broker.Groups.Classic.Heartbeat(
            Group, new ClassicIdentity(worker.MemberId, null), worker.Generation, CancellationToken.None).AsTask()));
    }
}
