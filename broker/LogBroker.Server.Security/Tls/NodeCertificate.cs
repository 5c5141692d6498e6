using System.Security.Cryptography.X509Certificates;
using LogBroker.Protocol;

namespace LogBroker.Server.Security;

/// <summary>Checks which node a certificate identifies. Does not check whether its CA is trusted. Pure.</summary>
public static class NodeCertificate
{
    private const string ServerAuth = "1.3.6.1.5.5.7.3.1";
    private const string ClientAuth = "1.3.6.1.5.5.7.3.2";

    /// <summary>
    /// Returns why a certificate does not identify a node, or null. The certificate must name the node in a URI. One without such a URI, as
    /// third-party CAs issue them, must instead name the node's host, if the host is known.
    /// </summary>
    public static string? ProblemOf(X509Certificate2 certificate, NodeId node, string? host)
    {
        bool lacksUsage = certificate.Extensions.OfType<X509EnhancedKeyUsageExtension>()
            .Any(usage => usage.EnhancedKeyUsages[ServerAuth] is null || usage.EnhancedKeyUsages[ClientAuth] is null);
        if (lacksUsage)
        {
            return "is not that of a node, which needs the extended key usages serverAuth and clientAuth; "
                + "--peer-tls-dir gives peers their own certificates";
        }

        if (CertificateChecks.NodeOf(certificate) is { } named)
        {
            return named == node ? null : $"is that of node {named}, not of node {node}";
        }

        return host is null ? null : HostProblemOf(certificate, host, allowsWildcards: false);
    }

    /// <summary>Why a certificate is not for a host, or null.</summary>
    internal static string? HostProblemOf(X509Certificate2 certificate, string host, bool allowsWildcards)
    {
        if (host.Length > 0 && certificate.MatchesHostname(host, allowsWildcards, allowCommonName: false))
        {
            return null;
        }

        if (host.Length > 0 && certificate.MatchesHostname(host, allowWildcards: true, allowCommonName: false))
        {
            return $"matches the host {host} only by a wildcard, which identifies no node: add the host or the URI "
                + $"{CertificateChecks.NodeUriPrefix}ID to it, or give peers their own certificates with --peer-tls-dir";
        }

        string hosts = string.Join(", ", CertificateChecks.HostsOf(certificate).DefaultIfEmpty("no host"));
        return $"is not for the host {host}; it names {hosts}";
    }
}
