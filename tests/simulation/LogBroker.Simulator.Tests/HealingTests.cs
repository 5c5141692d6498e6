using LogBroker.Cluster;
using LogBroker.Protocol;
using LogBroker.TestKit;
using static LogBroker.Simulator.Tests.AccidentScript;

namespace LogBroker.Simulator.Tests;

/// <summary>The controller replaces the replicas of a node that stays unreachable (R72 to R74).</summary>
public sealed class HealingTests
{
    private const int AfterMs = 12_000;
    private const int Logged = 3089;

    [Fact]
    public void TwoOfFiveNodesDieOneAfterTheOtherAndTheVotersReturnWithThem()
    {
        using AccidentScript script = StartHealing(5, [3, 4, 5]);
        script.Create(new TopicPartition("single", 0), [5]);
        script.Commit("group", T, 3);
        NodeId controller = Controller(script).NodeId;

        Kill(script, 5, forMs: 2_000);
        Assert.Matches("^healing of its [3-5] partitions begins in 1[01]s$", Status(script, 5));
        script.Script.RunUntil(() => Status(script, 5).StartsWith("healing cannot", StringComparison.Ordinal));
        Assert.Equal("healing cannot move 1 partition without a leader that the controller reaches: single/0", Status(script, 5));
        Assert.DoesNotContain("single", Controller(script).DescribeHealing(topic => topic != "single").Single().Text);
        Assert.Contains(Logged, script.Cluster.Node(controller).Warnings);
        Assert.Equal(3, Metadata(script).Nodes.Count);

        Kill(script, 4, forMs: 1_000);
        script.Script.RunUntil(() => Status(script, 4).Contains("logbroker cluster remove-node 4", StringComparison.Ordinal));
        Assert.Equal("1,2,3", NodesOf(script));
        Assert.Equal(controller, Controller(script).NodeId);
        Assert.Equal(5, script.Cluster.Members.Count);
        script.AssertServes(0, 12);
        Assert.Equal(3, script.Committed("group", T));

        script.Node(4).Start();
        script.Node(5).Start();
        script.Script.RunUntil(() => Metadata(script).Nodes.Count == 5 && script.Hosted(5, T) is HostedPartition.Elsewhere);
        Assert.Equal("1,2,3", NodesOf(script));
    }

    [Fact]
    public void ThreeNodesKeepTheirVotersAndSayWhy()
    {
        using AccidentScript script = StartHealing(3, [1, 2, 3]);
        Kill(script, 3, forMs: 2_000);
        Assert.Contains("no other node can take them", Status(script, 3));
        script.Script.Run(2 * AfterMs);
        Assert.Contains("2 partitions for which no other node is available: t/0, __cluster_metadata/0", Status(script, 3));
        Assert.Empty(Controller(script).Cluster.FeaturesInUse.Intersect([ClusterFeature.Membership]));
    }

    [Fact]
    public void ANodeThatReturnsInTimeStartsAtZero()
    {
        using AccidentScript script = StartHealing(4, [2, 3, 4]);
        for (int outage = 0; outage < 3; outage++)
        {
            Kill(script, 4, forMs: AfterMs - 2_000);
            script.Node(4).Start();
            script.Script.Run(1_000);
        }

        Assert.Equal("2,3,4", NodesOf(script));
    }

    [Fact]
    public void ANodeThatOnlySendsIsGivenUpAndHasItsTrueOutage()
    {
        using AccidentScript script = StartHealing(4, [2, 3, 4]);
        foreach (int other in (int[])[1, 2, 3])
        {
            script.Cluster.Network.Cut(new NodeId(other), new NodeId(4), resets: false);
        }

        script.Script.Run(5_000);
        Assert.InRange(script.Node(1).Broker!.DescribeCluster().Nodes[3].SilentMs, 4_000, 5_200);
        script.Script.RunUntil(() => NodesOf(script) == "1,2,3");
    }

    [Fact]
    public void CancellingStartsTheTimeAgainAndHealingObeysTheThrottle()
    {
        using AccidentScript script = StartHealing(4, [2, 3, 4]);
        Throttle(script, 2_000);
        Kill(script, 4, forMs: AfterMs + 10_000);
        Assert.Equal("healing has 1 partition left to move, and is moving 1", Status(script, 4));
        Assert.Equal(2_000, Controller(script).Moves.BytesPerSecond);

        script.Script.Request<MovePlan>(async broker => await broker.Moves.Cancel(null, default));
        script.Script.Run(AfterMs - 1_000);
        Assert.Equal("2,3,4", NodesOf(script));
        script.Script.RunUntil(() => NodesOf(script) == "1,2,3");
    }

