using LogBroker.Protocol;
using static LogBroker.Cluster.Tests.MetadataScript;

namespace LogBroker.Cluster.Tests;

/// <summary>Pins the format of the membership records, and checks the state that they build.</summary>
public sealed class MoveRecordTests
{
    [Fact]
    public void A_new_topic_is_spread_over_a_grown_cluster()
    {
        var script = new MetadataScript(3);
        script.Create("old", [.. Enumerable.Range(0, 51).Select(i => (int[])[1 + (i % 3), 1 + ((i + 1) % 3), 1 + ((i + 2) % 3)])]);
        script.Join(4);

        IReadOnlyList<PartitionPlacement> placed = Placement.Choose(script.State, _ => new(IsAvailable: true), default, 12, 3);

        Assert.Equal(4, placed[0].Nodes[0].Value);
        Assert.Equal([3, 3, 3, 3], placed.CountBy(p => p.Nodes[0]).Select(node => node.Value));
        Assert.All(placed.SelectMany(p => p.Nodes).CountBy(node => node), node => Assert.InRange(node.Value, 8, 10));
    }

    private const string IdHex = "00112233445566778899AABBCCDDEEFF";

    [Fact]
    public void RecordsEncodeToTheExpectedBytesAndTruncatedOnesAreRefused()
    {
        var id = new Guid(IdHex);
        var partition = new PartitionId(new TopicId(id), 7);
        (MetadataRecord Record, string Hex)[] all =
        [
            (new MetadataRecord.NodeAdmitted(new NodeId(4), "h:1"), "010B000000040003683A31"),
            (new MetadataRecord.NodeLeaving(new NodeId(4), true), "010C000000040001"),
            (new MetadataRecord.NodeRemoved(new NodeId(4), new DirectoryId(id)), "010D00000004" + IdHex),
            (new MetadataRecord.TargetAssigned(partition, Nodes(5, 4)), "010E" + IdHex + "0000000700020000000500000004"),
            (new MetadataRecord.MoveCompleted(partition, Nodes(5), 812), "010F" + IdHex + "00000007000100000005000000000000032C"),
            (new MetadataRecord.MovesThrottled(0x0102030485060708), "01100102030485060708"),
        ];
        foreach ((MetadataRecord record, string hex) in all)
        {
            byte[] value = record.Write();
            Assert.Equal(hex, Convert.ToHexString(value));
            Assert.Equal(value, MetadataRecord.Read(value).Value.Write());
            Assert.All(Enumerable.Range(0, value.Length), length => Assert.False(MetadataRecord.Read(value.AsSpan(0, length)).IsOk));
            Assert.False(MetadataRecord.Read([.. value, 0]).IsOk);
        }
    }

    [Fact]
    public void ACompletedReassignmentClosesTargetsUpToItsIdAndKeepsTheInitialVoters()
    {
        var script = new MetadataScript(3);
        script.Create("t", [1]);
        long first = script.SetTarget("t", 2, 3);
        long second = script.SetTarget("t", 3);
        PartitionInfo partition = script.Partition("t");
        Assert.Equal(("1", "3", second), (Text(partition.Nodes), Text(partition.FinalNodes), partition.Target!.ReassignmentId));

        var ended = new MetadataRecord.MoveCompleted(script.Partition("t").Id, Nodes(2, 3), first);
        script.Apply(ended);
        partition = script.Partition("t");
        Assert.Equal(("2,3", first, 2), (Text(partition.Nodes), partition.ReassignmentId, partition.Topic.ReplicationFactor));
        Assert.Equal(second, Assert.Single(partition.Assignments.Pending).ReassignmentId);

        script.EndMoves();
        script.Apply(ended); // the completion of an older reassignment changes nothing
        partition = script.Partition("t");
        Assert.Equal(("3", "2,3", second), (Text(partition.Nodes), Text(partition.Assignments.Before), partition.ReassignmentId));
        Assert.Null(partition.Target);
        Assert.Equal("1", Text(partition.Topic.Placements[0].Nodes));
    }

    [Fact]
    public void OnlyAPendingReassignmentWithTheSameNodesCanComplete()
    {
        var script = new MetadataScript(3);
        script.Create("t", [1]);
        PartitionId id = script.Partition("t").Id;
        long change = script.SetTarget("t", 3, 2);

        // A reassignment that was rolled back.
        Assert.Null(MoveCompletions.RecordOf(script.State, id, new ReplicaAssignment(Nodes(1), change)));
        Assert.Null(MoveCompletions.RecordOf(script.State, id, new ReplicaAssignment(Nodes(3, 2), change + 1)));
        Assert.Null(MoveCompletions.RecordOf(script.State, id with { Index = 1 }, new ReplicaAssignment(Nodes(3, 2), change)));

        script.Apply(MoveCompletions.RecordOf(script.State, id, new ReplicaAssignment(Nodes(2, 3), change))!);
        Assert.Equal("3,2", Text(script.Partition("t").Nodes));
        Assert.Null(MoveCompletions.RecordOf(script.State, id, new ReplicaAssignment(Nodes(3, 2), change)));
    }

    [Fact]
    public void PartitionsCreatedOnASingleNodeHaveThatNodeAsTheirInitialVoter()
    {
        var script = new MetadataScript(1);
        var id = new TopicId(Guid.NewGuid());
        script.Apply(
            new MetadataRecord.TopicCreated(id, "t", 1, 1, new Dictionary<string, string>(), ""),
            new MetadataRecord.PartitionsAdded(id, 2));
        script.Join(2);
        script.Apply(
            new MetadataRecord.PartitionsAdded(id, 3),
            new MetadataRecord.PartitionsPlaced(id, 2, Placement.Given(script.State, _ => default, [Nodes(2)])));
        TopicInfo topic = script.Partition("t").Topic;
        Assert.Equal(["1", "1", "2"], PartitionInfo.AllOf(topic).Select(p => Text(p.Nodes)));
        Assert.Equal(DirectoryOf(1), Assert.Single(topic.VotersOf(1)).Directory);
    }

    [Fact]
    public void OnlyTheDirectoryIdOfARemovedNodeIsRemembered()
    {
        var script = new MetadataScript(3);
        script.Join(4);
        script.Apply(new MetadataRecord.NodeDraining(new NodeId(4), true));
        script.Commit(script.Remove(4, move: false));
        script.Register(4);
        Assert.Equal("1,2,3", Text(script.State.Members.Members.Select(m => m.Node)));
        Assert.Null(script.State.Node(new NodeId(4)));
        Assert.Empty(script.State.Draining);

        script.Commit(script.Add(4, "other:1"));
        Assert.Equal(new ClusterNode(new NodeId(4), "other:1"), script.State.Members.Members[^1]);
        Assert.Equal(new RemovedDirectory(new NodeId(4), DirectoryOf(4)), Assert.Single(script.State.Members.Removed));
        Assert.Equal(3, script.State.Members.CountStaying(script.State.Nodes)); // the node has not registered yet
    }

    /// <summary>In Kafka and Redpanda a removal may never end, because new topics keep landing on the node.</summary>
    [Fact]
    public void NewPartitionsAvoidALeavingNodeAndCountMovingReplicasAtTheirTargets()
    {
        var script = new MetadataScript(3);
        script.Create("t", [3], [1]);
        script.Commit(script.Replace(3, 2));
        IReadOnlyList<PartitionPlacement> placed = Placement.Choose(script.State, _ => new(IsAvailable: true), default, 4, 1);
        Assert.Equal("1,2,1,2", Text(placed.Select(p => p.Nodes[0])));
    }
}
