using System.Net.Security;
using System.Security.Cryptography.X509Certificates;
using LogBroker.Protocol;

namespace LogBroker.Server.Security;

/// <summary>The content of <see cref="TlsFiles"/> at one moment. Immutable.</summary>
public sealed record TlsMaterial(SslStreamCertificateContext Identity, X509Certificate2Collection Authorities)
{
    /// <summary>
    /// The chain from the node's certificate to one of the configured CAs. It is untrusted if another CA issued the certificate.
    /// </summary>
    public CertificatePath Path { get; } =
        CertificatePath.Build(Identity.TargetCertificate, Identity.IntermediateCertificates, Authorities);

    /// <summary>A warning for the operator, or null.</summary>
    public string? Warning { get; init; }

    /// <summary>The certificates whose expiry stops new connections. If a CA is listed twice, the one that expires last counts.</summary>
    public IEnumerable<X509Certificate2> InUse => Path.IsTrusted
        ? Path.Certificates.SelectMany(used => Latest(Authorities.Where(ca => CertificatePath.HaveSameNameAndKey(ca, used)).Append(used)))
        : [Identity.TargetCertificate, .. Identity.IntermediateCertificates, .. Latest(Authorities)];

    /// <summary>The earliest expiry among <see cref="InUse"/>.</summary>
    public DateTimeOffset ExpiresAt => InUse.Min(certificate => certificate.NotAfter.ToUniversalTime());

    private static IEnumerable<X509Certificate2> Latest(IEnumerable<X509Certificate2> all) => all.OrderBy(one => one.NotAfter).TakeLast(1);
}