    [Fact]
    public void ANewControllerStartsTheTimeAgain()
    {
        using AccidentScript script = StartHealing(5, [3, 4, 5]);
        Kill(script, 5, forMs: AfterMs - 2_000);
        script.Cluster.Node(Controller(script).NodeId).Kill(LossMode.KeepAll);
        script.Script.Run(AfterMs - 2_000);
        Assert.Equal("3,4,5", NodesOf(script));
        script.Script.RunUntil(() => NodesOf(script) == "2,3,4");
    }

    [Fact]
    public void AMoveGoesOnWhenTheNodeReturns()
    {
        using AccidentScript script = StartHealing(4, [2, 3, 4]);
        Throttle(script, 20_000);
        Kill(script, 4, forMs: 0);
        script.Script.RunUntil(() => Partition(script).Target is not null);
        script.Node(4).Start();
        script.Script.RunUntil(() => Partition(script).Target is null);
        Assert.Equal("1,2,3", NodesOf(script));
    }

    [Theory]
    [InlineData(true, "it is drained")]
    [InlineData(false, "node.replace.after.ms is -1")]
    public void HealingLeavesANodeAlone(bool drains, string why)
    {
        using AccidentScript script = StartHealing(4, [2, 3, 4]);
        var never = new DefaultsChange(new Dictionary<string, string> { [DefaultKeys.ReplaceAfter] = "-1" }, new HashSet<string>(), false);
        script.Script.Request<bool>(async broker =>
            (drains ? await broker.SetDraining(new NodeId(4), true, default) : (await broker.Defaults.Change(never, default)).Error)
                is { } error ? error : true);
        Kill(script, 4, forMs: 2 * AfterMs);
        Assert.Equal("2,3,4", NodesOf(script));
        Assert.EndsWith(why, Status(script, 4));
    }

    [Fact]
    public void ANodeGetsNoReplicaThatWouldTakeItBelowItsWatermark()
    {
        using AccidentScript script = StartHealing(4, [2, 3, 4]);
        SimDisk disk = script.Node(1).Disk;
        long used = disk.TotalBytes - disk.Space("/").FreeBytes;
        disk.TotalBytes = (used + 100_000) * 10 / 9;
        Kill(script, 4, forMs: 2 * AfterMs);
        Assert.Contains("Storage:DiskLowWatermark: t/0", Status(script, 4));
        script.Node(1).FreeSpace();
        script.Script.RunUntil(() => NodesOf(script) == "1,2,3");
    }

    [Fact]
    public void AMoveWaitsForTheOnlyIntactCopyOfABatch()
    {
        using AccidentScript script = StartHealing(4, [2, 3, 4]);
        script.Damage(2, record: 5);
        script.Damage(3, record: 5);
        Kill(script, 4, forMs: 5 * AfterMs);
        Assert.Contains(new NodeId(4), Partition(script).Nodes);
        Assert.Equal("healing cannot move 1 partition without a leader that the controller reaches: t/0", Status(script, 4));

        script.Node(4).Start();
        script.Script.RunUntil(() => Partition(script).Target is null);
        script.AssertServes(0, 12);
    }

    private static AccidentScript StartHealing(int nodes, int[] replicas) => Start(nodes, replicas, prepare: cluster =>
        cluster.Settings = cluster.Settings with { Defaults = cluster.Settings.Defaults with { ReplaceAfterMs = AfterMs } });

    private static void Kill(AccidentScript script, int node, int forMs)
    {
        script.Node(node).Kill(LossMode.LoseUnsynced);
        script.Script.Run(forMs);
    }

    private static void Throttle(AccidentScript script, long bytesPerSecond) =>
        script.Script.Request<bool>(async broker => await broker.Moves.Throttle(bytesPerSecond, default) is { } error ? error : true);

    private static Broker Controller(AccidentScript script) =>
        script.Cluster.Nodes.Select(node => node.Broker).Single(broker => broker?.Cluster.IsController == true)!;

    private static string Status(AccidentScript script, int node) => string.Concat(
        script.Cluster.Nodes.SelectMany(n => n.Broker?.DescribeHealing(_ => true) ?? [])
            .Where(status => status.Node.Value == node).Select(status => status.Text));

    private static PartitionInfo Metadata(AccidentScript script) => new(script.Cluster.Newest!.Cluster.Metadata.State.MetadataTopic, 0);

    private static PartitionInfo Partition(AccidentScript script) => new(script.Cluster.Newest!.Topics.Find(T.Topic)!, 0);

    /// <summary>The nodes that the partition has, or moves to.</summary>
    private static string NodesOf(AccidentScript script) => string.Join(',', Partition(script).FinalNodes.OrderBy(node => node.Value));
}
