using LogBroker.Protocol;

namespace LogBroker.Metadata;

/// <summary>A mutable layout for planning. Keeps each node's load consistent with the partitions. Not thread-safe.</summary>
internal sealed class PlanDraft
{
    /// <summary>A replica weighs its size plus the average size divided by this, so that empty partitions are spread too.</summary>
    private const int BaseWeightDivisor = 10;

    private int _stepsLeft;

    /// <param name="layout">Where the partitions are.</param>
    /// <param name="mayMove">Which of them the plan may change; the others only count as load.</param>
    /// <param name="stepsMax">The plan ends after this many changes.</param>
    public PlanDraft(ClusterLayout layout, Func<TopicPartition, bool> mayMove, int stepsMax = int.MaxValue)
    {
        _stepsLeft = stepsMax;
        Dictionary<NodeId, DraftNode> nodes = layout.Nodes.ToDictionary(n => n.Node, n => new DraftNode(n));
        Eligible = [.. nodes.Values.Where(n => n.AcceptsReplicas).OrderBy(n => n.Id.Value)];
        long baseWeight = 1 + (layout.Partitions.Sum(p => p.Bytes) / Math.Max(1, layout.Partitions.Count) / BaseWeightDivisor);
        var movable = new List<DraftPartition>();

        // Sort by index before topic, so that a node that takes the first half gets half of each topic.
        foreach (LayoutPartition was in layout.Partitions.OrderBy(p => p.Name.Partition).ThenBy(p => p.Name.Topic, StringComparer.Ordinal))
        {
            var partition = new DraftPartition(was, was.Bytes + baseWeight, mayMove(was.Name) ? movable.Count : -1);
            foreach (NodeId id in was.Nodes)
            {
                DraftNode node = nodes.GetValueOrDefault(id) ?? (nodes[id] = new DraftNode(new LayoutNode(id, "", false, false)));
                partition.Nodes.Add(node);
            }

            partition.ApplyLoadToNodes(1);
            if (partition.MayMove)
            {
                movable.Add(partition);
            }
        }

        Movable = movable;
    }

    /// <summary>The nodes that may get replicas, in order of id.</summary>
    public IReadOnlyList<DraftNode> Eligible { get; }

    /// <summary>The partitions that the plan may change.</summary>
    public IReadOnlyList<DraftPartition> Movable { get; }

    /// <summary>The changed partitions, in order of topic and number.</summary>
    public IReadOnlyList<WantedNodes> Targets =>
    [
        .. Movable.Where(p => p.IsChanged)
            .Select(p => new WantedNodes(p.Name, [.. p.Nodes.Select(n => n.Id)]))
            .OrderBy(w => w.Partition.Topic, StringComparer.Ordinal).ThenBy(w => w.Partition.Partition),
    ];

    public bool Add(DraftPartition partition, DraftNode to) => Change(partition, nodes => nodes.Add(to));

    public bool Remove(DraftPartition partition, DraftNode from) => Change(partition, nodes => nodes.Remove(from));

    /// <summary>Moves a replica; the new node takes the old one's place in the order.</summary>
    public bool Move(DraftPartition partition, DraftNode from, DraftNode to) => Change(partition, nodes => nodes[nodes.IndexOf(from)] = to);

    /// <summary>Makes one of its nodes the preferred leader of a partition.</summary>
    public bool PreferLeader(DraftPartition partition, DraftNode leader) => Change(partition, nodes =>
    {
        nodes.Remove(leader);
        nodes.Insert(0, leader);
    });

    /// <summary>Returns false and changes nothing once the plan has reached its step limit.</summary>
    private bool Change(DraftPartition partition, Action<List<DraftNode>> change)
    {
        if (_stepsLeft == 0)
        {
            return false;
        }

        _stepsLeft--;
        partition.ApplyLoadToNodes(-1);
        change(partition.Nodes);
        partition.ApplyLoadToNodes(1);
        return true;
    }
}

/// <summary>A node of a <see cref="PlanDraft"/>, with its load.</summary>
internal sealed class DraftNode(LayoutNode node)
{
    public NodeId Id => node.Node;

    public string Rack => node.Rack;

    public bool AcceptsReplicas => node.AcceptsReplicas;

    public bool MayLead => node.MayLead && node.AcceptsReplicas;

    /// <summary>The total weight of its replicas.</summary>
    public long Weight { get; set; }

    /// <summary>Partitions of which it is the preferred leader.</summary>
    public int Leaders { get; set; }

    /// <summary>Its replicas that may move, the heaviest first.</summary>
    public SortedSet<DraftPartition> Movable { get; } = new(DraftPartition.HeaviestFirst);
}

/// <summary>A partition of a <see cref="PlanDraft"/>.</summary>
/// <param name="original">Its state before the plan.</param>
/// <param name="weight">The weight of one replica.</param>
/// <param name="rank">Its place among those that may move; -1 when it may not.</param>
internal sealed class DraftPartition(LayoutPartition original, long weight, int rank)
{
    public static Comparer<DraftPartition> HeaviestFirst { get; } =
        Comparer<DraftPartition>.Create((a, b) => a.Weight != b.Weight ? b.Weight.CompareTo(a.Weight) : a.Rank.CompareTo(b.Rank));

    public TopicPartition Name => original.Name;

    public long Weight => weight;

    /// <summary>True if its leader coordinates groups, transactions or queues.</summary>
    public bool HasCoordinator { get; } = TopicName.IsInternal(original.Name.Topic) && original.Name.Topic != MetadataPartition.TopicName;

    public bool MayMove => rank >= 0;

    /// <summary>Its nodes, the preferred leader first.</summary>
    public List<DraftNode> Nodes { get; } = [];

    public bool IsChanged => !Nodes.Select(n => n.Id).SequenceEqual(original.Nodes);

    private int Rank => rank;

    /// <summary>Counts its replicas on other nodes in this node's rack; 0 for a node without a rack.</summary>
    public int RackMatesOf(DraftNode node, DraftNode? leaving = null) =>
        node.Rack.Length == 0 ? 0 : Nodes.Count(n => n != node && n != leaving && n.Rack == node.Rack);

    /// <summary>Adds its load to its nodes (1), or takes it from them (-1).</summary>
    public void ApplyLoadToNodes(int sign)
    {
        foreach (DraftNode node in Nodes)
        {
            node.Weight += sign * weight;
            if (node == Nodes[0])
            {
                node.Leaders += sign;
            }

            if (MayMove && sign > 0)
            {
                node.Movable.Add(this);
            }
            else if (MayMove)
            {
                node.Movable.Remove(this);
            }
        }
    }
}
