using System.Net.Security;
using System.Security.Cryptography.X509Certificates;
using LogBroker.Protocol;

namespace LogBroker.Server.Security;

/// <summary>The paths of the node's certificate, key and CAs, and the names that the certificate must cover. Immutable.</summary>
/// <param name="Certificate">The certificate, followed by intermediate ones.</param>
/// <param name="Key">Its key.</param>
/// <param name="CaFile">The CAs of clients and peers, or "" for none.</param>
public sealed record TlsFiles(string Certificate, string Key, string CaFile)
{
    /// <summary>The node that the certificate must identify, with its peer host if known; null if peers do not use these files.</summary>
    public (NodeId Id, string? Host)? Node { get; init; }

    /// <summary>The hosts advertised to clients.</summary>
    public IReadOnlyList<string> ClientHosts { get; init; } = [];

    /// <summary>True when the CA file was not configured, but found beside the certificate for clients. It may hold a public CA.</summary>
    public bool IsAuthorityImplicit { get; init; }

    /// <summary>
    /// True when peers have separate TLS files. Only then is a root CA in an implicit CA file ignored because the system trusts it. Without
    /// separate files it may be a company's root that all peers depend on.
    /// </summary>
    public bool IsForClientsOnly { get; init; }

    /// <summary>True when a certificate of these CAs authenticates a client. A system root must then be named explicitly.</summary>
    public bool AuthenticatesClients { get; init; }

    /// <summary>The content of the files, for change detection.</summary>
    /// <exception cref="InvalidDataException">One cannot be read.</exception>
    internal string ReadText() => string.Concat(((string[])[Certificate, Key, CaFile]).Where(f => f.Length > 0).Select(PemFiles.ReadText));

    /// <summary>Reads and validates the files.</summary>
    /// <exception cref="InvalidDataException">Clients or peers would refuse them; the message names file and cause.</exception>
    internal TlsMaterial Read(DateTimeOffset now)
    {
        SslStreamCertificateContext identity = PemFiles.ReadIdentity(Certificate, Key);
        X509Certificate2Collection listed = CaFile.Length > 0 ? PemFiles.ReadCertificates(CaFile) : [];
        X509Certificate2[] systemCas = IsAuthorityImplicit ? [.. listed.Where(IsTrustedBySystem)] : [];
        X509Certificate2[] ignored = [.. systemCas.Where(ca => IsForClientsOnly || !ReachesRoot(ca, CertificateChecks.PolicyOf(listed)))];
        if (AuthenticatesClients && systemCas.Except(ignored).FirstOrDefault() is { } root)
        {
            throw new InvalidDataException(
                $"{CaFile} has {ShownValue.Of(root.Subject)}, which may be a public CA because the system trusts it, and any of its "
                + "certificates would authenticate a client: name your own CA with --tls-ca, which may be this file");
        }

        var material = new TlsMaterial(identity, [.. listed.Except(ignored)])
        {
            Warning = systemCas.Length == 0 ? null
                : $"{CaFile} has {ShownValue.Of(ignored.FirstOrDefault(systemCas[0]).Subject)}, which may be a public CA because the "
                    + $"system trusts it. {(ignored.Length > 0 ? "It is ignored" : "It can issue any identity")}: "
                    + "name your own CA with --tls-ca",
        };
        X509Certificate2 own = material.Identity.TargetCertificate;
        string? problem = CertificateChecks.TimeProblemOf(own, now)
            ?? (Node is var (id, host) ? NodeCertificate.ProblemOf(own, id, host) ?? ProblemForPeers(material) : null)
            ?? ClientHosts.Select(host => NodeCertificate.HostProblemOf(own, host, allowsWildcards: true)).FirstOrDefault(p => p != null);
        return problem is null ? material : throw new InvalidDataException($"{Certificate} {problem}");
    }

    private static bool IsTrustedBySystem(X509Certificate2 authority) =>
        ReachesRoot(authority, new X509ChainPolicy { RevocationMode = X509RevocationMode.NoCheck, DisableCertificateDownloads = true });

    private static bool ReachesRoot(X509Certificate2 certificate, X509ChainPolicy policy)
    {
        using var chain = new X509Chain { ChainPolicy = policy };
        return chain.Build(certificate);
    }

    private string? ProblemForPeers(TlsMaterial material) =>
        CertificateChecks.PathProblemOf(material.Identity.TargetCertificate, material.Path, SslPolicyErrors.None) is { } problem
            ? $"is not trusted by {CaFile}: {problem}; {material.Warning ?? "--peer-tls-dir gives peers their own certificates"}"
            : null;
}
