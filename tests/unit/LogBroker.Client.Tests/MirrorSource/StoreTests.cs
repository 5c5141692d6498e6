using System.Net.Security;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using System.Text;
using LogBroker.Mirror.Source;
using LogBroker.Protocol;

namespace LogBroker.Client.Tests.MirrorSource;

/// <summary>Trust stores and key stores, in real TLS handshakes.</summary>
public sealed class StoreTests : IDisposable
{
    private const string Ssl = "security.protocol=SSL";

    private static readonly TestAuthority Authority = new();
    private static readonly X509Certificate2 Own = Authority.Issue("mirror");
    private static readonly string Trust = Inline("ssl.truststore.certificates", Authority.Certificate.ExportCertificatePem());
    private static readonly string EncryptedPem = Own.ExportCertificatePem() + Own.GetECDsaPrivateKey()!.ExportEncryptedPkcs8PrivateKeyPem(
        SourceAssert.Password, new PbeParameters(PbeEncryptionAlgorithm.Aes128Cbc, HashAlgorithmName.SHA256, 1));

    private readonly DirectoryInfo _directory = Directory.CreateTempSubdirectory("logbroker-stores-");

    [Fact]
    public async Task A_client_certificate_comes_from_PKCS12_a_PEM_file_or_the_properties()
    {
        using ScriptedBroker broker = BrokerWith(Authority.Issue("kafka", ["127.0.0.1"]));
        broker.Tls!.ClientCertificateRequired = true;
        broker.Tls.CertificateChainPolicy = CertificateChecks.PolicyOf([Authority.Certificate]);
        await SourceAssert.ConnectsAsync(broker.Open(
            Ssl,
            Store("truststore", Pkcs12(Authority.Certificate)),
            Store("keystore", Pkcs12(Own)),
            "ssl.keystore.type=JKS\nssl.truststore.password=hunter2\nssl.keystore.password=hunter2"));
        await SourceAssert.ConnectsAsync(broker.Open(
            Ssl,
            Store("truststore", Encoding.Unicode.GetBytes(Authority.Certificate.ExportCertificatePem())),
            Store("keystore", Encoding.UTF8.GetBytes(EncryptedPem)),
            "ssl.key.password=hunter2"));
        await SourceAssert.ConnectsAsync(broker.Open(
            Ssl,
            Trust,
            Inline("ssl.keystore.certificate.chain", Own.ExportCertificatePem()),
            Inline("ssl.keystore.key", Own.GetECDsaPrivateKey()!.ExportPkcs8PrivateKeyPem())));
        await SourceAssert.CannotConnectAsync(SourceFailure.Unavailable, "client certificate", broker.Open(Ssl, Trust));
    }

    [Fact]
    public async Task The_host_name_is_checked_unless_that_is_turned_off()
    {
        using ScriptedBroker broker = BrokerWith(Authority.Issue("kafka", ["kafka1"]));
        await SourceAssert.CannotConnectAsync(SourceFailure.Authentication, "is for other hosts: kafka1", broker.Open(Ssl, Trust));
        await SourceAssert.ConnectsAsync(broker.Open(Ssl, Trust, "ssl.endpoint.identification.algorithm="));
        string ca = Store("ca", Encoding.UTF8.GetBytes(Authority.Certificate.ExportCertificatePem())); // as librdkafka spells both
        await SourceAssert.ConnectsAsync(broker.Open(Ssl, ca, "ssl.endpoint.identification.algorithm=none"));
    }

    [Fact]
    public async Task A_certificate_needs_its_CA_or_itself_in_the_trust_store()
    {
        var issuer = new TestAuthority("issuer", new TestAuthority("root"));
        X509Certificate2 certificate = issuer.Issue("kafka", ["127.0.0.1"]);
        using ScriptedBroker broker = BrokerWith(certificate);
        await SourceAssert.CannotConnectAsync(SourceFailure.Authentication, "set ssl.truststore.location", broker.Open(Ssl));
        await SourceAssert.CannotConnectAsync(
            SourceFailure.Authentication, "not a trusted authority", broker.Open(Ssl, Trust, "ssl.endpoint.identification.algorithm="));
        foreach (X509Certificate2 trusted in (X509Certificate2[])[certificate, issuer.Certificate])
        {
            await SourceAssert.ConnectsAsync(broker.Open(Ssl, Inline("ssl.truststore.certificates", trusted.ExportCertificatePem())));
        }
    }

    [Fact]
    public async Task An_expired_certificate_and_a_port_without_TLS_are_reported()
    {
        using ScriptedBroker expired = BrokerWith(Authority.Issue("kafka", ["127.0.0.1"], fromDay: -9, untilDay: -1)), plain = new();
        await SourceAssert.CannotConnectAsync(SourceFailure.Authentication, "expired at", expired.Open(Ssl, Trust));
        await SourceAssert.CannotConnectAsync(SourceFailure.Unavailable, "this port has security.protocol=SSL", plain.Open(Ssl, Trust));
    }

    [Fact]
    public void An_unusable_store_is_reported_with_a_remedy()
    {
        void IsRefused(string cause, byte[] content, string password = "") =>
            SourceAssert.IsRefused(cause, () => ScriptedBroker.OptionsOf(Ssl, Store("keystore", content), password));
        IsRefused("keytool -importkeystore", [0xfe, 0xed, 0xfe, 0xed, 0, 0, 0, 2]);
        IsRefused("ssl.keystore.password is missing or wrong", Pkcs12(Own), "ssl.keystore.password=hunter22");
        IsRefused("not a whole PKCS #12 store", Pkcs12(Own)[..200], "ssl.keystore.password=hunter2");
        IsRefused("has no private key", Pkcs12(X509CertificateLoader.LoadCertificate(Own.RawData)), "ssl.keystore.password=hunter2");
        IsRefused("ssl.key.password is missing or wrong", Encoding.UTF8.GetBytes(EncryptedPem));
        IsRefused("has no whole certificate", []);
    }

    public void Dispose() => _directory.Delete(recursive: true);

    /// <summary>Builds the chain now, so that loading the system's CAs does not count against the client's connect timeout.</summary>
    private static ScriptedBroker BrokerWith(X509Certificate2 certificate) =>
        new() { Tls = new() { ServerCertificateContext = SslStreamCertificateContext.Create(certificate, null, offline: true) } };

    private static byte[] Pkcs12(X509Certificate2 certificate) => certificate.Export(X509ContentType.Pkcs12, SourceAssert.Password);

    private static string Inline(string key, string pem) => $"{key}={pem.ReplaceLineEndings("\\\n  ")}";

    private string Store(string name, byte[] content)
    {
        string path = Path.Combine(_directory.FullName, name);
        File.WriteAllBytes(path, content);
        return $"ssl.{name}.location={path.Replace('\\', '/')}"; // in properties, a backslash starts an escape
    }
}
