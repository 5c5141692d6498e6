using LogBroker.Protocol;
using LogBroker.TestKit;

namespace LogBroker.Simulator.Tests;

/// <summary>What the controller does around moves, and what is said of them when there is no controller.</summary>
public sealed class ControllerTests
{
    /// <summary>R44 counts living nodes: a machine that died before its upgrade must be replaceable.</summary>
    [Fact]
    public void ADeadNodeOfAnOlderVersionIsWaitedForAndThenReplaced()
    {
        var story = new MoveScript(nodes: 3, spares: 1);
        story.Node(3).Kill(LossMode.KeepAll);
        story.Node(3).Reads = [];
        story.Node(3).Start();
        story.Until(() => story.Cluster.InService.All(n => n.Broker?.Supports(ClusterFeature.Codecs) == false), "all know its version");
        story.Destroy(3);
        story.Script.Run(2_000);
        Result<bool>? early = story.Script.AskOnce<bool>(
            story.Node(1).Broker!.Controller.Value, async b => await b.Moves.Throttle(1, CancellationToken.None) is { } e ? e : true);
        Assert.Equal(ErrorCode.Busy, early?.Error?.Code);

        story.Add(4);
        story.Ask(m => m.ReplaceNode(new NodeId(3), new NodeId(4), false, CancellationToken.None));
        story.UntilRemoved(3);
        Assert.True(story.Cluster.Newest!.Supports(ClusterFeature.Codecs));
        story.End("{1,2,4}");
    }

    [Fact]
    public void AnyNodeSaysWhyAMoveWaitsWhenThereIsNoController()
    {
        var story = new MoveScript(nodes: 3, spares: 1);
        story.Ask<bool>(async m => await m.AddNode(new NodeId(4), "node-4:7071", CancellationToken.None) is { } e ? e : true);
        story.Reassign(1, 2, 4);
        story.Script.Run(500);
        foreach (SimNode node in story.Cluster.InService)
        {
            Assert.StartsWith("node 4 has never joined", ReasonOn(story, node.Id.Value), StringComparison.Ordinal);
        }

        story.Destroy(1);
        story.Destroy(2);
        story.Script.Run(3_000);
        Assert.Equal("the partition has no leader, and the nodes 1, 2, 4 are unreachable", ReasonOn(story, 3));
        story.Cluster.End();
    }

    [Fact]
    public void GroupsAndMetadataFollowAClusterFromOneNodeToThreeAndBack()
    {
        var story = new MoveScript(nodes: 1, spares: 2);
        story.Script.Ask(b => b.Groups.FindCoordinator("g", CancellationToken.None));
        int[] ReplicaCounts() =>
            [.. story.Cluster.Newest!.DescribeCluster().Partitions.Where(p => p.Name != MoveScript.Name).Select(p => p.Replicas.Count)];
        story.Add(2, 3);
        story.Until(() => ReplicaCounts() is [3, 3, 3], "the broker's own partitions have three replicas");

        story.Remove(1);
        story.Remove(2);
        story.Destroy(1);
        story.Destroy(2);
        Assert.Equal([1, 1, 1], ReplicaCounts());
        story.End("{3}");
    }

    /// <summary>The leader leaves, and the only voter that stays is drained: neither may hand the partition back for ever.</summary>
    [Fact]
    public void ADrainedNodeHoldsUpNoMove()
    {
        var story = new MoveScript(nodes: 3, spares: 1);
        story.Add(4);
        story.Script.Ask<bool>(async b => await b.SetDraining(new NodeId(3), true, CancellationToken.None) is { } e ? e : true);
        story.Reassign(3, 4);
        story.UntilMoved();
        story.Until(() => story.Replica(4)?.View.Serves == true, "node 4 leads");
        Epoch epoch = story.Replica(4)!.View.Epoch;
        story.Script.Run(7_000);
        Assert.Equal(epoch, story.Replica(4)!.View.Epoch);
        story.End("{3,4}");
    }

    private static string ReasonOn(MoveScript story, int node)
    {
        Result<MovesReport>? report = story.Script.AskOnce(node, b => new ValueTask<Result<MovesReport>>(b.Moves.List(default)));
        return Assert.Single(report!.Value.Value.Moves).Progress.Reason;
    }
}
