using System.Net.Security;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using System.Text.RegularExpressions;
using LogBroker.Protocol;

namespace LogBroker.Mirror.Source.Configuration;

/// <summary>
/// Reads trust stores and key stores, from PEM or PKCS #12 files or from PEM text in the properties. The content decides the format, not
/// <c>ssl.*.type</c>, because keytool has written PKCS #12 into ".jks" files since Java 9.
/// </summary>
internal static partial class CertificateStores
{
    private const string KeyText = "ssl.keystore.key";
    private const string ChainText = "ssl.keystore.certificate.chain";
    private const string KeyFile = "ssl.keystore.location";

    private static readonly string[] LibrdkafkaIdentityKeys =
        ["ssl.certificate.location", "ssl.certificate.pem", "ssl.key.location", "ssl.key.pem"];

    /// <summary>Returns the trusted certificates, or null for those of the system.</summary>
    public static X509Certificate2Collection? ReadTrustStore(JavaProperties properties)
    {
        string textKey = properties.FirstSet("ssl.truststore.certificates", "ssl.ca.pem");
        if (properties[textKey] is { Length: > 0 } pem)
        {
            return ParseCertificates(properties, textKey, pem);
        }

        string store = properties.FirstSet("ssl.truststore.location", "ssl.ca.location")[..^".location".Length];
        bool probesSystem = store == "ssl.ca" && properties["ssl.ca.location"] == "probe";
        return probesSystem ? null : ReadFile(properties, store, (key, text) => ParseCertificates(properties, key, text));
    }

    /// <summary>Returns the client's certificate with its key and chain, or null.</summary>
    public static SslStreamCertificateContext? ReadKeyStore(JavaProperties properties)
    {
        X509Certificate2Collection? chain = properties[KeyText] is { Length: > 0 } pem
            ? AddKey(properties, KeyText, pem, ParseCertificates(properties, ChainText, properties[ChainText] ?? ""))
            : ReadFile(properties, "ssl.keystore", (key, text) => AddKey(properties, key, text, ParseCertificates(properties, key, text)));
        if (chain is null)
        {
            return Array.Find(LibrdkafkaIdentityKeys, key => properties[key] is { Length: > 0 }) is { } unread
                ? throw properties.Invalid(unread, $"is not supported; name one PEM file with the key and its certificates in {KeyFile}")
                : null;
        }

        X509Certificate2 own = chain.FirstOrDefault(certificate => certificate.HasPrivateKey)
            ?? throw properties.Invalid(KeyFile, "has no private key; a file of CAs belongs in ssl.truststore.location");
        return SslStreamCertificateContext.Create(own, [.. chain.Where(certificate => !certificate.HasPrivateKey)], offline: true);
    }

    private static X509Certificate2Collection? ReadFile(
        JavaProperties properties, string store, Func<string, string, X509Certificate2Collection> parsePem)
    {
        string key = store + ".location";
        if (properties[key] is not { Length: > 0 } path)
        {
            return null;
        }

        SourceException Invalid(string problem) => properties.Invalid(key, $"{properties.Show(key)} {problem}");
        byte[] content = SettingsFile.Read(path, Invalid);
        try
        {
            return content switch
            {
                [0xfe, 0xed, 0xfe, 0xed, ..] or [0xce, 0xce, 0xce, 0xce, ..] => throw Invalid(
                    "is a JKS or JCEKS store, which is not supported; convert it with "
                    + "`keytool -importkeystore -srckeystore FILE -destkeystore NEW.p12 -deststoretype PKCS12`"),

                // The default limits reject stores with hundreds of CAs, and the file is the operator's own.
                [0x30, >= 0x80, ..] => X509CertificateLoader.LoadPkcs12Collection(
                    content, properties[store + ".password"], loaderLimits: Pkcs12LoaderLimits.DangerousNoLimits),
                _ => parsePem(key, SavedText.DecodeLeniently(content)),
            };
        }
        catch (CryptographicException)
        {
            throw Invalid($"cannot be opened: {store}.password is missing or wrong, or the file is not a whole PKCS #12 store");
        }
        catch (FormatException e)
        {
            throw Invalid(e.Message);
        }
    }

    private static X509Certificate2Collection ParseCertificates(JavaProperties properties, string key, string pem)
    {
        var certificates = new X509Certificate2Collection();
        try
        {
            certificates.ImportFromPem(WithLineBreaks(pem));
        }
        catch (CryptographicException)
        {
            throw properties.Invalid(key, "has a damaged certificate");
        }

        return certificates.Count > 0
            ? certificates
            : throw properties.Invalid(key, "has no whole certificate in PEM format (-----BEGIN CERTIFICATE-----)");
    }

    private static X509Certificate2Collection AddKey(JavaProperties properties, string key, string pem, X509Certificate2Collection chain)
    {
        bool isEncrypted = pem.Contains("ENCRYPTED PRIVATE KEY", StringComparison.Ordinal);
        try
        {
            string first = chain[0].ExportCertificatePem();
            X509Certificate2 own = isEncrypted
                ? X509Certificate2.CreateFromEncryptedPem(first, WithLineBreaks(pem), properties["ssl.key.password"])
                : X509Certificate2.CreateFromPem(first, WithLineBreaks(pem));

            // TLS on Windows cannot use a key that is only in memory.
            chain[0] = OperatingSystem.IsWindows() ? X509CertificateLoader.LoadPkcs12(own.Export(X509ContentType.Pkcs12), null) : own;
            return chain;
        }
        catch (Exception e) when (e is CryptographicException or ArgumentException)
        {
            string alternative = isEncrypted ? ", or ssl.key.password is missing or wrong" : "";
            throw properties.Invalid(key, "has no PKCS #8 private key for the first certificate" + alternative);
        }
    }

    /// <summary>Restores the line breaks around PEM's markers, which continued lines lose.</summary>
    private static string WithLineBreaks(string pem) => Marker().Replace(pem, "\n$0\n");

    [GeneratedRegex("-----(?:BEGIN|END) [A-Z0-9 ]+-----")]
    private static partial Regex Marker();
}
