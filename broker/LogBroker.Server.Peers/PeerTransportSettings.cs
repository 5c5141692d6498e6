using System.Net;
using LogBroker.Protocol;
using LogBroker.Replication;
using LogBroker.Server.Security;
using LogBroker.Storage;

namespace LogBroker.Server.Peers;

/// <summary>The settings and limits of a <see cref="GrpcPeerTransport"/>. Immutable.</summary>
public sealed record PeerTransportSettings
{
    /// <summary>This node.</summary>
    public required NodeId Self { get; init; }

    /// <summary>The configured nodes: the peers until <see cref="IPeerTransport.SetPeers"/> names others.</summary>
    public required IReadOnlyList<ClusterNode> Nodes { get; init; }

    /// <summary>Where the peer listener binds; port 0 picks a free one. Empty: this node's address in the member list.</summary>
    public required IReadOnlyList<IPEndPoint> EndPoints { get; init; }

    /// <summary>The shared secret that authenticates peers. If null, links need TLS or loopback addresses.</summary>
    public PeerSecret? Secret { get; init; }

    /// <summary>Mutual TLS, or null.</summary>
    public PeerTls? Tls { get; init; }

    /// <summary>True when the links that this node dials have TLS.</summary>
    public bool DialsWithTls => Tls is { Mode: not PeerTlsMode.Accept };

    /// <summary>True when links are unauthenticated, so only loopback peers are allowed.</summary>
    public bool IsLoopbackOnly { get; init; }

    /// <summary>The features that this node supports.</summary>
    public IReadOnlyList<ClusterFeature> Features { get; init; } = ClusterFeature.All;

    /// <summary>
    /// The senders' limit on bytes of log entries queued for one peer. The transport uses it to tell them when to resume.
    /// </summary>
    public long EntryBytesMax { get; init; } = 16L * 1024 * 1024;

    /// <summary>The limit on received log entries, which all links share.</summary>
    internal ReceiveBudget Received { get; init; } = new(ReceiveBudget.BytesMaxDefault);

    /// <summary>The maximum number of queued messages on one link; one more closes it.</summary>
    public int MessagesMax { get; init; } = 100_000;

    /// <summary>The largest frame from a peer that is not yet authenticated, in bytes.</summary>
    public int HandshakeFrameBytesMax { get; init; } = 4 * 1024;

    /// <summary>The largest frame on a dialed stream, in bytes: a recovery report with the maximum number of partitions.</summary>
    public int RequestBytesMax { get; init; } = 16 * 1024 * 1024;

    /// <summary>The largest response, in bytes: a batch of maximum size and its envelope.</summary>
    public int ResponseBytesMax { get; init; } = Limits.RequestBytesMax;

    /// <summary>HTTP/2's window for responses. Its reader sends an update after each eighth, so a small one costs many wake-ups.</summary>
    public int ResponseWindowBytes { get; init; } = (int)Math.Max(1 << 20, MemoryBudget.Scale(4 << 20));

    public TimeSpan ConnectTimeout { get; init; } = TimeSpan.FromSeconds(1);

    public TimeSpan HandshakeTimeout { get; init; } = TimeSpan.FromSeconds(5);

    /// <summary>Wait before the second attempt to dial; it doubles from attempt to attempt.</summary>
    public TimeSpan BackoffMin { get; init; } = TimeSpan.FromMilliseconds(50);

    /// <summary>The longest wait between two attempts.</summary>
    public TimeSpan BackoffMax { get; init; } = TimeSpan.FromSeconds(1);

    /// <summary>
    /// Replaces <see cref="BackoffMax"/> once nodes may have been added to the cluster. An initial node that lost its data directory does
    /// not know the added nodes, so one of them must dial it before it bootstraps a second cluster
    /// (<see cref="ClusterSettings.BootstrapWaitTicks"/>).
    /// </summary>
    public TimeSpan BackoffMaxWithAddedNodes { get; init; } = TimeSpan.FromMilliseconds(250);

    /// <summary>A link that lasted this long is redialed without backoff when it is lost.</summary>
    public TimeSpan StableAfter { get; init; } = TimeSpan.FromSeconds(1);

    /// <summary>How long reporting a lost link is delayed to probe whether the process has exited.</summary>
    public TimeSpan ProbeTimeout { get; init; } = TimeSpan.FromMilliseconds(250);

    /// <summary>
    /// A connection that is idle this long is pinged. Heartbeats decide reachability; the ping only closes half-open connections, which TCP
    /// would keep for minutes.
    /// </summary>
    public TimeSpan PingDelay { get; init; } = TimeSpan.FromSeconds(2);

    /// <summary>A ping that is not answered within this time closes the connection.</summary>
    public TimeSpan PingTimeout { get; init; } = TimeSpan.FromSeconds(3);

    /// <summary>The minimum interval between two log lines about a peer's misbehaviour.</summary>
    public TimeSpan LogPeriod { get; init; } = TimeSpan.FromSeconds(10);

    /// <summary>The clock for timeouts and backoff.</summary>
    public TimeProvider Time { get; init; } = TimeProvider.System;
}
