using LogBroker.Cli;
using LogBroker.Client;
using LogBroker.Protocol;

namespace LogBroker.EndToEnd.Tests.Cli;

/// <summary>The health of a cluster: a one-sentence summary, the command that shows details, and the exit code.</summary>
public sealed class ClusterHealthTests
{
    private static readonly NodeDescription[] ThirdIsUnreachable =
        [Reports.Node(1), Reports.Node(2), Reports.Node(3, NodeState.Silent, 12_000)];

    [Fact]
    public void A_healthy_cluster_has_no_findings()
    {
        ClusterHealth health = Reports.HealthOf(Reports.Healthy);
        Assert.Equal("healthy: 3 nodes, 1 topic, 2 partitions, all with a leader and in sync", health.Summary);
        Assert.Empty(health.Findings);
        Assert.Equal(ExitCode.Ok, health.Exit);
    }

    /// <summary>The summary called a partition in sync although its new leader had not reported any replica.</summary>
    [Theory]
    [InlineData("orders", 1)]
    [InlineData("__consumer_offsets", 0)]
    [Guarantee("Planned changes lose nothing")]
    public void A_partition_without_a_report_is_not_healthy(string topic, int leader)
    {
        NodeReport[] responses = Reports.Healthy;
        responses[0] = responses[0] with { Partitions = [.. responses[0].Partitions, Reports.Followed(topic, 7, leader)] };
        ClusterHealth health = Reports.HealthOf(responses);
        Assert.StartsWith($"1 partition has no leader that reports which replicas are in sync: {topic}/7;", health.Summary);
        Assert.False(health.AllowsRollingRestart);
    }

    [Theory]
    [InlineData(2, true)]
    [InlineData(3, false)]
    public void A_replica_without_a_vote_needs_a_recovery_if_no_majority_is_left(int replicas, bool isOffline)
    {
        NodeReport[] responses = Reports.Healthy;
        ClusterPartition orders = Reports.Led("orders", 0, 1) with { ReplicaNodeIds = [.. Enumerable.Range(1, replicas)] };
        responses[0] = Reports.From(1, Reports.Three, [Reports.Metadata(1), orders]);
        responses[1] = Reports.From(2, Reports.Three, [Reports.Metadata(1), orders with { LacksVotingRights = true }]);
        string summary = Reports.HealthOf(responses).Summary;
        Assert.Equal(isOffline, summary.EndsWith("see: logbroker cluster recover-partition orders/0", StringComparison.Ordinal));
    }

    /// <summary>With two replicas in doubt, health demanded a recovery, although the third node's return would elect a leader.</summary>
    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void A_replica_in_doubt_waits_for_a_voter_that_is_away(bool areBothInDoubt)
    {
        ClusterPartition orders = Reports.Followed("orders", 0, leader: 0);
        NodeReport[] responses =
        [
            Reports.From(1, ThirdIsUnreachable, [Reports.Metadata(1), orders with { LacksVotingRights = areBothInDoubt }]),
            Reports.From(2, ThirdIsUnreachable, [Reports.Metadata(2), orders with { LacksVotingRights = true }]),
        ];
        ClusterHealth health = Reports.HealthOf(responses, Reports.Unreachable(3));
        Assert.StartsWith("offline while node 3 is away, because another replica lacks full voting rights: orders/0;", health.Summary);
        Assert.EndsWith("see: logbroker cluster recover-partition orders/0 --lost 3", health.Summary);
        Assert.Single(health.Findings, finding => finding.Command.Contains("recover-partition", StringComparison.Ordinal));
    }

    [Fact]
    public void A_metadata_replica_in_doubt_names_the_offline_recovery()
    {
        NodeReport[] responses =
        [
            Reports.From(1, ThirdIsUnreachable, [Reports.Metadata(1, leader: 0)]),
            Reports.From(2, ThirdIsUnreachable, [Reports.Metadata(2, leader: 0) with { LacksVotingRights = true }]),
        ];
        string summary = Reports.HealthOf(responses, Reports.Unreachable(3)).Summary;
        Assert.StartsWith("the metadata has no majority while node 3 is away", summary);
        Assert.EndsWith("see: logbroker storage recover --help", summary);
    }

