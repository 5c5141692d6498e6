using LogBroker.Cli;
using LogBroker.Client;

namespace LogBroker.EndToEnd.Tests.Cli;

/// <summary>Merging the reports of several nodes into one description of the cluster.</summary>
public sealed class ClusterMergeTests
{
    [Fact]
    public void The_leaders_report_of_a_partition_takes_precedence()
    {
        SurveyView view = ClusterMerge.Merge(Reports.Healthy, []);
        Assert.Equal(["__cluster_metadata/0", "orders/0", "orders/1"], view.Partitions.Select(p => p.Name));
        Assert.Equal([1, 1, 2], view.Partitions.Select(p => p.LeaderNodeId));
        Assert.All(view.Partitions, p => Assert.Equal(3, p.Progress.Count));
        Assert.Equal(1, view.ControllerNodeId);
        Assert.Equal([2, 1, 0], view.Nodes.Select(n => n.LeaderCount));
        Assert.All(view.Nodes, n => Assert.Equal(NodeContact.Online, n.Presence));
    }

    [Fact]
    public void Of_two_leaders_the_one_with_the_newer_epoch_wins_and_both_are_named()
    {
        SurveyView view = ClusterMerge.Merge(
            [
                Reports.From(1, Reports.Three, [Reports.Led("orders", 0, 1, epoch: 4)]),
                Reports.From(3, Reports.Three, [Reports.Led("orders", 0, 3, epoch: 6)]),
            ],
            []);
        PartitionView partition = Assert.Single(view.Partitions);
        Assert.Equal((3, 6), (partition.LeaderNodeId, partition.LeaderEpoch));
        Assert.Equal([(3, 6), (1, 4)], partition.Claims);
    }

    [Fact]
    public void A_node_that_is_named_leader_and_denies_it_does_not_lead()
    {
        SurveyView view = ClusterMerge.Merge(
            [
                Reports.From(1, Reports.Three, [Reports.Followed("orders", 0, leader: 2, epoch: 7)]),
                Reports.From(2, Reports.Three, [Reports.Followed("orders", 0, leader: 0, epoch: 8)]),
            ],
            []);
        PartitionView partition = Assert.Single(view.Partitions);
        Assert.True(partition.IsLeaderless);
        Assert.Equal(8, partition.LeaderEpoch);
    }

    [Fact]
    public void A_leader_that_only_the_client_cannot_reach_still_leads_and_its_replicas_are_unknown()
    {
        SurveyView view = ClusterMerge.Merge(
            [Reports.From(1, Reports.Three, [Reports.Followed("orders", 0, leader: 2)])], [Reports.Unreachable(2), Reports.Unreachable(3)]);
        PartitionView partition = Assert.Single(view.Partitions);
        Assert.Equal(2, partition.LeaderNodeId);
        Assert.Empty(partition.Progress);
        Assert.False(partition.IsUnderReplicated);
        Assert.Contains("node 2 does not respond", partition.Detail);
        Assert.Equal([NodeContact.Online, NodeContact.Unreachable, NodeContact.Unreachable], view.Nodes.Select(n => n.Presence));
        Assert.Equal("Connection refused", view.Nodes[1].Failure);
    }

    [Fact]
    public void A_partition_whose_leader_no_node_can_reach_is_leaderless()
    {
        NodeDescription[] nodes = [Reports.Node(1), Reports.Node(2, NodeState.Silent, 700), Reports.Node(3)];
        NodeDescription[] later = [nodes[0], Reports.Node(2, NodeState.Silent, 500), nodes[2]];
        SurveyView view = ClusterMerge.Merge(
            [
                Reports.From(1, nodes, [Reports.Followed("orders", 0, leader: 2, epoch: 3)]),
                Reports.From(3, later, [Reports.Followed("orders", 0, leader: 2, epoch: 3)]),
            ],
            [Reports.Unreachable(2)]);
        PartitionView partition = Assert.Single(view.Partitions);
        Assert.True(partition.IsLeaderless);
        Assert.Equal("node 2 was the leader and does not respond", partition.Detail);
        Assert.Equal(NodeContact.Silent, view.Nodes[1].Presence);
        Assert.Equal(TimeSpan.FromMilliseconds(500), view.Nodes[1].Description.Silence);
    }

