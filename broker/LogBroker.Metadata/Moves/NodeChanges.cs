using System.Globalization;
using System.Net;
using LogBroker.Protocol;

namespace LogBroker.Metadata;

/// <summary>Validates requests to add, remove or replace a node, and computes their records. Pure.</summary>
internal static class NodeChanges
{
    public const int NodesMax = 1_000;

    private const int HostCharsMax = 255;

    /// <summary>See <see cref="IMoves.AddNode"/>.</summary>
    public static Result<MoveDecision> Add(ClusterMap map, NodeId node, string address)
    {
        if (node.Value < 1)
        {
            return MoveErrors.Invalid($"node id {node} is outside 1 to {int.MaxValue}");
        }

        if (!CanBeDialed(address))
        {
            return MoveErrors.Invalid(
                $"peer address {ShownValue.Of(address)} is not a HOST:PORT at which the other nodes can dial node {node}");
        }

        // A new machine may take the address of a dead one.
        if (map.Nodes.FirstOrDefault(n => n.Node != node && n.PeerAddress == address && (n.IsReachable || n.Registered is null))
            is { } other)
        {
            return MoveErrors.Invalid($"peer address {address} is used by node {other.Node}; each node needs its own");
        }

        MapNode? member = map.Find(node);
        if (member is null && map.Nodes.Count >= NodesMax)
        {
            return new BrokerError(ErrorCode.LimitExceeded, $"the cluster has {map.Nodes.Count} nodes, and can have at most {NodesMax}");
        }

        if (member is { Registered: not null } && member.PeerAddress != address)
        {
            return MoveErrors.Invalid(
                $"node {node} is a member already, at {member.PeerAddress} and with a data directory of its own; give the new node "
                    + $"another id, and let it take over with: logbroker cluster replace-node {node} NEW");
        }

        // The address of a node that has never joined may be corrected.
        MetadataRecord[] admitted = member?.PeerAddress == address ? [] : [new MetadataRecord.NodeAdmitted(node, address)];
        MetadataRecord[] stays = member is { IsLeaving: true } ? [new MetadataRecord.NodeLeaving(node, IsLeaving: false)] : [];
        return new MoveDecision([.. admitted, .. stays], []);
    }

    /// <summary>See <see cref="IMoves.RemoveNode"/>.</summary>
    public static Result<MoveDecision> Remove(ClusterMap map, ClusterLayout layout, NodeId node, bool moveReplicas)
    {
        if (map.Find(node) is not { } member)
        {
            return map.Members.IsRemoved(node) ? MoveDecision.Nothing : MoveErrors.NotAMember(map, node);
        }

        if (!map.Nodes.Any(n => n.Node != node && !n.IsLeaving && n.Registered is not null))
        {
            return MoveErrors.Invalid($"node {node} is the last node of the cluster, and of its partitions: it cannot be removed");
        }

        PartitionInfo[] held = [.. map.Partitions.Where(p => !p.Topic.IsInternal && p.FinalNodes.Contains(node))];
        if (held.Length > 0 && !moveReplicas)
        {
            return MoveErrors.HasReplicas(node, held.Length);
        }

        int only = Array.FindIndex(held, p => p.Nodes.SequenceEqual([node]));
        if (!member.IsReachable && only >= 0)
        {
            return MoveErrors.Invalid(
                $"node {node} is the last node of partition {held[only].Name} and is unreachable, so its records cannot be copied; "
                    + "start the node, or delete the topic");
        }

        return Leave(map, layout, member, by: NodeId.None);
    }

    /// <summary>See <see cref="IMoves.ReplaceNode"/>.</summary>
    public static Result<MoveDecision> Replace(ClusterMap map, ClusterLayout layout, NodeId node, NodeId by)
    {
        if (node == by)
        {
            return MoveErrors.Invalid($"node {node} cannot replace itself; a node that lost its disk is started with an empty directory");
        }

        if (MoveErrors.CheckAcceptsReplicas(map, by) is { } refusal)
        {
            return refusal;
        }

        if (map.Find(node) is { } member)
        {
            return Leave(map, layout, member, by);
        }

        return map.Members.IsRemoved(node) ? MoveDecision.Nothing : MoveErrors.NotAMember(map, node);
    }

