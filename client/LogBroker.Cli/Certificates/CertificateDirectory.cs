using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using LogBroker.Client;
using LogBroker.Protocol;

namespace LogBroker.Cli;

/// <summary>The directory that the <c>certs</c> commands manage: the CA's files, and a subdirectory for each node and client.</summary>
internal sealed class CertificateDirectory(string root)
{
    public string Root => root;

    public string AuthorityFile => Path.Combine(root, PemFiles.AuthorityName);

    public string AuthorityKeyFile => Path.Combine(root, "ca.key");

    /// <summary>True if the directory holds nothing that a new CA would overwrite or invalidate.</summary>
    public bool IsNew => !Path.Exists(AuthorityFile) && !Path.Exists(AuthorityKeyFile) && Names().Length == 0;

    /// <summary>Lists the nodes and clients that have a certificate here.</summary>
    public string[] Names() => Directory.Exists(root)
        ? [.. Directory.GetDirectories(root).Select(d => Path.GetFileName(d)).Where(HasCertificate).Order(StringComparer.Ordinal)]
        : [];

    public string PathOf(string name, string file = "") => Path.Combine(root, name, file);

    /// <exception cref="InvalidDataException">The certificate cannot be read.</exception>
    public X509Certificate2 CertificateOf(string name) => PemFiles.ReadCertificates(PathOf(name, PemFiles.CertificateName))[0];

    /// <summary>Reads the subject of the certificate in a subdirectory.</summary>
    /// <exception cref="InvalidDataException">The certificate is unreadable, or its name differs from the subdirectory's.</exception>
    public CertificateHolder HolderOf(string name)
    {
        using X509Certificate2 certificate = CertificateOf(name);
        return certificate.GetNameInfo(X509NameType.SimpleName, forIssuer: false) == name
            ? new CertificateHolder(name, CertificateChecks.NodeOf(certificate)?.Value, [.. CertificateChecks.HostsOf(certificate)])
            : throw new InvalidDataException(
                $"{PathOf(name)} has the certificate of {ShownValue.Of(certificate.Subject)}, not of {name}; move it out of {root}");
    }

    /// <summary>
    /// Returns null if the wanted certificate is complete. Otherwise returns the subject to issue, keeping its old hosts.
    /// </summary>
    public CertificateHolder? SubjectToIssue(CertificateHolder wanted)
    {
        if (!HasCertificate(wanted.Name))
        {
            return wanted;
        }

        IReadOnlyList<string> hosts = HolderOf(wanted.Name).Hosts;
        bool hasFiles = File.Exists(PathOf(wanted.Name, PemFiles.KeyName)) && File.Exists(PathOf(wanted.Name, PemFiles.AuthorityName));
        return hasFiles && !wanted.Hosts.Except(hosts).Any() ? null : wanted with { Hosts = [.. wanted.Hosts.Union(hosts)] };
    }

    /// <summary>Issues certificates, creating a CA if the directory is new. No file is replaced until all are written.</summary>
    /// <exception cref="InvalidDataException">The CA cannot be used.</exception>
    public void Issue(IEnumerable<CertificateHolder> holders, DateTimeOffset now, int days)
    {
        using var files = new FileReplacement();
        bool isNew = IsNew;
        using X509Certificate2 ca = isNew ? CertificateAuthority.CreateRoot(now) : ReadAuthority(now);
        if (isNew)
        {
            AddPair(files, ca, AuthorityFile, AuthorityKeyFile);
        }

        string trusted = (isNew ? ca.ExportCertificatePem() : PemFiles.ReadCertificates(AuthorityFile).ExportCertificatePems()) + "\n";
        foreach (CertificateHolder holder in holders)
        {
            using X509Certificate2 issued = new CertificateAuthority(ca).Issue(holder, now, days);
            files.Add(PathOf(holder.Name, PemFiles.AuthorityName), trusted, isSecret: false);
            AddPair(files, issued, PathOf(holder.Name, PemFiles.CertificateName), PathOf(holder.Name, PemFiles.KeyName));
        }

        files.Commit();
    }

    private static void AddPair(FileReplacement files, X509Certificate2 certificate, string certificateFile, string keyFile)
    {
        using ECDsa key = certificate.GetECDsaPrivateKey()!;
        files.Add(keyFile, key.ExportPkcs8PrivateKeyPem() + "\n", isSecret: true);
        files.Add(certificateFile, certificate.ExportCertificatePem() + "\n", isSecret: false);
    }

    private bool HasCertificate(string name) => File.Exists(PathOf(name, PemFiles.CertificateName));

    private X509Certificate2 ReadAuthority(DateTimeOffset now)
    {
        X509Certificate2 ca = PemFiles.ReadIdentity(AuthorityFile, AuthorityKeyFile).TargetCertificate;
        string? problem = ca.Extensions.OfType<X509BasicConstraintsExtension>().Any(e => e.CertificateAuthority)
            ? CertificateChecks.TimeProblemOf(ca, now)
            : "is not a CA certificate";
        return problem is null ? ca : throw new InvalidDataException($"{AuthorityFile} {problem}");
    }
}
