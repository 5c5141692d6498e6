using System.Net.Security;
using System.Security.Cryptography.X509Certificates;
using LogBroker.Protocol;

namespace LogBroker.Server;

/// <summary>Where the node's certificate, key and authorities are, and what they must be good for. Immutable.</summary>
/// <param name="Certificate">The certificate, followed by intermediate ones.</param>
/// <param name="Key">Its key.</param>
/// <param name="Authority">The authorities of clients and peers, or "" for none.</param>
internal sealed record TlsFiles(string Certificate, string Key, string Authority)
{
    /// <summary>The node that the certificate must prove to peers, with its peer host if known; null where peers do not ask.</summary>
    public (NodeId Id, string? Host)? Node { get; init; }

    /// <summary>The hosts that clients are told to connect to.</summary>
    public IReadOnlyList<string> ClientHosts { get; init; } = [];

    /// <summary>What the files hold, to see whether it has changed.</summary>
    /// <exception cref="InvalidDataException">One cannot be read.</exception>
    public string ReadText() => string.Concat(((string[])[Certificate, Key, Authority]).Where(f => f.Length > 0).Select(PemFiles.ReadText));

    /// <summary>Reads and checks them.</summary>
    /// <exception cref="InvalidDataException">Clients or peers would refuse them; the message names file and cause.</exception>
    public TlsMaterial Read(DateTimeOffset now)
    {
        var material = new TlsMaterial(
            PemFiles.ReadIdentity(Certificate, Key), Authority.Length > 0 ? PemFiles.ReadCertificates(Authority) : []);
        X509Certificate2 own = material.Identity.TargetCertificate;
        string? problem = CertificateChecks.TimeProblemOf(own, now)
            ?? (Node is var (id, host) ? NodeCertificate.ProblemOf(own, id, host) ?? ProblemForPeers(material) : null)
            ?? ClientHosts.Select(host => NodeCertificate.HostProblemOf(own, host, allowsWildcards: true)).FirstOrDefault(p => p != null);
        return problem is null ? material : throw new InvalidDataException($"{Certificate} {problem}");
    }

    private string? ProblemForPeers(TlsMaterial material)
    {
        X509Certificate2 own = material.Identity.TargetCertificate;
        using var chain = new X509Chain { ChainPolicy = CertificateChecks.PolicyOf(material.Authorities) };
        chain.ChainPolicy.ExtraStore.AddRange(material.Identity.IntermediateCertificates.ToArray());
        return chain.Build(own)
            ? null
            : $"is not trusted by {Authority}: {CertificateChecks.ProblemOf(own, chain, SslPolicyErrors.RemoteCertificateChainErrors)}";
    }
}

/// <summary>What the files held at one moment. Immutable.</summary>
internal sealed record TlsMaterial(SslStreamCertificateContext Identity, X509Certificate2Collection Authorities)
{
    /// <summary>When the certificate expires, or one of its chain, or the last of the authorities.</summary>
    public DateTimeOffset ExpiresAt { get; } = Identity.IntermediateCertificates
        .Append(Identity.TargetCertificate)
        .Concat(Authorities.OrderBy(authority => authority.NotAfter).TakeLast(1))
        .Min(certificate => certificate.NotAfter.ToUniversalTime());
}
