using LogBroker.Protocol;
using LogBroker.Raft;

namespace LogBroker.Replication;

/// <summary>
/// The failure detector, based on heartbeats between each pair of nodes (R28). A peer is reachable while its heartbeats arrive and echo
/// recent ones of ours, which proves both directions. Also tracks the partitions that each peer reports it leads. Counts ticks and reads no
/// clock. Lost data is resent with the next heartbeat. Thread-safe: one lock, with no outgoing calls under it.
/// Rule numbers refer to docs/internals/replication.md.
/// </summary>
public sealed class NodeLiveness
{
    private const int SentHistorySize = 64;

    /// <summary>A list of led partitions is requested again only after a tick for each so many, which bounds its cost.</summary>
    private const int ListedPartitionsPerTick = 250;

    private readonly ClusterSettings _settings;
    private readonly NodeId _self;
    private readonly Lock _lock = new();
    private readonly SortedDictionary<int, Peer> _peers = [];
    private long _tick;
    private long _nowMs;
    private long _heartbeatRounds;
    private long _version;
    private bool _isLeaving;
    private volatile NodeCondition _condition;
    private volatile bool _isWaitingToStop;

    /// <summary>Caches the reachable peers, because every partition reads them at every tick.</summary>
    private volatile NodeId[] _reachable = [];

    internal NodeLiveness(ClusterSettings settings, NodeId self)
    {
        _settings = settings;
        _self = self;
    }

    /// <summary>The reachable peers; a new object whenever the set changes.</summary>
    public IReadOnlyList<NodeId> ReachablePeers => _reachable;

    /// <summary>Rises whenever the reachable peers, or the partitions that a peer leads, may have changed.</summary>
    internal long Version => Volatile.Read(ref _version);

    /// <summary>The number of the heartbeats that this node sent last.</summary>
    public long HeartbeatRound => Volatile.Read(ref _heartbeatRounds);

    /// <summary>The condition of this node, which its heartbeats report.</summary>
    public NodeCondition Condition { get => _condition; set => _condition = value; }

    /// <summary>True while a preStop hook delays this node's stop, which its heartbeats report.</summary>
    public bool IsWaitingToStop { get => _isWaitingToStop; set => _isWaitingToStop = value; }

    /// <summary>True when every reachable peer waits to stop or has begun to stop.</summary>
    public bool AreAllPeersWaitingToStop
    {
        get
        {
            lock (_lock)
            {
                return _peers.Values.Where(IsReachable).All(peer => peer.IsWaitingToStop || peer.IsLeaving);
            }
        }
    }

    /// <summary>True when a reachable peer reports that it is unhealthy.</summary>
    public bool HasUnhealthyPeer => Array.Exists(_reachable, node => ConditionOf(node) == NodeCondition.Unhealthy);

    /// <summary>The condition that a peer reported last.</summary>
    public NodeCondition ConditionOf(NodeId node)
    {
        lock (_lock)
        {
            return _peers.TryGetValue(node.Value, out Peer? peer) ? peer.Condition : NodeCondition.Healthy;
        }
    }

    /// <summary>Sets the peers. Returns the dropped ones, whose state is discarded.</summary>
    internal NodeId[] SetPeers(IEnumerable<NodeId> nodes)
    {
        lock (_lock)
        {
            HashSet<NodeId> wanted = [.. nodes];
            NodeId[] dropped = [.. _peers.Values.Select(p => p.Node).Where(n => !wanted.Contains(n))];
            foreach (NodeId node in dropped)
            {
                _peers.Remove(node.Value);
            }

            foreach (NodeId node in wanted)
            {
                // Start above every sequence sent to an earlier peer with this id, because its process may still echo one.
                _peers.TryAdd(node.Value, new Peer(node) { Sequence = _heartbeatRounds });
            }

            UpdateReachable();
            return dropped;
        }
    }

    internal bool Knows(NodeId node)
    {
        lock (_lock)
        {
            return _peers.ContainsKey(node.Value);
        }
    }