    [Fact]
    public void A_responding_node_that_a_peer_cannot_reach_is_partially_reachable()
    {
        SurveyView view = ClusterMerge.Merge(
            [
                Reports.From(1, [Reports.Node(1), Reports.Node(2), Reports.Node(3, NodeState.Silent, 9_000)], []),
                Reports.From(2, Reports.Three, []),
                Reports.From(3, Reports.Three, []),
            ],
            []);
        Assert.Equal([NodeContact.Online, NodeContact.Online, NodeContact.Partial], view.Nodes.Select(n => n.Presence));
        Assert.Equal([1], view.Nodes[2].UnreachableFrom);
    }

    [Fact]
    public void The_draining_state_comes_from_the_controller()
    {
        SurveyView view = ClusterMerge.Merge(
            [
                Reports.From(1, [Reports.Node(1), Reports.Node(2, isDraining: true)], [Reports.Metadata(1)]),
                Reports.From(2, [Reports.Node(1), Reports.Node(2)], [Reports.Metadata(2)]),
            ],
            []);
        Assert.True(view.Nodes[1].Description.IsDraining);
        Assert.False(view.Nodes[0].Description.IsDraining);
    }

    [Fact]
    public void A_node_reached_by_two_addresses_is_listed_once()
    {
        NodeReport first = Reports.Healthy[0];
        SurveyView view = ClusterMerge.Merge([first, first with { Server = "localhost:7001" }], []);
        Assert.Equal(1, view.NodesResponding);
        Assert.Equal(3, view.Nodes.Count);
    }

    [Fact]
    public void Reports_from_nodes_of_another_cluster_are_ignored()
    {
        SurveyView view = ClusterMerge.Merge(
            [.. Reports.Healthy, Reports.From(1, [Reports.Node(1)], [Reports.Led("orders", 0, 1, epoch: 99)], cluster: "other")], []);
        Assert.Equal(Reports.Cluster, view.ClusterId);
        Assert.Equal("other", Assert.Single(view.ForeignNodes).Nodes.ClusterId);
        Assert.Equal(1, view.Partitions.Single(p => p.Name == "orders/0").LeaderEpoch);
    }

    [Fact]
    public void A_node_that_has_not_joined_is_listed_and_contributes_no_partitions()
    {
        SurveyView view = ClusterMerge.Merge(
            [Reports.Healthy[0], Reports.Healthy[1], Reports.From(3, Reports.Three, [Reports.Led("orders", 0, 3, 50)], cluster: "")], []);
        Assert.False(view.Nodes[2].HasJoined);
        Assert.Equal(1, view.Partitions.Single(p => p.Name == "orders/0").LeaderNodeId);
    }

    [Fact]
    public void An_unregistered_node_counts_as_joined_only_in_a_single_node_cluster()
    {
        NodeDescription[] nodes = [Reports.Node(1), Reports.Node(2) with { DirectoryId = "" }];
        SurveyView two = ClusterMerge.Merge([Reports.From(1, nodes, []), Reports.From(2, nodes, [])], []);
        Assert.Equal([true, false], two.Nodes.Select(n => n.HasJoined));
        Assert.False(DevUpCommand.IsReady(two, 2));
        Assert.True(ClusterMerge.Merge([Reports.From(1, [Reports.Node(1) with { DirectoryId = "" }], [])], []).Nodes[0].HasJoined);
    }

    [Fact]
    public void A_partition_with_one_replica_cannot_be_drained_away()
    {
        ClusterPartition alone = Reports.Led("alone", 0, 1) with { ReplicaNodeIds = [1] };
        SurveyView view = ClusterMerge.Merge([Reports.From(1, Reports.Three, [alone, Reports.Led("orders", 0, 1)])], []);
        Assert.Equal(["orders/0"], ClusterLeaderCommands.MovableLeaders(view, 1).Select(p => p.Name));
    }

    [Fact]
    public void A_damaged_follower_does_not_mark_its_partition_as_damaged()
    {
        ClusterPartition damaged = Reports.Followed("orders", 0, 1) with { State = PartitionState.Quarantined, Detail = "bad checksum" };
        PartitionView follower = Assert.Single(ClusterMerge.Merge(
            [Reports.From(1, Reports.Three, [Reports.Led("orders", 0, 1)]), Reports.From(2, Reports.Three, [damaged])], []).Partitions);
        Assert.Equal(PartitionState.Online, follower.State);
        Assert.Equal([2], follower.QuarantinedOn);
        PartitionView alone = Assert.Single(ClusterMerge.Merge(
            [Reports.From(1, [Reports.Node(1)], [damaged with { LeaderNodeId = 0 }])], []).Partitions);
        Assert.Equal(PartitionState.Quarantined, alone.State);
        Assert.Equal("bad checksum", alone.Detail);
    }
}
