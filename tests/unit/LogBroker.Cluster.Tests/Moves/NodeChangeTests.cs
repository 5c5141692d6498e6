using LogBroker.Protocol;
using static LogBroker.Cluster.Tests.MetadataScript;

namespace LogBroker.Cluster.Tests;

/// <summary>The controller's decisions and refusals when nodes are added, removed and replaced.</summary>
public sealed class NodeChangeTests
{
    [Theory]
    [InlineData(0, "h:1", "node id 0")]
    [InlineData(4, "", "not a HOST:PORT")]
    [InlineData(4, "host", "not a HOST:PORT")]
    [InlineData(4, "host:0", "not a HOST:PORT")]
    [InlineData(4, "host:65536", "not a HOST:PORT")]
    [InlineData(4, "http://host:1", "not a HOST:PORT")]
    [InlineData(4, "0.0.0.0:7071", "not a HOST:PORT")]
    [InlineData(4, "[::]:7071", "not a HOST:PORT")]
    [InlineData(4, "::1:7071", "not a HOST:PORT")]
    [InlineData(4, "node-2:7071", "used by node 2")]
    [InlineData(3, "elsewhere:7071", "replace-node 3")]
    public void AnInvalidNodeAdditionIsRefused(int node, string address, string words) =>
        Refused(ErrorCode.InvalidArgument, words, new MetadataScript(3).Add(node, address));

    [Fact]
    public void AnAddedNodeCanChangeItsAddressBeforeItJoinsAndReuseThatOfADeadNode()
    {
        var script = new MetadataScript(3);
        script.Unreachable.Add(3);
        Assert.Equal(1, script.Commit(script.Add(4, "[::1]:7071")));
        Assert.Equal(1, script.Commit(script.Add(4, AddressOf(3))));
        Assert.Equal(0, script.Commit(script.Add(4, AddressOf(3))));
        Assert.Equal(0, script.Commit(script.Add(2)));
    }

    [Fact]
    public void AnInvalidNodeRemovalIsRefused()
    {
        var script = new MetadataScript(3);
        script.Create("wide", [1, 2, 3], [3, 1, 2]);
        Refused(ErrorCode.InvalidArgument, "not a member", script.Remove(9));
        Refused(ErrorCode.NodeHasReplicas, "has 2 replicas", script.Remove(3, move: false));
        Refused(ErrorCode.NodeHasReplicas, "logbroker cluster remove-node 3 --move", script.Remove(3, move: false));
        Refused(ErrorCode.InvalidReplicationFactor, "only 2 nodes", script.Remove(3));
        script.Commit(script.Add(4));
        Refused(ErrorCode.InvalidReplicationFactor, "only 2 nodes", script.Remove(3));
        Refused(ErrorCode.InvalidArgument, "cannot replace itself", script.Replace(3, 3));
        Refused(ErrorCode.InvalidArgument, "add-node", script.Replace(3, 5));
        Refused(ErrorCode.InvalidReplicationFactor, "only 2 nodes", script.Replace(3, 2));

        script.Create("narrow", [3]);
        script.Unreachable.Add(3);
        Refused(ErrorCode.InvalidArgument, "last node of partition narrow/0", script.Remove(3));
        Refused(ErrorCode.InvalidArgument, "last node of the cluster", new MetadataScript(1).Remove(1));
    }

    [Fact]
    public void ADeadNodeIsReplacedInEveryVoterSetAndThenRemoved()
    {
        var script = new MetadataScript(3);
        script.Create("t", [3, 1, 2], [1, 2, 3]);
        script.Create(OffsetsTopic.Name, [2, 3, 1]);
        script.Unreachable.Add(3);
        script.Commit(script.Add(7));
        script.Commit(script.Replace(3, 7));
        Assert.Equal(["1,2,7", "2,7,1", "7,1,2", "1,2,7"], script.Map.Partitions.Select(p => Text(p.FinalNodes)));
        Assert.Equal(0, script.Commit(script.Replace(3, 7)));
        Assert.Equal(0, script.Commit(NodeChanges.FollowUp(script.Map)));
        Refused(ErrorCode.InvalidArgument, "is being removed", script.Reassign("t", 0, 3));

        script.Register(7);
        script.EndMoves();
        Assert.True(script.State.Members.IsRemoved(new NodeId(3)));
        Assert.Empty(script.Map.Moving);
        Assert.Equal(0, script.Commit(script.Replace(3, 7)) + script.Commit(script.Remove(3)));
        Refused(ErrorCode.InvalidArgument, "was removed", script.Reassign("t", 0, 3));
    }

