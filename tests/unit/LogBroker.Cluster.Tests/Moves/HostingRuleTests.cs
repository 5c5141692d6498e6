using LogBroker.Protocol;
using static LogBroker.Cluster.Tests.MetadataScript;

namespace LogBroker.Cluster.Tests;

/// <summary>R39: when a replica is deleted, and for which reassignment it is kept.</summary>
public sealed class HostingRuleTests
{
    private const long None = VoterSets.NoReassignment;

    private readonly MetadataScript _script = new(3);

    public HostingRuleTests() => _script.Create("t", [1]);

    [Fact]
    public void S45_ACancelDeletesNoReplicaBeforeItCompletes()
    {
        long target = _script.SetTarget("t", 2);
        Assert.Equal((None, target), (WantedFor(1), WantedFor(2)));
        long cancel = _script.SetTarget("t", 1);
        Assert.Equal((cancel, target), (WantedFor(1), WantedFor(2))); // node 1 may have left the voter sets meanwhile
        Assert.False(Deletes(2, target));
        _script.EndMoves();
        Assert.True(Deletes(2, target));
        Assert.False(Deletes(1, cancel));
    }

    [Fact]
    public void S46_ACurrentAssignmentThatIsNotNewerThanTheReplicaDeletesNothing()
    {
        Assert.False(Deletes(2, None));
        long change = _script.SetTarget("t", 3);
        _script.EndMoves();
        Assert.True(Deletes(1, None));
        Assert.False(Deletes(1, change));
        Assert.False(Deletes(1, change + 5));
    }

    [Fact]
    public void ALaterTargetAssignmentReplacesARemovedReplica()
    {
        _script.SetTarget("t", 2);
        _script.EndMoves();
        long back = _script.SetTarget("t", 2, 1);
        _script.SetTarget("t", 2, 3);
        Assert.False(Deletes(1, None));
        Assert.True(Replaces(1, hasVote: true, None));
        Assert.True(Replaces(1, hasVote: false, None));
        Assert.False(Replaces(1, hasVote: true, back));
        Assert.Equal((back, None), (WantedFor(1), WantedFor(2)));
    }

    /// <summary>A node that lost its state store has lost its reassignment ids, and reads the metadata from the start.</summary>
    [Fact]
    public void ALogWithALaterReassignmentIdIsKept()
    {
        long change = _script.SetTarget("t", 2);
        _script.EndMoves();
        Assert.False(Deletes(1, None, VoterSets.Of(Nodes(1), change + 5)));
        Assert.True(Deletes(1, None, new VoterSets(Nodes(1), Nodes(2), change)));
    }

    [Fact]
    public void TheMetadataLogIsNeverDeleted()
    {
        _script.Commit(_script.Reassign(MetadataPartition.TopicName, 0, 2));
        _script.EndMoves();
        Assert.False(HostingRule.MustDelete(_script.Metadata, new NodeId(1), None, null));
    }

    private long WantedFor(int node) => HostingRule.RequiredMoveId(_script.Partition("t"), new NodeId(node));

    private bool Replaces(int node, bool hasVote, long madeFor) =>
        HostingRule.MustReplace(_script.Partition("t"), new NodeId(node), new ReplicaIdentity(default, hasVote, madeFor), voterSets: null);

    private bool Deletes(int node, long madeFor, VoterSets? voterSets = null) =>
        HostingRule.MustDelete(_script.Partition("t"), new NodeId(node), madeFor, voterSets);
}
