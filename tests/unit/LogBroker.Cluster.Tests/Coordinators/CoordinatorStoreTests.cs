using LogBroker.Protocol;
using LogBroker.TestKit;

namespace LogBroker.Cluster.Tests;

/// <summary>A coordinator's state store: what is replayed at startup, and what survives a crash.</summary>
public sealed class CoordinatorStoreTests
{
    private const string Group = "readers";

    [Fact]
    public async Task StartupReplaysOnlyTheRecordsAfterTheCheckpoint()
    {
        await using TestBroker broker = await OpenWithRecords();
        for (int i = 0; i < 10; i++)
        {
            await broker.Broker.Groups.CommitOk(Group, "t", 0, i);
        }

        Tend(broker);
        await Trim(broker); // nothing is left to replay: all state is in the store
        await broker.Restart();
        broker.Pump(); // lets the coordinators load
        Assert.Equal(9, await broker.Broker.Groups.Committed(Group, "t", 0));
        await broker.Broker.Groups.CommitOk(Group, "t", 0, 3);
        await broker.Crash(LossMode.LoseUnsynced);
        broker.Pump(); // lets the coordinators load
        Assert.Equal(3, await broker.Broker.Groups.Committed(Group, "t", 0));
    }

    [Fact]
    public async Task ACoordinatorReportsThatItIsStillLoading()
    {
        await using TestBroker broker = await OpenWithRecords();
        for (int i = 0; i < 60; i++)
        {
            // Several segments, and so several steps.
            Assert.Null(await broker.Broker.Groups.Commit(Group, "t", 0, 5, new string('m', 4_000)));
        }

        await broker.Restart();
        GroupCoordinator coordinator = broker.Broker.Coordinators.ElementAt(CoordinatorKeys.PartitionOf(Group, 2));
        BrokerError? early = null;
        coordinator.Offsets.Fetch(new OffsetFetch(Group, "", -1, null), stored => early = stored.Error);
        broker.Pump();
        Assert.Equal(ErrorCode.CoordinatorLoading, early?.Code);
        Assert.Equal(5, await broker.Broker.Groups.Committed(Group, "t", 0));
    }

    [Fact]
    public async Task AStaleStateStoreIsRebuiltFromTheLog()
    {
        await using TestBroker broker = await OpenWithRecords();
        await broker.Broker.Groups.CommitOk(Group, "t", 0, 5);
        Tend(broker);
        await broker.Broker.Groups.CommitOk(Group, "t", 0, 6);
        await broker.Broker.StopAsync(CancellationToken.None);
        broker.Time.Advance(TimeSpan.FromHours(13));
        await broker.Open();
        broker.Pump(); // lets the coordinators load
        Assert.Equal(6, await broker.Broker.Groups.Committed(Group, "t", 0));
    }

    [Fact]
    public async Task TheStateStoreOfAnIdlePartitionIsNotRebuilt()
    {
        await using TestBroker broker = await OpenWithRecords();
        await broker.Broker.Groups.CommitOk(Group, "t", 0, 5);
        Tend(broker);
        for (int i = 0; i < 13 * 4; i++)
        {
            broker.Time.Advance(TimeSpan.FromMinutes(15));
            Tend(broker);
        }

        await Trim(broker); // a full replay would find nothing
        await broker.Broker.Groups.CommitOk(Group + "-2", "t", 0, 7);
        await broker.Broker.Groups.CommitOk(Group + "-3", "t", 0, 7);
        Tend(broker);
        await broker.Restart();
        broker.Pump(); // lets the coordinators load
        Assert.Equal(5, await broker.Broker.Groups.Committed(Group, "t", 0));
    }

    [Fact]
    public async Task DeletionsAreKeptForADayWhateverTheDefaultIs()
    {
        await using TestBroker broker = await TestBroker.Open(with: s => GroupTester.FewPartitions(s) with
        {
            Defaults = s.Defaults with { Topic = s.Defaults.Topic with { DeleteRetentionMs = 0 } },
        });
        await broker.Broker.Groups.Coordinate(Group);
        Assert.Equal(24L * 3600 * 1000, broker.Broker.Topics.Find(OffsetsTopic.Name)!.Config.DeleteRetentionMs);
    }

