using System.Net;
using LogBroker.Protocol;
using LogBroker.Replication;
using LogBroker.Rpc.Server;
using LogBroker.Server.Security;
using Microsoft.Extensions.Logging;

namespace LogBroker.Server.Peers;

/// <summary>
/// The peer transport: gRPC on a dedicated port. Each node dials every other node, so two nodes share two links (authenticated streams). A
/// node sends everything but responses on the link that it dialed, and responses on the link that carried the request, unless
/// <see cref="PeerNode.TryPostOnFasterLink"/> takes them. Messages for a disconnected peer are dropped.
/// Lifecycle: <see cref="ListenAsync"/> binds the port but rejects all peers; <see cref="Start"/> begins to accept and dial. A node dials
/// only while it listens, because peers take a refused connection to mean that the process has exited. <see cref="DisposeAsync"/> closes
/// all links, and no callback follows. Failure policy: a peer or network failure only ends a link. Thread-safe.
/// </summary>
public sealed class GrpcPeerTransport : IPeerTransport
{
    /// <summary>One accepted link per peer, and briefly two during a reconnect.</summary>
    private const int LinksMax = 1024;

    private readonly PeerTransportSettings _settings;
    private readonly ILoggerFactory _loggers;
    private readonly ILogger _log;
    private readonly PeerFrameMarshaller _marshaller;
    private readonly PeerService _service;
    private readonly PeerPort _port;
    private readonly CancellationTokenSource _stop = new();

    // Guarded by the lock: nothing starts once the transport stops.
    private readonly Lock _lock = new();
    private readonly List<Task> _running = [];
    private PeerList _peers;
    private PeerDialer? _dialer;
    private PeerDiscovery? _discovery;
    private bool _isStopped;
    private volatile PeerConnections? _connections;

    /// <summary>Prepares a transport; nothing listens yet.</summary>
    public GrpcPeerTransport(PeerTransportSettings settings, ILoggerFactory loggers)
    {
        _settings = settings;
        _loggers = loggers;
        _log = loggers.CreateLogger("LogBroker.Peers");
        _peers = new PeerList("", [.. settings.Nodes.Where(n => n.Node != settings.Self)]);
        _marshaller = new PeerFrameMarshaller { EntriesUnreadable = LogUnreadable, Received = settings.Received };
        _service = new PeerService(settings, _marshaller, _log);
        _port = new PeerPort(settings, ServerAt, _log);
    }

    /// <summary>The bound addresses of the peer listener; empty while it is not listening.</summary>
    public IReadOnlyList<IPEndPoint> BoundEndPoints => _port.BoundEndPoints;

    /// <summary>Binds the port, if one is configured. Peers that connect before <see cref="Start"/> get UNAVAILABLE and retry.</summary>
    /// <exception cref="IOException">The address cannot be bound.</exception>
    public Task ListenAsync(CancellationToken cancellationToken = default) => _port.ListenAsync(cancellationToken);

    public void Start(PeerIdentity self, ClusterId? cluster, IPeerReceiver receiver)
    {
        lock (_lock)
        {
            Invariant.Require(_connections is null && self.Node == _settings.Self);
            var connections = new PeerConnections(_settings, self, cluster, receiver, _log, _stop.Token);
            _connections = connections;
            _dialer = new PeerDialer(_settings, connections.Handshake, PeerMethods.Link(_marshaller));
            _discovery = new PeerDiscovery(_dialer, _settings, _log);
            if (BoundEndPoints.Count > 0)
            {
                string peers = string.Join(", ", _peers.Others.Select(n => $"node {n.Node} at {n.PeerAddress}").DefaultIfEmpty("no peers"));
                PeerLog.Started(_log, string.Join(", ", BoundEndPoints), peers);
            }

            Run(() => _port.RunAsync(_stop.Token));
            PeerNode[] others = connections.UpdatePeers(_peers);
            _service.Open(connections); // before it dials, because a peer that is dialed dials back at once
            Dial(connections, others);
        }
    }

