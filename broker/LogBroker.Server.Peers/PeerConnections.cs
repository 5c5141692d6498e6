using LogBroker.Protocol;
using LogBroker.Replication;
using LogBroker.Rpc;
using LogBroker.Rpc.Server;
using Microsoft.Extensions.Logging;
using Wire = LogBroker.Protocol.Peer.V1;

namespace LogBroker.Server.Peers;

/// <summary>
/// The state of a started peer transport: this node's identity, the peers with their links (authenticated streams), and the receiver of
/// their messages. Handles what inbound and outbound links share: going up and down, and comparing the cluster ids of the two nodes when
/// either id changes. Thread-safe.
/// </summary>
internal sealed class PeerConnections
{
    private readonly PeerTransportSettings _settings;
    private readonly PeerIdentity _self;
    private readonly IPeerReceiver _receiver;
    private readonly ILogger _log;
    private readonly CancellationToken _stop;
    private readonly Lock _lock = new();
    private readonly LogRateLimiter _unreadable;
    private volatile Dictionary<NodeId, PeerNode> _nodes = []; // replaced, never changed
    private KnownCluster? _cluster;
    private volatile string[] _requiredFeatures = [];

    public PeerConnections(
        PeerTransportSettings settings,
        PeerIdentity self,
        ClusterId? cluster,
        IPeerReceiver receiver,
        ILogger log,
        CancellationToken stop)
    {
        _settings = settings;
        _self = self;
        _receiver = new ReceiverGate(receiver, stop);
        _log = log;
        _stop = stop;
        _unreadable = new LogRateLimiter(settings.LogPeriod, settings.Time);
        _cluster = cluster is { } known ? new KnownCluster(known) : null;
        Handshake = new PeerHandshake(settings, self, () => Cluster, () => Nodes, _receiver);
    }

    /// <summary>The last frame of a handshake.</summary>
    public static PeerFrame AcceptedFrame { get; } = new(PeerFrameKind.Accepted, null, new Wire.Accepted());

    /// <summary>Identifies and authenticates both nodes.</summary>
    public PeerHandshake Handshake { get; }

    /// <summary>The other nodes.</summary>
    public IReadOnlyCollection<PeerNode> Nodes => _nodes.Values;

    private ClusterId? Cluster => Volatile.Read(ref _cluster)?.Value;

    /// <summary>True once membership may differ from that at cluster bootstrap.</summary>
    public bool HasDynamicMembership => _requiredFeatures.Contains(ClusterFeature.Membership.Name);

    /// <summary>A peer, or null.</summary>
    public PeerNode? NodeOf(NodeId node) => _nodes.GetValueOrDefault(node);

    /// <summary>Replaces the set of peers and closes the links of all others. One caller at a time.</summary>
    /// <returns>The new peers, which are not being dialed yet.</returns>
    public PeerNode[] UpdatePeers(PeerList peers)
    {
        var before = _nodes;
        var after = peers.Others.ToDictionary(p => p.Node, p => before.GetValueOrDefault(p.Node) ?? new PeerNode(p, _settings));
        foreach (var peer in peers.Others)
        {
            after[peer.Node].SetAddresses(peers.MovedTo(peer.Node) is { } moved ? [peer.PeerAddress, moved] : [peer.PeerAddress]);
        }

        _nodes = after;
        foreach (var dropped in before.Values.Where(n => !after.ContainsKey(n.Node)))
        {
            dropped.Stop(PeerRefusals.NotAMember($"node {dropped.Node} and node {_self.Node} are no longer members of one cluster"));
        }

        return [.. after.Values.Where(n => !before.ContainsKey(n.Node))];
    }

    /// <summary>Installs the link after a handshake, and notifies the receiver.</summary>
    /// <exception cref="RpcException">The node id is used twice, or the node lacks a feature that the cluster uses.</exception>
    public PeerLink Register(PeerNode node, LinkSide side, PeerInfo facts)
    {
        if (CheckFeatures(node, facts.Features) is { } refusal)
        {
            throw refusal;
        }

        var link = new PeerLink(side, facts, _settings, _receiver, OnPeerJoinedCluster);
        if (node.TryAddLink(link, _receiver) is { } other)
        {
            throw PeerRefusals.Duplicate(node.Node, other, facts.Identity.Directory);
        }

        CloseIfUnsupported(node, link); // a feature may have come into use meanwhile

        // This node may have joined a cluster while the handshake ran.
        if (Cluster is { } ours && facts.Cluster != ours)
        {
            SendClusterId(link, ours);
        }

        return link;
    }