    /// <summary>Advances one tick and returns the heartbeats that are due. The caller fills in the leadership digest and count.</summary>
    /// <param name="nowMs">Monotonic time, used only to timestamp sent heartbeats.</param>
    internal List<(NodeId To, Heartbeat Heartbeat)>? Tick(long nowMs)
    {
        lock (_lock)
        {
            _nowMs = nowMs;
            _tick++;
            foreach (Peer peer in _peers.Values)
            {
                peer.ReachableSinceTick = !IsReachable(peer) ? null : peer.ReachableSinceTick ?? _tick;
            }

            UpdateReachable();

            if (_tick % _settings.HeartbeatTicks != 0)
            {
                return null;
            }

            return BuildHeartbeats();
        }
    }

    /// <summary>Marks this node as shutting down, and returns heartbeats that announce it, to be sent immediately.</summary>
    internal List<(NodeId To, Heartbeat Heartbeat)> BeginShutdown()
    {
        lock (_lock)
        {
            _isLeaving = true;
            return BuildHeartbeats();
        }
    }

    internal HeartbeatResult OnHeartbeat(PeerIdentity from, BootId self, Heartbeat heartbeat)
    {
        lock (_lock)
        {
            if (!_peers.TryGetValue(from.Node.Value, out Peer? peer))
            {
                return default;
            }

            bool isRestarted = peer.Boot != from.Boot;
            if (isRestarted)
            {
                peer.Boot = from.Boot;
                peer.ReceivedSequence = 0;
                peer.EchoTick = null;
                peer.Leaderships = [];
                peer.LeadershipsDigest = 0;
                peer.LaggingDigest = 0;
                peer.ListConfirmedRound = 0;
                _version++;
            }

            peer.IsGone = false;
            peer.IsLeaving = heartbeat is { IsLeaving: true, Condition: NodeCondition.Healthy };
            peer.IsWaitingToStop = heartbeat.IsWaitingToStop;
            peer.Condition = heartbeat.Condition;
            peer.Disk = heartbeat.Disk;
            peer.ReceivedSequence = Math.Max(peer.ReceivedSequence, heartbeat.Sequence);
            peer.ReceivedTick = _tick;
            bool isEcho = heartbeat.EchoBoot == self
                && heartbeat.EchoSequence > 0
                && heartbeat.EchoSequence <= peer.Sequence
                && heartbeat.EchoSequence > peer.Sequence - SentHistorySize;
            long echoedMs = 0;
            if (isEcho)
            {
                (long tick, long ms) = peer.SentAt[heartbeat.EchoSequence % SentHistorySize];
                peer.EchoTick = Math.Max(peer.EchoTick ?? 0, tick);
                peer.EchoedSendMs = Math.Max(peer.EchoedSendMs, ms);
                echoedMs = ms;
            }

            if (IsReachable(peer))
            {
                peer.LastReachableTick = _tick;
            }

            UpdateReachable();
            bool areLeadershipsCurrent = heartbeat.LeadershipsDigest == peer.LeadershipsDigest
                && heartbeat.LeadershipsCount == peer.Leaderships.Count
                && heartbeat.LaggingDigest == peer.LaggingDigest;
            if (areLeadershipsCurrent)
            {
                peer.Reports++;
            }

            if (areLeadershipsCurrent && isEcho)
            {
                peer.ListConfirmedRound = Math.Max(peer.ListConfirmedRound, heartbeat.EchoSequence);
            }

            bool isListDue =
                !areLeadershipsCurrent && peer.ListRequestedTick + (heartbeat.LeadershipsCount / ListedPartitionsPerTick) < _tick;
            if (isListDue)
            {
                peer.ListRequestedTick = _tick;
            }

            return new HeartbeatResult(isRestarted, isListDue, echoedMs);
        }
    }

    internal void OnLinkUp(PeerIdentity from)
    {
        lock (_lock)
        {
            _peers.GetValueOrDefault(from.Node.Value)?.ConnectedBoot = from.Boot;
        }
    }

    /// <summary>True if a new process of a peer has connected, and has not reported its data directory in a heartbeat yet.</summary>
    public bool AwaitsFirstHeartbeat(NodeId node)
    {
        lock (_lock)
        {
            return _peers.GetValueOrDefault(node.Value) is { ConnectedBoot: { } connected } peer && connected != peer.Boot;
        }
    }

