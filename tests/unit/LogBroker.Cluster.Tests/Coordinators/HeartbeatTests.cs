using LogBroker.Protocol;

namespace LogBroker.Cluster.Tests;

/// <summary>Members that send heartbeat requests instead of holding a stream. They learn of every change from the responses.</summary>
public sealed class HeartbeatTests
{
    private const string Group = "askers";

    private static async Task<TestBroker> Open(int membersMax = 10)
    {
        TestBroker broker = await TestBroker.Open(with: s => s with
        {
            Groups = new GroupSettings { OffsetsPartitions = 1, MembersMax = membersMax, SessionTimeoutMsDefault = 6_000 },
        });
        await broker.Create("t", 4);
        await broker.Broker.Groups.Coordinate(Group);
        return broker;
    }

    /// <summary>A member that behaves like Kafka's clients: it sends all fields when it joins, and then only those that change.</summary>
    private sealed class HeartbeatMember(TestBroker broker, string id, string? instance = null)
    {
        private Result<MemberHeartbeatResult>? _response;

        public int Epoch { get; private set; }

        public string Holds { get; private set; } = "";

        public IReadOnlyList<HeldPartitions> Held { get; private set; } = [];

        public ErrorCode? Refusal => _response?.Error?.Code;

        public bool HasResponse => _response is not null;

        /// <summary>True when the last response had an assignment.</summary>
        public bool WasAssigned { get; private set; }

        public HeartbeatMember Join(params string[] topics)
        {
            (Epoch, Held, Holds) = (0, [], "");
            return Send(Full(topics) with { MemberEpoch = 0 });
        }

        public MemberHeartbeat Full(params string[] topics) => new(Group, id, Epoch)
        {
            InstanceId = instance,
            Topics = topics,
            RebalanceTimeoutMs = 300_000,
            Held = Held,
        };

        /// <summary>Sends a heartbeat without optional fields.</summary>
        public HeartbeatMember Beat() => Send(new MemberHeartbeat(Group, id, Epoch) { InstanceId = instance });

        /// <summary>Sends a heartbeat with the owned partitions, as after a changed assignment.</summary>
        public HeartbeatMember Acknowledge() => Send(new MemberHeartbeat(Group, id, Epoch) { InstanceId = instance, Held = Held });

        public HeartbeatMember Send(MemberHeartbeat heartbeat, bool isLost = false)
        {
            _response = null;
            WasAssigned = false;
            broker.Broker.Coordinators.Single().Heartbeats.Handle(heartbeat, response =>
            {
                _response = response;
                if (!isLost && response.IsOk)
                {
                    Epoch = response.Value.MemberEpoch;
                    WasAssigned = response.Value.Assignment is not null;
                    Take(response.Value.Assignment);
                }
            });
            broker.Pump();
            return this;
        }

        private void Take(IReadOnlyList<GroupTopicPartitions>? assignment)
        {
            if (assignment is not null)
            {
                Held = [.. assignment.Select(t => new HeldPartitions("", t.Id, t.Partitions))];
                Holds = string.Join(' ', assignment);
            }
        }
    }

    private static void Pass(TestBroker broker, int ms)
    {
        broker.Time.Advance(TimeSpan.FromMilliseconds(ms));
        broker.Pump();
    }

    [Fact]
    public async Task AnAssignmentIsSentAgainWhenItsVisiblePartChanges()
    {
        await using TestBroker broker = await Open();
        var a = new HeartbeatMember(broker, "a");
        MemberHeartbeat Denied(MemberHeartbeat heartbeat) => heartbeat with { FilterVisibleTopics = _ => [] };
        a.Send(Denied(a.Full("t")));
        Assert.Empty(a.Held);
        Assert.False(a.Send(Denied(new MemberHeartbeat(Group, "a", a.Epoch))).WasAssigned);
        Assert.Equal(4, Assert.Single(a.Beat().Held).Partitions.Count);
        Assert.False(a.Beat().WasAssigned);
        Assert.Empty(a.Send(Denied(new MemberHeartbeat(Group, "a", a.Epoch))).Held);
    }

