using System.Collections.Concurrent;
using LogBroker.Protocol;
using LogBroker.Raft;

namespace LogBroker.Replication;

/// <summary>
/// Routes incoming peer messages to their replica or to the node, sends outgoing ones, and tracks which peers are reachable. A single-node
/// cluster has a router too, without peers. Messages without a recipient are dropped; senders repeat what matters. Slices and buffers are
/// released on every path. Thread-safe; calls replicas only to enqueue work. Rules: docs/internals/replication.md.
/// </summary>
public sealed class PeerRouter : IPeerReceiver
{
    private const int EarlyMessagesMax = 4096;

    /// <summary>Ticks after which an early message is dropped, because its partition was deleted or is not coming here.</summary>
    private const int EarlyMessageTicks = 400;

    /// <summary>Ticks between checks for leaders that no longer report their leadership.</summary>
    private const int SuspectTicks = 8;

    private const int SuspectChecks = 2;

    private readonly LocalNode _self;
    private readonly ClusterSettings? _settings;
    private readonly IPeerTransport _transport;
    private readonly ConcurrentDictionary<PartitionId, PartitionReplica> _replicas = new();
    private readonly ConcurrentDictionary<PartitionId, (PeerIdentity From, PartitionMessage Message, long Tick)> _earlyMessages = [];
    private readonly Dictionary<NodeId, List<ReplicaScheduler>> _waitingToSend = [];
    private readonly Dictionary<PartitionId, Suspicion> _suspects = [];
    private readonly List<PartitionReplica> _added = []; // in order; may still hold removed ones
    private readonly OwnLeaderships _leaderships;
    private INodeMessages? _node;
    private PartitionReplica[]? _all;
    private long _leaderStateVersion = 1;
    private long _tick;
    private (long LeaderState, long Liveness)? _settledVersions; // at which every replica's leader was known, and none was suspect

    /// <summary>A leader that its node did not list at so many checks, the last with this <see cref="NodeLiveness.ReportsOf"/>.</summary>
    private readonly record struct Suspicion(KnownLeader Leader, int Checks, long Reports);

    public PeerRouter(LocalNode self, BootId boot, IPeerTransport transport, KnownNodes? nodes, NodeDisks? disks)
    {
        _self = self;
        Nodes = nodes;
        Disks = disks;
        _settings = self.Settings.Cluster;
        _transport = transport;
        Self = self.Id;
        Boot = boot;
        Liveness = _settings is null ? null : new NodeLiveness(_settings, Self);
        _leaderships = new OwnLeaderships(Self, _replicas);
    }

    internal NodeId Self { get; }

    public BootId Boot { get; }

    /// <summary>Null in a single-node cluster, as are <see cref="Liveness"/> and <see cref="Disks"/>.</summary>
    public KnownNodes? Nodes { get; }

    public NodeLiveness? Liveness { get; }

    public NodeDisks? Disks { get; }

    /// <summary>False until the data directory is known not to be stale. Until then all partition messages are dropped.</summary>
    public bool MayParticipate => Disks is null || Disks.Own.MayParticipate;

    public HandshakeData Handshake => Nodes?.Handshake ?? HandshakeData.Blank;

    /// <summary>Starts the transport. Node-level messages go to <paramref name="node"/>.</summary>
    public void Start(PeerIdentity self, ClusterId? cluster, INodeMessages node)
    {
        _node = node;
        Nodes?.Watch(ApplyPeers);
        _transport.Start(self, cluster, this);
        if (Nodes?.CurrentMembers is { HasDynamicMembership: true })
        {
            Require(ClusterFeature.Membership);
        }
    }

    public string? OnHandshake(PeerIdentity peer, HandshakeData card) => Nodes?.OnHandshake(peer, card);

    /// <summary>Exchanges member lists with whichever node is at an address.</summary>
    public void Probe(string address) => _transport.Probe(address);

    public void Joined(ClusterId cluster) => _transport.Joined(cluster);

    /// <summary>Rejects peers that do not support a feature.</summary>
    public void Require(ClusterFeature feature) => _transport.Require(feature);

