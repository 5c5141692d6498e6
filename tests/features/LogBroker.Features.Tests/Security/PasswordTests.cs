using System.Diagnostics;
using System.Net;
using System.Runtime.Versioning;
using System.Text;
using System.Text.Json;
using Confluent.Kafka;
using LogBroker.Client;
using LogBroker.Kafka;
using LogBroker.KafkaWire;
using LogBroker.Protocol;
using AutoOffsetReset = Confluent.Kafka.AutoOffsetReset;

namespace LogBroker.Features.Tests;

/// <summary>Password authentication on every listener.</summary>
[Collection(SecuredDefinition.Name)]
[Guarantee("Every call is authenticated and authorised")]
public sealed class PasswordTests(SecuredServer secured)
{
    private const string Password = SecuredServer.Password;

    [Theory]
    [InlineData(SaslMechanism.Plain, GroupProtocol.Classic)]
    [InlineData(SaslMechanism.ScramSha256, GroupProtocol.Classic)]
    [InlineData(SaslMechanism.ScramSha512, GroupProtocol.Consumer)]
    public async Task The_Confluent_client_and_the_SDK_authenticate_as_the_same_user(SaslMechanism mechanism, GroupProtocol protocol)
    {
        string user = await secured.UserAsync($"by-{mechanism}");
        ClientConfig Config() => new()
        {
            BootstrapServers = secured.Server.KafkaAddress,
            SecurityProtocol = SecurityProtocol.SaslSsl,
            SslCaLocation = secured.AuthorityFile,
            SaslMechanism = mechanism,
            SaslUsername = user,
            SaslPassword = Password,
        };
        string large = string.Concat(Enumerable.Range(0, 120_000));
        using var producer = new ProducerBuilder<Null, string>(new ProducerConfig(Config()) { EnableIdempotence = true }).Build();
        await producer.ProduceAsync(user, new() { Value = large }).WaitAsync(TestClient.CallTime);

        var member = new ConsumerConfig(Config()) { GroupId = user, GroupProtocol = protocol, AutoOffsetReset = AutoOffsetReset.Earliest };
        using var consumer = new ConsumerBuilder<Null, string>(member).Build();
        consumer.Subscribe(user);
        Assert.Equal(large, consumer.Consume(TestClient.CallTime).Message.Value);
        consumer.Close();

        await using LogBrokerClient client = secured.Client(Credentials.Password(user, Password));
        Assert.Equal(large, (await client.ReadAsync<string, string>(user, Position.Start).FirstAsync()).Value);
    }

    [Theory]
    [InlineData("mistyped", "wrong password")]
    [InlineData("nobody", "unknown user")]
    public async Task Only_the_log_distinguishes_a_wrong_password_from_an_unknown_user(string user, string cause)
    {
        await secured.UserAsync("mistyped");
        await using KafkaConnection kafka = await secured.KafkaAsync();
        long began = Stopwatch.GetTimestamp();
        SaslAuthenticateResponse response = await SecuredServer.SaslAsync(kafka, "PLAIN", $"\0{user}\0{Password}!");

        Assert.InRange(Stopwatch.GetElapsedTime(began).TotalMilliseconds, 90, double.MaxValue);
        Assert.Equal((58, "the user name or the password is wrong"), (response.ErrorCode, response.ErrorMessage));
        Assert.Null(await kafka.ReceiveFrameAsync());
        await using LogBrokerClient client = secured.Client(Credentials.Password(user, Password + "!"));
        var refused = await Assert.ThrowsAnyAsync<LogBrokerException>(async () => await client.Access.WhoAmIAsync());
        Assert.Contains(response.ErrorMessage!, refused.Message, StringComparison.Ordinal);
        await secured.LoggedAsync("grpc port", cause, user);
    }

    [Fact]
    public async Task An_accepted_header_does_not_authenticate_the_next_request_on_its_connection()
    {
        string user = await secured.UserAsync("behind-proxy");
        using HttpClient http = secured.Http();
        string[] headers = [SecuredServer.Basic(user), "", SecuredServer.Basic(user, "another"), "Basic ?", "Digest x"];
        foreach (string header in headers)
        {
            using var request = new HttpRequestMessage(HttpMethod.Get, "/metrics");
            request.Headers.TryAddWithoutValidation("authorization", header);
            using HttpResponseMessage response = await http.SendAsync(request);
            Assert.Equal(header == headers[0] ? HttpStatusCode.Forbidden : HttpStatusCode.Unauthorized, response.StatusCode);
        }
    }

    [Fact]
    public async Task The_old_handshake_takes_bare_tokens_and_a_second_handshake_is_illegal()
    {
        byte[] token = Encoding.UTF8.GetBytes($"\0{await secured.UserAsync("bare")}\0{Password}");
        var handshake = new SaslHandshakeRequest { Mechanism = "PLAIN" };
        await using KafkaConnection kafka = await secured.KafkaAsync();
        await kafka.RequestAsync<SaslHandshakeResponse>(handshake, 0);
        await kafka.SendBytesAsync((byte[])[0, 0, 0, (byte)token.Length, .. token]);

        Assert.Empty((await kafka.ReceiveFrameAsync())!);
        Assert.Equal("bare", Assert.Single((await kafka.RequestAsync<MetadataResponse>(new MetadataRequest(), 12)).Topics).Name);
        Assert.Equal(34, (await kafka.RequestAsync<SaslHandshakeResponse>(handshake, 1)).ErrorCode);
    }

