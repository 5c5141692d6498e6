using LogBroker.Protocol;

namespace LogBroker.Metadata;

/// <summary>A snapshot of one member.</summary>
/// <param name="Node">The node.</param>
/// <param name="PeerAddress">HOST:PORT of its peer API; "" while that is not known.</param>
/// <param name="Registered">Its registration; null if it has never registered.</param>
/// <param name="IsReachable">True when it is reachable from this node.</param>
/// <param name="IsLeaving">True when it is removed as soon as it has no replicas.</param>
/// <param name="IsDraining">True when it should lead no partition.</param>
internal sealed record MapNode(NodeId Node, string PeerAddress, NodeRecord? Registered, bool IsReachable, bool IsLeaving, bool IsDraining)
{
    public string Rack => Registered?.Rack ?? "";
}

/// <summary>A snapshot of nodes and partitions, against which changes are validated. Immutable.</summary>
/// <param name="Topics">All topics, including the metadata topic.</param>
/// <param name="Members">The member list.</param>
/// <param name="Nodes">The members, in order of id.</param>
/// <param name="MetadataVoters">The maximum number of voters of the metadata log.</param>
internal sealed record ClusterMap(TopicCatalog Topics, MemberList Members, IReadOnlyList<MapNode> Nodes, int MetadataVoters)
{
    /// <summary>All partitions, in order of topic and number.</summary>
    public IEnumerable<PartitionInfo> Partitions => Topics.Topics.SelectMany(PartitionInfo.AllOf);

    /// <summary>The partitions that have a pending reassignment.</summary>
    public IEnumerable<PartitionInfo> Moving => Topics.Topics.SelectMany(PartitionInfo.MovingOf);

    /// <summary>Takes a snapshot of this node's metadata cache. Thread-safe.</summary>
    public static ClusterMap Of(LocalNode self, PeerRouter peers, ClusterView cluster)
    {
        MemberList members = cluster.MemberList;
        Dictionary<NodeId, NodeRecord> registered = cluster.Nodes.ToDictionary(n => n.Node);
        MapNode[] nodes =
        [
            .. members.Members.Select(m => new MapNode(
                m.Node,
                m.PeerAddress,
                registered.GetValueOrDefault(m.Node),
                peers.IsReachable(m.Node),
                members.Leaving.Contains(m.Node),
                cluster.IsDraining(m.Node))),
        ];
        return new ClusterMap(cluster.Hosted.Catalog, members, nodes, self.Settings.Cluster?.MetadataVoters ?? 1);
    }

    public MapNode? Find(NodeId node) => Nodes.FirstOrDefault(n => n.Node == node);

    public Result<PartitionInfo> Find(TopicPartition name)
    {
        if (Topics.Find(name.Topic) is not { } topic)
        {
            return PartitionErrors.UnknownTopic(name.Topic);
        }

        return (uint)name.Partition < (uint)topic.PartitionCount
            ? new PartitionInfo(topic, name.Partition)
            : PartitionErrors.Unknown(name, isTopicKnown: true);
    }

    /// <summary>A copy in which this node is marked as leaving.</summary>
    public ClusterMap WithLeaving(NodeId node) =>
        this with { Nodes = [.. Nodes.Select(n => n.Node == node ? n with { IsLeaving = true } : n)] };

    /// <summary>Builds the planner's input.</summary>
    /// <param name="bytesOf">The size of one replica of a partition.</param>
    public ClusterLayout Layout(Func<PartitionId, long> bytesOf) => new(
        [.. Nodes.Select(n => new LayoutNode(n.Node, n.Rack, AcceptsReplicas: n.IsReachable && !n.IsLeaving, MayLead: !n.IsDraining))],
        [.. Partitions.Select(p => new LayoutPartition(p.Name, p.FinalNodes, bytesOf(p.Id)))]);
}
