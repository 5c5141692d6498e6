using LogBroker.Protocol;

namespace LogBroker.Cluster.Tests;

/// <summary>The metadata of a cluster without any broker: a test applies records and decisions, and ends the moves itself.</summary>
internal sealed class MetadataScript
{
    private long _offset;

    /// <summary>Bootstraps nodes 1 to <paramref name="founders"/>, all registered and reachable.</summary>
    public MetadataScript(int founders)
    {
        BootstrapVoter[] voters = [.. Enumerable.Range(1, founders).Select(n => new BootstrapVoter(new NodeId(n), DirectoryOf(n)))];
        State = new MetadataState(NodeDefaults.Of(new DefaultValues()), MetadataPartition.TopicWith(Limits.SegmentBytesMin, voters));
        Array.ForEach(voters, v => Register(v.Node.Value));
    }

    public MetadataState State { get; }

    /// <summary>The nodes that the controller cannot reach.</summary>
    public HashSet<int> Unreachable { get; } = [];

    public ClusterMap Map => new(
        new TopicCatalog(State.Catalog.Topics.Append(State.MetadataTopic)),
        State.Members,
        [
            .. State.Members.Members.Select(m => new MapNode(
                m.Node,
                m.PeerAddress,
                State.Node(m.Node),
                State.Node(m.Node) is not null && !Unreachable.Contains(m.Node.Value),
                State.Members.Leaving.Contains(m.Node),
                IsDraining: false)),
        ],
        MetadataVoters: 5);

    public ClusterLayout Layout => Map.Layout(_ => 1_000);

    public PartitionInfo Metadata => new(State.MetadataTopic, 0);

    public static NodeId[] Nodes(params int[] ids) => [.. ids.Select(n => new NodeId(n))];

    public static string Text(IEnumerable<NodeId> nodes) => string.Join(',', nodes);

    public static string Sorted(IEnumerable<NodeId> nodes) => Text(nodes.OrderBy(n => n.Value));

    public static string AddressOf(int node) => $"node-{node}:7071";

    public static DirectoryId DirectoryOf(int node) => new(new Guid(node, 1, 1, new byte[8]));

    public PartitionInfo Partition(string topic, int index = 0) => new(State.Catalog.Find(topic)!, index);

    /// <summary>Applies records; returns the offset of the last.</summary>
    public long Apply(params IEnumerable<MetadataRecord> records)
    {
        foreach (MetadataRecord record in records)
        {
            State.Apply(MetadataRecord.Read(record.Write()).Value, _offset++, timeMs: 0);
        }

        return _offset - 1;
    }

    /// <summary>Commits a decision, which must not be an error. Returns the number of records.</summary>
    public int Commit(Result<MoveDecision> decided)
    {
        Assert.True(decided.IsOk, decided.Error?.ToString());
        IReadOnlyList<MetadataRecord> records = decided.Value.Records(Map);
        Apply(records);
        return records.Count;
    }

    public void Register(int node, string rack = "") => Apply(
        new MetadataRecord.NodeRegistered(new NodeRecord(new NodeId(node), DirectoryOf(node), "", AddressOf(node), rack, "")));

    public Result<MoveDecision> Add(int node, string? address = null) => NodeChanges.Add(Map, new NodeId(node), address ?? AddressOf(node));

    public Result<MoveDecision> Remove(int node, bool move = true) => NodeChanges.Remove(Map, Layout, new NodeId(node), move);

    public Result<MoveDecision> Replace(int node, int by) => NodeChanges.Replace(Map, Layout, new NodeId(node), new NodeId(by));

    public Result<MoveDecision> Reassign(string topic, int index, params int[] nodes) =>
        PartitionChanges.Reassign(Map, [new WantedNodes(new TopicPartition(topic, index), Nodes(nodes))]);

    /// <summary>Nodes are admitted and register, one after the other.</summary>
    public void Join(params int[] nodes)
    {
        foreach (int node in nodes)
        {
            Commit(Add(node));
            Register(node);
            Commit(NodeChanges.FollowUp(Map));
        }
    }

    /// <summary>Makes a topic with one partition for each list of nodes.</summary>
    public void Create(string topic, params int[][] partitions)
    {
        var id = new TopicId(new Guid((int)_offset, 2, 2, new byte[8]));
        PartitionPlacement[] placed = [.. Placement.Given(State, _ => default, [.. partitions.Select(p => Nodes(p))])];
        Apply(
            new MetadataRecord.TopicCreated(id, topic, partitions.Length, partitions[0].Length, new Dictionary<string, string>(), ""),
            new MetadataRecord.PartitionsPlaced(id, 0, placed));
    }

    /// <summary>Sets the target assignment of partition 0 without validation. Returns the reassignment id.</summary>
    public long SetTarget(string topic, params int[] nodes) => Apply(new MetadataRecord.TargetAssigned(Partition(topic).Id, Nodes(nodes)));

    /// <summary>Completes all moves at their targets, and applies the controller's follow-up decisions.</summary>
    public void EndMoves()
    {
        Apply([.. Map.Moving.Select(p => MoveCompletions.RecordOf(State, p.Id, p.Target!)!)]);
        Commit(NodeChanges.FollowUp(Map));
    }
}
