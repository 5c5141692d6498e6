using System.Collections.Frozen;
using LogBroker.Protocol;

namespace LogBroker.Cluster;

/// <summary>
/// What this node knows of its cluster: the topics with the partitions that it hosts, the nodes, and the metadata log that says so.
/// Any thread reads it without a lock, for each value is replaced as a whole; it is written under <see cref="ChangeLock"/> only.
/// Topics must not seem to be missing while the node has not read the metadata yet: <see cref="NotReady"/> tells the two apart.
/// </summary>
internal sealed class ClusterView
{
    private volatile MetadataLog? _metadata;
    private HostedTopics _hosted = HostedTopics.None;
    private TopicCatalog? _toHost;
    private volatile bool _wasCaughtUp;
    private NodeRecord[] _nodes = [];
    private volatile MemberList _members = MemberList.Of([]);
    private volatile string? _obstacle;
    private long _moveBytesPerSecond;
    private long _hostedUpTo;
    private FrozenSet<NodeId> _draining = FrozenSet<NodeId>.Empty;
    private FrozenSet<ClusterFeature> _featuresInUse = FrozenSet<ClusterFeature>.Empty;
    private FrozenDictionary<NodeId, string> _clientAddresses = FrozenDictionary<NodeId, string>.Empty;
    private FrozenSet<TopicId> _deletedTopics = FrozenSet<TopicId>.Empty;

    /// <summary>The metadata log; null until the node belongs to a cluster.</summary>
    public MetadataLog? MetadataIfFormed => _metadata;

    /// <summary>The metadata log of a node that belongs to a cluster.</summary>
    public MetadataLog Metadata
    {
        get => _metadata ?? throw new InvalidOperationException("the node has no metadata yet");
        set => _metadata = value;
    }

    /// <summary>True while this node leads the metadata log and serves it.</summary>
    public bool IsController => _metadata?.Replica.View.Serves == true;

    /// <summary>The topics, each with what this node has of its partitions.</summary>
    public HostedTopics Hosted
    {
        get => Volatile.Read(ref _hosted);
        set => Volatile.Write(ref _hosted, value);
    }

    /// <summary>The nodes that have registered; another object whenever one may have changed.</summary>
    public NodeRecord[] Nodes => Volatile.Read(ref _nodes);

    /// <summary>Who belongs to the cluster and who is leaving it; nobody until the node has its metadata log.</summary>
    public MemberList MemberList => _members;

    /// <summary>The nodes that formed the cluster or were admitted, and were not removed; another object after each change.</summary>
    public IReadOnlyList<ClusterNode> Members => _members.Members;

    /// <summary>The nodes that were removed, each with the directory that it had then.</summary>
    public IReadOnlyList<RemovedDisk> Removed => _members.Removed;

    /// <summary>The nodes that new topics can count on; at least 1.</summary>
    public int NodeCount => Math.Max(1, _members.CountStaying(Nodes));

    /// <summary>The throttle of moves; 0 for none.</summary>
    public long MoveBytesPerSecond => Volatile.Read(ref _moveBytesPerSecond);

    /// <summary>This view shows all records in front of this offset.</summary>
    public Offset HostedUpTo
    {
        get => new(Volatile.Read(ref _hostedUpTo));
        set => Volatile.Write(ref _hostedUpTo, value.Value);
    }

    /// <summary>Why the node does not serve as a member yet, or any more; else null. Set by the thread of ticks.</summary>
    public string? Obstacle
    {
        get => _obstacle;
        set => _obstacle = value;
    }

    /// <summary>What is wrong with this node. Set by the thread of ticks.</summary>
    public BrokerHealth Health { get => Volatile.Read(ref field); set => Volatile.Write(ref field, value); } = BrokerHealth.Good;

    /// <summary>Nodes that this one cannot reach, and that others still follow. Set by the thread of ticks.</summary>
    public NodeId[] LeadersBehindBrokenLinks { get => Volatile.Read(ref field); set => Volatile.Write(ref field, value); } = [];

    /// <summary>Why a topic that this node does not know may exist all the same, or null.</summary>
    public BrokerError? MayMissTopics => NotReady ?? Health.Outdated;

    /// <summary>The features of which something may have been written.</summary>
    public FrozenSet<ClusterFeature> FeaturesInUse => Volatile.Read(ref _featuresInUse);

    /// <summary>Why topics cannot be told apart from topics that do not exist, or null when the metadata is known.</summary>
    public BrokerError? NotReady
    {
        get
        {
            if (_obstacle is { } why)
            {
                return new BrokerError(ErrorCode.NotLeader, why);
            }

            if (_metadata is not { } metadata)
            {
                return new BrokerError(ErrorCode.NotLeader, "the cluster is not formed yet: all its nodes must be started once");
            }

            ReplicaView view = metadata.Replica.View;
            if (!_wasCaughtUp && metadata.Replica.Distance.FirstCommittedEnd is { } end && HostedUpTo >= end)
            {
                _wasCaughtUp = true;
            }

            return _wasCaughtUp ? null : PartitionErrors.NotLeader(
                new TopicPartition(MetadataLog.TopicName, 0), view with { Detail = "the metadata of the cluster is not known yet" });
        }
    }

    /// <summary>HOST:PORT that clients are told of a node, or null while it has not registered.</summary>
    public string? ClientAddressOf(NodeId node) => Volatile.Read(ref _clientAddresses).GetValueOrDefault(node);

    /// <summary>True when a node is to lead nothing.</summary>
    public bool IsDraining(NodeId node) => Volatile.Read(ref _draining).Contains(node);

    /// <summary>True when the deletion of a topic was committed; false also for a topic that nobody knows.</summary>
    public bool IsDeleted(TopicId topic) => Volatile.Read(ref _deletedTopics).Contains(topic);

    /// <summary>A partition that can be asked, or why it cannot be found; while the metadata is not known, that is the reason.</summary>
    public BrokerError? Find(TopicPartition name, out HostedPartition partition) => Find(Hosted, name, out partition);

    /// <summary>As the other, in the topics of one moment.</summary>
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

        // Others may have heard before that it is led here.
        bool isBeingOpened = Volatile.Read(ref _toHost)?.Find(name.Topic) is { } topic && (uint)name.Partition < (uint)topic.PartitionCount;
        return MayMissTopics ?? (isBeingOpened ? PartitionErrors.BeingOpened(name) : error);
    }

    /// <summary>The topics of this catalogue are hosted in a moment: who asks for one too early may try again.</summary>
    public void Announce(TopicCatalog catalog) => Volatile.Write(ref _toHost, catalog);

    /// <summary>Shows the nodes as the metadata has them now.</summary>
    public void PublishNodes()
    {
        MetadataState state = Metadata.State;
        _members = state.Members;
        Volatile.Write(ref _moveBytesPerSecond, state.MoveBytesPerSecond);
        Volatile.Write(ref _draining, state.Draining.ToFrozenSet());
        if (state.FeaturesInUse.Count != _featuresInUse.Count)
        {
            Volatile.Write(ref _featuresInUse, state.FeaturesInUse.ToFrozenSet());
        }

        if (state.Deleted.Count != _deletedTopics.Count)
        {
            Volatile.Write(ref _deletedTopics, state.Deleted.Keys.ToFrozenSet());
        }

        Volatile.Write(ref _clientAddresses, state.Nodes.ToFrozenDictionary(n => n.Node, n => n.ClientAddress));
        Volatile.Write(ref _nodes, [.. state.Nodes]); // last: who caches by this object has seen all the rest
    }
}
