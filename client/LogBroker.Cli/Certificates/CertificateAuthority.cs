using System.Net;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using LogBroker.Protocol;

namespace LogBroker.Cli;

/// <summary>Issues certificates with ECDSA P-256 keys, and with the extensions that RFC 5280 and strict verifiers require.</summary>
/// <param name="ca">The CA's certificate, with its private key.</param>
internal sealed class CertificateAuthority(X509Certificate2 ca)
{
    /// <summary>Validity period of a new CA.</summary>
    public const int ValidityDays = 3650;

    private const string ServerAuthentication = "1.3.6.1.5.5.7.3.1";
    private const string ClientAuthentication = "1.3.6.1.5.5.7.3.2";

    /// <summary>Allows for clock skew between machines.</summary>
    private static readonly TimeSpan Backdating = TimeSpan.FromHours(1);

    /// <summary>Creates a CA certificate and key. The name is unique, so that error messages can distinguish two CAs.</summary>
    public static X509Certificate2 CreateRoot(DateTimeOffset now)
    {
        using var key = ECDsa.Create(ECCurve.NamedCurves.nistP256);
        string name = "LogBroker authority " + RandomNumberGenerator.GetHexString(8, lowercase: true);
        CertificateRequest request = RequestOf(name, key, X509KeyUsageFlags.KeyCertSign | X509KeyUsageFlags.CrlSign);
        request.CertificateExtensions.Add(X509BasicConstraintsExtension.CreateForCertificateAuthority(pathLengthConstraint: 0));
        return request.CreateSelfSigned(now - Backdating, now.AddDays(ValidityDays));
    }

    /// <summary>Issues a certificate with a new key. It expires no later than the CA.</summary>
    public X509Certificate2 Issue(CertificateHolder holder, DateTimeOffset now, int days)
    {
        using var key = ECDsa.Create(ECCurve.NamedCurves.nistP256);
        CertificateRequest request = RequestOf(holder.Name, key, X509KeyUsageFlags.DigitalSignature);
        var usages = new OidCollection { new Oid(ClientAuthentication) };
        if (holder.Node is not null)
        {
            usages.Add(new Oid(ServerAuthentication));
            request.CertificateExtensions.Add(NamesOf(holder));
        }

        bool hasKeyId = ca.Extensions.OfType<X509SubjectKeyIdentifierExtension>().Any();
        request.CertificateExtensions.Add(X509AuthorityKeyIdentifierExtension.CreateFromCertificate(ca, hasKeyId, !hasKeyId));
        request.CertificateExtensions.Add(X509BasicConstraintsExtension.CreateForEndEntity(critical: true));
        request.CertificateExtensions.Add(new X509EnhancedKeyUsageExtension(usages, critical: false));
        X509SignatureGenerator signer = ca.GetRSAPrivateKey() is { } rsa
            ? X509SignatureGenerator.CreateForRSA(rsa, RSASignaturePadding.Pkcs1)
            : X509SignatureGenerator.CreateForECDsa(ca.GetECDsaPrivateKey()!);
        DateTimeOffset until = now.AddDays(days) < ca.NotAfter ? now.AddDays(days) : ca.NotAfter;
        using X509Certificate2 issued =
            request.Create(ca.SubjectName, signer, now - Backdating, until, RandomNumberGenerator.GetBytes(16));
        return issued.CopyWithPrivateKey(key);
    }

    private static CertificateRequest RequestOf(string name, ECDsa key, X509KeyUsageFlags usage)
    {
        var subject = new X500DistinguishedNameBuilder();
        subject.AddCommonName(name);
        var request = new CertificateRequest(subject.Build(), key, HashAlgorithmName.SHA256);
        request.CertificateExtensions.Add(new X509KeyUsageExtension(usage, critical: true));
        request.CertificateExtensions.Add(new X509SubjectKeyIdentifierExtension(request.PublicKey, critical: false));
        return request;
    }

    private static X509Extension NamesOf(CertificateHolder node)
    {
        var names = new SubjectAlternativeNameBuilder();
        foreach (string host in node.Hosts)
        {
            if (IPAddress.TryParse(host, out IPAddress? address))
            {
                names.AddIpAddress(address);
            }
            else
            {
                names.AddDnsName(host);
            }
        }

        names.AddUri(new Uri(CertificateChecks.NodeUriPrefix + node.Node));
        return names.Build();
    }
}