    [Theory]
    [InlineData(LossMode.KeepAll)]
    [InlineData(LossMode.LoseUnsynced)]
    [InlineData(LossMode.Torn)]
    [InlineData(LossMode.Reordered)]
    [Trait(TestTraits.Category, TestTraits.CrashPoints)]
    public Task NoCrashLosesAnAcknowledgedChange(LossMode mode) =>
        CrashScenario.CrashEverywhere(() => new CommitScenario(), mode, operationsMin: 50, operationsMax: 2_000);

    private static async Task<TestBroker> OpenWithRecords()
    {
        TestBroker broker = await TestBroker.Open(with: GroupTester.FewPartitions);
        await broker.Create("t");
        await broker.ProduceOk("t", 0, GroupTester.Records(10));
        await broker.Broker.Groups.Coordinate(Group);
        return broker;
    }

    private static void Tend(TestBroker broker)
    {
        for (int i = 0; i < 3; i++)
        {
            broker.Time.Advance(TimeSpan.FromSeconds(1));
            broker.Pump();
        }
    }

    private static async Task Trim(TestBroker broker)
    {
        foreach (HostedPartition partition in broker.Broker.Hosted.Find(OffsetsTopic.Name)!.Partitions)
        {
            Task<Result<Offset>> trimmed = partition.Replica!.LogStart.DeleteRecords(Offset.None, validateOnly: false);
            broker.Pump();
            Assert.True((await trimmed).IsOk);
        }
    }

    /// <summary>Commits, a deletion, a member that joins and leaves, and checkpoints. Records which changes were acknowledged.</summary>
    private sealed class CommitScenario : CrashScenario
    {
        private readonly Dictionary<string, (long Acknowledged, long Begun)> _offsets = [];
        private bool _deleteBegun;
        private bool _deleteDone;

        public CommitScenario() => Node.Settings = GroupTester.FewPartitions(Node.Settings);

        public override async Task RecoverAndCheck(LossMode mode, int seed)
        {
            await Node.Crash(mode, seed);
            Node.Pump(); // lets the coordinators load
            if (Node.Broker.Topics.Find(OffsetsTopic.Name) is null)
            {
                Assert.DoesNotContain(_offsets, o => o.Value.Acknowledged >= 0);
                return;
            }

            foreach ((string group, (long acknowledged, long begun)) in _offsets)
            {
                long found = await Node.Broker.Groups.Committed(group, "t", 0);
                bool mayBeGone = group == "gone" && _deleteBegun;
                bool mustBeGone = group == "gone" && _deleteDone;
                Assert.True(
                    mustBeGone ? found == -1 : (mayBeGone && found == -1) || (found >= acknowledged && found <= begun),
                    $"{group}: {found} is committed, {acknowledged} was answered, {begun} was begun");
            }

            if (Node.Broker.Topics.Find("t") is not null)
            {
                await Node.Broker.Groups.Coordinate("after");
                await Node.Broker.Groups.CommitOk("after", "t", 0, 0);
            }

            Assert.Null(Node.Fatal.Cause);
            await Node.Broker.StopAsync(CancellationToken.None);
        }

        protected override async Task Live()
        {
            await Node.Open();
            await Node.Create("t");
            await Node.ProduceOk("t", 0, GroupTester.Records(10));
            await Node.Broker.Groups.Coordinate("a");
            await Commit("a", 1);
            await Commit("gone", 2);
            Tend(Node);
            await Commit("a", 3);
            await Commit("b", 4);
            TestMember member = new TestMember(Node.Broker.Groups, "with-members", "m").Join("t");
            Node.Pump();
            Assert.Equal("t/0", member.Inbox.Holds);
            Assert.Null(await member.Leave());
            await Node.Restart();
            Node.Pump(); // lets the coordinators load
            await Commit("b", 5);
            _deleteBegun = true;
            Assert.Null(await Node.Broker.Groups.Delete("gone", false, CancellationToken.None));
            _deleteDone = true;
            Tend(Node);
            await Commit("a", 6);
            await Node.Broker.StopAsync(CancellationToken.None);
        }

        private async Task Commit(string group, long offset)
        {
            long acknowledged = _offsets.GetValueOrDefault(group, (-1, -1)).Item1;
            _offsets[group] = (acknowledged, offset);
            await Node.Broker.Groups.CommitOk(group, "t", 0, offset);
            _offsets[group] = (offset, offset);
        }
    }
}
