using System.Buffers.Binary;
using System.Security.Cryptography;
using LogBroker.Protocol;
using LogBroker.Replication;
using LogBroker.Server.Security;
using Wire = LogBroker.Protocol.Peer.V1;

namespace LogBroker.Server.Peers;

/// <summary>The handshake data that a node sends about itself. Immutable.</summary>
/// <param name="FormatVersion">The version of the peer protocol it speaks.</param>
/// <param name="Cluster">The cluster it belongs to, or null.</param>
/// <param name="Identity">Its node, directory and boot ids.</param>
/// <param name="Nonce">Random bytes of this handshake.</param>
internal sealed record PeerInfo(int FormatVersion, ClusterId? Cluster, PeerIdentity Identity, ReadOnlyMemory<byte> Nonce)
{
    /// <summary>The version that this program speaks.</summary>
    public const int CurrentFormatVersion = 1;

    public const int NonceBytes = 32;

    private const int IdentityBytes = 4 + 1 + 16 + 4 + 16 + 16;

    /// <summary>The features that the node supports. The proof of the secret does not cover them.</summary>
    public IReadOnlyCollection<string> Features { get; init; } = [];

    /// <summary>True for a joining node that dials no particular node: it only wants to learn about the cluster, not keep a link.</summary>
    public bool IsDiscovery { get; init; }

    /// <summary>This node's handshake data, with a new nonce.</summary>
    public static PeerInfo Of(PeerIdentity self, ClusterId? cluster) =>
        new(CurrentFormatVersion, cluster, self, RandomNumberGenerator.GetBytes(NonceBytes));

    /// <summary>Reads the dialer's handshake data.</summary>
    /// <exception cref="Rpc.RpcException">A <see cref="PeerViolation"/>.</exception>
    public static PeerInfo Of(Wire.Hello hello) => new(
        hello.FormatVersion, PeerTranslation.OptionalCluster(hello.ClusterId),
        IdentityOf(hello.NodeId, hello.DirectoryId, hello.BootId), CheckNonce(hello.Nonce.Memory))
    {
        Features = hello.Reads,
        IsDiscovery = hello.DialedNodeId == 0,
    };

    /// <summary>Reads the accepting side's handshake data.</summary>
    /// <inheritdoc cref="Of(Wire.Hello)"/>
    public static PeerInfo Of(Wire.Challenge challenge) => new(
        challenge.FormatVersion, PeerTranslation.OptionalCluster(challenge.ClusterId),
        IdentityOf(challenge.NodeId, challenge.DirectoryId, challenge.BootId), CheckNonce(challenge.Nonce.Memory))
    {
        Features = challenge.Reads,
    };

    /// <summary>
    /// Computes the proof that a node knows the secret. The role label prevents reflection, the two nonces prevent replay, and the two
    /// identities bind the proof to this handshake's data. All parts have fixed lengths.
    /// </summary>
    /// <param name="secret">The secret of the cluster.</param>
    /// <param name="role">One of <see cref="DialerRole"/> and <see cref="DialedRole"/>.</param>
    /// <param name="dialer">The dialer's handshake data.</param>
    /// <param name="dialed">The accepting side's handshake data.</param>
    /// <param name="expected">The node that the dialer expects.</param>
    public static byte[] ComputeProof(PeerSecret secret, ReadOnlySpan<byte> role, PeerInfo dialer, PeerInfo dialed, NodeId expected)
    {
        Invariant.Require(role.Length == DialerRole.Length);
        Span<byte> text = stackalloc byte[role.Length + (2 * NonceBytes) + (2 * IdentityBytes) + 4];
        role.CopyTo(text);
        var rest = text[role.Length..];
        dialer.Nonce.Span.CopyTo(rest);
        dialed.Nonce.Span.CopyTo(rest[NonceBytes..]);
        rest = rest[(2 * NonceBytes)..];
        dialer.WriteTo(rest);
        dialed.WriteTo(rest[IdentityBytes..]);
        BinaryPrimitives.WriteInt32BigEndian(rest[(2 * IdentityBytes)..], expected.Value);
        return secret.Mac(text);
    }

    /// <summary>The dialer's role label in a proof.</summary>
    public static ReadOnlySpan<byte> DialerRole => "logbroker peer: dialer"u8;

    /// <summary>The acceptor's role label in a proof.</summary>
    public static ReadOnlySpan<byte> DialedRole => "logbroker peer: dialed"u8;

    private static PeerIdentity IdentityOf(int node, Google.Protobuf.ByteString directory, Google.Protobuf.ByteString boot)
    {
        if (node < 1)
        {
            throw PeerViolation.Create($"node id {node}");
        }

        return new PeerIdentity(
            new NodeId(node),
            new DirectoryId(PeerTranslation.Id(directory, "directory_id")),
            new BootId(PeerTranslation.Id(boot, "boot_id")));
    }

    private static ReadOnlyMemory<byte> CheckNonce(ReadOnlyMemory<byte> nonce) =>
        nonce.Length == NonceBytes ? nonce : throw PeerViolation.Create($"a nonce of {nonce.Length} bytes");

    private void WriteTo(Span<byte> text)
    {
        BinaryPrimitives.WriteInt32BigEndian(text, FormatVersion);
        text[4] = Cluster is null ? (byte)0 : (byte)1;
        (Cluster?.Value ?? Guid.Empty).TryWriteBytes(text[5..], bigEndian: true, out _);
        BinaryPrimitives.WriteInt32BigEndian(text[21..], Identity.Node.Value);
        Identity.Directory.Value.TryWriteBytes(text[25..], bigEndian: true, out _);
        Identity.Boot.Value.TryWriteBytes(text[41..], bigEndian: true, out _);
    }
}