    /// <summary>Sends heartbeats for all members until no assignment changes.</summary>
    private static void Settle(TestBroker broker, params HeartbeatMember[] members)
    {
        for (int i = 0; i < 6; i++)
        {
            Pass(broker, 100);
            Array.ForEach(members, m => m.Acknowledge());
        }
    }

    [Fact]
    public async Task TheJoinResponseCarriesTheAssignment()
    {
        await using TestBroker broker = await Open();
        HeartbeatMember a = new HeartbeatMember(broker, "rL/3+x==").Join("t");
        Assert.Equal("t/0,1,2,3", a.Holds);
        Assert.True(a.Epoch > 0);
        Assert.False(a.Acknowledge().WasAssigned);
        Assert.True(a.Send(a.Full("t")).WasAssigned);
        Assert.Equal(MemberProtocol.Consumer, (await Described(broker)).Members.Single().Metadata.Protocol);
    }

    [Fact]
    public async Task AJoinCompletesWhenTheTargetAssignmentIsReady()
    {
        await using TestBroker broker = await Open();
        HeartbeatMember a = new HeartbeatMember(broker, "a").Join("t");
        HeartbeatMember b = new HeartbeatMember(broker, "b").Join("t");
        Assert.False(b.HasResponse);
        Pass(broker, 100);
        Assert.True(b.HasResponse);
        Assert.Equal("", b.Holds);
        Settle(broker, a, b);
        Assert.Equal(("t/0,1", "t/2,3"), Ordered(a, b));
    }

    /// <summary>A member that was moved to an epoch between two requests could not commit until the next one.</summary>
    [Fact]
    public async Task AMemberKeepsItsEpochUntilItsNextHeartbeat()
    {
        await using TestBroker broker = await Open();
        HeartbeatMember a = new HeartbeatMember(broker, "a").Join("t");
        Pass(broker, 100);
        int epoch = a.Epoch;
        HeartbeatMember b = new HeartbeatMember(broker, "b").Join("t");
        Pass(broker, 100);
        Assert.Equal(epoch, (await Described(broker)).Members[0].Epoch);
        a.Beat();
        Assert.Equal("t/0,1", a.Holds);
        Assert.Equal(epoch, a.Epoch); // it still owns the partitions that are being revoked
        Assert.Equal("", b.Beat().Holds);
        Assert.Equal(epoch + 1, a.Acknowledge().Epoch);
        Assert.Equal("t/2,3", b.Beat().Holds);
    }

    [Fact]
    public async Task StreamingAndHeartbeatingMembersShareOneGroup()
    {
        await using TestBroker broker = await Open();
        HeartbeatMember a = new HeartbeatMember(broker, "a").Join("t");
        TestMember b = new TestMember(broker.Broker.Groups, Group, "b").Join("t");
        for (int i = 0; i < 6; i++)
        {
            Pass(broker, 100);
            a.Acknowledge();
            b.Acknowledge();
            broker.Pump();
        }

        Assert.Equal(("t/0,1", "t/2 t/3"), (a.Holds, b.Inbox.Holds));
        Assert.Null(await b.Leave());
        Pass(broker, 100);
        Assert.Equal("t/0,1,2,3", a.Beat().Holds);
    }

    /// <summary>The new coordinator has no stream of the member, and the member has no reason to send all fields again.</summary>
    [Fact]
    public async Task ANewCoordinatorAcceptsAHeartbeatThatOmitsUnchangedFields()
    {
        await using TestBroker broker = await Open();
        HeartbeatMember a = new HeartbeatMember(broker, "a").Join("t");
        await broker.Restart();
        broker.Pump();
        a.Beat();
        Assert.Null(a.Refusal);
        Assert.Equal("t/0,1,2,3", a.Holds);
        Assert.Equal(["t"], (await Described(broker)).Members.Single().Metadata.Topics);
        await broker.Create("u", 1);
        Pass(broker, 100);
        Assert.Equal("t/0,1,2,3", a.Beat().Holds);
        a.Send(new MemberHeartbeat(Group, "a", a.Epoch) { Topics = ["t", "u"] });
        Settle(broker, a);
        Assert.Contains("u/0", a.Holds, StringComparison.Ordinal);
    }

