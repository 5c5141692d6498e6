using System.Security.Cryptography.X509Certificates;
using LogBroker.Protocol;

namespace LogBroker.Client.Tests;

/// <summary><c>certs create</c>, <c>renew</c> and <c>list</c>.</summary>
public sealed class CertsCommandTests : IDisposable
{
    private readonly UserHome _home = new();

    public void Dispose() => _home.Dispose();

    [Fact]
    public async Task CreatedCertificatesWorkInATlsConnection()
    {
        CliCall call = (await CertsAsync("create --nodes a.test,[::1]:7081 --alias 2@B.test")).MustSucceed();
        Assert.Contains("logbrokerd --node-id 1 --cluster '1@a.test,2@[::1]:7081' --host a.test --tls-dir ", call.Error);
        Assert.Equal(["b.test", "localhost", "::1", "127.0.0.1"], CertificateChecks.HostsOf(Pair("node-2")));
        Assert.Equal(new NodeId(2), CertificateChecks.NodeOf(Pair("node-2")));
        Assert.Empty(Pair("admin").Extensions.OfType<X509SubjectAlternativeNameExtension>());
        Assert.True(_home.IsPrivate("certs/ca.key") && _home.IsPrivate("certs/admin/tls.key"));

        await using FakeBroker broker = await FakeBroker.StartAsync();
        using var proxy = new TlsProxy(broker, Pair("node-1"));
        (await _home.RunAsync($"profile set admin -s {proxy.Address} --tls-dir ~/certs/admin")).MustSucceed();
        (await _home.RunAsync("whoami")).MustSucceed();
        Assert.Equal(["CN=admin"], proxy.Subjects);
    }

    [Fact]
    public async Task CreateAddsMissingCertificatesAndRenewReplacesOnlyTheNamedOnes()
    {
        (await CertsAsync("create --nodes a.test")).MustSucceed();
        X509Certificate2 admin = Pair("admin");
        (await CertsAsync("create --nodes b.test --clients shop")).MustSucceed();
        X509Certificate2 node = Pair("node-1");
        Assert.Equal(3, (await CertsAsync("renew admin nobody")).ExitCode);
        (await CertsAsync("renew node-1 --days 10")).MustSucceed();
        Assert.Equal((admin, admin.Issuer), (Pair("admin"), Pair("shop").Issuer));
        Assert.NotEqual(node.GetPublicKey(), Pair("node-1").GetPublicKey());
        Assert.Equal(new NodeId(1), CertificateChecks.NodeOf(Pair("node-1")));
        Assert.Contains("\t9\tb.test,localhost,a.test,127.0.0.1\t", (await CertsAsync("list")).Output);

        File.Delete(_home["certs/ca.key"]);
        Assert.Contains("ca.key does not exist", (await CertsAsync("create --nodes a.test,c.test")).Error);
        Assert.Equal(10, Directory.GetFiles(_home["certs"], "*", SearchOption.AllDirectories).Length);
    }

    [Fact]
    public async Task EachStepOfReplacingTheCaWorksWithTheOneBefore()
    {
        X509Certificate2Collection Trusted() => PemFiles.ReadCertificates(_home["certs/node-1/ca.crt"]);
        (await CertsAsync("create --nodes a.test")).MustSucceed();
        X509Certificate2 old = Pair("admin");
        Assert.Contains("replace-ca prepare", (await CertsAsync("replace-ca issue")).Error);
        (await CertsAsync("replace-ca prepare")).MustSucceed();
        Assert.True(_home.IsPrivate("certs/ca.next"));
        Assert.Contains("replace-ca issue", (await CertsAsync("replace-ca finish")).Error);
        File.Delete(_home["certs/ca.key"]);
        foreach (string step in (string[])["prepare", "issue", "prepare", "issue", "finish"])
        {
            (X509Certificate2 admin, X509Certificate2Collection trusted) = (Pair("admin"), Trusted());
            (await CertsAsync("replace-ca " + step)).MustSucceed();
            Assert.True(CertificatePath.Build(admin, [], Trusted()).IsTrusted);
            Assert.True(CertificatePath.Build(Pair("admin"), [], trusted).IsTrusted);
        }

        Assert.False(CertificatePath.Build(old, [], Trusted()).IsTrusted);
        (await CertsAsync("renew")).MustSucceed();
        Assert.Equal(Assert.Single(Trusted()).Subject, Pair("node-1").Issuer);
    }

    [Theory]
    [InlineData("--clients shop")]
    [InlineData("--nodes 3")]
    [InlineData("--nodes 10.0.0.256")]
    [InlineData("--nodes 0.0.0.0")]
    [InlineData("--nodes a,,b")]
    [InlineData("--nodes 1@a,1@b")]
    [InlineData("--nodes 2@a,b")]
    [InlineData("--nodes a:70000")]
    [InlineData("--nodes a --alias 2@b")]
    [InlineData("--nodes a --clients ../x")]
    [InlineData("--nodes a --clients node-1")]
    public async Task BadInputCreatesNoFiles(string options)
    {
        Assert.Equal(2, (await CertsAsync("create " + options)).ExitCode);
        Assert.False(Path.Exists(_home["certs"]));
    }

    private Task<CliCall> CertsAsync(string line) => _home.RunAsync($"certs {line} --out ~/certs");

    private X509Certificate2 Pair(string name) =>
        PemFiles.ReadIdentity(_home[$"certs/{name}/tls.crt"], _home[$"certs/{name}/tls.key"]).TargetCertificate;
}
