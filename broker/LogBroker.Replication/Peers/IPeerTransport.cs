using LogBroker.Protocol;

namespace LogBroker.Replication;

/// <summary>
/// The transport to other nodes: gRPC streams, or a simulated network. Sending never blocks or fails. Undeliverable messages are
/// dropped, and the only sign of that is <see cref="IPeerReceiver.LinkDown"/>. Thread-safe.
/// </summary>
public interface IPeerTransport : IAsyncDisposable
{
    /// <summary>Begins to dial and to accept; from here on the receiver is called.</summary>
    /// <param name="self">The identity presented to peers.</param>
    /// <param name="cluster">The cluster, or null while the node belongs to none; peers of another cluster are rejected, naming
    /// both.</param>
    /// <param name="receiver">Receives messages and connection events.</param>
    void Start(PeerIdentity self, ClusterId? cluster, IPeerReceiver receiver);

    /// <summary>
    /// Sets the peers: new ones are dialed and accepted, and all others are disconnected. A changed address applies from the next
    /// attempt to dial. Called before <see cref="Start"/> too, and from within <see cref="IPeerReceiver.OnHandshake"/>; one caller at a
    /// time.
    /// </summary>
    void SetPeers(PeerList peers);

    /// <summary>
    /// Performs only a handshake with an address: both nodes get <see cref="IPeerReceiver.OnHandshake"/>. Fails silently.
    /// </summary>
    void Probe(string address);

    /// <summary>Reports that this node has joined or bootstrapped a cluster.</summary>
    void Joined(ClusterId cluster);

    /// <summary>Requires a feature from now on: peers that lack it are rejected, with the reason.</summary>
    void Require(ClusterFeature feature);

    /// <summary>True while the node at a peer's address lacks a feature of <see cref="ClusterFeature.Baseline"/>.</summary>
    bool IsOutdated(NodeId node) => false;

    /// <summary>Queues a message for at-most-once delivery. The transport owns any slice in it, even if it drops the message.</summary>
    void Send(NodeId to, PeerMessage message);

    /// <summary>Bytes of log entries queued for a peer and not yet written.</summary>
    long QueuedBytes(NodeId to);
}

/// <summary>Receives peer messages. Called on the transport's threads: hand off and return, never block or throw.</summary>
public interface IPeerReceiver
{
    /// <summary>The data that this node sends in a handshake.</summary>
    HandshakeData Handshake => HandshakeData.Blank;

    /// <summary>
    /// Called on both nodes in each handshake with an authenticated node that is not from another cluster, even if one rejects the other.
    /// The dialing node is called first, and sends its own data afterwards. They connect if neither rejects the other and each is in
    /// the other's peer list by then.
    /// </summary>
    /// <returns>Why the node is refused, or null.</returns>
    string? OnHandshake(PeerIdentity peer, HandshakeData card) => null;

    /// <summary>Handles a message from an authenticated peer. Buffers in it belong to the receiver.</summary>
    void Received(PeerIdentity from, PeerMessage message);

    /// <summary>A peer connection in one direction was established or re-established. Earlier messages may have been lost.</summary>
    void LinkUp(PeerIdentity peer);

    /// <summary>A peer connection was lost.</summary>
    /// <param name="peer">The node.</param>
    /// <param name="isGone">True if its process is dead (connection reset, then refused). It is unreachable immediately.</param>
    void LinkDown(NodeId peer, bool isGone);

    /// <summary>The send queue to a peer has capacity again (<see cref="IPeerTransport.QueuedBytes"/> fell).</summary>
    void Drained(NodeId to);
}
