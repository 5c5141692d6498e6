using System.Collections.Frozen;
using System.Collections.Immutable;
using LogBroker.Protocol;

namespace LogBroker.Metadata;

/// <summary>
/// This node's metadata cache: the topics with their hosted partitions, the nodes, and the metadata log they come from.
/// Reads need no lock, because each value is replaced as a whole; writes happen only under <see cref="ChangeLock"/>.
/// Topics must not be reported as missing before the node has read the metadata: check <see cref="NotReady"/>.
/// </summary>
public sealed class ClusterView(NodeDefaults ownDefaults)
{
    private volatile MetadataLog? _metadata;
    private HostedTopics _hosted = HostedTopics.None;
    private TopicCatalog? _toHost;
    private volatile bool _wasCaughtUp;
    private volatile bool _hasMembers; // a new cluster has no records to apply, so its offsets do not show this
    private NodeRecord[] _nodes = [];
    private volatile MemberList _members = MemberList.Of([]);
    private volatile string? _notServingReason;
    private long _moveBytesPerSecond;
    private long _appliedOffset;
    private FrozenSet<NodeId> _draining = FrozenSet<NodeId>.Empty;
    private FrozenSet<ClusterFeature> _featuresInUse = FrozenSet<ClusterFeature>.Empty;
    private FrozenDictionary<NodeId, string> _clientAddresses = FrozenDictionary<NodeId, string>.Empty;
    private volatile ImmutableDictionary<TopicId, DeletedTopic> _deletedTopics = [];
    private ForgottenTopics? _forgottenTopics;
    private Action<Action<BrokerError?>>? _catchUp;

    /// <summary>The metadata log; null until the node belongs to a cluster.</summary>
    public MetadataLog? MetadataIfBootstrapped => _metadata;

    /// <summary>The metadata log of a node that belongs to a cluster.</summary>
    public MetadataLog Metadata
    {
        get => _metadata ?? throw new InvalidOperationException("the node has no metadata yet");
        set => _metadata = value;
    }

    /// <summary>True while this node leads the metadata log and serves it.</summary>
    public bool IsController => _metadata?.Replica.AdvertisedView.Serves == true;

    /// <summary>The metadata's topic, while damage that was found at startup keeps its log from being opened; else null.</summary>
    public HostedTopics? QuarantinedMetadata { get => Volatile.Read(ref field); set => Volatile.Write(ref field, value); }

    /// <summary>All partitions that this node has tried to open.</summary>
    public HostedTopics HostedOrQuarantined => QuarantinedMetadata ?? Hosted;

    /// <summary>
    /// The leader of the metadata log, or none. The only source for it: the replica's own view is stale while this node's disk hangs.
    /// </summary>
    public NodeId Controller => _metadata?.Replica.AdvertisedView.Leader ?? NodeId.None;

    /// <summary>The topics, each with this node's state of its partitions.</summary>
    public HostedTopics Hosted
    {
        get => Volatile.Read(ref _hosted);
        set => Volatile.Write(ref _hosted, value);
    }

    /// <summary>The definitions of queues. Published after their topics, and before <see cref="AppliedOffset"/>.</summary>
    public QueueCatalog Queues { get => Volatile.Read(ref field); set => Volatile.Write(ref field, value); } = QueueCatalog.Empty;

    /// <summary>The limits for prefixes of topic names.</summary>
    public LimitCatalog TopicLimits { get => Volatile.Read(ref field); set => Volatile.Write(ref field, value); } = LimitCatalog.Empty;

    /// <summary>The defaults in this node's configuration.</summary>
    internal NodeDefaults OwnDefaults { get; } = ownDefaults;

    /// <summary>The defaults in force. Published before the topics that follow them.</summary>
    public EffectiveDefaults Defaults { get => Volatile.Read(ref field); set => Volatile.Write(ref field, value); } =
        new(null, ownDefaults);

    /// <summary>The registered nodes. The array is replaced whenever one may have changed.</summary>
    public NodeRecord[] Nodes => Volatile.Read(ref _nodes);

    /// <summary>The current and departing members; empty until the node has its metadata log.</summary>
    public MemberList MemberList => _members;

    /// <summary>The bootstrap nodes and those added later, unless removed. The list is replaced on each change.</summary>
    public IReadOnlyList<ClusterNode> Members => _members.Members;

    /// <summary>The removed nodes, each with the data directory it had at removal.</summary>
    internal IReadOnlyList<RemovedDirectory> Removed => _members.Removed;

    /// <summary>The number of nodes available for new topics' replicas; at least 1.</summary>
    public int NodeCount => Math.Max(1, _members.CountStaying(Nodes));

    /// <summary>The reassignment throttle; 0 for none.</summary>
    public long MoveBytesPerSecond => Volatile.Read(ref _moveBytesPerSecond);

    /// <summary>The cache reflects all metadata records before this offset.</summary>
    public Offset AppliedOffset
    {
        get => new(Volatile.Read(ref _appliedOffset));
        set => Volatile.Write(ref _appliedOffset, value.Value);
    }

    /// <summary>The reason the node cannot serve as a member (yet, or any more), or null. Set by the tick thread.</summary>
    internal string? NotServingReason
    {
        get => _notServingReason;
        set => _notServingReason = value;
    }

    /// <summary>This node's health. Set by the tick thread.</summary>
    public BrokerHealth Health { get => Volatile.Read(ref field); set => Volatile.Write(ref field, value); } = BrokerHealth.Good;

