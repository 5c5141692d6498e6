using System.Formats.Asn1;
using System.Net.Security;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;

namespace LogBroker.Protocol;

/// <summary>
/// Reads certificates and keys from PEM files, including UTF-16 ones saved on Windows. Every fault is an <see cref="InvalidDataException"/>
/// that names the file and the cause.
/// </summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public static class PemFiles
{
    /// <summary>The CA file of a certificate directory. The three names are those of Kubernetes' TLS secrets.</summary>
    public const string AuthorityName = "ca.crt";

    /// <summary>In a directory of certificates: this side's certificate, followed by intermediate ones.</summary>
    public const string CertificateName = "tls.crt";

    /// <summary>In a directory of certificates: the private key.</summary>
    public const string KeyName = "tls.key";

    private const int FileBytesMax = 4 * 1024 * 1024;

    /// <summary>All certificates of a file; at least one.</summary>
    public static X509Certificate2Collection ReadCertificates(string file)
    {
        var certificates = new X509Certificate2Collection();
        try
        {
            certificates.ImportFromPem(ReadText(file));
        }
        catch (CryptographicException e)
        {
            throw new InvalidDataException($"{file} has a damaged certificate", e);
        }

        return certificates.Count > 0 ? certificates : throw new InvalidDataException(
            $"{file} has no whole certificate in PEM format (-----BEGIN CERTIFICATE-----); openssl converts DER and PKCS #12 files");
    }

    /// <summary>The first certificate of a file with its key, and the others of the file as its chain.</summary>
    public static SslStreamCertificateContext ReadIdentity(string certificateFile, string keyFile)
    {
        X509Certificate2Collection chain = ReadCertificates(certificateFile);
        string key = ReadText(keyFile);
        try
        {
            var own = X509Certificate2.CreateFromPem(chain[0].ExportCertificatePem(), key);

            // TLS on Windows cannot use a key that is only in memory.
            if (OperatingSystem.IsWindows())
            {
                own = X509CertificateLoader.LoadPkcs12(own.Export(X509ContentType.Pkcs12), null);
            }

            return SslStreamCertificateContext.Create(own, [.. chain.Skip(1)], offline: true);
        }
        catch (Exception e) when (e is CryptographicException or ArgumentException or NotSupportedException)
        {
            throw new InvalidDataException($"{keyFile} {KeyProblemOf(key, chain, certificateFile)}", e);
        }
    }

    private static string KeyProblemOf(string key, X509Certificate2Collection chain, string certificateFile)
    {
        if (key.Contains("ENCRYPTED", StringComparison.Ordinal))
        {
            return "has a passphrase; `openssl pkey` writes it without one";
        }

        if (key.Contains("OPENSSH PRIVATE", StringComparison.Ordinal))
        {
            return "is in OpenSSH's format; `ssh-keygen -p -m PKCS8` converts it";
        }

        if (!key.Contains("PRIVATE KEY-----", StringComparison.Ordinal))
        {
            return "has no private key in PEM format";
        }

        if (!HasWholeKey(key))
        {
            return "has a private key that is cut off or damaged; copy it again, from its BEGIN line to its END line";
        }

        return chain.Skip(1).Any(other => IsKeyOf(other, key))
            ? $"is the key of a later certificate in {certificateFile}; put that certificate first, and its CAs after it"
            : $"is not the RSA or ECDSA key of the first certificate in {certificateFile}";
    }

    private static bool HasWholeKey(ReadOnlySpan<char> text)
    {
        for (; PemEncoding.TryFind(text, out PemFields block); text = text[block.Location.End..])
        {
            if (text[block.Label].EndsWith("PRIVATE KEY", StringComparison.Ordinal))
            {
                byte[] encoded = Convert.FromBase64String(text[block.Base64Data].ToString());
                return AsnDecoder.TryReadEncodedValue(encoded, AsnEncodingRules.DER, out _, out _, out _, out int length)
                    && length == encoded.Length;
            }
        }

        return false;
    }

    private static bool IsKeyOf(X509Certificate2 certificate, string key)
    {
        try
        {
            X509Certificate2.CreateFromPem(certificate.ExportCertificatePem(), key).Dispose();
            return true;
        }
        catch (Exception e) when (e is CryptographicException or ArgumentException)
        {
            return false;
        }
    }

    /// <summary>The text of a file.</summary>
    public static string ReadText(string file)
    {
        try
        {
            using FileStream stream = File.OpenRead(file);
            if (!stream.CanSeek || stream.Length > FileBytesMax)
            {
                throw new InvalidDataException($"{file} is not a plain file of at most {FileBytesMax} bytes");
            }

            byte[] content = new byte[stream.Length];
            stream.ReadExactly(content);

            // Files that were joined may lack the line end between them.
            return SavedText.DecodeLeniently(content).Replace('\ufeff', '\n')
                .Replace("----------BEGIN", "-----\n-----BEGIN", StringComparison.Ordinal);
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException or FormatException)
        {
            string problem = e switch
            {
                FileNotFoundException or DirectoryNotFoundException => "does not exist",
                FormatException => e.Message,
                _ when Directory.Exists(file) => "is a directory",
                _ => $"cannot be read: {e.Message}",
            };
            throw new InvalidDataException($"{file} {problem}", e);
        }
    }
}