    /// <summary>Marks a node whose process is known to be dead as unreachable, until its next heartbeat.</summary>
    internal void MarkDead(NodeId node)
    {
        lock (_lock)
        {
            if (_peers.TryGetValue(node.Value, out Peer? peer))
            {
                peer.IsGone = true;
                peer.ConnectedBoot = null;
                UpdateReachable();
            }
        }
    }

    /// <summary>Records the partitions that a node reports it leads; false if the list is from another run of its process.</summary>
    internal bool SetLeaderships(PeerIdentity from, IReadOnlyList<PartitionLeadership> partitions)
    {
        lock (_lock)
        {
            if (!_peers.TryGetValue(from.Node.Value, out Peer? peer) || peer.Boot != from.Boot)
            {
                return false;
            }

            peer.Leaderships = partitions.ToDictionary(p => p.Partition);
            peer.LeadershipsDigest = LeadershipsDigest.Of(partitions);
            peer.LaggingDigest = LeadershipsDigest.OfLagging(partitions);
            peer.Reports++;
            _version++;
            return true;
        }
    }

    /// <summary>How often a node has sent the list of the partitions that it leads, or confirmed it with a heartbeat.</summary>
    internal long ReportsOf(NodeId node)
    {
        lock (_lock)
        {
            return _peers.GetValueOrDefault(node.Value)?.Reports ?? 0;
        }
    }

    /// <summary>
    /// True if a peer has confirmed the known list of its partitions and their lagging replicas after it received a heartbeat that
    /// followed this <see cref="HeartbeatRound"/> (R62).
    /// </summary>
    public bool HasConfirmedListAfter(NodeId node, long round)
    {
        lock (_lock)
        {
            return _peers.GetValueOrDefault(node.Value)?.ListConfirmedRound > round;
        }
    }

    /// <summary>The peer that claims to lead a partition in the highest epoch, or none.</summary>
    public KnownLeader LeaderOf(PartitionId partition)
    {
        lock (_lock)
        {
            KnownLeader best = default;
            foreach (Peer peer in _peers.Values)
            {
                if (!peer.IsGone && peer.Leaderships.TryGetValue(partition, out PartitionLeadership leadership)
                    && leadership.Epoch > best.Epoch)
                {
                    best = new KnownLeader(peer.Node, leadership.Epoch) { Lagging = leadership.Lagging };
                }
            }

            return best;
        }
    }

    /// <summary>True when a node reports that it leads a partition in this epoch.</summary>
    internal bool IsLedBy(PartitionId partition, NodeId node, Epoch epoch)
    {
        lock (_lock)
        {
            return _peers.TryGetValue(node.Value, out Peer? peer) && peer.Leaderships.GetValueOrDefault(partition).Epoch == epoch;
        }
    }

    /// <summary>True for this node, and for peers that are reachable in both directions.</summary>
    public bool IsReachable(NodeId node)
    {
        if (node == _self)
        {
            return true;
        }

        foreach (NodeId reachable in _reachable)
        {
            if (reachable == node)
            {
                return true;
            }
        }

        return false;
    }

    /// <summary>True if this node is shutting down, or if a peer has announced its shutdown and not restarted yet.</summary>
    public bool IsLeaving(NodeId node)
    {
        lock (_lock)
        {
            return node == _self ? _isLeaving : _peers.TryGetValue(node.Value, out Peer? peer) && peer.IsLeaving;
        }
    }

    /// <summary>The data directory that a peer's heartbeats name; null if it is silent, or if its version names none.</summary>
    public DirectoryId? DirectoryOf(NodeId node)
    {
        lock (_lock)
        {
            if (!_peers.TryGetValue(node.Value, out Peer? peer) || _tick - peer.ReceivedTick > _settings.SilenceTicks)
            {
                return null;
            }

            return peer.Disk.Generation > 0 ? peer.Disk.Directory : null;
        }
    }

    /// <summary>The data directory that a peer's last heartbeat named, however long ago; null if there was none.</summary>
    public DirectoryId? LastDirectoryOf(NodeId node)
    {
        lock (_lock)
        {
            return _peers.GetValueOrDefault(node.Value) is { Disk.Generation: > 0 } peer ? peer.Disk.Directory : null;
        }
    }

