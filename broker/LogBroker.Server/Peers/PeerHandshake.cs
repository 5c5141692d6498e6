using System.Security.Cryptography;
using Google.Protobuf;
using LogBroker.Protocol;
using LogBroker.Replication;
using LogBroker.Rpc;
using Wire = LogBroker.Protocol.Peer.V1;

namespace LogBroker.Server;

/// <summary>
/// The first frames of a stream: Hello, Challenge, Proof, a Card of each end, Accepted. Both ends say who they are and, when there is a
/// secret, prove that they know it; nothing of the other end goes further before. Then each shows what it knows of the cluster, and the
/// receiver says whether the other belongs to it. Whatever is wrong ends the stream with a status of <see cref="PeerRefusals"/>.
/// No state of its own; thread-safe.
/// </summary>
internal sealed class PeerHandshake(
    PeerTransportSettings settings,
    PeerIdentity self,
    Func<ClusterId?> cluster,
    Func<IReadOnlyCollection<PeerNode>> peers,
    IPeerReceiver receiver)
{
    /// <summary>The end that was dialed: takes Hello, gives Challenge, takes Proof, trades cards. The caller says Accepted.</summary>
    /// <returns>The dialer, proven by its certificate where the connection has TLS.</returns>
    public async ValueTask<PeerFacts> AcceptAsync(
        IAsyncStreamReader<PeerFrame> requests,
        IAsyncStreamWriter<PeerFrame> responses,
        TlsPeer? tls,
        Action allowCards,
        CancellationToken cancellationToken)
    {
        var hello = await NextAsync<Wire.Hello>(requests, cancellationToken);
        var claimed = new NodeId(hello.NodeId);
        string? address = NodeOf(claimed) is { Address.Length: > 0 } known ? known.Address : null;
        if (tls is not null && PeerTls.ProblemOf(tls, claimed, address) is { } problem)
        {
            throw PeerRefusals.Unauthenticated(problem);
        }

        var secret = SecretFor(claimed, hello.Reads, tls is not null);
        var here = PeerFacts.Of(self, cluster());
        var there = Check(hello, here);
        var expected = new NodeId(hello.DialedNodeId);
        var challenge = new Wire.Challenge
        {
            FormatVersion = here.FormatVersion,
            ClusterId = OptionalId(here.Cluster),
            NodeId = self.Node.Value,
            DirectoryId = PeerTranslation.ToWire(self.Directory.Value),
            BootId = PeerTranslation.ToWire(self.Boot.Value),
            Nonce = UnsafeByteOperations.UnsafeWrap(here.Nonce),
            Mac = MacOf(secret, PeerFacts.DialedRole, there, here, expected),
            Reads = { settings.Reads.Select(ClusterFeatureName.Of) },
        };
        await responses.WriteAsync(new PeerFrame(PeerFrameKind.Challenge, null, challenge), WriteHint.Flush, cancellationToken);
        var proof = await NextAsync<Wire.Proof>(requests, cancellationToken);
        Demand(proof.Mac, MacOf(secret, PeerFacts.DialerRole, there, here, expected), there.Identity.Node, tls is not null);

        // A certificate that names only a host proves no node whose address is not known here.
        bool isProven = address is not null || tls?.Certificate is not { } certificate || CertificateChecks.NodeOf(certificate) is not null;
        var card = PeerCard.Blank;
        if (TradesCards(there.Reads))
        {
            CheckVisitor(there);
            allowCards();
            var own = isProven ? receiver.Card : new PeerCard("", receiver.Card.Roster?.ForStranger(claimed));
            await WriteAsync(responses, own, cancellationToken);
            card = MemberListTranslation.ToCard(await NextAsync<Wire.Card>(requests, cancellationToken), there.Cluster);
        }

        if (receiver.OnHandshake(there.Identity, isProven ? card : PeerCard.Blank) is { } refusal)
        {
            throw PeerRefusals.NoMember(refusal);
        }

        return isProven ? there : throw PeerRefusals.Unauthenticated(
            $"node {self.Node} does not know the address of node {claimed} yet, and its certificate names only a host");
    }

    /// <summary>
    /// The end that dials: says Hello, takes Challenge, says Proof, trades cards, takes Accepted. Who expects no node makes a visit.
    /// </summary>
    /// <returns>The proven other end.</returns>
    public async ValueTask<PeerFacts> DialAsync(
        NodeId expected,
        IAsyncStreamWriter<PeerFrame> requests,
        IAsyncStreamReader<PeerFrame> responses,
        Action allowCards,
        CancellationToken cancellationToken)
    {
        var here = PeerFacts.Of(self, cluster());
        var hello = new Wire.Hello
        {
            FormatVersion = here.FormatVersion,
            ClusterId = OptionalId(here.Cluster),
            NodeId = self.Node.Value,
            DirectoryId = PeerTranslation.ToWire(self.Directory.Value),
            BootId = PeerTranslation.ToWire(self.Boot.Value),
            Nonce = UnsafeByteOperations.UnsafeWrap(here.Nonce),
            DialedNodeId = expected.Value,
            Reads = { settings.Reads.Select(ClusterFeatureName.Of) },
        };
        await requests.WriteAsync(new PeerFrame(PeerFrameKind.Hello, null, hello), WriteHint.Flush, cancellationToken);
        var challenge = await NextAsync<Wire.Challenge>(responses, cancellationToken);
        if (challenge.FormatVersion != here.FormatVersion)
        {
            throw PeerRefusals.Version(self.Node, challenge.FormatVersion);
        }

        var there = PeerFacts.Of(challenge);
        if (expected != NodeId.None && there.Identity.Node != expected)
        {
            throw PeerRefusals.OtherNode(expected, there.Identity.Node);
        }

        CheckCluster(there, here);
        var secret = SecretFor(there.Identity.Node, there.Reads, settings.DialsWithTls);
        Demand(challenge.Mac, MacOf(secret, PeerFacts.DialedRole, here, there, expected), there.Identity.Node, settings.DialsWithTls);
        allowCards();
        var proof = new Wire.Proof { Mac = MacOf(secret, PeerFacts.DialerRole, here, there, expected) };
        await requests.WriteAsync(new PeerFrame(PeerFrameKind.Proof, null, proof), WriteHint.Flush, cancellationToken);
        bool tradesCards = TradesCards(there.Reads);
        var card = tradesCards
            ? MemberListTranslation.ToCard(await NextAsync<Wire.Card>(responses, cancellationToken), there.Cluster)
            : PeerCard.Blank;
        string? refusal = receiver.OnHandshake(there.Identity, card);
        if (tradesCards)
        {
            // Also to one that is refused: that is how a removed node learns it.
            await WriteAsync(requests, receiver.Card, cancellationToken);
        }

        await NextAsync<Wire.Accepted>(responses, cancellationToken);
        return refusal is null ? there : throw PeerRefusals.NoMember(refusal);
    }

    /// <summary>The refusal of a node that is no peer.</summary>
    public RpcException Unknown(NodeId node) => PeerRefusals.Unknown(node, self.Node, peers().Select(n => n.Node).Append(self.Node));

    private static ValueTask WriteAsync(IAsyncStreamWriter<PeerFrame> frames, PeerCard card, CancellationToken cancellationToken) =>
        frames.WriteAsync(new PeerFrame(PeerFrameKind.Card, null, MemberListTranslation.ToWire(card)), WriteHint.Flush, cancellationToken);

    private static async ValueTask<T> NextAsync<T>(IAsyncStreamReader<PeerFrame> frames, CancellationToken cancellationToken)
        where T : class, IMessage
    {
        if (!await frames.MoveNext(cancellationToken))
        {
            throw PeerRefusals.Unauthenticated($"the stream ended where a {typeof(T).Name} was due");
        }

        var frame = frames.Current;
        if (frame.Body is T expected)
        {
            return expected;
        }

        frame.Release();
        throw PeerRefusals.Unauthenticated(
            $"a {frame.Kind} frame came where a {typeof(T).Name} was due: nothing is accepted before a proof");
    }

    private static ByteString OptionalId(ClusterId? id) => id is { } some ? PeerTranslation.ToWire(some.Value) : ByteString.Empty;

    private PeerFacts Check(Wire.Hello hello, PeerFacts here)
    {
        if (hello.FormatVersion != here.FormatVersion)
        {
            throw PeerRefusals.Version(self.Node, hello.FormatVersion);
        }

        var there = PeerFacts.Of(hello);
        if (hello.DialedNodeId != self.Node.Value && !(there.IsDiscovery && TradesCards(there.Reads)))
        {
            throw PeerRefusals.OtherNode(new NodeId(hello.DialedNodeId), self.Node);
        }

        CheckCluster(there, here);
        if (there.Identity.Node == self.Node)
        {
            throw PeerRefusals.Duplicate(self.Node, self.Directory, there.Identity.Directory);
        }

        // One that has a card may bring the news that it belongs here.
        return TradesCards(there.Reads) || NodeOf(there.Identity.Node) is not null ? there : throw Unknown(there.Identity.Node);
    }

    /// <summary>An empty directory must not join under the id of a node that lives.</summary>
    private void CheckVisitor(PeerFacts there)
    {
        if (there.IsDiscovery && NodeOf(there.Identity.Node)?.OtherDirectory(there.Identity.Directory) is { } other)
        {
            throw PeerRefusals.Duplicate(there.Identity.Node, other, there.Identity.Directory);
        }
    }

    private PeerNode? NodeOf(NodeId node) => peers().FirstOrDefault(n => n.Node == node);

    private bool TradesCards(IReadOnlyCollection<string> reads) => BothRead(ClusterFeature.Membership, reads);

    private bool BothRead(ClusterFeature feature, IReadOnlyCollection<string> reads) =>
        settings.Reads.Contains(feature) && reads.Contains(ClusterFeatureName.Of(feature));

    /// <summary>The secret of a handshake, or null. Older versions neither send nor accept its proof over TLS.</summary>
    private PeerSecret? SecretFor(NodeId node, IReadOnlyCollection<string> reads, bool hasTls) =>
        !hasTls || BothRead(ClusterFeature.PeerSecretOverTls, reads) ? settings.Secret?.Newest()
        : settings is { Secret: not null, Tls: { Mode: PeerTlsMode.Require } tls } && tls.AllProveSecret()
            ? throw PeerRefusals.Unauthenticated(
            $"node {node} is too old to prove the peer secret over TLS: upgrade it, or start node {self.Node} with --peer-tls prefer")
        : null;

    private void CheckCluster(PeerFacts there, PeerFacts here)
    {
        if (there.Cluster is { } theirs && here.Cluster is { } ours && theirs != ours)
        {
            throw PeerRefusals.Cluster(there.Identity.Node, theirs, self.Node, ours);
        }
    }

    private static ByteString MacOf(
        PeerSecret? secret, ReadOnlySpan<byte> role, PeerFacts dialer, PeerFacts dialed, NodeId expected) => secret is not null
        ? UnsafeByteOperations.UnsafeWrap(PeerFacts.Prove(secret, role, dialer, dialed, expected))
        : ByteString.Empty;

    private void Demand(ByteString given, ByteString due, NodeId node, bool hasTls)
    {
        // The certificate suffices for a node without a secret, and for one that is changing over: so a secret can be added or removed.
        if (hasTls && (due.IsEmpty || (given.IsEmpty && settings.Tls is { Mode: not PeerTlsMode.Require })))
        {
            return;
        }

        if (due.IsEmpty && !given.IsEmpty)
        {
            throw PeerRefusals.Unauthenticated(
                $"node {node} proves a peer secret, and node {self.Node} has none: give it --peer-secret-file");
        }

        if (!due.IsEmpty && given.IsEmpty)
        {
            throw PeerRefusals.Unauthenticated(
                $"node {node} proves no peer secret, and node {self.Node} has one: give it --peer-secret-file");
        }

        if (!CryptographicOperations.FixedTimeEquals(given.Span, due.Span))
        {
            throw PeerRefusals.Unauthenticated($"node {node} has another peer secret than node {self.Node}");
        }
    }
}
