using LogBroker.Protocol;

namespace LogBroker.Coordinators;

/// <summary>
/// The group coordinators of this node. Notifies them of topic changes and offset expiry. Only the tick thread calls <see cref="Tick"/>;
/// the other members are thread-safe.
/// </summary>
public sealed class GroupCoordinators : IReplicaPlugin
{
    private readonly LocalNode _self;
    private readonly GroupSettings _settings;
    private readonly ClusterView _cluster;
    private readonly TakeoverSummary _takeovers;
    private KnownTopics _topics = new(HostedTopics.None, [], GroupTopics.Empty);
    private bool _areTopicsKnown;

    // Owned by the tick thread.
    private GroupTopics _notifiedTopics = GroupTopics.Empty;
    private long _lastExpiryCheckMs;

    public GroupCoordinators(
        LocalNode self, GroupSettings settings, ClusterMetrics metrics, IBrokerThreads threads, ClusterView cluster,
        ITransactionRouter router)
    {
        _self = self;
        _settings = settings;
        _cluster = cluster;
        _takeovers = new TakeoverSummary(self.Log);
        var idBudget = new MemberIdBudget();
        Host = new CoordinatorHost<GroupCoordinator>(
            self, threads, cluster, OffsetsTopic.Kind, settings.WaitingBytesMax,
            runtime => new GroupCoordinator(
                self, settings, metrics, runtime, new ServedGroups(settings, cluster, Topics), _takeovers, router, idBudget));
    }

    public CoordinatorHost<GroupCoordinator> Host { get; }

    /// <summary>Finds a group's coordinator, or returns an error if it is not on this node.</summary>
    internal BrokerError? Find(string group, out GroupCoordinator coordinator)
    {
        BrokerError? error = FindAllowingEmptyId(group, out coordinator);
        return group.Length == 0 ? GroupChecks.GroupId(group) : error;
    }

    /// <summary>As <see cref="Find"/>, also for the empty group id. As in Kafka, that group has offsets and never members.</summary>
    internal BrokerError? FindAllowingEmptyId(string group, out GroupCoordinator coordinator)
    {
        coordinator = null!;
        return GroupChecks.GroupIdLength(group) ?? Host.Find(group, out coordinator);
    }

    public void Attach(PartitionReplica replica) => Host.Attach(replica);

    /// <summary>Wakes the coordinators that waited for the topics.</summary>
    public void OnTopicsKnown()
    {
        if (!_areTopicsKnown)
        {
            Volatile.Write(ref _areTopicsKnown, true);
            foreach (GroupCoordinator coordinator in Host.All)
            {
                coordinator.Runtime.Replica.Schedule();
            }
        }
    }

    /// <summary>Runs the coordinators' timers. Costs nothing if groups are not used.</summary>
    public void Tick()
    {
        if (_cluster.Hosted.Find(OffsetsTopic.Name) is null)
        {
            return;
        }

        long nowMs = _self.MonotonicMs;
        _takeovers.Tick(nowMs);
        if (Topics() is { } topics && !ReferenceEquals(topics, _notifiedTopics))
        {
            _notifiedTopics = topics;
            foreach (var coordinator in Host.All.ToList())
            {
                coordinator.OnTopicsChanged();
            }
        }

        if (nowMs - _lastExpiryCheckMs >= _settings.OffsetsCheckMs)
        {
            _lastExpiryCheckMs = nowMs;
            foreach (var coordinator in Host.All.ToList())
            {
                coordinator.Expiry.RequestCheck();
            }
        }

        Host.Tick();
    }

    /// <summary>
    /// Returns the topics as groups see them, as the same object while nothing changes. Null until they are known, so that a starting node
    /// does not treat a topic it has not loaded yet as deleted. Thread-safe.
    /// </summary>
    private GroupTopics? Topics()
    {
        if (!Volatile.Read(ref _areTopicsKnown) || _cluster.NotReady is not null)
        {
            return null;
        }

        KnownTopics known = Volatile.Read(ref _topics);
        HostedTopics hosted = _cluster.Hosted;
        NodeRecord[] nodes = _cluster.Nodes;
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