    [Theory]
    [InlineData(2, "2 replicas is unavailable when either node fails: orders/0")]
    [InlineData(4, "4 replicas survives the failure of only 1 node: orders/0")]
    public void The_summary_notes_the_fault_tolerance_of_an_even_number_of_replicas(int replicas, string expected)
    {
        NodeReport[] responses = Reports.Healthy;
        ClusterPartition even = Reports.Led("orders", 0, 1) with { ReplicaNodeIds = [.. Enumerable.Range(1, replicas)] };
        responses[0] = Reports.From(1, Reports.Three, [Reports.Metadata(1), even]);
        ClusterHealth health = Reports.HealthOf(responses);
        Assert.EndsWith(expected, health.Summary, StringComparison.Ordinal);
        Assert.Equal(ExitCode.Ok, health.Exit);
    }

    [Fact]
    public void An_insecure_port_is_mentioned_but_is_not_a_problem()
    {
        NodeReport[] responses = Reports.Healthy;
        responses[1] = responses[1] with { Status = responses[1].Status with { OpenPorts = ["gRPC has no TLS"] } };
        SurveyView view = ClusterMerge.Merge(responses, []);
        Assert.Equal([(2, "gRPC has no TLS")], ClusterRecords.OpenPorts(view));
        Assert.Equal(ExitCode.Ok, ClusterHealth.Of(view).Exit);
    }

    [Fact]
    public void The_report_of_a_removed_node_is_ignored()
    {
        NodeReport[] responses = Reports.Healthy;
        responses[0] =
            responses[0] with { Nodes = responses[0].Nodes with { Nodes = [Reports.Node(1), Reports.Node(2)], RemovedNodeIds = [3] } };
        responses[2] = Reports.From(3, [Reports.Node(1, NodeState.Silent, 900), Reports.Node(3)], [Reports.Led("orders", 0, 3)]);
        Assert.Equal("healthy: 2 nodes, 1 topic, 2 partitions, all with a leader and in sync", Reports.HealthOf(responses).Summary);
    }

    [Fact]
    public void A_single_node_cluster_is_healthy()
    {
        ClusterHealth health = Reports.HealthOf([Reports.From(1, [Reports.Node(1)], [Reports.Led("orders", 0, 1)])]);
        Assert.Equal("healthy: 1 node, 1 topic, 1 partition, all online", health.Summary);
    }

    [Fact]
    public void One_unreachable_node_is_a_warning()
    {
        ClusterHealth health = Reports.HealthOf(
            [
                Reports.From(1, ThirdIsUnreachable, [Reports.Metadata(1), Reports.Led("orders", 0, 1, 1, (3, 120))]),
                Reports.From(2, ThirdIsUnreachable, [Reports.Metadata(2), Reports.Followed("orders", 0, 1)]),
            ],
            Reports.Unreachable(3));
        Assert.Equal(
            "node 3 has been unreachable for 12.0s (127.0.0.1:7003: Connection refused) (and 1 more problem); see: logbroker cluster nodes",
            health.Summary);
        Assert.Equal(ExitCode.CheckWarning, health.Exit);
        Assert.Equal("1 partition is under-replicated, lagging on node 3: orders/0", health.Findings[1].Sentence);
        Assert.Equal("logbroker cluster partitions --under-replicated", health.Findings[1].Command);
    }

    [Fact]
    public void The_warning_about_a_node_says_what_healing_does()
    {
        NodeReport controller = Reports.From(1, ThirdIsUnreachable, [Reports.Metadata(1)]);
        var healing = new Dictionary<int, string> { [3] = "healing waits" };
        controller = controller with { Status = controller.Status with { Healing = healing } };
        NodeReport other = Reports.From(2, ThirdIsUnreachable, [Reports.Metadata(2)]);

        ClusterHealth health = Reports.HealthOf([controller, other], Reports.Unreachable(3));

        Assert.EndsWith("Connection refused); healing waits; see: logbroker cluster nodes", health.Summary, StringComparison.Ordinal);

        ClusterPartition[] partitions = [Reports.Metadata(1), Reports.Followed("orders", 0, 0)];
        controller = Reports.From(1, ThirdIsUnreachable, partitions) with { Status = controller.Status };
        health = Reports.HealthOf([controller, other], Reports.Unreachable(3));

        Assert.Matches("^1 partition has no leader: orders/0; node 3 .*; healing waits", health.Summary);
    }