    /// <summary>Leaders that this node cannot reach, but that other nodes still follow. Set by the tick thread.</summary>
    public NodeId[] UnreachableLeaders { get => Volatile.Read(ref field); set => Volatile.Write(ref field, value); } = [];

    /// <summary>A retriable error if this node's metadata may lack existing topics; else null.</summary>
    public BrokerError? MayMissTopics => NotReady ?? Health.Outdated;

    /// <summary>The features whose data may have been written.</summary>
    public FrozenSet<ClusterFeature> FeaturesInUse => Volatile.Read(ref _featuresInUse);

    /// <summary>The error to return while this node cannot determine which topics exist; null once it has the metadata.</summary>
    public BrokerError? NotReady
    {
        get
        {
            if (QuarantinedMetadata?.Find(MetadataPartition.PartitionId) is { } damaged)
            {
                return new BrokerError(
                    ErrorCode.NotLeader,
                    $"the metadata log is damaged, and waits for its repair from the other nodes: {damaged.CloseReason}. If the other "
                    + "nodes have no majority, use: logbroker storage recover");
            }

            if (_notServingReason is { } why)
            {
                return new BrokerError(ErrorCode.NotLeader, why);
            }

            if (_metadata is not { } metadata)
            {
                return new BrokerError(ErrorCode.NotLeader, "the cluster is not formed yet: all its nodes must be started once");
            }

            ReplicaView view = metadata.Replica.AdvertisedView;
            if (!_wasCaughtUp && _hasMembers && metadata.Replica.Lag.FirstCommittedEnd is { } end && AppliedOffset >= end)
            {
                _wasCaughtUp = true;
            }

            return _wasCaughtUp ? null : PartitionErrors.NotLeader(
                new TopicPartition(MetadataPartition.TopicName, 0), view with { Detail = "the metadata of the cluster is not known yet" });
        }
    }

    /// <summary>A node's advertised HOST:PORT, or null until it has registered.</summary>
    public string? ClientAddressOf(NodeId node) => Volatile.Read(ref _clientAddresses).GetValueOrDefault(node);

    /// <summary>True if a node is draining, and so should lead no partition.</summary>
    public bool IsDraining(NodeId node) => Volatile.Read(ref _draining).Contains(node);

    /// <summary>True if the deletion of a topic that once existed is committed. For a forgotten topic only a later call is true.</summary>
    public bool IsDeleted(TopicId topic) => _deletedTopics.ContainsKey(topic)
        || (topic != default && FeaturesInUse.Contains(ClusterFeature.Snapshots) && _forgottenTopics!.Contains(topic));

    /// <summary>Calls back on any thread: with null once this node has all metadata that is committed now, or with an error.</summary>
    public void CatchUp(Action<BrokerError?> done) => _catchUp!(done);

    /// <summary>Supplies the implementation of <see cref="CatchUp"/>. Called before the node starts.</summary>
    public void CatchUpWith(Action<Action<BrokerError?>> catchUp)
    {
        _catchUp = catchUp;
        _forgottenTopics =
            new ForgottenTopics(catchUp, topic => Volatile.Read(ref _toHost) is not { } topics || topics.Find(topic) is not null);
    }

    /// <summary>Finds a partition with a local replica, or returns an error (<see cref="NotReady"/> without metadata).</summary>
    public BrokerError? Find(TopicPartition name, out HostedPartition partition) => Find(Hosted, name, out partition);

    /// <summary>Finds a partition in the given snapshot of the topics.</summary>
    public BrokerError? Find(HostedTopics hosted, TopicPartition name, out HostedPartition partition)
    {
        BrokerError? error = hosted.Find(name, out partition);
        if (error is null && partition.Replica!.CorrectedView is { } view)
        {
            return PartitionErrors.NotLeader(name, view, ClientAddressOf(view.Leader));
        }

        if (error is not { Code: ErrorCode.UnknownTopicOrPartition })
        {
            return error;
        }

        // Other nodes may already report this node as the leader of a partition that it is still opening.
        bool isBeingOpened = Volatile.Read(ref _toHost)?.Find(name.Topic) is { } topic && (uint)name.Partition < (uint)topic.PartitionCount;
        return MayMissTopics ?? (isBeingOpened ? PartitionErrors.BeingOpened(name) : error);
    }

    /// <summary>Marks these topics as about to be hosted, so that early requests get a retriable error.</summary>
    public void MarkAboutToHost(TopicCatalog catalog) => Volatile.Write(ref _toHost, catalog);

    /// <summary>Publishes the nodes from the current metadata state.</summary>
    public void PublishNodes()
    {
        MetadataState state = Metadata.State;
        _members = state.Members;
        _hasMembers = true;
        Volatile.Write(ref _moveBytesPerSecond, state.MoveBytesPerSecond);
        Volatile.Write(ref _draining, state.Draining.ToFrozenSet());
        if (state.FeaturesInUse.Count != _featuresInUse.Count)
        {
            Volatile.Write(ref _featuresInUse, state.FeaturesInUse.ToFrozenSet());
        }

        if (state.Deleted.Count < _deletedTopics.Count)
        {
            _forgottenTopics!.Clear();
        }

        _deletedTopics = state.Deleted;
        Volatile.Write(ref _clientAddresses, state.Nodes.ToFrozenDictionary(n => n.Node, n => n.ClientAddress));
        Volatile.Write(ref _nodes, [.. state.Nodes]); // last, so a cache keyed by this array sees all other updates
    }
}
