using LogBroker.Protocol;
using static LogBroker.Cluster.Tests.MetadataScript;

namespace LogBroker.Cluster.Tests;

/// <summary>A cluster that had grown from one node was healthy with one copy of its first topics.</summary>
[Guarantee("Acknowledged means durable")]
public sealed class ClusterGrowthTests
{
    [Theory]
    [InlineData(1)]
    [InlineData(2)]
    public void PartitionsWithOneReplicaGetThreeWhenTheThirdNodeJoins(int founders)
    {
        MetadataScript script = OfTwoNodes(founders);
        Assert.Equal(["1", "2"], Replicas(script));
        script.Join(3);
        script.EndMoves();
        Assert.Equal(["1,2,3", "1,2,3"], Replicas(script));
        Assert.Equal(3, script.Partition("t").Topic.ReplicationFactor);
    }

    [Fact]
    public void ATopicThatGetsOneReplicaInAClusterOfThreeKeepsIt()
    {
        var script = new MetadataScript(1);
        script.Join(2, 3);
        script.Create("t", [1]);
        script.Join(4, 5);
        script.EndMoves();
        Assert.Equal(["1"], Replicas(script));
    }

    [Fact]
    public void ATopicThatIsCreatedBeforeTheThirdNodeHasRegisteredGrowsToo()
    {
        var script = new MetadataScript(1);
        script.Commit(script.Add(2));
        script.Commit(script.Add(3));
        script.Register(2);
        ClusterMap connected = script.Map with { Nodes = [.. script.Map.Nodes.Select(n => n with { IsReachable = true })] };
        script.Commit(NodeChanges.FollowUp(connected));
        script.Create("t", [1]);
        script.Register(3);
        script.Commit(NodeChanges.FollowUp(script.Map));
        Assert.Equal(["1,2,3"], Replicas(script));
    }

    [Theory]
    [InlineData(0)]
    [InlineData(1)]
    [InlineData(2)]
    [InlineData(3)]
    public void TheNextControllerCompletesTheTargetsAfterAnyNumberOfThem(int committed)
    {
        MetadataScript script = OfTwoNodes();
        script.Commit(script.Add(3));
        script.Register(3);
        script.Apply(NodeChanges.FollowUp(script.Map).Records(script.Map).Take(committed));
        Assert.Equal(3 - committed, script.Commit(NodeChanges.FollowUp(script.Map)));
        Assert.Equal(["1,2,3", "1,2,3"], Replicas(script));
    }

    [Fact]
    public void ACancelledGrowthIsNotStartedAgain()
    {
        MetadataScript script = OfTwoNodes();
        script.Join(3);
        script.Commit(PartitionChanges.Cancel(script.Map, null));
        script.Commit(NodeChanges.FollowUp(script.Map));
        script.Join(4);
        script.EndMoves();
        Assert.Equal(["1", "2"], Replicas(script));
        Assert.Equal(3, script.Metadata.Nodes.Count);
    }

    [Theory]
    [InlineData(1, false, "3", "2")]
    [InlineData(1, true, "3", "2")]
    [InlineData(2, false, "1", "3")]
    [InlineData(2, true, "1", "3")]
    public void AMachineOfAClusterOfTwoIsReplaced(int old, bool hasGrown, string first, string second)
    {
        MetadataScript script = OfTwoNodes();
        script.Join(3);
        if (hasGrown)
        {
            script.EndMoves();
        }

        script.Commit(script.Replace(old, 3));
        Assert.Equal(0, script.Commit(script.Replace(old, 3)));
        script.EndMoves();
        Assert.True(script.State.Members.IsRemoved(new NodeId(old)));
        Assert.Equal([first, second], Replicas(script));
    }

    [Fact]
    public void ARemovalTakesNoReplicaFromAGrownPartition()
    {
        MetadataScript script = OfTwoNodes();
        script.Join(3);
        script.EndMoves();
        NodeChangeTests.Refused(ErrorCode.InvalidReplicationFactor, "only 2 nodes", script.Remove(2));
    }

    [Fact]
    public void ARemovalThatIsDecidedBeforeTheFollowUpGrowsThePartitionsItself()
    {
        MetadataScript script = OfTwoNodes();
        foreach (int node in (int[])[3, 4])
        {
            script.Commit(script.Add(node));
            script.Register(node);
        }

        script.Commit(script.Remove(2));
        script.EndMoves();
        Assert.Equal(["1,3,4", "1,3,4"], Replicas(script));
    }

    private static MetadataScript OfTwoNodes(int founders = 1)
    {
        var script = new MetadataScript(founders);
        script.Join(founders == 1 ? [2] : []);
        script.Create("t", [1], [2]);
        return script;
    }

    private static IEnumerable<string> Replicas(MetadataScript script) =>
        PartitionInfo.AllOf(script.Partition("t").Topic).Select(p => Sorted(p.FinalNodes));
}