    [Fact]
    public async Task An_unknown_mechanism_an_incomplete_exchange_or_a_large_unauthenticated_request_closes_the_connection()
    {
        await using KafkaConnection unknown = await secured.KafkaAsync();
        SaslHandshakeResponse offer =
            await unknown.RequestAsync<SaslHandshakeResponse>(new SaslHandshakeRequest { Mechanism = "GSSAPI" }, 1);
        Assert.Equal((33, "SCRAM-SHA-256 SCRAM-SHA-512 PLAIN OAUTHBEARER"), (offer.ErrorCode, string.Join(' ', offer.Mechanisms)));
        Assert.Null(await unknown.ReceiveFrameAsync());

        await using KafkaConnection half = await secured.KafkaAsync();
        Assert.Equal(0, (await SecuredServer.SaslAsync(half, "SCRAM-SHA-256", "n,,n=admin,r=abc")).ErrorCode);
        await Assert.ThrowsAsync<EndOfStreamException>(() => half.RequestAsync<MetadataResponse>(new MetadataRequest(), 12));

        await using KafkaConnection large = await secured.KafkaAsync();

        // One byte more than the 96 KiB of a node that accepts tokens.
        await large.SendBytesAsync(new byte[] { 0, 1, 0x80, 1 });
        Assert.Null(await large.ReceiveFrameAsync());
    }

    [Theory]
    [InlineData(Protocol.ErrorCode.Unauthenticated)]
    [InlineData(Protocol.ErrorCode.NotAuthorized)]
    public async Task Deleting_a_user_or_revoking_a_permission_ends_access_for_connected_clients(Protocol.ErrorCode expected)
    {
        string user = await secured.UserAsync($"soon-{expected}");
        await using KafkaConnection kafka = await secured.KafkaAsync();
        await SecuredServer.SaslAsync(kafka, "PLAIN", $"\0{user}\0{Password}");
        await using LogBrokerClient client = secured.Client(Credentials.Password(user, Password));
        await using var producer = client.CreateProducer<string, string>(user);
        await producer.ProduceAsync("k", "v");
        await using var reader = client.ReadAsync<string, string>(user, Position.Start).GetAsyncEnumerator();
        Assert.True(await reader.MoveNextAsync());
        Task<bool> waiting = reader.MoveNextAsync().AsTask();

        if (expected == Protocol.ErrorCode.Unauthenticated)
        {
            await secured.Admin.Access.DeleteUserAsync(user);
            Assert.Null(await kafka.ReceiveFrameAsync());
            await secured.LoggedAsync("grpc port", user, "is disconnected");
        }
        else
        {
            await secured.Admin.Access.DeleteRulesAsync(new AccessRuleFilter { Principal = "User:" + user });
            Assert.Empty((await kafka.RequestAsync<MetadataResponse>(new MetadataRequest(), 12)).Topics);
        }

        Assert.Equal(expected, (await Assert.ThrowsAnyAsync<LogBrokerException>(() => waiting.WaitAsync(TestClient.CallTime))).Reason);
        await Assert.ThrowsAnyAsync<LogBrokerException>(async () => await producer.ProduceAsync("k", "more"));
        Assert.Equal(1, await secured.Admin.ReadAsync<string, string>(user, Position.Start, until: Position.End).CountAsync());
    }

    [Fact]
    [UnsupportedOSPlatform("windows")]
    public async Task The_audit_log_records_principals_and_actions_and_no_secret_is_leaked()
    {
        Platform.RequireLinux("it checks Unix file modes");
        string user = await secured.UserAsync("audited");
        await using LogBrokerClient client = secured.Client(Credentials.Password(user, Password));
        await client.Topics.DeleteAsync(user);
        await Assert.ThrowsAnyAsync<LogBrokerException>(async () => await client.Access.SetUserAsync("admin", Password));

        string[] events =
        [
            .. File.ReadLines(secured.AuditFile).Select(line => JsonSerializer.Deserialize<Dictionary<string, string>>(line)!)
                .Select(e => $"{e["event"]} {e["door"]} {e["host"]} {e.GetValueOrDefault("principal")} {e.GetValueOrDefault("detail")}"),
        ];
        Assert.Contains("changed grpc 127.0.0.1 User:admin set SCRAM-SHA-512 credential of user audited", events);
        Assert.Contains("signed-in grpc 127.0.0.1 User:audited ", events);
        Assert.Contains("changed grpc 127.0.0.1 User:audited deleted topic audited", events);
        Assert.Equal(UnixFileMode.UserRead | UnixFileMode.UserWrite, File.GetUnixFileMode(secured.AuditFile));
        Assert.False(File.GetUnixFileMode(secured.Server.DataDirectory).HasFlag(UnixFileMode.OtherExecute));
        await secured.AssertNoSecretsAsync();
    }
}
