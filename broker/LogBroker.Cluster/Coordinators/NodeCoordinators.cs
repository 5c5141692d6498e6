using LogBroker.Protocol;

namespace LogBroker.Cluster;

/// <summary>
/// Attaches a group coordinator to each local replica of <c>__consumer_offsets</c>, and notifies the coordinators of timers and topic
/// changes. Their state belongs to their partitions' loops, so this class only posts to them. The tick state belongs to the tick thread;
/// any thread may call <see cref="Topics"/>.
/// </summary>
internal sealed class NodeCoordinators(ReplicaEnvironment env, ClusterView cluster)
{
    private const int MaintenanceMs = 1_000;

    private readonly TakeoverSummary _takeovers = new(env.Log);
    private KnownTopics _topics = new(HostedTopics.None, [], GroupTopics.Empty);
    private bool _areTopicsKnown;

    // Owned by the tick thread.
    private GroupTopics _notifiedTopics = GroupTopics.Empty;
    private long _maintainedMs;
    private long _expiredMs;

    /// <summary>All coordinators, including those that are unloaded because another node leads their partition.</summary>
    public IEnumerable<GroupCoordinator> All => In(cluster.Hosted);

    /// <summary>The coordinators of these topics.</summary>
    public static IEnumerable<GroupCoordinator> In(HostedTopics hosted) =>
        hosted.Find(OffsetsTopic.Name)?.Partitions.Select(p => p.Replica?.Companion).OfType<GroupCoordinator>() ?? [];

    /// <summary>Attaches a coordinator to a replica of the offsets topic, before its first poll.</summary>
    public void Attach(PartitionReplica replica)
    {
        if (replica.Topic.Name == OffsetsTopic.Name)
        {
            replica.Companion = new GroupCoordinator(env, replica, Topics, cluster.IsDeleted, _takeovers);
        }
    }

    /// <summary>Signals that the hosted topics match the metadata log, and wakes the coordinators that waited for this.</summary>
    public void OnTopicsKnown()
    {
        if (!_areTopicsKnown)
        {
            Volatile.Write(ref _areTopicsKnown, true);
            foreach (GroupCoordinator coordinator in All)
            {
                coordinator.Post(static () => { });
            }
        }
    }

    /// <summary>Runs the coordinators' timers on the tick thread. Costs nothing if groups are not used.</summary>
    public void Tick()
    {
        if (cluster.Hosted.Find(OffsetsTopic.Name) is not { } offsets)
        {
            return;
        }

        GroupTopics? topics = Topics();
        bool isOther = topics is not null && !ReferenceEquals(topics, _notifiedTopics);
        _notifiedTopics = topics ?? _notifiedTopics;
        long nowMs = env.RunningMs;
        _takeovers.Tick(nowMs);
        bool maintains = nowMs - _maintainedMs >= MaintenanceMs;
        _maintainedMs = maintains ? nowMs : _maintainedMs;
        bool expires = nowMs - _expiredMs >= env.Settings.Groups.OffsetsCheckMs;
        _expiredMs = expires ? nowMs : _expiredMs;
        foreach (HostedPartition partition in offsets.Partitions)
        {
            if (partition.Replica is not { Companion: GroupCoordinator coordinator } replica)
            {
                continue;
            }

            if (isOther)
            {
                coordinator.OnTopicsChanged();
            }

            if (expires)
            {
                coordinator.Offsets.Expire();
            }

            if (maintains && coordinator.NeedsMaintenance)
            {
                coordinator.Post(coordinator.Maintain);
            }
            else if (nowMs >= coordinator.WakeAtMs)
            {
                replica.Schedule();
            }
        }
    }

    /// <summary>
    /// Returns the topics as groups see them, as the same object while nothing changes. Null until they are known, so that a starting node
    /// does not treat a topic it has not loaded yet as deleted. Any thread.
    /// </summary>
    private GroupTopics? Topics()
    {
        if (!Volatile.Read(ref _areTopicsKnown) || cluster.NotReady is not null)
        {
            return null;
        }

        KnownTopics known = Volatile.Read(ref _topics);
        HostedTopics hosted = cluster.Hosted;
        NodeRecord[] nodes = cluster.Nodes;
        if (ReferenceEquals(hosted, known.Hosted) && ReferenceEquals(nodes, known.Nodes))
        {
            return known.Topics;
        }

        Dictionary<NodeId, string> racks = nodes.Where(n => n.Rack.Length > 0).ToDictionary(n => n.Node, n => n.Rack);
        var topics = new GroupTopics(hosted.Catalog.Topics.Where(t => !t.IsInternal).Select(t =>
            new GroupTopic(t.Name, t.Id, t.PartitionCount) { Racks = RacksOf(t, racks) }));
        Volatile.Write(ref _topics, new KnownTopics(hosted, nodes, topics));
        return topics;
    }

    private static IReadOnlyList<IReadOnlyList<string>> RacksOf(TopicInfo topic, Dictionary<NodeId, string> racks) =>
        racks.Count == 0 ? [] :
    [
        .. Enumerable.Range(0, topic.PartitionCount).Select(p => (IReadOnlyList<string>)
            [.. topic.NodesOf(p).Select(n => racks.GetValueOrDefault(n, "")).Where(r => r.Length > 0).Distinct()]),
    ];

    /// <summary>The cached topics and the inputs that they were built from.</summary>
    private sealed record KnownTopics(HostedTopics Hosted, NodeRecord[] Nodes, GroupTopics Topics);
}
