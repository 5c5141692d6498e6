using LogBroker.Client;

namespace LogBroker.EndToEnd.Tests.Cli;

/// <summary>Which reports show a leader change, so that the nodes are queried again.</summary>
public sealed class LeaderChangeTests
{
    [Fact]
    public void A_serving_leader_is_no_leader_change() => Assert.False(Merge(Leader(1), FollowerOf(1), FollowerOf(1)).IsLeaderChanging());

    [Fact]
    public void Nodes_that_name_each_other_as_the_leader_show_a_leader_change()
    {
        SurveyView view = Merge(FollowerOf(2), FollowerOf(1), FollowerOf(1));

        Assert.True(view.IsLeaderChanging());
        Assert.Equal("no leader is known", view.Partitions[0].Detail);
    }

    [Fact]
    public void Two_leaders_show_a_leader_change() => Assert.True(Merge(Leader(1), Leader(2), FollowerOf(2)).IsLeaderChanging());

    [Fact]
    public void A_leader_change_lasts_until_the_new_leader_serves_and_reports()
    {
        Assert.True(Merge(Leader(1) with { State = PartitionState.Leaderless }, FollowerOf(1)).IsLeaderChanging());
        Assert.True(Merge(Leader(1) with { Replicas = [] }, FollowerOf(1)).IsLeaderChanging());
    }

    [Fact]
    public void A_leader_change_needs_a_majority_that_can_vote()
    {
        ClusterPartition leaderless = FollowerOf(0);

        Assert.True(Merge(leaderless, leaderless).IsLeaderChanging());
        Assert.False(Merge(leaderless).IsLeaderChanging());
        Assert.False(Merge(leaderless, leaderless with { LacksVotingRights = true }).IsLeaderChanging());
        Assert.False(Merge(leaderless, leaderless with { State = PartitionState.Quarantined }).IsLeaderChanging());
    }

    [Fact]
    public void A_leader_that_only_the_client_cannot_reach_is_no_leader_change() =>
        Assert.False(Merge(FollowerOf(3), FollowerOf(3)).IsLeaderChanging());

    [Fact]
    public void A_single_replica_has_no_leader_change() =>
        Assert.False(Merge(FollowerOf(0) with { ReplicaNodeIds = [1] }).IsLeaderChanging());

    private static ClusterPartition Leader(int node) => Reports.Led("orders", 0, node);

    private static ClusterPartition FollowerOf(int leader) => Reports.Followed("orders", 0, leader);

    /// <summary>Merges the reports of nodes 1, 2 and 3, in that order. A node without a report did not respond.</summary>
    private static SurveyView Merge(params ClusterPartition[] reports) =>
        ClusterMerge.Merge([.. reports.Select((report, index) => Reports.From(index + 1, Reports.Three, [report]))], []);
}