    internal int CountReachable(IReadOnlyList<NodeId> nodes)
    {
        int reachable = 0;
        for (int i = 0; i < nodes.Count; i++)
        {
            if (IsReachable(nodes[i]))
            {
                reachable++;
            }
        }

        return reachable;
    }

    /// <summary>
    /// Milliseconds since a majority of these nodes, including this one, was last known to be in contact: since the newest heartbeat that
    /// enough of them have echoed was sent. Returns 0 within the normal delay, which is <see cref="ClusterSettings.HeartbeatTicks"/> in
    /// each direction plus one tick.
    /// </summary>
    /// <param name="voters">The nodes.</param>
    /// <param name="nowMs">Monotonic time, as passed to <see cref="Tick"/>, because ticks stop while the process is paused.</param>
    internal long MajorityContactAgeMs(IReadOnlyList<NodeId> voters, long nowMs)
    {
        lock (_lock)
        {
            long latest = 0;
            for (int i = 0; i < voters.Count; i++)
            {
                long candidate = EchoedSendMs(voters[i], nowMs);
                int votersInContact = 0;
                for (int j = 0; j < voters.Count; j++)
                {
                    if (EchoedSendMs(voters[j], nowMs) >= candidate)
                    {
                        votersInContact++;
                    }
                }

                if (votersInContact >= Quorum.Majority(voters.Count))
                {
                    latest = Math.Max(latest, candidate);
                }
            }

            long ageMs = nowMs - latest;
            return ageMs <= ((2 * _settings.HeartbeatTicks) + 1) * _settings.TickMs ? 0 : ageMs;
        }
    }

    /// <summary>Milliseconds since the last heartbeat that proved both directions: 0 if a node is reachable, -1 if it never was.</summary>
    public long UnreachableMs(NodeId node)
    {
        lock (_lock)
        {
            Peer? peer = _peers.GetValueOrDefault(node.Value);
            if (node == _self || (peer is not null && IsReachable(peer)))
            {
                return 0;
            }

            return peer?.LastReachableTick is { } last ? Math.Max(1, (_tick - last) * _settings.TickMs) : -1;
        }
    }

    /// <summary>Milliseconds for which a node has been continuously reachable.</summary>
    public long ReachableForMs(NodeId node)
    {
        lock (_lock)
        {
            return _peers.TryGetValue(node.Value, out Peer? peer) && peer.ReachableSinceTick is { } since
                ? (_tick - since) * _settings.TickMs
                : 0;
        }
    }

    private long EchoedSendMs(NodeId node, long nowMs) => node == _self ? nowMs : _peers.GetValueOrDefault(node.Value)?.EchoedSendMs ?? 0;

    private List<(NodeId To, Heartbeat Heartbeat)> BuildHeartbeats()
    {
        var due = new List<(NodeId, Heartbeat)>(_peers.Count);
        _heartbeatRounds++;
        NodeCondition condition = _isLeaving ? NodeCondition.Healthy : _condition;
        foreach (Peer peer in _peers.Values)
        {
            peer.Sequence++;
            peer.SentAt[peer.Sequence % SentHistorySize] = (_tick, _nowMs);
            var heartbeat = new Heartbeat(peer.Sequence, peer.Boot, peer.ReceivedSequence, 0, 0, _isLeaving)
            {
                Condition = condition,
                IsWaitingToStop = _isWaitingToStop,
            };
            due.Add((peer.Node, heartbeat));
        }

        return due;
    }

    private void UpdateReachable()
    {
        int count = 0;
        bool isSame = true;
        foreach (Peer peer in _peers.Values)
        {
            if (IsReachable(peer))
            {
                isSame &= count < _reachable.Length && _reachable[count] == peer.Node;
                count++;
            }
        }

        if (!isSame || count != _reachable.Length)
        {
            _reachable = [.. _peers.Values.Where(IsReachable).Select(p => p.Node)];
            _version++;
        }
    }

    private bool IsReachable(Peer peer) => !peer.IsGone
        && peer.ReceivedTick >= 0
        && _tick - peer.ReceivedTick <= _settings.SilenceTicks
        && peer.EchoTick is { } echo
        && _tick - echo <= _settings.SilenceTicks;

    private sealed class Peer(NodeId node)
    {
        public NodeId Node => node;