    public void SetPeers(PeerList peers)
    {
        lock (_lock)
        {
            _peers = peers;
            _port.SetAddress(peers.OwnAddress);
            if (_connections is { } connections && !_isStopped)
            {
                Dial(connections, connections.UpdatePeers(_peers));
            }
        }
    }

    public void Probe(string address)
    {
        lock (_lock)
        {
            if (_discovery is { } discovery && discovery.TryBegin(address))
            {
                Run(() => discovery.RunAsync(address, _stop.Token));
            }
        }
    }

    public void Joined(ClusterId cluster) => _connections?.Joined(cluster);

    public void Require(ClusterFeature feature) => _connections?.RequireFeature(feature);

    public bool IsOutdated(NodeId node) => _connections?.NodeOf(node)?.IsOutdated == true;

    public void Send(NodeId to, PeerMessage message)
    {
        var frame = PeerFrame.Of(message);
        PeerNode? node = _connections?.NodeOf(to);
        if (node is not null && node.TryPostOnFasterLink(frame))
        {
            return;
        }

        if (node?.LinkOf(frame.IsResponse ? LinkSide.Accepted : LinkSide.Dialed) is { } link)
        {
            link.Post(frame);
        }
        else
        {
            frame.Release();
        }
    }

    public long QueuedBytes(NodeId to) => _connections?.NodeOf(to)?.LinkOf(LinkSide.Accepted)?.EntryBytes ?? 0;

    public async ValueTask DisposeAsync()
    {
        Task[] running;
        lock (_lock)
        {
            _isStopped = true;
            running = [.. _running];
        }

        await _stop.CancelAsync();
        foreach (var node in _connections?.Nodes ?? [])
        {
            node.Stop(PeerRefusals.NotReady("the node is stopping"));
        }

        await Task.WhenAll(running);
        // All links are closed, so their calls end on their own.
        await _port.StopAsync();
    }

    private void Dial(PeerConnections connections, PeerNode[] added)
    {
        foreach (var node in added)
        {
            var client = new PeerClient(node, connections, _dialer!, _settings, _log);
            Run(async () =>
            {
                using var stop = CancellationTokenSource.CreateLinkedTokenSource(_stop.Token, node.Stopped);
                await _port.Listening.WaitAsync(stop.Token).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
                await client.RunAsync(stop.Token);
            });
        }
    }

    private void Run(Func<Task> work)
    {
        _running.RemoveAll(task => task.IsCompletedSuccessfully);
        if (!_isStopped)
        {
            _running.Add(Task.Run(work));
        }
    }

    private GrpcServer ServerAt(IReadOnlyList<IPEndPoint> endPoints)
    {
        var services = new GrpcServices();
        _service.AddTo(services);
        return new GrpcServer(ServerOptions(_settings, endPoints), services, _loggers);
    }

    private GrpcServerOptions ServerOptions(PeerTransportSettings settings, IReadOnlyList<IPEndPoint> endPoints) => new()
    {
        EndPoints = endPoints,
        ConfigureListener = settings.Tls is not { } tls
            ? null
            : new TlsPort(ListenerKind.Peer, tls.Certificates, settings.HandshakeTimeout, _log)
            {
                RequestsCertificate = true,
                AllowsPlaintext = tls.Mode != PeerTlsMode.Require,
            }.AddTo,
        ReceiveBytesMax = settings.RequestBytesMax,
        SendBytesMax = settings.ResponseBytesMax,
        CallsMax = LinksMax,
        ConnectionsMax = LinksMax,
        Descriptors = DescriptorBudget.ForPeersAndProbes,
        StreamsPerConnectionMax = 4,
        HasInlineTransport = true,
        HandshakeTimeout = settings.HandshakeTimeout,
        ConnectionIdleTimeout = TimeSpan.FromMinutes(1),
        KeepAlivePingDelay = settings.PingDelay,
        KeepAlivePingTimeout = settings.PingTimeout,
        MessageWriteTimeout = TimeSpan.FromSeconds(30),
    };

    private void LogUnreadable(PartitionMessage message, Exception cause) =>
        _connections?.LogUnreadable(message.Partition, cause);
}