    /// <inheritdoc cref="IPeerTransport.IsOutdated"/>
    public bool IsOutdated(NodeId node) => _transport.IsOutdated(node);

    public ValueTask StopAsync() => _transport.DisposeAsync();

    public bool IsReachable(NodeId node) => Liveness is null ? node == Self : Liveness.IsReachable(node);

    public int CountReachable(IReadOnlyList<NodeId> nodes) => Liveness is null ? nodes.Count : Liveness.CountReachable(nodes);

    /// <summary>Milliseconds since a majority was last known to be in contact with this node; 0 in a single-node cluster.</summary>
    internal long MajorityContactAgeMs(IReadOnlyList<NodeId> voters, long nowMs) => Liveness?.MajorityContactAgeMs(voters, nowMs) ?? 0;

    /// <summary>Routes messages to the replica from now on, and delivers one that arrived shortly before it existed.</summary>
    public void Add(PartitionReplica replica)
    {
        lock (_replicas)
        {
            _replicas[replica.Id] = replica;
            _added.Add(replica);
            _all = null;
        }

        OnLeaderStateChanged(replica.Id);
        if (_earlyMessages.TryRemove(replica.Id, out var early))
        {
            replica.Inbox.Deliver(early.From, early.Message);
        }

        NotifyOfLeader(replica, replica.View);
    }

    public void Remove(PartitionReplica replica)
    {
        lock (_replicas)
        {
            _ = _replicas.TryRemove(new KeyValuePair<PartitionId, PartitionReplica>(replica.Id, replica));
            _all = null;
        }

        OnLeaderStateChanged(replica.Id);
    }

    /// <summary>Call when a replica gains or loses leadership, or when its partition's in-sync replicas change.</summary>
    public void OnLeaderStateChanged(PartitionId partition)
    {
        if (Liveness is not null)
        {
            Interlocked.Increment(ref _leaderStateVersion);
            _leaderships.OnChanged(partition);
        }
    }

    public void Send(NodeId to, PeerMessage message)
    {
        if (message is PartitionMessage { Entries: var items } && !MayParticipate)
        {
            items?.Dispose();
            return;
        }

        _transport.Send(to, message);
    }

    /// <summary>Called when the node starts to take part in partitions. Makes up for the messages dropped until now.</summary>
    public void StartParticipating()
    {
        foreach (PartitionReplica replica in All())
        {
            foreach (ClusterNode peer in Nodes!.Peers.Others)
            {
                replica.Inbox.LinkUp(peer.Node);
            }

            NotifyOfLeader(replica, replica.View);
        }
    }

    /// <summary>The bytes of log entries in the send queue to a peer.</summary>
    internal long QueuedBytes(NodeId to) => _transport.QueuedBytes(to);

    /// <summary>Schedules the replica when the send queue has capacity again.</summary>
    internal void WaitForCapacity(NodeId to, ReplicaScheduler replica)
    {
        lock (_waitingToSend)
        {
            if (!_waitingToSend.TryGetValue(to, out List<ReplicaScheduler>? waiting))
            {
                _waitingToSend.Add(to, waiting = []);
            }

            if (!waiting.Contains(replica))
            {
                waiting.Add(replica);
            }
        }

        if (_transport.QueuedBytes(to) == 0)
        {
            Drained(to); // the queue drained before this replica was added
        }
    }

    /// <summary>Sends heartbeats and checks the leaders. Runs on the tick thread; <paramref name="nowMs"/> is monotonic time.</summary>
    public void Tick(long nowMs)
    {
        if (Nodes?.CurrentMembers is not null)
        {
            _self.CompareClocks(Nodes.Peers.Others);
        }

        if (Liveness?.Tick(nowMs) is { } due)
        {
            Send(due);
        }

        if (Liveness is not null && ++_tick % SuspectTicks == 0)
        {
            CheckLeaders(Liveness);
        }

        if (_tick % (EarlyMessageTicks / 4) == 0)
        {
            foreach (var stale in _earlyMessages.Where(early => _tick - early.Value.Tick >= EarlyMessageTicks))
            {
                _earlyMessages.TryRemove(stale);
            }
        }
    }

