using LogBroker.Protocol;

namespace LogBroker.TestKit;

/// <summary>One process's end of the simulated network.</summary>
internal sealed class SimTransport(SimNetwork network, SimNode node) : IPeerTransport
{
    private readonly int _wipes = node.Wipes;
    private readonly long[] _queuedBytes = new long[network.Nodes + 1];
    private readonly IReadOnlyList<ClusterFeature> _reads = node.Reads;
    private readonly HashSet<ClusterFeature> _demanded = [];
    private ClusterId? _cluster;
    private PeerList _peers = new("", []);

    public SimNode Node => node;

    /// <summary>
    /// True for a process on a wiped disk that has since been wiped again. Its messages are dropped: a leader that never saw that disk
    /// would treat it as the newest and ignore the live one for the rest of its epoch (R24 cannot tell the two apart).
    /// </summary>
    public bool IsForgotten => _wipes > 0 && node.Wipes > _wipes;

    public PeerIdentity Self { get; private set; } = null!;

    public IPeerReceiver? Receiver { get; private set; }

    /// <summary>The backlog of log entry bytes to a peer below which the sender is notified of free capacity.</summary>
    public long DrainedBelowBytes { get; set; } = 64 * 1024;

    /// <summary>True while its process listens.</summary>
    private bool IsOpen => Receiver is not null && network.PortOf(node.Id) == this;

    /// <summary>False if either node lacks a feature that the other has in use.</summary>
    public static bool ReadAlike(SimTransport one, SimTransport other) =>
        one._demanded.All(other._reads.Contains) && other._demanded.All(one._reads.Contains);

    /// <summary>True when it keeps links with a node.</summary>
    public bool Accepts(NodeId peer) => _peers.Others.Any(o => o.Node == peer);

    /// <summary>True when it knows the address of a peer, and its own.</summary>
    public bool Dials(NodeId peer) =>
        _peers.OwnAddress.Length > 0 && _peers.Others.Contains(new ClusterNode(peer, SimCluster.PeerAddressOf(peer)));

    /// <summary>Performs a handshake with a reachable peer. The brokers decide, as in production. True if a link may follow.</summary>
    public bool ShakeHands(NodeId peer)
    {
        bool isCut = network.Path(node.Id, peer).IsCut || network.Path(peer, node.Id).IsCut;
        if (network.PortOf(peer) is not { IsOpen: true, Node.IsPaused: false } other || !IsOpen || node.IsPaused || isCut
            || (_cluster is not null && other._cluster is not null && _cluster != other._cluster))
        {
            return false;
        }

        bool isLetIn = LetsIn(other);
        isLetIn &= IsOpen && other.LetsIn(this);
        return isLetIn && IsOpen && other.IsOpen && Accepts(peer) && other.Accepts(node.Id) && ReadAlike(this, other);
    }

    public void SetPeers(PeerList peers)
    {
        _peers = peers;
        if (IsOpen)
        {
            network.FollowPeers(this);
        }
    }

    public void Probe(string address)
    {
        if (network.Cluster.Nodes.FirstOrDefault(n => n != node && SimCluster.PeerAddressOf(n.Id) == address) is { } host)
        {
            network.Cluster.Scheduler.After(SimScheduler.Ms(1), () => ShakeHands(host.Id));
        }
    }

    public void Start(PeerIdentity self, ClusterId? cluster, IPeerReceiver receiver)
    {
        Self = self;
        _cluster = cluster;
        Receiver = receiver;
        network.Started(this);
    }

    public void Joined(ClusterId cluster) => _cluster = cluster;

    public void Require(ClusterFeature feature)
    {
        _demanded.Add(feature);
        network.CutUnfit(this);
    }

    public void Send(NodeId to, PeerMessage message) => network.Send(this, to, message);

    public long QueuedBytes(NodeId to) => _queuedBytes[to.Value];

    public ValueTask DisposeAsync()
    {
        Receiver = null;
        network.Gone(node.Id, isSilent: false);
        return ValueTask.CompletedTask;
    }

    /// <summary>Presents a peer's handshake to this process, which may exit as a result.</summary>
    private bool LetsIn(SimTransport other)
    {
        HandshakeData card = other.Receiver!.Handshake;
        string? refusal = "its process ended";
        node.Enter(() => refusal = Receiver!.OnHandshake(other.Self, card));
        if (refusal is not null)
        {
            network.Cluster.Trace.Note("refuses", node.Id.Value, other.Node.Id.Value, details: refusal);
        }

        return refusal is null;
    }

    internal void Queue(NodeId to, int bytes) => _queuedBytes[to.Value] += bytes;

    internal void Unqueue(NodeId to, int bytes)
    {
        long before = _queuedBytes[to.Value];
        _queuedBytes[to.Value] -= bytes;
        if (before >= DrainedBelowBytes && _queuedBytes[to.Value] < DrainedBelowBytes && network.PortOf(node.Id) == this)
        {
            node.Enter(() => Receiver?.Drained(to));
        }
    }
}
