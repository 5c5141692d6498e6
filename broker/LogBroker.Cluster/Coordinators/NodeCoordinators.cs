using LogBroker.Protocol;

namespace LogBroker.Cluster;

/// <summary>
/// The group coordinators of this node, one beside each of its replicas of <c>__consumer_offsets</c>: gives them to the replicas, and tells
/// them the time and the topics. The coordinators' own state belongs to their partitions' loops; here they are only posted to.
/// What the ticks remember belongs to the thread of ticks; <see cref="Topics"/> may be asked by any thread.
/// </summary>
internal sealed class NodeCoordinators(ReplicaEnvironment env, ClusterView cluster)
{
    private const int CareMs = 1_000;

    private readonly TakeoverLine _takeovers = new(env.Log);
    private KnownTopics _topics = new(HostedTopics.None, [], GroupTopics.Empty);
    private bool _areTopicsKnown;

    // Of the thread of ticks.
    private GroupTopics _topicsTold = GroupTopics.Empty;
    private long _caredMs;
    private long _expiredMs;

    /// <summary>All of them, also those that rest because another node leads their partition.</summary>
    public IEnumerable<GroupCoordinator> All => In(cluster.Hosted);

    /// <summary>The coordinators of these topics.</summary>
    public static IEnumerable<GroupCoordinator> In(HostedTopics hosted) =>
        hosted.Find(OffsetsTopic.Name)?.Partitions.Select(p => p.Replica?.Companion).OfType<GroupCoordinator>() ?? [];

    /// <summary>Gives a replica of the topic of groups its coordinator, before it is polled for the first time.</summary>
    public void Accompany(PartitionReplica replica)
    {
        if (replica.Topic.Name == OffsetsTopic.Name)
        {
            replica.Companion = new GroupCoordinator(env, replica, Topics, cluster.IsDeleted, _takeovers);
        }
    }

    /// <summary>What is hosted is what the metadata log says: coordinators that waited for that go on.</summary>
    public void KnowTopics()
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

    /// <summary>What coordinators do by time; on the thread of ticks. Costs nothing where nobody uses groups.</summary>
    public void Tick()
    {
        if (cluster.Hosted.Find(OffsetsTopic.Name) is not { } offsets)
        {
            return;
        }

        GroupTopics? topics = Topics();
        bool isOther = topics is not null && !ReferenceEquals(topics, _topicsTold);
        _topicsTold = topics ?? _topicsTold;
        long nowMs = env.RunningMs;
        _takeovers.Tick(nowMs);
        bool cares = nowMs - _caredMs >= CareMs;
        _caredMs = cares ? nowMs : _caredMs;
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
                coordinator.LookAtTopics();
            }

            if (expires)
            {
                coordinator.Offsets.Expire();
            }

            if (cares && coordinator.NeedsCare)
            {
                coordinator.Post(coordinator.Care);
            }
            else if (nowMs >= coordinator.WakeAtMs)
            {
                replica.Schedule();
            }
        }
    }

    /// <summary>
    /// The topics as groups see them; the same object for as long as nothing changes. Null while they are not known: a topic that a
    /// starting node has not heard of yet is not gone. Any thread.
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

    /// <summary>What groups were told last, and of what it was made.</summary>
    private sealed record KnownTopics(HostedTopics Hosted, NodeRecord[] Nodes, GroupTopics Topics);
}