    /// <summary>Announces this node's shutdown, so that peers do not transfer leaderships back to it.</summary>
    public void AnnounceShutdown() => Send(Liveness?.BeginShutdown() ?? []);

    public void Received(PeerIdentity from, PeerMessage message)
    {
        switch (message)
        {
            case PartitionMessage partition:
                Received(from, partition);
                break;
            case Heartbeat heartbeat:
                Received(from, heartbeat);
                break;
            case LeadershipsQuery:
                _transport.Send(from.Node, _leaderships.List());
                break;
            case LeadershipsReport report:
                Received(from, report);
                break;
            case MemberListUpdate update:
                Nodes?.Receive(update.Members);
                break;
            default:
                _node?.Received(from, message);
                break;
        }
    }

    public void LinkUp(PeerIdentity peer)
    {
        Liveness?.OnLinkUp(peer);
        foreach (PartitionReplica replica in All())
        {
            replica.Inbox.LinkUp(peer.Node);
        }

        _node?.LinkUp(peer);
    }

    public void LinkDown(NodeId peer, bool isGone)
    {
        if (isGone)
        {
            Liveness?.MarkDead(peer);
            LeaderGone(peer);
        }
    }

    public void Drained(NodeId to)
    {
        ReplicaScheduler[] waiting;
        lock (_waitingToSend)
        {
            if (!_waitingToSend.TryGetValue(to, out List<ReplicaScheduler>? list) || list.Count == 0)
            {
                return;
            }

            waiting = [.. list];
            list.Clear();
        }

        foreach (ReplicaScheduler replica in waiting)
        {
            replica.Schedule();
        }
    }

    /// <summary>All replicas of this node, in the order in which they were added.</summary>
    public PartitionReplica[] All()
    {
        if (Volatile.Read(ref _all) is { } known)
        {
            return known;
        }

        // Rebuild under the writers' lock, so that a list without the newest replica is never cached.
        lock (_replicas)
        {
            if (_added.Count != _replicas.Count)
            {
                _added.RemoveAll(replica => _replicas.GetValueOrDefault(replica.Id) != replica);
            }

            return _all ??= [.. _added];
        }
    }

    /// <summary>Applies a new peer list. Liveness is updated first, because a new connection must find its node there.</summary>
    private void ApplyPeers(PeerList peers)
    {
        NodeId[] dropped = Liveness!.SetPeers(peers.Others.Select(n => n.Node));
        _transport.SetPeers(peers);
        foreach (NodeId node in dropped)
        {
            LeaderGone(node);
            Drained(node);
        }
    }

    private void Send(List<(NodeId To, Heartbeat Heartbeat)> due)
    {
        (int count, ulong digest, ulong laggingDigest) = _leaderships.Summary();
        ClockReport clocks = _self.ReportClocks();
        foreach ((NodeId to, Heartbeat heartbeat) in due)
        {
            Heartbeat filled =
                heartbeat with { LeadershipsDigest = digest, LeadershipsCount = count, LaggingDigest = laggingDigest, Clocks = clocks };
            _transport.Send(to, Disks?.AddDiskFields(to, filled) ?? filled);
        }
    }

    private void Received(PeerIdentity from, PartitionMessage message)
    {
        if (!MayParticipate)
        {
            message.Received?.Return();
            return;
        }

        if (_replicas.TryGetValue(message.Partition, out PartitionReplica? replica))
        {
            replica.Inbox.Deliver(from, message);
            return;
        }

        // Keep a vote request for a partition that is about to be created here; otherwise the next election is a second away.
        message.Received?.Return();
        if (message.Message is VoteRequest or BeginEpoch && _earlyMessages.Count < EarlyMessagesMax)
        {
            _earlyMessages[message.Partition] = (from, message, Volatile.Read(ref _tick));
            if (_replicas.TryGetValue(message.Partition, out replica) && _earlyMessages.TryRemove(message.Partition, out var early))
            {
                replica.Inbox.Deliver(early.From, early.Message);
            }
        }
    }