    [Fact]
    public void AnotherNodeIsChosenWhereTheReplacementAlreadyHasAReplica()
    {
        var script = new MetadataScript(3);
        script.Join(4);
        script.Create("t", [3, 4, 1]);
        script.Commit(script.Replace(3, 4));
        Assert.Equal("1,2,4", Sorted(script.Partition("t").FinalNodes));
    }

    [Fact]
    public void InternalPartitionsFollowAClusterFromOneNodeToSixAndBack()
    {
        var script = new MetadataScript(1);
        script.Create(OffsetsTopic.Name, [1], [1], [1]);
        var counts = new List<(int Metadata, int Groups)>();
        void RecordCounts()
        {
            script.EndMoves();
            counts.Add((script.Metadata.Nodes.Count, script.Partition(OffsetsTopic.Name, 2).Nodes.Count));
        }

        for (int node = 2; node <= 6; node++)
        {
            script.Join(node);
            RecordCounts();
        }

        Assert.Equal("1,2,3", Text(PartitionInfo.AllOf(script.Partition(OffsetsTopic.Name).Topic).Select(p => p.Nodes[0])));
        for (int node = 1; node <= 5; node++)
        {
            script.Commit(script.Remove(node, move: false));
            RecordCounts();
        }

        Assert.Equal([(1, 1), (3, 3), (3, 3), (5, 3), (5, 3), (5, 3), (3, 3), (3, 3), (1, 1), (1, 1)], counts);
        Assert.All(script.Map.Partitions, p => Assert.Equal("6", Text(p.Nodes)));
    }

    [Fact]
    public void MetadataVotersAreReachableNodesInDifferentRacks()
    {
        var script = new MetadataScript(1);
        script.Register(1, "a");
        foreach ((int node, string rack) in new[] { (2, "a"), (3, "b"), (4, "c") })
        {
            script.Commit(script.Add(node));
            script.Register(node, rack);
        }

        Assert.Equal("1,3,4", Text(Assert.Single(NodeChanges.FollowUp(script.Map).Targets).Nodes));
        script.Unreachable.Add(3);
        Assert.Equal("1,4,2", Text(Assert.Single(NodeChanges.FollowUp(script.Map).Targets).Nodes));
    }

    /// <summary>A dead node was chosen while there was no other, and the move waited for it although new nodes had come.</summary>
    [Fact]
    public void ADeadNodeInATargetAssignmentIsReplacedWhenLiveNodesJoin()
    {
        var script = new MetadataScript(3);
        script.Unreachable.Add(3);
        script.Commit(script.Remove(1));
        script.EndMoves();
        script.Commit(script.Remove(2));
        script.Join(4, 5, 6);
        Assert.Equal("4,5,6", Sorted(script.Metadata.FinalNodes));
    }

    [Fact]
    public void AManualMetadataAssignmentStaysUntilTheNodesChangeAgain()
    {
        var script = new MetadataScript(3);
        script.Join(4);
        script.Commit(script.Reassign(MetadataPartition.TopicName, 0, 4));
        script.EndMoves();
        Assert.Equal("4", Text(script.Metadata.FinalNodes));
        script.Join(5);
        Assert.Equal("4,1,2,3,5", Text(script.Metadata.FinalNodes));
    }

    /// <summary>In Kafka a topic that was deleted while it moved left a move that never ended.</summary>
    [Fact]
    public void DeletingTheTopicThatARemovalWaitsForEndsTheRemoval()
    {
        var script = new MetadataScript(3);
        script.Join(4);
        script.Create("t", [4]);
        script.Unreachable.Add(4);
        script.Commit(script.Replace(4, 1));
        Assert.Equal(0, script.Commit(NodeChanges.FollowUp(script.Map)));
        script.Apply(new MetadataRecord.TopicDeleted(script.Partition("t").Topic.Id));
        script.Commit(NodeChanges.FollowUp(script.Map));
        Assert.True(script.State.Members.IsRemoved(new NodeId(4)));
    }

    internal static void Refused(ErrorCode code, string words, Result<MoveDecision> decided)
    {
        Assert.Equal(code, decided.Error?.Code);
        Assert.Contains(words, decided.Error!.Message, StringComparison.Ordinal);
    }
}
