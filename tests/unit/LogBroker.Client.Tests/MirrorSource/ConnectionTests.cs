using System.Net;
using System.Net.Sockets;
using System.Text;
using LogBroker.Kafka;
using LogBroker.Mirror.Source;
using LogBroker.Mirror.Source.Client;

namespace LogBroker.Client.Tests.MirrorSource;

public sealed class ConnectionTests
{
    private const string Plain = "security.protocol=SASL_PLAINTEXT\nsasl.mechanism=PLAIN\n" + SourceAssert.Jaas;

    [Fact]
    public async Task A_connection_is_reused_and_replaced_when_the_broker_has_closed_it()
    {
        using var broker = new ScriptedBroker();
        broker.On<ListGroupsRequest>(_ => new ListGroupsResponse());
        await using KafkaSource source = broker.Open();
        await source.ListGroupsAsync(default);
        broker.CloseConnections();
        await source.ListGroupsAsync(default);
        Assert.Equal(2, broker.ConnectionCount);
    }

    [Fact]
    public async Task One_working_bootstrap_server_is_enough()
    {
        using ScriptedBroker hanging = new() { RawResponse = [] }, working = new();
        var options = ScriptedBroker.OptionsOf("socket.connection.setup.timeout.ms=3600000");
        await SourceAssert.ConnectsAsync(new KafkaSource($"127.0.0.1:{hanging.Port},127.0.0.1:{working.Port}", options));
    }

    [Fact]
    public async Task A_closed_port_is_reported_with_the_origin_of_its_address()
    {
        using var closed = new Socket(AddressFamily.InterNetwork, SocketType.Stream, ProtocolType.Tcp);
        closed.Bind(new IPEndPoint(IPAddress.Loopback, 0));
        var address = (IPEndPoint)closed.LocalEndPoint!;
        await SourceAssert.CannotConnectAsync(
            SourceFailure.Unavailable, $"{address}: Connection refused", KafkaSource.Open($"{address}", null));

        using var broker = new ScriptedBroker();
        broker.On<MetadataRequest>(_ => broker.Metadata(leader: 2, address.Port));
        await using KafkaSource source = broker.Open();
        var thrown = await Assert.ThrowsAsync<SourceException>(() => source.ListOffsetsAsync([new("orders", 0)], default, default));
        SourceAssert.Check(SourceFailure.Unavailable, "advertised.listeners of broker 2", thrown);
    }

    [Theory]
    [InlineData("HTTP/1.1 400 Bad Request\r\n", "does not speak Kafka's protocol")]
    [InlineData("\u0015\u0003\u0003\0\u0002\u0002P", "expects TLS")]
    [InlineData("~~~~\0\0\0\u0001", "the limit is")]
    [InlineData("\0\0\0\u0005\0\0\0\u0001\0", "invalid ApiVersions response")]
    public async Task A_server_with_another_protocol_is_reported(string response, string cause)
    {
        using var broker = new ScriptedBroker { RawResponse = Encoding.ASCII.GetBytes(response) };
        await SourceAssert.CannotConnectAsync(SourceFailure.Protocol, cause, broker.Open());
    }

    [Fact]
    public async Task A_request_times_out()
    {
        using var broker = new ScriptedBroker();
        broker.On<MetadataRequest>(_ => null);
        await using ISourceCluster source = broker.Open("request.timeout.ms=50");
        SourceException thrown = null!;
        await Wait.UntilAsync(async () =>
        {
            thrown = await Assert.ThrowsAsync<SourceException>(() => source.GetMetadataAsync(default));
            return !thrown.Message.Contains("cannot connect", StringComparison.Ordinal); // the name's look-up has that timeout too
        });
        SourceAssert.Check(SourceFailure.Unavailable, "Metadata within 0.05 s", thrown);
    }

    [Theory]
    [InlineData(0, 0, 1)]
    [InlineData(1, 3_600_000, 1)]
    [InlineData(1, 1, 2)]
    public async Task An_expired_SASL_session_gets_a_new_connection(short version, long lifetimeMs, int connections)
    {
        using var broker = new ScriptedBroker { Versions = { [KafkaApi.SaslAuthenticate] = version } };
        var messages = new List<string>();
        broker.On<SaslHandshakeRequest>(_ => new SaslHandshakeResponse());
        broker.On<SaslAuthenticateRequest>(request =>
        {
            messages.Add(Encoding.UTF8.GetString(request.AuthBytes));
            return new SaslAuthenticateResponse { SessionLifetimeMs = lifetimeMs };
        });
        await using KafkaSource source = broker.Open(Plain);
        await source.GetMetadataAsync(default);
        await source.GetMetadataAsync(default);
        Assert.Equal(Enumerable.Repeat("\0mirror\0hunter2", connections), messages);
    }

    [Fact]
    public async Task SASL_failures_are_reported_without_the_text_of_the_broker()
    {
        using var broker = new ScriptedBroker();
        var handshake = new SaslHandshakeResponse { Mechanisms = ["GSSAPI"] };
        broker.On<SaslHandshakeRequest>(_ => handshake);
        broker.On<SaslAuthenticateRequest>(_ =>
            new SaslAuthenticateResponse { ErrorCode = (short)KafkaError.SaslAuthenticationFailed, ErrorMessage = SourceAssert.Password });
        await SourceAssert.CannotConnectAsync(SourceFailure.Authentication, "rejected the user name or password", broker.Open(Plain));
        handshake.ErrorCode = (short)KafkaError.UnsupportedSaslMechanism;
        await SourceAssert.CannotConnectAsync(SourceFailure.Protocol, "it offers \"GSSAPI\"", broker.Open(Plain));
        handshake.ErrorCode = (short)KafkaError.IllegalSaslState;
        await SourceAssert.CannotConnectAsync(SourceFailure.Protocol, "does not use SASL", broker.Open(Plain));
    }

    [Fact]
    public void SCRAM_rejects_a_weak_challenge_and_a_wrong_signature()
    {
        var scram = new ScramClient(ScriptedBroker.OptionsOf(Plain, "sasl.mechanism=SCRAM-SHA-256").Sasl!, "ours");
        Assert.Throws<SourceException>(() => scram.Respond("r=theirs,s=c2FsdA==,i=4096"));
        Assert.Throws<SourceException>(() => scram.Respond("r=ours+theirs,s=c2FsdA==,i=1"));
        Assert.StartsWith("c=biws,r=ours+theirs,p=", scram.Respond("r=ours+theirs,s=c2FsdA==,i=4096"), StringComparison.Ordinal);
        Assert.Throws<SourceException>(() => scram.Verify("v=" + Convert.ToBase64String(new byte[32])));
    }
}
