using LogBroker.Client;

namespace LogBroker.EndToEnd.Tests.Cli;

/// <summary>The plan of a drain, which the command line and the console share.</summary>
public sealed class DrainPlanTests
{
    [Fact]
    public void A_healthy_cluster_has_no_warning()
    {
        DrainPlan plan = DrainPlan.Of(ClusterMerge.Merge(Reports.Healthy, []), node: 2);
        Assert.Equal(1, plan.Moving);
        Assert.Empty(plan.Warnings);
    }

    [Fact]
    public void It_names_the_dead_and_the_drained_node_and_what_waits()
    {
        NodeDescription[] nodes = [Reports.Node(1), Reports.Node(2, isDraining: true), Reports.Node(3, NodeState.Silent, 60_000)];
        ClusterPartition alone = Reports.Led("alone", 0, 1) with { ReplicaNodeIds = [1] };
        SurveyView view = ClusterMerge.Merge(
            [Reports.From(1, nodes, [alone, Reports.Led("orders", 0, 1)]), Reports.From(2, nodes, [Reports.Followed("orders", 0, 1)])],
            [Reports.Unreachable(3)]);

        DrainPlan plan = DrainPlan.Of(view, node: 1);
        Assert.Equal(0, plan.Moving);
        Assert.Equal(
            [
                "node 3 is down, and shares 1 partition with node 1",
                "node 2 is drained too, and shares 1 partition with node 1",
                "node 1 keeps leading 1 partition (orders/0) until another replica is up, in sync and not drained",
                "node 1 has the only replica of 1 partition (alone/0); it keeps leading there, and stopping it takes that offline",
                "do not stop node 1 yet: without it, no majority is left for 1 partition (orders/0)",
            ],
            plan.Warnings);
    }
}
