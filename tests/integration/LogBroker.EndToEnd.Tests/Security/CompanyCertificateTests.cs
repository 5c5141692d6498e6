using System.Net;
using System.Net.Security;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using LogBroker.Client;
using LogBroker.Kafka;
using LogBroker.KafkaWire;
using LogBroker.Protocol;
using LogBroker.Server.Security;
using Microsoft.Extensions.Logging.Abstractions;
using Microsoft.Extensions.Time.Testing;

namespace LogBroker.EndToEnd.Tests;

/// <summary>Separate CAs for the node, its clients and its peers; and revocation lists.</summary>
public sealed class CompanyCertificateTests : IDisposable
{
    private static readonly TestAuthority Root = new("root");
    private static readonly TestAuthority Public = new("public", Root);
    private static readonly TestAuthority Clients = new("clients", Root);

    private readonly TestDirectory _directory = new();

    private string ListFile => _directory.File("revoked.crl");

    [Fact]
    public async Task Only_the_CA_of_clients_issues_users_until_it_revokes_them()
    {
        var peers = new TestAuthority("peers", Root);
        X509Certificate2 lost = Clients.Issue("admin");
        File.WriteAllBytes(ListFile, Clients.Revoke());
        await using ServerProcess server = await ServerProcess.StartAsync(arguments:
        [
            "--tls-dir", NodeFiles(Public), "--peer-tls-dir", NodeFiles(peers), "--tls-ca", NodeFiles(Clients) + "/ca.crt",
            "--tls-crl", ListFile, "--super-user", "admin",
        ]);
        await using LogBrokerClient admin = ClientOf(server, Clients);
        var rule = new AccessRule("User:CN=shop", AccessOperation.All, AccessResource.Topic, "t");
        Assert.Contains("would match no client", await RefusalOf(admin.Access.CreateRulesAsync([rule])));
        await Assert.AllAsync([Public, peers], async other =>
        {
            await using LogBrokerClient stranger = ClientOf(server, other);
            Assert.Contains("not a trusted authority", await RefusalOf(stranger.Access.WhoAmIAsync()));
        });

        await using var open = new KafkaConnection(await SecuredServer.ConnectAsync(server.KafkaAddress, new()
        {
            TargetHost = IPAddress.Loopback.ToString(),
            CertificateChainPolicy = CertificateChecks.PolicyOf([Root.Certificate]),
            ClientCertificateContext = SslStreamCertificateContext.Create(lost, [], offline: true),
        }));
        await open.RequestAsync<MetadataResponse>(new MetadataRequest(), 12);
        File.WriteAllBytes(ListFile, Clients.Revoke(lost));
        await Assert.ThrowsAnyAsync<IOException>(async () => _ = await open.ReceiveFrameAsync() ?? throw new EndOfStreamException());
        await using LogBrokerClient revoked = ClientOf(server, Clients, lost);
        Assert.Contains("is revoked", await RefusalOf(revoked.Access.WhoAmIAsync()));
        Assert.Equal("User:admin", (await admin.Access.WhoAmIAsync()).Principal);
    }

    /// <summary>ACME clients put the public CA's certificate next to the one that it issued.</summary>
    [Fact]
    public async Task A_public_issuing_CA_in_the_directory_issues_no_users()
    {
        await using ServerProcess server = await ServerProcess.StartAsync(
            arguments: ["--tls-dir", NodeFiles(Public)], environment: new() { ["SSL_CERT_FILE"] = NodeFiles(Root) + "/ca.crt" });
        await using LogBrokerClient stranger = ClientOf(server, Public);
        Assert.Contains("not a trusted authority", await RefusalOf(stranger.Access.WhoAmIAsync()));
        await server.WaitForErrorAsync(line => line.Contains("may be a public CA", StringComparison.Ordinal), TestClient.CallTime);
    }

    /// <summary>The chain that the node presents is no trust store for clients, even without a CA file (rmqtt/rmqtt#362).</summary>
    [Fact]
    public async Task The_CA_in_the_chain_of_the_node_issues_no_users()
    {
        string own = NodeFiles(Public);
        File.AppendAllText(own + "/tls.crt", Root.Certificate.ExportCertificatePem());
        await using ServerProcess server = await ServerProcess.StartAsync(
            arguments: ["--tls-cert", own + "/tls.crt", "--tls-key", own + "/tls.key"],
            environment: new() { ["SSL_CERT_FILE"] = NodeFiles(Root) + "/ca.crt" });
        await Assert.AllAsync([Public, Root], async issuer =>
        {
            await using LogBrokerClient stranger = ClientOf(server, issuer);
            var refusal = await Assert.ThrowsAnyAsync<LogBrokerException>(() => stranger.Access.WhoAmIAsync());
            Assert.Equal(ErrorCode.Unauthenticated, refusal.Reason);
        });
    }

    [Fact]
    public void A_damaged_or_outdated_revocation_list_is_reported_and_the_entries_stay()
    {
        X509Certificate2 lost = Clients.Issue("lost");
        string pem = PemEncoding.WriteString("X509 CRL", Root.Revoke(Public.Certificate))
            + PemEncoding.WriteString("X509 CRL", Clients.Revoke(lost));
        File.WriteAllText(ListFile, pem);
        var time = new FakeTimeProvider(DateTimeOffset.UtcNow.AddHours(2));
        using var file = new RevocationFile(RevocationList.Read(ListFile), time, NullLogger.Instance);
        Assert.Contains("is out of date", file.Problem);

        File.WriteAllText(ListFile, pem[..^80]);
        time.Advance(TimeSpan.FromSeconds(1));
        Assert.Contains("is truncated", file.Problem);
        Assert.Contains("CN=lost", file.Current.ProblemOf([lost]));
        Assert.Contains("CN=public", file.Current.ProblemOf([Public.Issue("any"), Public.Certificate]));
        Assert.Null(file.Current.ProblemOf([Clients.Issue("lost"), Clients.Certificate]));
    }

    public void Dispose() => _directory.Dispose();

    private static async Task<string> RefusalOf(Task call) => (await Assert.ThrowsAnyAsync<LogBrokerException>(() => call)).Message;

    private string NodeFiles(TestAuthority issuer) => Write(issuer, issuer.Issue("node", ["127.0.0.1"], node: 1), trusted: issuer);

    private LogBrokerClient ClientOf(ServerProcess server, TestAuthority issuer, X509Certificate2? own = null) =>
        new(new LogBrokerClientOptions
        {
            Servers = server.GrpcAddress,
            Tls = TlsOptions.FromDirectory(Write(issuer, own ?? issuer.Issue("admin"), trusted: Public)),
        });

    private string Write(TestAuthority issuer, X509Certificate2 own, TestAuthority trusted)
    {
        string directory = issuer.Write(_directory.File(own.SerialNumber), own);
        File.WriteAllText(Path.Combine(directory, "ca.crt"), trusted.Certificate.ExportCertificatePem());
        return directory;
    }
}
