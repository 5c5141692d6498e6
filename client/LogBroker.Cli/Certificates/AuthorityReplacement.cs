using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using LogBroker.Client;
using LogBroker.Protocol;

namespace LogBroker.Cli;

/// <summary>
/// Replaces the certificate authority (CA) of a certificate directory in three steps. The files of each step work with those of the step
/// before, so they can be distributed in any order. During the replacement, the file ca.next holds the new CA, its key and the old CA. That
/// file is written first and deleted last, which makes each step safe to repeat after a crash.
/// </summary>
internal sealed class AuthorityReplacement(CertificateDirectory directory)
{
    private string StateFile => Path.Combine(directory.Root, "ca.next");

    /// <summary>Creates the new CA, and adds it to every ca.crt. The old CA's key is not needed.</summary>
    public void Prepare(DateTimeOffset now)
    {
        X509Certificate2Collection trusted = PemFiles.ReadCertificates(directory.AuthorityFile);
        if (Holders().Length == 0)
        {
            throw new InvalidDataException($"{directory.Root} has no directories of nodes or clients");
        }

        if (!File.Exists(StateFile))
        {
            using X509Certificate2 created = CertificateAuthority.CreateRoot(now);
            Write(StateFile, PemOf([created, trusted[0]]) + KeyOf(created), isSecret: true);
        }

        WriteTrustFiles(trusted.Union([ReadState().Next]));
    }

    /// <summary>Makes the new CA the issuing one, and returns the nodes and clients that need a certificate from it.</summary>
    public CertificateHolder[] Activate()
    {
        (X509Certificate2 next, _) = ReadState();
        CertificateHolder[] holders = Holders();
        if (TrustFiles().FirstOrDefault(file => !PemFiles.ReadCertificates(file).Contains(next)) is { } outdated)
        {
            throw MissingStepError($"{outdated} does not have the new CA", "prepare");
        }

        Write(directory.AuthorityKeyFile, KeyOf(next), isSecret: true);
        WriteTrustFiles(PemFiles.ReadCertificates(directory.AuthorityFile).Prepend(next).Distinct());
        return holders;
    }

    /// <summary>Removes the old CA from every ca.crt.</summary>
    public void Finish()
    {
        (X509Certificate2 next, X509Certificate2 old) = ReadState();
        if (Array.Find(directory.Names(), name => directory.CertificateOf(name).Issuer != next.Subject) is { } outdated)
        {
            throw MissingStepError($"{directory.PathOf(outdated)} has no certificate of the new CA", "issue");
        }

        WriteTrustFiles(PemFiles.ReadCertificates(directory.AuthorityFile).Except([old]));
        File.Delete(StateFile);
    }

    private static CliException MissingStepError(string problem, string step) =>
        CliException.Usage(problem, $"nothing was changed; first run: logbroker certs replace-ca {step}");

    private static string PemOf(IEnumerable<X509Certificate2> all) => string.Concat(all.Select(one => one.ExportCertificatePem() + "\n"));

    private static string KeyOf(X509Certificate2 certificate)
    {
        using ECDsa key = certificate.GetECDsaPrivateKey()!;
        return key.ExportPkcs8PrivateKeyPem() + "\n";
    }

    private static void Write(string file, string text, bool isSecret)
    {
        using var files = new FileReplacement();
        files.Add(file, text, isSecret);
        files.Commit();
    }

    private CertificateHolder[] Holders() => Array.ConvertAll(directory.Names(), directory.HolderOf);

    private string[] TrustFiles() =>
        [directory.AuthorityFile, .. directory.Names().Select(name => directory.PathOf(name, PemFiles.AuthorityName))];

    private (X509Certificate2 Next, X509Certificate2 Old) ReadState()
    {
        if (!File.Exists(StateFile))
        {
            throw MissingStepError($"no replacement of the CA is in progress in {directory.Root}", "prepare");
        }

        return PemFiles.ReadCertificates(StateFile) is [_, var old]
            ? (PemFiles.ReadIdentity(StateFile, StateFile).TargetCertificate, old)
            : throw new InvalidDataException($"{StateFile} must have two certificates");
    }

    private void WriteTrustFiles(IEnumerable<X509Certificate2> authorities)
    {
        string pem = PemOf(authorities);
        foreach (var file in TrustFiles())
        {
            Write(file, pem, isSecret: false);
        }
    }
}
