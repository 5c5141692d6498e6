namespace LogBroker.Cluster.Tests;

public sealed class ClusterViewTests
{
    /// <summary>Otherwise a topic that is created during cluster bootstrap is placed on one node.</summary>
    [Fact]
    public void A_node_that_has_applied_all_metadata_is_not_ready_before_it_knows_the_members()
    {
        using var cluster = SimThreeNodes.Start();
        ClusterView running = cluster.Brokers[0]!.Cluster;
        var starting = new ClusterView(running.OwnDefaults) { Metadata = running.Metadata, AppliedOffset = running.AppliedOffset };
        cluster.Stop(0); // its metadata no longer changes
        Assert.NotNull(starting.NotReady);

        starting.PublishNodes();
        Assert.Null(starting.NotReady);
        Assert.Equal(3, starting.NodeCount);
    }
}
