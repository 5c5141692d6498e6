using LogBroker.Protocol;

namespace LogBroker.Metadata;

/// <summary>
/// Chooses other nodes for the replicas of the nodes that were given up, for each partition by itself (R73 in
/// docs/internals/replication.md). Pure and deterministic.
/// </summary>
internal sealed class HealingPlanner
{
    /// <summary>The moves off such nodes that run at a time.</summary>
    public const int MovesMax = 8;

    /// <summary>A move that has been in one state this long, and is not catching up, gives its place to another.</summary>
    public const int StalledMs = 30_000;

    private readonly HealingView _view;
    private readonly LoadResponses _loads;
    private readonly Func<PartitionId, long> _bytesOf;
    private readonly Dictionary<NodeId, string> _racks;
    private readonly Dictionary<NodeId, Candidate> _candidates;

    private HealingPlanner(HealingView view, LoadResponses loads, Func<PartitionId, long> bytesOf, IEnumerable<PartitionInfo> movingBefore)
    {
        _view = view;
        _loads = loads;
        _bytesOf = bytesOf;
        _racks = view.Map.Nodes.ToDictionary(n => n.Node, n => n.Rack);
        _candidates = view.Candidates.ToDictionary(n => n.Node, n => new Candidate(n.Node, loads.SpareBytes.GetValueOrDefault(n.Node, -1)));
        foreach (PartitionInfo partition in view.Map.Partitions)
        {
            foreach (NodeId node in partition.FinalNodes)
            {
                _candidates.GetValueOrDefault(node)?.AddReplica(partition);
            }
        }

        // A copy counts in full until it has finished, also if part of it is on the disk already.
        var copies = movingBefore.Concat(view.Map.Moving).SelectMany(p => p.FinalNodes.Except(p.Nodes).Select(node => (p.Id, node)));
        foreach ((PartitionId id, NodeId node) in copies.Distinct())
        {
            _candidates.GetValueOrDefault(node)?.SpareBytes -= bytesOf(id);
        }
    }

    /// <param name="view">The cluster now.</param>
    /// <param name="loads">The leaders' reports, and the nodes' free space.</param>
    /// <param name="bytesOf">The size of one replica of a partition.</param>
    /// <param name="movingBefore">The partitions that moved when the reports were requested. The free space may lack their copies.</param>
    /// <param name="mayAddVoters">True if the metadata may get more voters.</param>
    public static HealingPlan Plan(
        HealingView view, LoadResponses loads, Func<PartitionId, long> bytesOf, IEnumerable<PartitionInfo> movingBefore,
        bool mayAddVoters) =>
        new HealingPlanner(view, loads, bytesOf, movingBefore).Plan(VoterHealing.Fit(view, mayAddVoters));

    private HealingPlan Plan(WantedNodes? voters)
    {
        var states = new Dictionary<PartitionId, HealingState>();
        var queued = new List<(PartitionId Id, WantedNodes Target)>();

        // Coordinators come first. Then the smallest, so that most partitions are safe soonest.
        foreach (PartitionInfo partition in _view.Map.Partitions.Where(p => _view.GivenUp.Any(p.Includes))
            .OrderBy(p => !p.Topic.IsInternal).ThenBy(p => _bytesOf(p.Id)))
        {
            if (_loads.Partitions.GetValueOrDefault(partition.Id) is not { } load)
            {
                states[partition.Id] = HealingState.NoLeader;
            }
            else if (_view.HasMoveThatCanFinish(partition))
            {
                bool isStalled = load.Move is { StateMs: >= StalledMs } and not { State: MoveState.Copying, TimeLeftMs: >= 0 };
                states[partition.Id] = isStalled ? HealingState.Stalled : HealingState.Moving;
            }
            else if (partition.IsMetadata)
            {
                states[partition.Id] = voters is null ? HealingState.NoNode : HealingState.Moving;
            }
            else
            {
                (HealingState state, NodeId[] nodes) = Replace(partition);
                states[partition.Id] = state;
                if (state == HealingState.Queued)
                {
                    queued.Add((partition.Id, new WantedNodes(partition.Name, nodes)));
                }
            }
        }

        List<WantedNodes> targets = voters is null ? [] : [voters];
        foreach ((PartitionId id, WantedNodes target) in queued.Take(MovesMax - states.Values.Count(s => s == HealingState.Moving)))
        {
            states[id] = HealingState.Moving;
            targets.Add(target);
        }

        return new HealingPlan(targets, states);
    }

    /// <summary>Replaces as many nodes as possible, each in its place in the order, and reserves the space on the new ones.</summary>
    private (HealingState, NodeId[]) Replace(PartitionInfo partition)
    {
        NodeId[] nodes = [.. partition.FinalNodes];
        long bytes = _bytesOf(partition.Id);
        HealingState obstacle = HealingState.NoNode;
        bool HasReplica(Candidate candidate) => partition.Nodes.Contains(candidate.Node);

        // A move's new nodes come first, because it cannot finish without them.
        foreach (NodeId lost in partition.FinalNodes.Where(_view.GivenUp.Contains).OrderBy(partition.Nodes.Contains))
        {
            Candidate[] others = [.. _candidates.Values.Where(c => !nodes.Contains(c.Node) && !Cancels(partition, nodes, lost, c.Node))];
            Candidate? best = others.Where(c => c.SpareBytes >= bytes || HasReplica(c))
                .MinBy(c => (RackMates(c.Node, nodes), HasReplica(c), c.ReplicasOf(partition), c.Replicas, c.Node.Value));
            if (best is not null)
            {
                nodes[Array.IndexOf(nodes, lost)] = best.Node;
            }
            else if (others.Length > 0)
            {
                obstacle = HealingState.NoSpace;
            }
        }

        if (nodes.SequenceEqual(partition.FinalNodes) || !_view.CanReach(partition, nodes))
        {
            return (obstacle, []);
        }

        foreach (NodeId node in nodes.Except(partition.FinalNodes))
        {
            _candidates[node].AddReplica(partition);
            _candidates[node].SpareBytes -= partition.Nodes.Contains(node) ? 0 : bytes;
        }

        return (HealingState.Queued, nodes);
    }

    /// <summary>True if a move would end on the nodes on which it began.</summary>
    private static bool Cancels(PartitionInfo partition, NodeId[] nodes, NodeId lost, NodeId by) =>
        nodes.Length == partition.Nodes.Count && nodes.All(n => partition.Nodes.Contains(n == lost ? by : n));

    private int RackMates(NodeId node, NodeId[] nodes) => _racks[node].Length == 0
        ? 0
        : nodes.Count(n => !_view.GivenUp.Contains(n) && _racks.GetValueOrDefault(n) == _racks[node]);

    /// <summary>A node that may get replicas, as it will be after the moves that are planned so far.</summary>
    private sealed class Candidate(NodeId node, long spareBytes)
    {
        private readonly Dictionary<TopicId, int> _replicasByTopic = [];

        public NodeId Node => node;

        /// <summary>Negative if it is below its low watermark, or has not reported its space.</summary>
        public long SpareBytes { get; set; } = spareBytes;

        public int Replicas { get; private set; }

        /// <summary>Its replicas of this partition's topic.</summary>
        public int ReplicasOf(PartitionInfo partition) => _replicasByTopic.GetValueOrDefault(partition.Topic.Id);

        public void AddReplica(PartitionInfo partition)
        {
            Replicas++;
            _replicasByTopic[partition.Topic.Id] = ReplicasOf(partition) + 1;
        }
    }
}
