using Confluent.Kafka;
using LogBroker.Client;
using LogBroker.Protocol;

namespace LogBroker.EndToEnd.Tests;

/// <summary>One node with a listener for each security protocol.</summary>
[Collection(SecuredDefinition.Name)]
public sealed class ListenerSecurityTests(SecuredServer secured)
{
    [Theory]
    [InlineData("plaintext", SecurityProtocol.Plaintext)]
    [InlineData("ssl", SecurityProtocol.Ssl)]
    public async Task A_caller_without_credentials_is_anonymous_and_needs_an_ACL(string listener, SecurityProtocol protocol)
    {
        string topic = "anonymous-" + listener;
        await secured.Admin.Topics.EnsureAsync(topic);
        await using var client = new LogBrokerClient(OptionsOf(listener));
        LogBrokerException denied = await Assert.ThrowsAnyAsync<LogBrokerException>(() => ReadAsync(client, topic));
        Assert.Contains("User:ANONYMOUS is not authorised", denied.Message, StringComparison.Ordinal);
        var refused = await Assert.ThrowsAnyAsync<KafkaException>(() => WriteAsync(listener, protocol, topic));
        Assert.Equal(Confluent.Kafka.ErrorCode.TopicAuthorizationFailed, refused.Error.Code);

        await secured.Admin.Access.CreateRulesAsync([new AccessRule("User:ANONYMOUS", AccessOperation.All, AccessResource.Topic, topic)]);
        await WriteAsync(listener, protocol, topic);
        Assert.Equal(listener, await ReadAsync(client, topic));
    }

    [Fact]
    public async Task A_password_is_sent_without_TLS_only_if_both_sides_allow_it()
    {
        string user = await secured.UserAsync("in-the-mesh");
        await WriteAsync("mesh", SecurityProtocol.SaslPlaintext, user);
        LogBrokerClientOptions options = OptionsOf("mesh") with { Credentials = Credentials.Password(user, SecuredServer.Password) };
        Assert.Throws<ArgumentException>(() => new LogBrokerClient(options));

        options = new ClientProfile { Servers = options.Servers, User = user, Password = SecuredServer.Password }
            .Complete(environment: name => name == "LOGBROKER_SASL_PLAINTEXT" ? "true" : null).ToOptions();
        await using var client = new LogBrokerClient(options);
        Assert.Equal("mesh", await ReadAsync(client, user));
        await AssertRefusedAsync(options with { Servers = OptionsOf("plaintext").Servers }, "accepts no password");
    }

    [Theory]
    [InlineData("mesh", "accepts: password, token")]
    [InlineData("mtls", "accepts: certificate")]
    public Task A_listener_that_requires_credentials_names_its_own_methods(string listener, string reason) =>
        AssertRefusedAsync(OptionsOf(listener), reason);

    [Theory]
    [InlineData("ssl")]
    [InlineData("mtls")]
    public async Task A_client_certificate_identifies_the_caller(string listener)
    {
        await using var admin = new LogBrokerClient(secured.Admin.Options with { Servers = OptionsOf(listener).Servers });
        Assert.NotEmpty(await admin.Cluster.ListConfigAsync());
    }

    private static async Task AssertRefusedAsync(LogBrokerClientOptions options, string reason)
    {
        await using var client = new LogBrokerClient(options);
        LogBrokerException refused = await Assert.ThrowsAnyAsync<LogBrokerException>(() => client.Cluster.GetStatusAsync());
        Assert.Contains(reason, refused.Message, StringComparison.Ordinal);
    }

    private static async Task<string?> ReadAsync(LogBrokerClient client, string topic) =>
        (await client.ReadAsync<string, string>(topic, Position.Start).FirstAsync()).Value;

    private LogBrokerClientOptions OptionsOf(string listener) => new()
    {
        Servers = secured.Server.Ready.Fields["grpc." + listener],
        Tls = listener is "ssl" or "mtls" ? new() { AuthorityFile = secured.AuthorityFile } : null,
    };

    private async Task WriteAsync(string listener, SecurityProtocol protocol, string topic)
    {
        var config = new ProducerConfig
        {
            BootstrapServers = secured.Server.Ready.Fields["kafka." + listener],
            SecurityProtocol = protocol,
            SslCaLocation = secured.AuthorityFile,
        };
        if (protocol == SecurityProtocol.SaslPlaintext)
        {
            (config.SaslMechanism, config.SaslUsername, config.SaslPassword) = (SaslMechanism.ScramSha512, topic, SecuredServer.Password);
        }

        using var producer = new ProducerBuilder<Null, string>(config).Build();
        await producer.ProduceAsync(topic, new() { Value = listener }).WaitAsync(TestClient.CallTime);
    }
}
