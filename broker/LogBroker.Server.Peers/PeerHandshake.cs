using System.Security.Cryptography;
using Google.Protobuf;
using LogBroker.Protocol;
using LogBroker.Replication;
using LogBroker.Rpc;
using LogBroker.Server.Security;
using Wire = LogBroker.Protocol.Peer.V1;

namespace LogBroker.Server.Peers;

/// <summary>
/// Runs the handshake that opens a peer stream. Its frames are Hello, Challenge, Proof, one HandshakeData (a node's address and member
/// list) in each direction, and Accepted. Both nodes identify themselves and prove that they know the shared secret, if there is one; no
/// peer data reaches the <see cref="IPeerReceiver"/> before that. It then decides from the peer's HandshakeData whether the peer is a
/// member. The frame size limit is small until the peer is authenticated. The <c>Reads</c> field lists the features that a node supports;
/// a peer that lacks one of <see cref="ClusterFeature.Baseline"/> is refused before the proof. Any failure ends the stream with a
/// <see cref="PeerRefusals"/> status. Stateless; thread-safe.
/// </summary>
internal sealed class PeerHandshake(
    PeerTransportSettings settings,
    PeerIdentity self,
    Func<ClusterId?> cluster,
    Func<IReadOnlyCollection<PeerNode>> peers,
    IPeerReceiver receiver)
{
    /// <summary>The acceptor: reads Hello, sends Challenge, reads Proof, exchanges HandshakeData. The caller sends Accepted.</summary>
    /// <returns>The dialer, authenticated by its certificate if the connection has TLS.</returns>
    public async ValueTask<PeerInfo> AcceptAsync(
        IAsyncStreamReader<PeerFrame> requests,
        IAsyncStreamWriter<PeerFrame> responses,
        TlsPeer? tls,
        Action raiseFrameLimit,
        CancellationToken cancellationToken)
    {
        var hello = await NextAsync<Wire.Hello>(requests, cancellationToken);
        var claimed = new NodeId(hello.NodeId);
        string? address = NodeOf(claimed) is { Address.Length: > 0 } known ? known.Address : null;
        if (tls is not null && PeerTls.ProblemOf(tls, claimed, address) is { } problem)
        {
            throw PeerRefusals.Unauthenticated(problem);
        }

        var secret = settings.Secret?.Newest();
        var local = PeerInfo.Of(self, cluster());
        var remote = ValidateHello(hello, local);
        var expected = new NodeId(hello.DialedNodeId);
        var challenge = new Wire.Challenge
        {
            FormatVersion = local.FormatVersion,
            ClusterId = OptionalId(local.Cluster),
            NodeId = self.Node.Value,
            DirectoryId = PeerTranslation.ToWire(self.Directory.Value),
            BootId = PeerTranslation.ToWire(self.Boot.Value),
            Nonce = UnsafeByteOperations.UnsafeWrap(local.Nonce),
            Mac = MacOf(secret, PeerInfo.DialedRole, remote, local, expected),
            Reads = { settings.Features.Select(feature => feature.Name) },
        };
        await responses.WriteAsync(new PeerFrame(PeerFrameKind.Challenge, null, challenge), WriteHint.Flush, cancellationToken);
        var proof = await NextAsync<Wire.Proof>(requests, cancellationToken);
        VerifyMac(proof.Mac, MacOf(secret, PeerInfo.DialerRole, remote, local, expected), remote.Identity.Node, tls is not null);

        // A certificate that names only a host cannot authenticate a node whose address is unknown here.
        bool isIdVerified =
            address is not null || tls?.Certificate is not { } certificate || CertificateChecks.NodeOf(certificate) is not null;
        CheckDiscoveryId(remote);
        raiseFrameLimit();
        var own = isIdVerified ? receiver.Handshake : new HandshakeData("", receiver.Handshake.Members?.ForNonMember(claimed));
        await WriteAsync(responses, own, cancellationToken);
        var data = MemberListTranslation.ToHandshakeData(await NextAsync<Wire.HandshakeData>(requests, cancellationToken), remote.Cluster);
        if (receiver.OnHandshake(remote.Identity, isIdVerified ? data : HandshakeData.Blank) is { } refusal)
        {
            throw PeerRefusals.NotAMember(refusal);
        }

        return isIdVerified ? remote : throw PeerRefusals.Unauthenticated(
            $"node {self.Node} does not know the address of node {claimed} yet, and its certificate names only a host");
    }

    /// <summary>The dialer: sends Hello, reads Challenge, sends Proof, exchanges HandshakeData, reads Accepted.</summary>
    /// <returns>The authenticated peer. If no particular node is expected, this is a discovery handshake, which opens no link.</returns>
    public async ValueTask<PeerInfo> DialAsync(
        NodeId expected,
        IAsyncStreamWriter<PeerFrame> requests,
        IAsyncStreamReader<PeerFrame> responses,
        Action raiseFrameLimit,
        CancellationToken cancellationToken)
    {
        var local = PeerInfo.Of(self, cluster());
        var hello = new Wire.Hello
        {
            FormatVersion = local.FormatVersion,
            ClusterId = OptionalId(local.Cluster),
            NodeId = self.Node.Value,
            DirectoryId = PeerTranslation.ToWire(self.Directory.Value),
            BootId = PeerTranslation.ToWire(self.Boot.Value),
            Nonce = UnsafeByteOperations.UnsafeWrap(local.Nonce),
            DialedNodeId = expected.Value,
            Reads = { settings.Features.Select(feature => feature.Name) },
        };
        await requests.WriteAsync(new PeerFrame(PeerFrameKind.Hello, null, hello), WriteHint.Flush, cancellationToken);
        var challenge = await NextAsync<Wire.Challenge>(responses, cancellationToken);
        if (challenge.FormatVersion != local.FormatVersion)
        {
            throw PeerRefusals.Version(self.Node, challenge.FormatVersion);
        }

        var remote = PeerInfo.Of(challenge);
        if (expected != NodeId.None && remote.Identity.Node != expected)
        {
            throw PeerRefusals.WrongNode(expected, remote.Identity.Node);
        }

        CheckCluster(remote, local);
        CheckBaseline(remote);
        var secret = settings.Secret?.Newest();
        VerifyMac(challenge.Mac, MacOf(secret, PeerInfo.DialedRole, local, remote, expected), remote.Identity.Node, settings.DialsWithTls);
        raiseFrameLimit();
        var proof = new Wire.Proof { Mac = MacOf(secret, PeerInfo.DialerRole, local, remote, expected) };
        await requests.WriteAsync(new PeerFrame(PeerFrameKind.Proof, null, proof), WriteHint.Flush, cancellationToken);
        var data = MemberListTranslation.ToHandshakeData(await NextAsync<Wire.HandshakeData>(responses, cancellationToken), remote.Cluster);
        string? refusal = receiver.OnHandshake(remote.Identity, data);

        // Sent even to a rejected peer: that is how a node learns that it was removed.
        await WriteAsync(requests, receiver.Handshake, cancellationToken);
        await NextAsync<Wire.Accepted>(responses, cancellationToken);
        return refusal is null ? remote : throw PeerRefusals.NotAMember(refusal);
    }

    /// <summary>The error for a node that is not a peer.</summary>
    public RpcException UnknownNodeError(NodeId node) =>
        PeerRefusals.Unknown(node, self.Node, peers().Select(n => n.Node).Append(self.Node));

    private static ValueTask WriteAsync(IAsyncStreamWriter<PeerFrame> frames, HandshakeData data, CancellationToken cancellationToken) =>
        frames.WriteAsync(
            new PeerFrame(PeerFrameKind.HandshakeData, null, MemberListTranslation.ToWire(data)), WriteHint.Flush, cancellationToken);

    private static async ValueTask<T> NextAsync<T>(IAsyncStreamReader<PeerFrame> frames, CancellationToken cancellationToken)
        where T : class, IMessage
    {
        if (!await frames.MoveNext(cancellationToken))
        {
            throw PeerRefusals.Unauthenticated($"the stream ended, expected a {typeof(T).Name} frame");
        }

        var frame = frames.Current;
        if (frame.Body is T expected)
        {
            return expected;
        }

        frame.Release();
        throw PeerRefusals.Unauthenticated(
            $"got a {frame.Kind} frame, expected {typeof(T).Name}: nothing is accepted before a proof");
    }

    private static ByteString OptionalId(ClusterId? id) => id is { } some ? PeerTranslation.ToWire(some.Value) : ByteString.Empty;

    private PeerInfo ValidateHello(Wire.Hello hello, PeerInfo local)
    {
        if (hello.FormatVersion != local.FormatVersion)
        {
            throw PeerRefusals.Version(self.Node, hello.FormatVersion);
        }

        var remote = PeerInfo.Of(hello);
        if (hello.DialedNodeId != self.Node.Value && !remote.IsDiscovery)
        {
            throw PeerRefusals.WrongNode(new NodeId(hello.DialedNodeId), self.Node);
        }

        CheckCluster(remote, local);
        CheckBaseline(remote);
        if (remote.Identity.Node == self.Node)
        {
            throw PeerRefusals.Duplicate(self.Node, self.Directory, remote.Identity.Directory);
        }

        return remote; // even an unknown node, whose HandshakeData may have a newer member list that includes it
    }

    /// <summary>Rejects a joining node, whose data directory is empty, if a running node already has its id.</summary>
    private void CheckDiscoveryId(PeerInfo remote)
    {
        if (remote.IsDiscovery && NodeOf(remote.Identity.Node)?.FindConflictingDirectory(remote.Identity.Directory) is { } other)
        {
            throw PeerRefusals.Duplicate(remote.Identity.Node, other, remote.Identity.Directory);
        }
    }

    private PeerNode? NodeOf(NodeId node) => peers().FirstOrDefault(n => n.Node == node);

    private static void CheckBaseline(PeerInfo remote)
    {
        if (!ClusterFeature.Baseline.All(feature => remote.Features.Contains(feature.Name)))
        {
            throw PeerRefusals.Outdated(remote.Identity.Node);
        }
    }

    private void CheckCluster(PeerInfo remote, PeerInfo local)
    {
        if (remote.Cluster is { } theirs && local.Cluster is { } ours && theirs != ours)
        {
            throw PeerRefusals.Cluster(remote.Identity.Node, theirs, self.Node, ours);
        }
    }

    private static ByteString MacOf(
        PeerSecret? secret, ReadOnlySpan<byte> role, PeerInfo dialer, PeerInfo dialed, NodeId expected) => secret is not null
        ? UnsafeByteOperations.UnsafeWrap(PeerInfo.ComputeProof(secret, role, dialer, dialed, expected))
        : ByteString.Empty;

    private void VerifyMac(ByteString given, ByteString expectedMac, NodeId node, bool hasTls)
    {
        // With TLS, the certificate suffices if this node has no secret, or if the peer sends no proof and this node does not require TLS
        // yet. That lets a running cluster add or remove a secret.
        if (hasTls && (expectedMac.IsEmpty || (given.IsEmpty && settings.Tls is { Mode: not PeerTlsMode.Require })))
        {
            return;
        }

        if (expectedMac.IsEmpty && !given.IsEmpty)
        {
            throw PeerRefusals.Unauthenticated(
                $"node {node} uses a peer secret, but node {self.Node} has none: start node {self.Node} with --peer-secret-file");
        }

        if (!expectedMac.IsEmpty && given.IsEmpty)
        {
            throw PeerRefusals.Unauthenticated(
                $"node {node} uses no peer secret, but node {self.Node} requires one: start node {node} with --peer-secret-file");
        }

        if (!CryptographicOperations.FixedTimeEquals(given.Span, expectedMac.Span))
        {
            throw PeerRefusals.Unauthenticated($"node {node} has another peer secret than node {self.Node}");
        }
    }
}
