using LogBroker.Protocol;

namespace LogBroker.Cluster;

/// <summary>A member at one moment.</summary>
/// <param name="Node">The node.</param>
/// <param name="PeerAddress">HOST:PORT of its peer API; "" while that is not known.</param>
/// <param name="Registered">What it said of itself; null while it never did.</param>
/// <param name="IsHeard">True when this node hears it.</param>
/// <param name="IsLeaving">True when it is removed as soon as it has no replicas.</param>
/// <param name="IsDraining">True when it is to lead nothing.</param>
internal sealed record MapNode(NodeId Node, string PeerAddress, NodeRecord? Registered, bool IsHeard, bool IsLeaving, bool IsDraining)
{
    public string Rack => Registered?.Rack ?? "";
}

/// <summary>Nodes and partitions at one moment: what changes of them are judged by. Immutable.</summary>
/// <param name="Topics">All topics, that of the metadata log too.</param>
/// <param name="Members">Who belongs to the cluster.</param>
/// <param name="Nodes">The members, in order of id.</param>
/// <param name="MetadataVoters">Most voters of the metadata log (R43).</param>
internal sealed record ClusterMap(TopicCatalog Topics, MemberList Members, IReadOnlyList<MapNode> Nodes, int MetadataVoters)
{
    /// <summary>All partitions, in order of topic and number.</summary>
    public IEnumerable<PartitionInfo> Partitions => Topics.Topics.SelectMany(PartitionInfo.AllOf);

    /// <summary>The partitions that have an open wish.</summary>
    public IEnumerable<PartitionInfo> Moving => Topics.Topics.SelectMany(PartitionInfo.MovingOf);

    /// <summary>As this node knows it now. Any thread.</summary>
    public static ClusterMap Of(ReplicaEnvironment env, ClusterView cluster)
    {
        MemberList members = cluster.MemberList;
        Dictionary<NodeId, NodeRecord> registered = cluster.Nodes.ToDictionary(n => n.Node);
        MapNode[] nodes =
        [
            .. members.Members.Select(m => new MapNode(
                m.Node,
                m.PeerAddress,
                registered.GetValueOrDefault(m.Node),
                env.Peers.IsHeard(m.Node),
                members.Leaving.Contains(m.Node),
                cluster.IsDraining(m.Node))),
        ];
        return new ClusterMap(cluster.Hosted.Catalog, members, nodes, env.Settings.Cluster?.MetadataVoters ?? 1);
    }

    /// <summary>A member, or null.</summary>
    public MapNode? Find(NodeId node) => Nodes.FirstOrDefault(n => n.Node == node);

    /// <summary>A partition, or why there is none.</summary>
    public Result<PartitionInfo> Find(TopicPartition name) => Topics.Find(name.Topic) is not { } topic
        ? PartitionErrors.UnknownTopic(name.Topic)
        : (uint)name.Partition < (uint)topic.PartitionCount
            ? new PartitionInfo(topic, name.Partition)
            : PartitionErrors.Unknown(name, isTopicKnown: true);

    /// <summary>The same with one more member that is leaving.</summary>
    public ClusterMap WithLeaving(NodeId node) =>
        this with { Nodes = [.. Nodes.Select(n => n.Node == node ? n with { IsLeaving = true } : n)] };

    /// <summary>What plans are made from.</summary>
    /// <param name="bytesOf">The size of one replica of a partition.</param>
    public ClusterLayout Layout(Func<PartitionId, long> bytesOf) => new(
        [.. Nodes.Select(n => new LayoutNode(n.Node, n.Rack, TakesReplicas: n.IsHeard && !n.IsLeaving, MayLead: !n.IsDraining))],
        [.. Partitions.Select(p => new LayoutPartition(p.Name, p.Wanted, bytesOf(p.Id)))]);
}
