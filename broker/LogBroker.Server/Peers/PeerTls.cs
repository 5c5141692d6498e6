using System.Net.Security;
using System.Security.Authentication;
using System.Security.Cryptography.X509Certificates;
using LogBroker.Protocol;

namespace LogBroker.Server;

/// <summary>The steps by which a running cluster changes over to mutual TLS.</summary>
internal enum PeerTlsMode
{
    /// <summary>Dials in plaintext, and accepts both.</summary>
    Accept,

    /// <summary>Dials with TLS, and accepts both.</summary>
    Prefer,

    /// <summary>TLS only.</summary>
    Require,
}

/// <summary>Mutual TLS between nodes: each end proves by its certificate which node it is. Thread-safe.</summary>
internal sealed record PeerTls(TlsCertificates Certificates, PeerTlsMode Mode)
{
    /// <summary>Returns true once all members can prove the secret over TLS. No peer can then claim to be too old for that.</summary>
    public Func<bool> AllProveSecret { get; init; } = () => false;

    /// <summary>Why the other end of a connection is not this node, or null. Without an address any host will do.</summary>
    public static string? ProblemOf(TlsPeer peer, NodeId node, string? address) =>
        peer.Certificate is not { } certificate ? peer.Problem ?? $"node {node} has shown no certificate"
        : NodeCertificate.ProblemOf(certificate, node, address is null ? null : HostPort.HostOf(address)) is { } problem
            ? $"the certificate {ShownValue.Of(certificate.Subject)} {problem}"
        : null;

    /// <summary>How a node is dialed, or with none any node at the address; with the certificates of this moment.</summary>
    public SslClientAuthenticationOptions OptionsFor(NodeId node, string address)
    {
        TlsMaterial material = Certificates.Current;
        return new SslClientAuthenticationOptions
        {
            EnabledSslProtocols = TlsPort.Protocols,
            ClientCertificateContext = material.Identity,
            CertificateChainPolicy = CertificateChecks.PolicyOf(material.Authorities),
            AllowTlsResume = false,
            RemoteCertificateValidationCallback = (_, certificate, chain, errors) =>
            {
                // The name that counts is the node's.
                var peer = new TlsPeer();
                errors &= ~SslPolicyErrors.RemoteCertificateNameMismatch;
                peer.Shows(certificate as X509Certificate2, chain, errors, Certificates.Revocations);
                NodeId meant = node == NodeId.None && peer.Certificate is { } shown ? CertificateChecks.NodeOf(shown) ?? node : node;
                return ProblemOf(peer, meant, address) is { } problem ? throw new AuthenticationException(problem) : true;
            },
        };
    }
}