    [Theory]
    [InlineData("c", 1)]
    [InlineData("b", 0)]
    public void A_shared_rack_is_noted_if_another_has_no_replica(string fourthRack, int notes)
    {
        NodeDescription[] nodes = [.. new[] { "a", "a", "b", fourthRack }.Select((rack, i) => Reports.Node(i + 1) with { Rack = rack })];
        NodeReport ReportOf(int id) =>
            Reports.From(id, nodes, [Reports.Metadata(id), id == 1 ? Reports.Led("orders", 0, 1) : Reports.Followed("orders", 0, 1)]);

        ClusterHealth health = Reports.HealthOf([.. Enumerable.Range(1, 4).Select(ReportOf)]);

        Assert.True(health.IsHealthy);
        Assert.Equal(
            Enumerable.Repeat("1 partition has several replicas in one rack, and none in another: orders/0", notes),
            health.Findings.Select(finding => finding.Sentence));
    }

    [Fact]
    public void A_node_that_was_never_reachable_is_reported()
    {
        NodeDescription[] nodes = [Reports.Node(1), Reports.Node(2), Reports.Node(3, NodeState.NeverHeard) with { Address = "" }];
        ClusterHealth health = Reports.HealthOf(
            [Reports.From(1, nodes, [Reports.Metadata(1)]), Reports.From(2, nodes, [Reports.Metadata(2)])]);
        Assert.Equal("node 3 has never been reachable; see: logbroker cluster nodes", health.Summary);
    }

    [Fact]
    public void A_network_partition_between_two_nodes_is_a_warning()
    {
        ClusterHealth health = Reports.HealthOf(
            [Reports.From(1, ThirdIsUnreachable, [.. Reports.Healthy[0].Partitions]), .. Reports.Healthy[1..]]);
        Assert.StartsWith("node 3 is unreachable from node 1: check the network between them", health.Summary);
        Assert.Equal(ExitCode.CheckWarning, health.Exit);
    }

    [Fact]
    public void A_node_that_only_the_client_cannot_reach_is_reported_as_such()
    {
        ClusterHealth health = Reports.HealthOf(Reports.Healthy[..2], Reports.Unreachable(3, "no answer in time"));
        Assert.StartsWith(
            "node 3 is unreachable from this client, but other nodes reach it (127.0.0.1:7003: no answer in time); see: ", health.Summary);
    }

    [Fact]
    public void A_cluster_that_is_not_bootstrapped_is_critical()
    {
        NodeDescription[] nodes = [Reports.Node(1), Reports.Node(2, NodeState.NeverHeard), Reports.Node(3, NodeState.NeverHeard)];
        ClusterHealth health = Reports.HealthOf([Reports.From(1, nodes, [], cluster: "")]);
        Assert.Equal("the cluster is not formed: no response from node 2, node 3; see: logbroker cluster nodes", health.Summary);
        Assert.Equal(ExitCode.CheckCritical, health.Exit);
    }

    [Fact]
    public void A_lost_majority_is_critical()
    {
        NodeDescription[] nodes = [Reports.Node(1, NodeState.Silent, 3_000), Reports.Node(2), Reports.Node(3, NodeState.Silent, 4_000)];
        ClusterHealth health = Reports.HealthOf(
            [Reports.From(2, nodes, [Reports.Metadata(2, leader: 0), Reports.Followed("orders", 0, 0)])],
            Reports.Unreachable(1),
            Reports.Unreachable(3));
        Assert.Equal(
            "the cluster has no controller: topics cannot be changed; 2 of 3 nodes are unreachable, so there is no majority "
                + "(and 3 more problems); see: logbroker cluster nodes",
            health.Summary);
        Assert.Equal("1 partition has no leader: orders/0", health.Findings[1].Sentence);
        Assert.Equal(ExitCode.CheckCritical, health.Exit);
    }

