using System.Net.Security;
using System.Security.Authentication;
using System.Security.Cryptography.X509Certificates;
using LogBroker.Protocol;
using LogBroker.Server.Configuration;
using LogBroker.Server.Security;

namespace LogBroker.Server.Peers;

/// <summary>Mutual TLS between nodes: each node is identified by its certificate. Thread-safe.</summary>
public sealed record PeerTls(TlsCertificates Certificates, PeerTlsMode Mode)
{
    /// <summary>Returns why the certificate does not identify the node, or null. Without an address, any host is accepted.</summary>
    internal static string? ProblemOf(TlsPeer peer, NodeId node, string? address)
    {
        if (peer.Certificate is not { } certificate)
        {
            return peer.Problem ?? $"node {node} presented no certificate";
        }

        if (NodeCertificate.ProblemOf(certificate, node, address is null ? null : HostPort.HostOf(address)) is { } problem)
        {
            return $"the certificate {ShownValue.Of(certificate.Subject)} {problem}";
        }

        return null;
    }

    /// <summary>TLS options, with the current certificates, for dialing a node, or any node at the address if none is given.</summary>
    internal SslClientAuthenticationOptions OptionsFor(NodeId node, string address)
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
                // The node id is checked below instead of the standard host name check.
                var peer = new TlsPeer();
                errors &= ~SslPolicyErrors.RemoteCertificateNameMismatch;
                peer.OnHandshake(certificate as X509Certificate2, chain, errors, Certificates.Revocations);
                NodeId expected = node == NodeId.None && peer.Certificate is { } cert ? CertificateChecks.NodeOf(cert) ?? node : node;
                return ProblemOf(peer, expected, address) is { } problem ? throw new AuthenticationException(problem) : true;
            },
        };
    }
}