        public (long Tick, long Ms)[] SentAt { get; } = new (long, long)[SentHistorySize];

        public long Sequence { get; set; }

        /// <summary>The process of the last heartbeat.</summary>
        public BootId Boot { get; set; }

        /// <summary>The process of the last handshake; null once it is known to be dead.</summary>
        public BootId? ConnectedBoot { get; set; }

        public long ReceivedSequence { get; set; }

        public long ReceivedTick { get; set; } = -1;

        public long? EchoTick { get; set; }

        /// <summary>Send time of the newest heartbeat that any run of the node has echoed.</summary>
        public long EchoedSendMs { get; set; }

        public bool IsGone { get; set; }

        public bool IsLeaving { get; set; }

        public bool IsWaitingToStop { get; set; }

        public NodeCondition Condition { get; set; }

        public DiskGeneration Disk { get; set; }

        public long? ReachableSinceTick { get; set; }

        /// <summary>The last heartbeat at which it was reachable. Later ones may still arrive, and echo nothing new.</summary>
        public long? LastReachableTick { get; set; }

        public long ListRequestedTick { get; set; }

        public long Reports { get; set; }

        /// <summary>The newest round that the peer echoed in a heartbeat whose digests matched <see cref="Leaderships"/>.</summary>
        public long ListConfirmedRound { get; set; }

        public Dictionary<PartitionId, PartitionLeadership> Leaderships { get; set; } = [];

        public ulong LeadershipsDigest { get; set; }

        public ulong LaggingDigest { get; set; }
    }
}

/// <summary>The result of processing a heartbeat.</summary>
/// <param name="IsRestarted">The sender has restarted, so it has lost all its leaderships.</param>
/// <param name="IsListDue">Its leadership digest does not match the known list, so request the list.</param>
/// <param name="EchoedMs">When this node sent the heartbeat that it echoes, in monotonic time; 0 if it echoes none.</param>
internal readonly record struct HeartbeatResult(bool IsRestarted, bool IsListDue, long EchoedMs);

/// <summary>A leader and its epoch; none when there is no leader.</summary>
public readonly record struct KnownLeader(NodeId Node, Epoch Epoch)
{
    /// <summary>The replicas that are not in sync, as the leader reports; see <see cref="PartitionLeadership.Lagging"/>.</summary>
    public IReadOnlyList<NodeId> Lagging { get => field ?? []; init; }
}

/// <summary>An order-independent digest of the partitions that a node leads. Mixes with the finaliser of SplitMix64.</summary>
internal static class LeadershipsDigest
{
    public static ulong Of(IReadOnlyList<PartitionLeadership> partitions)
    {
        ulong sum = 0;
        for (int i = 0; i < partitions.Count; i++)
        {
            sum += Of(partitions[i]);
        }

        return sum;
    }

    /// <summary>A digest over the replicas that are not in sync; 0 when all are.</summary>
    public static ulong OfLagging(IReadOnlyList<PartitionLeadership> partitions)
    {
        ulong sum = 0;
        for (int i = 0; i < partitions.Count; i++)
        {
            sum += OfLagging(partitions[i]);
        }

        return sum;
    }

    public static ulong OfLagging(in PartitionLeadership leadership)
    {
        ulong sum = 0;
        for (int i = 0; i < leadership.Lagging.Count; i++)
        {
            sum += Mix(Of(leadership) ^ (uint)leadership.Lagging[i].Value);
        }

        return sum;
    }

    public static ulong Of(in PartitionLeadership leadership)
    {
        Span<byte> id = stackalloc byte[16];
        leadership.Partition.Topic.Value.TryWriteBytes(id);
        ulong mixed = Mix(BitConverter.ToUInt64(id) ^ Mix(BitConverter.ToUInt64(id[8..])));
        return Mix(mixed ^ ((ulong)(uint)leadership.Partition.Index << 32) ^ (uint)leadership.Epoch.Value);
    }

    private static ulong Mix(ulong z)
    {
        z = (z ^ (z >> 30)) * 0xBF58476D1CE4E5B9;
        z = (z ^ (z >> 27)) * 0x94D049BB133111EB;
        return z ^ (z >> 31);
    }
}