    /// <summary>
    /// The controller's automatic follow-up: removes leaving nodes that are in no assignment, and adapts partitions to a
    /// membership change. A target assignment that is newer than that change is kept.
    /// </summary>
    public static MoveDecision FollowUp(ClusterMap map)
    {
        // A reassignment's id is an offset in the metadata log, and so is the time of the last membership change.
        bool IsAssignedBeforeChange(PartitionInfo partition)
        {
            long assignedAt = partition.Target?.ReassignmentId ?? partition.ReassignmentId;
            return assignedAt < map.Members.ChangedAt;
        }

        IReadOnlyList<NodeId>? NodesToAdapt(PartitionInfo partition) => IsAssignedBeforeChange(partition) ? partition.FinalNodes : null;

        List<WantedNodes> internalTargets = InternalReplicas.Fit(map, NodesToAdapt);
        List<WantedNodes> targets = ClusterGrowth.AddTo(map, internalTargets, mayGrow: IsAssignedBeforeChange);

        IEnumerable<MapNode> emptiedNodes = map.Nodes.Where(node => node.IsLeaving && HasNoReplicas(map, node));
        MetadataRecord[] removals = [.. emptiedNodes.Select(node => Removal(map, node))];
        return new MoveDecision(removals, targets);
    }

    /// <summary>Removes a node from all assignments. <paramref name="by"/> replaces it, except where it already has a replica.</summary>
    private static Result<MoveDecision> Leave(ClusterMap map, ClusterLayout layout, MapNode member, NodeId by)
    {
        NodeId node = member.Node;
        IReadOnlyList<NodeId> Replaced(IReadOnlyList<NodeId> nodes) =>
            by == NodeId.None || nodes.Contains(by) ? nodes : [.. nodes.Select(n => n == node ? by : n)];
        var rest = new ClusterLayout(
            [.. layout.Nodes.Select(n => n.Node == node ? n with { AcceptsReplicas = false } : n)],
            [.. layout.Partitions.Where(p => !TopicName.IsInternal(p.Name.Topic)).Select(p => p with { Nodes = Replaced(p.Nodes) })]);
        Dictionary<TopicPartition, IReadOnlyList<NodeId>> spread =
            MovePlanner.Evacuate(rest, node).ToDictionary(w => w.Partition, w => w.Nodes);

        // Internal partitions come first, so their reassignments start first. A repeated request leaves them unchanged.
        List<WantedNodes> wanted = InternalReplicas.Fit(
            map.WithLeaving(node), p => member.IsLeaving && !p.FinalNodes.Contains(node) ? null : Replaced(p.FinalNodes));
        bool replacesOneOfTwo = by != NodeId.None && map.Nodes.Count(n => !n.IsLeaving && n.Node != node) == 2;
        foreach (PartitionInfo partition in map.Partitions.Where(p => !p.Topic.IsInternal && p.FinalNodes.Contains(node)))
        {
            NodeId origin = ClusterGrowth.OriginOf(partition);
            if (replacesOneOfTwo && origin != NodeId.None)
            {
                bool stays = origin != node && map.Find(origin) is { IsReachable: true };
                wanted.Add(new WantedNodes(partition.Name, [stays ? origin : by]));
                continue;
            }

            IReadOnlyList<NodeId> nodes = spread.GetValueOrDefault(partition.Name) ?? Replaced(partition.FinalNodes);
            if (nodes.Count < partition.FinalNodes.Count)
            {
                return MoveErrors.TooFewNodes(partition.Name, partition.FinalNodes.Count, nodes.Count);
            }

            wanted.Add(new WantedNodes(partition.Name, nodes));
        }

        wanted = ClusterGrowth.AddTo(map.WithLeaving(node), wanted, _ => true);
        if (HasNoReplicas(map, member))
        {
            return new MoveDecision([Removal(map, member)], wanted);
        }

        return new MoveDecision(member.IsLeaving ? [] : [new MetadataRecord.NodeLeaving(node, IsLeaving: true)], wanted);
    }

    private static bool HasNoReplicas(ClusterMap map, MapNode node) => !map.Partitions.Any(p => p.Includes(node.Node));

    /// <summary>Builds the removal record. A bootstrap node that never registered is identified by its directory id at bootstrap.</summary>
    private static MetadataRecord.NodeRemoved Removal(ClusterMap map, MapNode node) => new(
        node.Node,
        node.Registered?.Directory
            ?? map.Topics.Find(MetadataPartition.TopicId)!.VotersOf(0).FirstOrDefault(v => v.Node == node.Node).Directory);

    private static bool CanBeDialed(string address)
    {
        int colon = address.LastIndexOf(':');
        if (colon <= 0 || !ushort.TryParse(address.AsSpan(colon + 1), NumberStyles.None, CultureInfo.InvariantCulture, out ushort port))
        {
            return false;
        }

        string host = address[..colon];
        UriHostNameType type = Uri.CheckHostName(host);
        bool isWildcard = IPAddress.TryParse(host, out IPAddress? ip) && (ip.Equals(IPAddress.Any) || ip.Equals(IPAddress.IPv6Any));
        bool isHost = type is UriHostNameType.Dns or UriHostNameType.IPv4 || (type is UriHostNameType.IPv6 && host[0] == '[');
        return port > 0 && isHost && !isWildcard && host.Length <= HostCharsMax && address.Length <= host.Length + ":65535".Length;
    }
}
