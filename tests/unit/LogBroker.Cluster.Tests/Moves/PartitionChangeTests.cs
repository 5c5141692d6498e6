using LogBroker.Protocol;
using static LogBroker.Cluster.Tests.MetadataScript;
using static LogBroker.Cluster.Tests.NodeChangeTests;

namespace LogBroker.Cluster.Tests;

/// <summary>The controller's decisions and refusals when reassignments are planned, requested and cancelled.</summary>
public sealed class PartitionChangeTests
{
    private readonly MetadataScript _script = new(3);

    public PartitionChangeTests() => _script.Create("t", [1], [2]);

    [Fact]
    public void AnInvalidReassignmentIsRefused()
    {
        Refused(ErrorCode.UnknownTopicOrPartition, "does not exist", _script.Reassign("other", 0, 1));
        Refused(ErrorCode.UnknownTopicOrPartition, "no partition -1", _script.Reassign("t", -1, 1));
        Refused(ErrorCode.InvalidArgument, "no node", _script.Reassign("t", 0));
        Refused(ErrorCode.InvalidArgument, "a node twice", _script.Reassign("t", 0, 2, 2));
        Refused(ErrorCode.InvalidArgument, "node 9 is not a member", _script.Reassign("t", 0, 1, 9));
        Refused(ErrorCode.InvalidReplicationFactor, "at most 63", _script.Reassign("t", 0, [.. Enumerable.Range(1, 64)]));
        var target = new WantedNodes(new TopicPartition("t", 0), Nodes(3));
        Refused(ErrorCode.InvalidArgument, "named twice", PartitionChanges.Reassign(_script.Map, [target, target]));
    }

    [Fact]
    public void MinInSyncReplicasDoesNotLimitAReassignment()
    {
        _script.Create("safe", [1, 2, 3]);
        var config = new Dictionary<string, string> { ["min.insync.replicas"] = "2" };
        _script.Apply(new MetadataRecord.ConfigChanged(_script.Partition("safe").Topic.Id, config));
        Assert.Equal(1, _script.Commit(_script.Reassign("safe", 0, 1)));
    }

    [Fact]
    public void ARepeatedReassignmentOrCancelWritesNoRecord()
    {
        Assert.Equal(0, _script.Commit(_script.Reassign("t", 0, 1)));
        Assert.Equal(1, _script.Commit(_script.Reassign("t", 0, 2, 3)));
        Assert.Equal(0, _script.Commit(_script.Reassign("t", 0, 2, 3)));
        Assert.Equal(1, _script.Commit(_script.Reassign("t", 0, 3, 2))); // another preferred leader
        Assert.Equal(0, _script.Commit(PartitionChanges.Cancel(_script.Map, [new TopicPartition("t", 1)])));
        Assert.Equal(1, _script.Commit(PartitionChanges.Cancel(_script.Map, null)));
        Assert.Equal(0, _script.Commit(PartitionChanges.Cancel(_script.Map, null)));
        Assert.Equal("1", Text(_script.Partition("t").Target!.Nodes));
    }

    /// <summary>Otherwise the node would stay in the leaving state, and could be neither kept nor removed.</summary>
    [Theory]
    [InlineData("all")]
    [InlineData("partition")]
    [InlineData("add-node")]
    public void ANodeRemovalCanBeCancelled(string by)
    {
        _script.Commit(_script.Remove(2));
        Assert.Single(_script.Metadata.FinalNodes);
        _script.Commit(by == "add-node"
            ? _script.Add(2)
            : PartitionChanges.Cancel(_script.Map, by == "all" ? null : [new TopicPartition("t", 1)]));
        _script.Commit(NodeChanges.FollowUp(_script.Map));
        _script.EndMoves();
        Assert.True(_script.State.Members.IsStaying(new NodeId(2)));
        Assert.Equal("1,2,3", Sorted(_script.Metadata.Nodes));
    }

    /// <summary>Regression: a cancel during a new node's restart left a cluster of three permanently with one metadata replica.</summary>
    [Fact]
    public void CancellingAllMovesLetsTheMetadataVotersGrowEvenWhileANewNodeIsUnreachable()
    {
        _script.Join(4, 5);
        Assert.Equal(0, _script.Commit(PartitionChanges.Cancel(_script.Map, null)));
        _script.Unreachable.Add(5);
        Assert.Equal(0, _script.Commit(PartitionChanges.Cancel(_script.Map, null)));
        Assert.Equal(1, _script.Commit(PartitionChanges.Cancel(_script.Map, [_script.Metadata.Name])));
        _script.EndMoves();
        Assert.Equal("1,2,3", Text(_script.Metadata.FinalNodes));
    }

    [Fact]
    public void APlanChangesTheReplicasOfTheUsersTopicsOnly()
    {
        _script.Create(OffsetsTopic.Name, [1, 2, 3]);
        Result<MoveDecision> Plan(int replicas, params string[] topics) =>
            PartitionChanges.Plan(_script.Map, _script.Layout, new PlanRequest(topics, replicas));
        Assert.Equal(["t", "t"], Plan(2).Value.Targets.Select(w => w.Partition.Topic));
        Assert.All(Plan(3).Value.Targets, w => Assert.Equal("1,2,3", Sorted(w.Nodes)));
        Refused(ErrorCode.UnknownTopicOrPartition, "does not exist", Plan(0, "other"));
        Refused(ErrorCode.InvalidReplicationFactor, "outside 1 to 3", Plan(4));
        Refused(ErrorCode.InvalidReplicationFactor, "outside 1 to 3", Plan(-1));
        _script.Unreachable.Add(3);
        Refused(ErrorCode.InvalidReplicationFactor, "only 2 nodes", Plan(3));
    }
}
