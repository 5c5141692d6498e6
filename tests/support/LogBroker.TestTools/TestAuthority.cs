using System.Net;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;

namespace LogBroker.TestTools;

/// <summary>A certificate authority for tests, which can also issue invalid certificates.</summary>
public sealed class TestAuthority
{
    private readonly TestAuthority? _parent;

    /// <param name="name">Its common name.</param>
    /// <param name="parent">Makes it an intermediate CA under that one.</param>
    /// <param name="untilDay">The day of its expiry, counted from now.</param>
    public TestAuthority(string name = "test authority", TestAuthority? parent = null, int? untilDay = null)
    {
        _parent = parent;
        using var key = ECDsa.Create(ECCurve.NamedCurves.nistP256);
        var request = new CertificateRequest($"CN={name}", key, HashAlgorithmName.SHA256);
        request.CertificateExtensions.Add(X509BasicConstraintsExtension.CreateForCertificateAuthority());
        int days = parent is null ? 1_000 : 900;
        Certificate = Sign(request, key, parent, -days, untilDay ?? days);
    }

    public X509Certificate2 Certificate { get; }

    /// <summary>A certificate with its key, valid between two days counted from now.</summary>
    public X509Certificate2 Issue(
        string name, string[]? hosts = null, int? node = null, int fromDay = -1, int untilDay = 365, bool isSelfSigned = false)
    {
        using var key = ECDsa.Create(ECCurve.NamedCurves.nistP256);
        var request = new CertificateRequest($"CN={name}", key, HashAlgorithmName.SHA256);
        if (hosts is not null)
        {
            request.CertificateExtensions.Add(NamesOf(hosts, node));
        }

        return Sign(request, key, isSelfSigned ? null : this, fromDay, untilDay);
    }

    /// <summary>A certificate with any subject and extensions.</summary>
    public X509Certificate2 IssueFor(string subject, params X509Extension[] extensions)
    {
        using var key = ECDsa.Create(ECCurve.NamedCurves.nistP256);
        var request = new CertificateRequest(subject, key, HashAlgorithmName.SHA256);
        Array.ForEach(extensions, request.CertificateExtensions.Add);
        return Sign(request, key, this, -1, 365);
    }

    /// <summary>A revocation list as DER, whose next update is due in an hour.</summary>
    public byte[] Revoke(params X509Certificate2[] certificates)
    {
        var list = new CertificateRevocationListBuilder();
        Array.ForEach(certificates, certificate => list.AddEntry(certificate));
        return list.Build(Certificate, 1, DateTimeOffset.UtcNow.AddHours(1), HashAlgorithmName.SHA256);
    }

    /// <summary>Writes ca.crt, tls.crt and tls.key into a directory, and returns it.</summary>
    public string Write(string directory, X509Certificate2 certificate)
    {
        Directory.CreateDirectory(directory);
        string chain = _parent is null ? "" : Certificate.ExportCertificatePem() + "\n";
        File.WriteAllText(Path.Combine(directory, "ca.crt"), (_parent ?? this).Certificate.ExportCertificatePem() + "\n");
        File.WriteAllText(Path.Combine(directory, "tls.crt"), certificate.ExportCertificatePem() + "\n" + chain);
        string key = Path.Combine(directory, "tls.key");
        File.WriteAllText(key, certificate.GetECDsaPrivateKey()!.ExportPkcs8PrivateKeyPem() + "\n");
        if (!OperatingSystem.IsWindows())
        {
            File.SetUnixFileMode(key, UnixFileMode.UserRead | UnixFileMode.UserWrite);
        }

        return directory;
    }

    private static X509Extension NamesOf(string[] hosts, int? node)
    {
        var names = new SubjectAlternativeNameBuilder();
        foreach (string host in hosts)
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

        if (node is not null)
        {
            names.AddUri(new Uri($"urn:logbroker:node:{node}"));
        }

        return names.Build();
    }

    private static X509Certificate2 Sign(CertificateRequest request, ECDsa key, TestAuthority? issuer, int fromDay, int untilDay)
    {
        (DateTimeOffset from, DateTimeOffset until) = (DateTimeOffset.UtcNow.AddDays(fromDay), DateTimeOffset.UtcNow.AddDays(untilDay));
        return issuer is null
            ? request.CreateSelfSigned(from, until)
            : request.Create(
                issuer.Certificate.SubjectName,
                X509SignatureGenerator.CreateForECDsa(issuer.Certificate.GetECDsaPrivateKey()!),
                from,
                until,
                RandomNumberGenerator.GetBytes(16)).CopyWithPrivateKey(key);
    }
}