    private void Received(PeerIdentity from, Heartbeat heartbeat)
    {
        if (Liveness is null || !Liveness.Knows(from.Node))
        {
            return;
        }

        Disks?.OnHeartbeat(from, heartbeat);
        HeartbeatResult result = Liveness.OnHeartbeat(from, Boot, heartbeat);
        _self.OnPeerClocks(from.Node, heartbeat.Clocks, result.EchoedMs);
        if (result.IsRestarted)
        {
            LeaderGone(from.Node);
        }

        if (result.IsListDue)
        {
            _transport.Send(from.Node, new LeadershipsQuery());
        }
    }

    private void Received(PeerIdentity from, LeadershipsReport report)
    {
        if (Liveness is null || !Liveness.SetLeaderships(from, report.Partitions))
        {
            return;
        }

        foreach (PartitionLeadership partition in report.Partitions)
        {
            if (_replicas.TryGetValue(partition.Partition, out PartitionReplica? replica))
            {
                ReplicaView view = replica.View;
                if (view.Epoch < partition.Epoch || (view.Epoch == partition.Epoch && view.Leader == NodeId.None))
                {
                    replica.Inbox.OnLeaderClaim(from.Node, partition.Epoch);
                }
            }
        }
    }

    private void LeaderGone(NodeId node)
    {
        foreach (PartitionReplica replica in All())
        {
            if (replica.View.Leader == node)
            {
                replica.Inbox.LeaderGone(node);
            }
        }
    }

    /// <summary>
    /// Passes the known leader to a replica that may have missed its announcement: a leader does not repeat it to replicas that have
    /// fetched, and a replica without voting rights does not ask. A learner in a higher epoch than its leader responds with that epoch
    /// (R41).
    /// </summary>
    private void NotifyOfLeader(PartitionReplica replica, ReplicaView view)
    {
        if (view.Leader == NodeId.None
            && Liveness?.LeaderOf(replica.Id) is { } led
            && led.Node != NodeId.None
            && IsReachable(led.Node))
        {
            replica.Inbox.OnLeaderClaim(led.Node, led.Epoch);
        }
    }

    /// <summary>Treats a reachable leader as gone if it has not reported its leadership of the known epoch for a while (R28).</summary>
    private void CheckLeaders(NodeLiveness liveness)
    {
        (long LeaderState, long Liveness) versions = (Volatile.Read(ref _leaderStateVersion), liveness.Version);
        if (versions == _settledVersions)
        {
            return;
        }

        bool isSettled = true;
        foreach (PartitionReplica replica in All())
        {
            ReplicaView view = replica.View;
            NotifyOfLeader(replica, view);
            bool isSuspect = view.Leader != NodeId.None
                && view.Leader != Self
                && liveness.IsReachable(view.Leader)
                && !liveness.IsLedBy(replica.Id, view.Leader, view.Epoch);
            isSettled &= !isSuspect && view.Leader != NodeId.None;
            if (!isSuspect)
            {
                if (_suspects.Count > 0)
                {
                    _ = _suspects.Remove(replica.Id);
                }

                continue;
            }

            var leader = new KnownLeader(view.Leader, view.Epoch);
            long reports = liveness.ReportsOf(view.Leader);
            Suspicion before = _suspects.GetValueOrDefault(replica.Id);
            if (before.Leader == leader && before.Reports == reports)
            {
                continue; // its list is known to be out of date, and the next one has not arrived
            }

            int checks = before.Leader == leader ? before.Checks + 1 : 1;
            _suspects[replica.Id] = new Suspicion(leader, checks, reports);
            if (checks > SuspectChecks)
            {
                _ = _suspects.Remove(replica.Id);
                replica.Inbox.LeaderGone(view.Leader);
            }
        }

        _settledVersions = isSettled ? versions : null;
        if (isSettled)
        {
            _suspects.Clear(); // those of removed replicas
        }
    }
}

/// <summary>Handles node-level peer messages: bootstrap, join, registration. Called on any thread; must not block.</summary>
public interface INodeMessages
{
    void Received(PeerIdentity from, PeerMessage message);

    void LinkUp(PeerIdentity peer);
}