    /// <summary>Called when this node joins a cluster: notifies all peers, and disconnects those of another cluster.</summary>
    public void Joined(ClusterId cluster)
    {
        Volatile.Write(ref _cluster, new KnownCluster(cluster));
        foreach (var link in _nodes.Values.SelectMany(n => n.Links))
        {
            SendClusterId(link, cluster);
        }
    }

    /// <summary>Requires a feature: peers that do not support it are disconnected and rejected from then on.</summary>
    public void RequireFeature(ClusterFeature feature)
    {
        lock (_lock)
        {
            _requiredFeatures = [.. _requiredFeatures.Union([feature.Name])];
        }

        foreach (var node in _nodes.Values)
        {
            foreach (var link in node.Links)
            {
                CloseIfUnsupported(node, link);
            }
        }
    }

    /// <summary>Handles the end of a link: probes whether the peer's process has exited, and notifies the receiver.</summary>
    public async Task OnClosedAsync(PeerNode node, PeerLink link, Exception? end)
    {
        string? violation = link.CloseReason is null ? PeerViolation.Describe(end) : null;
        if (violation is not null && node.ViolationLogLimiter.TryAcquire(out long suppressed))
        {
            PeerLog.Violation(_log, node.Node.Value, node.Address, PeerLog.Sanitize(violation), suppressed);
        }

        bool isClosedHere = link.CloseReason is not null || violation is not null;
        bool isRefused = end is RpcException { StatusCode: StatusCode.FailedPrecondition }; // so the process is alive
        bool isGone = !isClosedHere && !isRefused && node.Address.Length > 0
            && await PeerProbe.IsRefusedAsync(node.Address, _settings.ProbeTimeout, _stop);
        if (_stop.IsCancellationRequested)
        {
            return;
        }

        node.RemoveLink(link, isGone, _receiver);
        string why = PeerLog.Sanitize(link.CloseReason?.Status.Detail ?? end?.Message ?? "the peer closed it");
        string direction = link.Side is LinkSide.Dialed ? "to" : "from";
        if (isGone)
        {
            PeerLog.Gone(_log, direction, node.Node.Value, node.Address, why);
        }
        else
        {
            PeerLog.Down(_log, direction, node.Node.Value, why);
        }
    }

    /// <summary>As <see cref="OnClosedAsync"/>, for callers that cannot wait.</summary>
    public void OnClosedInBackground(PeerNode node, PeerLink link, Exception? end) =>
        _ = Task.Run(() => OnClosedAsync(node, link, end), CancellationToken.None);

    /// <summary>Logs that the entries of a fetch response could not be read while it was being sent.</summary>
    public void LogUnreadable(PartitionId partition, Exception cause)
    {
        if (_unreadable.TryAcquire(out long suppressed))
        {
            PeerLog.Unreadable(_log, partition.ToString(), suppressed, cause);
        }
    }

    private RpcException? CheckFeatures(PeerNode node, IReadOnlyCollection<string> features) =>
        _requiredFeatures.FirstOrDefault(f => !features.Contains(f)) is { } feature ? PeerRefusals.Unsupported(node.Node, feature) : null;

    private void CloseIfUnsupported(PeerNode node, PeerLink link)
    {
        if (CheckFeatures(node, link.Features) is { } refusal)
        {
            link.Close(refusal);
        }
    }

    private void SendClusterId(PeerLink link, ClusterId ours)
    {
        if (link.Cluster is { } theirs && theirs != ours)
        {
            CloseOtherCluster(link, theirs, ours);
            return;
        }

        var joined = new Wire.ClusterJoined { ClusterId = PeerTranslation.ToWire(ours.Value) };
        link.Post(new PeerFrame(PeerFrameKind.ClusterJoined, null, joined));
    }

    /// <summary>Called when the peer reports which cluster it has joined.</summary>
    private void OnPeerJoinedCluster(PeerLink link, ClusterId theirs)
    {
        if (Cluster is { } ours && theirs != ours)
        {
            CloseOtherCluster(link, theirs, ours);
        }
    }

    private void CloseOtherCluster(PeerLink link, ClusterId theirs, ClusterId ours)
    {
        link.Close(PeerRefusals.Cluster(link.Peer.Node, theirs, _self.Node, ours));
        if (NodeOf(link.Peer.Node) is { } node && node.RefusalLogLimiter.TryAcquire(out _))
        {
            PeerLog.OtherCluster(_log, link.Peer.Node.Value, theirs.ToString(), ours.ToString());
        }
    }

    /// <summary>Boxes the cluster id so that reads and writes are atomic.</summary>
    private sealed record KnownCluster(ClusterId Value);
}
