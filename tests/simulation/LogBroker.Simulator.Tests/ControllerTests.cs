using LogBroker.Protocol;
using LogBroker.TestKit;

namespace LogBroker.Simulator.Tests;

/// <summary>The controller's part in reassignments, and their reported status when there is no controller.</summary>
public sealed class ControllerTests
{
    [Fact]
    public void AMachineThatDiedBeforeItsUpgradeIsReplacedAndThenHoldsNoFeatureUp()
    {
        var scenario = new MoveScript(nodes: 3, spares: 1);
        scenario.Destroy(3);
        scenario.Node(4).Reads = NextVersion.Features;
        foreach (SimNode node in (SimNode[])[scenario.Node(1), scenario.Node(2)])
        {
            node.Kill(LossMode.KeepAll);
            node.Reads = NextVersion.Features;
            node.Start();
        }

        scenario.Until(
            () => scenario.Node(1).Broker?.Features.Refusal(NextVersion.Feature)?.Message.Contains("node 3") == true, "node 3 is named");
        scenario.Add(4);
        scenario.Request(m => m.ReplaceNode(new NodeId(3), new NodeId(4), false, CancellationToken.None));
        scenario.UntilRemoved(3);
        scenario.Until(() => scenario.Node(1).Broker!.Features.Supports(NextVersion.Feature), "all members support it");
        scenario.End("{1,2,4}");
    }

    [Fact]
    public void AnyNodeReportsWhyAMoveWaitsWhenThereIsNoController()
    {
        var scenario = new MoveScript(nodes: 3, spares: 1);
        scenario.Request<bool>(async m => await m.AddNode(new NodeId(4), "node-4:7071", CancellationToken.None) is { } e ? e : true);
        scenario.Reassign(1, 2, 4);
        scenario.Script.Run(500);
        foreach (SimNode node in scenario.Cluster.InService)
        {
            Assert.StartsWith("node 4 has never joined", ReasonOn(scenario, node.Id.Value), StringComparison.Ordinal);
        }

        scenario.Destroy(1);
        scenario.Destroy(2);
        scenario.Script.Run(3_000);
        Assert.Equal("the partition has no leader, and the nodes 1, 2, 4 are unreachable", ReasonOn(scenario, 3));
        scenario.Cluster.End();
    }

    [Fact]
    public void GroupsAndMetadataFollowAClusterFromOneNodeToThreeAndBack()
    {
        var scenario = new MoveScript(nodes: 1, spares: 2);
        scenario.Script.Request(b => b.Groups.FindCoordinator("g", CancellationToken.None));
        int[] ReplicaCounts() =>
            [.. scenario.Cluster.Newest!.DescribeCluster().Partitions.Where(p => p.Name != MoveScript.Name).Select(p => p.Replicas.Count)];
        scenario.Add(2, 3);
        scenario.Until(() => ReplicaCounts() is [3, 3, 3], "the broker's own partitions have three replicas");

        scenario.Reassign(3); // the user's partition has grown too, and a removal takes no replica from it
        scenario.Remove(1);
        scenario.Remove(2);
        scenario.Destroy(1);
        scenario.Destroy(2);
        Assert.Equal([1, 1, 1], ReplicaCounts());
        scenario.End("{3}");
    }

    /// <summary>
    /// The leader is moved away, and the only remaining voter is drained. They must not pass the leadership back and forth forever.
    /// </summary>
    [Fact]
    public void ADrainedNodeDoesNotBlockAMove()
    {
        var scenario = new MoveScript(nodes: 3, spares: 1);
        scenario.Add(4);
        scenario.Script.Request<bool>(async b => await b.SetDraining(new NodeId(3), true, CancellationToken.None) is { } e ? e : true);
        scenario.Reassign(3, 4);
        scenario.UntilMoved();
        scenario.Until(() => scenario.Replica(4)?.View.Serves == true, "node 4 leads");
        Epoch epoch = scenario.Replica(4)!.View.Epoch;
        scenario.Script.Run(7_000);
        Assert.Equal(epoch, scenario.Replica(4)!.View.Epoch);
        scenario.End("{3,4}");
    }

    private static string ReasonOn(MoveScript scenario, int node)
    {
        Result<MovesReport>? report = scenario.Script.RequestOnce(node, b => new ValueTask<Result<MovesReport>>(b.Moves.List(default)));
        return Assert.Single(report!.Value.Value.Moves).Progress.Reason;
    }
}
