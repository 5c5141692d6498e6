using System.Net;
using System.Net.Security;
using System.Net.Sockets;
using System.Security.Authentication;
using System.Security.Cryptography.X509Certificates;
using LogBroker.Kafka;
using LogBroker.KafkaWire;

namespace LogBroker.EndToEnd.Tests;

/// <summary>TLS on the client listeners, and the certificates that they refuse.</summary>
[Collection(SecuredDefinition.Name)]
[Guarantee("Every call is authenticated and authorised")]
public sealed class TlsTests(SecuredServer secured)
{
    private static readonly string[] Listeners = ["grpc", "kafka", "http"];

    [Theory]
    [InlineData(SslProtocols.Tls12)]
    [InlineData(SslProtocols.Tls13)]
    public Task Every_listener_supports_the_TLS_version(SslProtocols version) => Assert.AllAsync(Listeners, async listener =>
    {
        SslClientAuthenticationOptions tls = secured.Tls();
        tls.EnabledSslProtocols = version;
        await using SslStream stream = await SecuredServer.ConnectAsync(secured.Server.Ready.Fields[listener], tls);
        Assert.Equal(version, stream.SslProtocol);
    });

    [Theory]
    [InlineData("expired at")]
    [InlineData("is not valid before")]
    [InlineData("is self-signed")]
    [InlineData("is not a trusted authority")]
    [InlineData("must have one common name")]
    public async Task A_bad_certificate_of_a_super_user_is_refused_with_the_reason(string fault)
    {
        X509Certificate2 bad = fault switch
        {
            "expired at" => secured.Authority.Issue("admin", fromDay: -2, untilDay: -1),
            "is not valid before" => secured.Authority.Issue("admin", fromDay: 1),
            "is self-signed" => secured.Authority.Issue("admin", isSelfSigned: true),
            "must have one common name" => secured.Authority.Issue("admin, CN=guest"),
            _ => new TestAuthority("another authority").Issue("admin"),
        };

        using HttpClient http = secured.Http(bad);
        using HttpResponseMessage response = await http.GetAsync("/metrics");
        Assert.Equal(HttpStatusCode.Unauthorized, response.StatusCode);
        Assert.Contains(fault, await response.Content.ReadAsStringAsync(), StringComparison.Ordinal);
        await using KafkaConnection kafka = await secured.KafkaAsync(bad);
        await Assert.ThrowsAsync<EndOfStreamException>(() => kafka.RequestAsync<MetadataResponse>(new MetadataRequest(), 12));
        await secured.LoggedAsync("kafka port", fault);
    }

    [Fact]
    public async Task A_certificate_that_only_claims_to_be_from_the_CA_is_refused()
    {
        using HttpClient http = secured.Http(new TestAuthority("issuing authority").Issue("admin"));
        await Assert.ThrowsAsync<HttpRequestException>(() => http.GetStringAsync("/metrics"));
        await secured.LoggedAsync("http port", "certificate");
    }

    [Fact]
    public Task Plaintext_on_a_TLS_port_is_reported() => Assert.AllAsync(Listeners, async listener =>
    {
        await using NetworkStream stream = await SecuredServer.ConnectAsync(secured.Server.Ready.Fields[listener]);
        await stream.WriteAsync("GET / HTTP/1.1\r\n\r\n"u8.ToArray());
        await secured.LoggedAsync($"{listener} port", "it speaks plaintext");
    });

    [Fact]
    public async Task TLS_on_a_plaintext_port_is_reported()
    {
        await using ServerProcess plain = await ServerProcess.StartAsync();
        await Assert.AllAsync(
            Listeners, listener =>
                Assert.ThrowsAsync<IOException>(() => SecuredServer.ConnectAsync(plain.Ready.Fields[listener], secured.Tls())));
        await Wait.UntilAsync(() => plain.ErrorLines.Count(line => line.Contains("speaks TLS", StringComparison.Ordinal)) == 3);
    }

    [Fact]
    public Task An_unfinished_handshake_times_out_and_does_not_block_others() => Task.WhenAll(Listeners.Select(async listener =>
    {
        await using NetworkStream stream = await SecuredServer.ConnectAsync(secured.Server.Ready.Fields[listener]);
        await stream.WriteAsync(new byte[] { 0x16, 0x03, 0x01, 0x02, 0x00, 0x01 });
        await using SslStream other = await SecuredServer.ConnectAsync(secured.Server.Ready.Fields[listener], secured.Tls());
        Assert.Equal(0, await stream.ReadAsync(new byte[1]).AsTask().WaitAsync(TestClient.CallTime));
        await secured.LoggedAsync($"{listener} port", "handshake was not completed");
    }));
}