    [Fact]
    public void Up_to_three_leaderless_partitions_are_named()
    {
        ClusterPartition[] partitions = [.. Enumerable.Range(0, 5).Select(i => Reports.Followed("orders", i, 0))];
        ClusterHealth health = Reports.HealthOf(
            [.. Enumerable.Range(1, 3).Select(id => Reports.From(id, Reports.Three, [Reports.Metadata(id), .. partitions]))]);
        Assert.Equal(
            "5 partitions have no leader: orders/0, orders/1, orders/2 and 2 more; see: logbroker cluster partitions --leaderless",
            health.Summary);
        Assert.Equal(ExitCode.CheckCritical, health.Exit);
    }

    [Fact]
    public void A_wiped_replica_is_being_readmitted()
    {
        ClusterPartition led = Reports.Led("orders", 0, 1, 1, (2, 5));
        led = led with { Replicas = [led.Replicas[0], led.Replicas[1] with { IsReadmitted = false }, led.Replicas[2]] };
        ClusterHealth health = Reports.HealthOf([Reports.From(1, Reports.Three, [Reports.Metadata(1), led]), .. Reports.Healthy[1..]]);
        Assert.Equal(
            "1 partition is under-replicated, lagging on node 2 (being readmitted after its disk was wiped): orders/0; "
                + "see: logbroker cluster partitions --under-replicated",
            health.Summary);
    }

    [Fact]
    public void A_draining_node_is_no_problem_and_is_mentioned()
    {
        NodeDescription[] nodes = [Reports.Node(1), Reports.Node(2, isDraining: true), Reports.Node(3, isDraining: true)];
        ClusterHealth health = Reports.HealthOf([.. Reports.Healthy.Select(a => a with { Nodes = a.Nodes with { Nodes = nodes } })]);
        Assert.True(health.IsHealthy);
        Assert.Equal(ExitCode.Ok, health.Exit);
        Assert.EndsWith("in sync; node 2 is draining and leads 1 partition; node 3 is draining and leads nothing", health.Summary);
    }

    [Fact]
    public void Nodes_that_both_claim_to_lead_are_named_with_the_actual_leader()
    {
        ClusterHealth health = Reports.HealthOf(
            [
                Reports.From(1, Reports.Three, [Reports.Metadata(1), Reports.Led("orders", 0, 1, epoch: 4)]),
                Reports.From(2, Reports.Three, [Reports.Metadata(2), Reports.Followed("orders", 0, 3, epoch: 6)]),
                Reports.From(3, Reports.Three, [Reports.Metadata(3), Reports.Led("orders", 0, 3, epoch: 6)]),
            ]);
        Assert.Equal(
            "nodes 1 and 3 both claim to lead orders/0: node 3 does, the other has not noticed yet; see: logbroker cluster partitions",
            health.Summary);
    }

    [Fact]
    public void A_server_of_another_cluster_is_reported()
    {
        ClusterHealth health = Reports.HealthOf(
            [.. Reports.Healthy, Reports.From(1, [Reports.Node(1)], [], cluster: "c2") with { Server = "other:7070" }]);
        Assert.Equal("other:7070 belongs to another cluster: c2, not c1; see: logbroker cluster status -s other:7070", health.Summary);
    }

    [Fact]
    public void A_full_disk_is_reported_for_its_node_and_cluster_problems_are_not_repeated()
    {
        NodeReport[] responses = Reports.Healthy;
        responses[1] = Reports.From(
            2,
            Reports.Three,
            [.. responses[1].Partitions],
            Reports.Cluster,
            new ClusterProblem("the disk is full", "logbroker cluster nodes") { IsOfNode = true, IsCritical = true },
            new ClusterProblem("node 3 cannot be heard", "logbroker cluster nodes"));
        ClusterHealth health = Reports.HealthOf(responses);
        Assert.Equal("node 2: the disk is full; see: logbroker cluster nodes", health.Summary);
        Assert.Equal(ExitCode.CheckCritical, health.Exit);
        Assert.Single(health.Findings);
    }

    [Fact]
    public void A_dev_cluster_is_ready_only_when_all_its_nodes_respond()
    {
        Assert.True(DevUpCommand.IsReady(ClusterMerge.Merge(Reports.Healthy, []), 3));
        Assert.False(DevUpCommand.IsReady(ClusterMerge.Merge(Reports.Healthy[..2], [Reports.Unreachable(3)]), 3));
        Assert.False(DevUpCommand.IsReady(ClusterMerge.Merge(Reports.Healthy, []), 4));
    }
}
