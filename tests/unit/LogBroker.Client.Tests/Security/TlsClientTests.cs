using System.Text;
using LogBroker.Protocol;

namespace LogBroker.Client.Tests;

/// <summary>How the client sends certificates and credentials to a server.</summary>
public sealed class TlsClientTests : IDisposable
{
    private readonly UserHome _home = new();
    private readonly TestAuthority _authority = new();

    public TlsClientTests() => _authority.Write(_home["tls"], _authority.Issue("first"));

    public void Dispose() => _home.Dispose();

    [Fact]
    public async Task EachConnectionUsesTheNewestCompleteCertificateAndKeyPair()
    {
        await using FakeBroker broker = await FakeBroker.StartAsync(("t", 1));
        using TlsProxy proxy = ProxyFor(broker);
        await using var client = new LogBrokerClient(OptionsFor(proxy.Address));
        await client.Topics.GetAsync("t");
        _authority.Write(_home["tls"], _authority.Issue("second"));
        await Clients.ConnectAsync(client);
        File.WriteAllText(_home["tls/tls.crt"], _authority.Issue("third").ExportCertificatePem());
        File.Delete(_home["tls/ca.crt"]);
        Assert.Equal(1, await client.ReadAsync("t", Position.Start, Position.End).CountAsync());
        Assert.Equal(["CN=first", "CN=second", "CN=second"], proxy.Subjects);
    }

    [Theory]
    [InlineData("127.0.0.1", 1, true, "is self-signed")]
    [InlineData("127.0.0.1", -1, false, "expired at")]
    [InlineData("other.test", 1, false, "is for other hosts: other.test")]
    public async Task AnUntrustedServerIsTriedOnceAndATrustedOneIsUsedInstead(string host, int untilDay, bool isSelfSigned, string words)
    {
        await using FakeBroker broker = await FakeBroker.StartAsync(("t", 1));
        using var bad = new TlsProxy(broker, _authority.Issue("node", [host], null, -2, untilDay, isSelfSigned));
        await using var client = new LogBrokerClient(OptionsFor(bad.Address));
        var e = await Assert.ThrowsAsync<LogBrokerException>(() => client.Topics.DeleteAsync("t"));
        Assert.Equal((ErrorCode.Unauthenticated, 1), (e.Reason, e.Attempts));
        Assert.Contains(words, e.Message);

        using TlsProxy good = ProxyFor(broker);
        await using var ofBoth = new LogBrokerClient(OptionsFor($"{bad.Address},{good.Address}"));
        await ofBoth.Topics.DeleteAsync("t");
    }

    [Fact]
    public async Task TlsOnOnlyOneSideIsReported()
    {
        await using FakeBroker broker = await FakeBroker.StartAsync(("t", 1));
        using TlsProxy proxy = ProxyFor(broker);
        CliCall plain = await _home.RunAsync($"topic create u -s {proxy.Address}");
        Assert.Contains("takes only TLS", plain.Error);
        Assert.Equal(5, plain.ExitCode);

        await using var client = new LogBrokerClient(OptionsFor(broker.Address) with { ConnectTimeout = TimeSpan.Zero });
        var e = await Assert.ThrowsAsync<ServerUnreachableException>(() => client.Topics.DeleteAsync("t"));
        Assert.Contains("without TLS", e.Message);
    }

    [Fact]
    public async Task EachCallHasTheClientIdAndTheNewestToken()
    {
        await using FakeBroker broker = await FakeBroker.StartAsync();
        using TlsProxy proxy = ProxyFor(broker);
        File.WriteAllText(_home["token"], "one\n");
        await using var client = new LogBrokerClient(
            OptionsFor(proxy.Address) with { ClientId = "café 1", Credentials = Credentials.TokenFile(_home["token"]) });
        foreach (string text in new[] { "two\r\n", "" })
        {
            File.WriteAllText(_home["token"], text, Encoding.Unicode);
            await client.Access.WhoAmIAsync();
            Assert.Equal(("Bearer two", "caf%C3%A9%201"), broker.Access.LastHeaders);
        }
    }

    [Fact]
    public async Task WithoutATokenFromTheProviderNothingIsSent()
    {
        await using FakeBroker broker = await FakeBroker.StartAsync();
        await using var client = new LogBrokerClient(
            OptionsFor(broker.Address) with { Credentials = Credentials.TokenProvider(_ => throw new IOException("secret")) });
        var e = await Assert.ThrowsAsync<LogBrokerException>(() => client.Topics.DeleteAsync("t"));
        Assert.Equal(ErrorCode.Unauthenticated, e.Reason);
        Assert.DoesNotContain("secret", e.Message);

        await using var waiting = new LogBrokerClient(OptionsFor(broker.Address) with
        {
            Credentials = Credentials.TokenProvider(_ => new(new TaskCompletionSource<string>().Task)),
            RequestTimeout = TimeSpan.FromMilliseconds(1),
        });
        await Assert.ThrowsAsync<ServerUnreachableException>(() => waiting.Topics.DeleteAsync("t"));
    }

    [Fact]
    public void CredentialsNeedTlsAndAreNeverShown()
    {
        var options = new LogBrokerClientOptions { Credentials = Credentials.Password("shop", "secret-word") };
        object[] shown =
        [
            options,
            new ClientProfile { Password = "secret", Token = "secret" },
            Assert.Throws<ArgumentException>(() => new LogBrokerClient(options)).Message,
            Assert.Throws<ArgumentException>(() => Credentials.Token("secret\r\nx: y")).Message,
            Assert.Throws<ArgumentException>(() => Credentials.Password("shop:secret", "x")).Message,
        ];
        Assert.DoesNotContain("secret", string.Concat(shown));
    }

    [Fact]
    public async Task TheCommandLinePromptsForAPasswordOnce()
    {
        await using FakeBroker broker = await FakeBroker.StartAsync();
        using TlsProxy proxy = ProxyFor(broker);
        string line = $"whoami -s {proxy.Address} --tls-ca ~/tls/ca.crt --user shop";
        Assert.Contains("no terminal", (await _home.RunAsync(line)).Error);
        var responses = new Queue<string>(["pä:ss"]);
        (await _home.RunAsync(line, promptHidden: _ => responses.Dequeue())).MustSucceed();
        Assert.Equal("Basic " + Convert.ToBase64String("shop:pä:ss"u8), broker.Access.LastHeaders.Authorization);
    }

    private TlsProxy ProxyFor(FakeBroker broker) => new(broker, _authority.Issue("node", ["127.0.0.1"]));

    private LogBrokerClientOptions OptionsFor(string servers) => new()
    {
        Servers = servers,
        Tls = TlsOptions.FromDirectory(_home["tls"]),
        ConnectTimeout = Clients.ConnectTimeMax,
        NodeConnectTimeout = Clients.ConnectTimeMax,
    };
}