    [Fact]
    public async Task ALostResponseIsSentAgain()
    {
        await using TestBroker broker = await Open();
        HeartbeatMember a = new HeartbeatMember(broker, "a").Join("t");
        HeartbeatMember b = new HeartbeatMember(broker, "b").Join("t");
        Settle(broker, a, b);
        HeartbeatMember c = new HeartbeatMember(broker, "c").Join("t");
        Pass(broker, 100);
        string before = a.Holds;
        int epoch = a.Epoch;
        a.Acknowledge();
        a.Send(new MemberHeartbeat(Group, "a", a.Epoch) { Held = a.Held }, isLost: true);
        Assert.Equal(
            ErrorCode.FencedMemberEpoch, new HeartbeatMember(broker, "a").Send(new MemberHeartbeat(Group, "a", a.Epoch + 9)).Refusal);
        a.Send(a.Full("t"));
        Assert.Null(a.Refusal);
        Assert.True(a.WasAssigned);
        Settle(broker, a, b, c);
        Assert.Equal(4, string.Join(',', a.Holds, b.Holds, c.Holds).Count(char.IsDigit));
        Assert.True(a.Epoch > epoch, before);
    }

    [Fact]
    public async Task AMemberWithoutHeartbeatsIsRemoved()
    {
        await using TestBroker broker = await Open();
        HeartbeatMember a = new HeartbeatMember(broker, "a").Join("t");
        HeartbeatMember b = new HeartbeatMember(broker, "b").Join("t");
        Settle(broker, a, b);
        for (int i = 0; i < 7; i++)
        {
            Pass(broker, 1_000);
            a.Acknowledge();
        }

        Assert.Equal("t/0,1,2,3", a.Holds);
        Assert.Equal(ErrorCode.UnknownMember, b.Beat().Refusal);
        b.Join("t");
        Settle(broker, a, b);
        Assert.Equal("t/0,1", a.Holds);
    }

    [Fact]
    public async Task AStaticMemberComesBackToItsPartitions()
    {
        await using TestBroker broker = await Open();
        HeartbeatMember a = new HeartbeatMember(broker, "a", "one").Join("t");
        HeartbeatMember b = new HeartbeatMember(broker, "b", "two").Join("t");
        Settle(broker, a, b);
        HeartbeatMember second = new HeartbeatMember(broker, "a2", "one").Join("t");
        Assert.Equal(ErrorCode.UnreleasedInstanceId, second.Refusal);
        Assert.Null(a.Beat().Refusal);
        string before = b.Holds;
        Assert.Null(await broker.Broker.Groups.Leave(Group, "a", -2, temporarily: true, CancellationToken.None));
        Assert.Equal(a.Holds, second.Join("t").Holds);
        Assert.Equal(before, b.Beat().Holds);
        Assert.Equal(ErrorCode.UnknownMember, a.Beat().Refusal);
    }

    [Fact]
    public async Task AFullGroupRefusesNewMembers()
    {
        await using TestBroker broker = await Open(membersMax: 1);
        Assert.Null(new HeartbeatMember(broker, "a").Join("t").Refusal);
        Assert.Equal(ErrorCode.GroupFull, new HeartbeatMember(broker, "b").Join("t").Refusal);
    }

    private static (string First, string Second) Ordered(HeartbeatMember a, HeartbeatMember b) =>
        string.CompareOrdinal(a.Holds, b.Holds) < 0 ? (a.Holds, b.Holds) : (b.Holds, a.Holds);

    private static async Task<GroupDescription> Described(TestBroker broker)
    {
        Result<DescribedGroup> described = await broker.Broker.Groups.Describe(Group, CancellationToken.None);
        Assert.True(described.IsOk, described.Error?.ToString());
        return described.Value.Group;
    }
}
