using System.Net.Security;
using System.Security.Cryptography.X509Certificates;
using System.Text.Json;
using LogBroker.Client;
using LogBroker.Kafka;
using LogBroker.KafkaWire;
using LogBroker.Protocol;
using LogBroker.Rpc;
using LogBroker.Testing;

namespace LogBroker.EndToEnd.Tests;

/// <summary>Three nodes with TLS, and callers that reach a node which is neither their leader nor the controller.</summary>
public sealed class HttpForwardingTests : IAsyncLifetime
{
    private const string CallerAddress = "127.0.0.2";
    private const string Home = "127.0.0.3";

    private readonly HeldPorts _ports = new(3);
    private readonly TestDirectory _directory = new();
    private readonly TestAuthority _authority = new();
    private readonly TestProvider _provider = new();
    private readonly ServerProcess[] _nodes = new ServerProcess[3];
    private LogBrokerClient? _admin;

    public async ValueTask InitializeAsync()
    {
        await _provider.StartAsync();
        string peers = string.Join(',', _ports.Numbers.Select((port, i) => $"{i + 1}@127.0.0.1:{port}"));
        await Task.WhenAll(Enumerable.Range(1, 3).Select(async id =>
        {
            string tls = _authority.Write(_directory.File($"tls-{id}"), _authority.Issue($"node-{id}", ["127.0.0.1"], id));
            _nodes[id - 1] = await ServerProcess.StartAsync(arguments:
            [
                "--node-id", $"{id}", "--cluster", peers, "--tls-dir", tls, "--super-user", "admin", "--queues:partitions", "1",
                "--auth:tokenissuer", _provider.Issuer, "--auth:tokengroupsclaim", id == 3 ? "roles" : "groups",
            ]);
        }));
        var admin = TlsOptions.FromDirectory(_authority.Write(_directory.File("admin"), _authority.Issue("admin")));
        _admin = new LogBrokerClient(new LogBrokerClientOptions { Servers = _nodes[0].GrpcAddress, Tls = admin });
    }

    public async ValueTask DisposeAsync()
    {
        await (_admin?.DisposeAsync() ?? default);
        await Task.WhenAll(_nodes.OfType<ServerProcess>().Select(node => node.DisposeAsync().AsTask()));
        await _provider.DisposeAsync();
        _ports.Dispose();
        _directory.Dispose();
    }

    [HeavyFact]
    public async Task The_leader_checks_and_audits_the_principal_and_address_of_the_caller()
    {
        LogBrokerClient admin = _admin!;
        await SettleAsync();
        await admin.Topics.CreateAsync("orders", spec =>
        {
            spec.Partitions = 1;
            spec.ReplicationFactor = 1;
        });
        await admin.Queues.CreateAsync("work", ["orders"]);
        await admin.Access.SetUserAsync("shop", SecuredServer.Password);
        var describe = new AccessRule("User:shop", AccessOperation.Describe, AccessResource.Topic, "orders");
        AccessRule all = describe with { Operation = AccessOperation.All, Host = CallerAddress };
        await admin.Access.CreateRulesAsync([describe, all, all with { Resource = AccessResource.Group, Name = "work" }]);
        ServerProcess leader = _nodes[(await admin.Topics.GetAsync("orders")).Partitions[0].LeaderNodeId - 1];
        ServerProcess other = _nodes.First(node => node != leader);
        using var byCertificate = new HttpCaller(other.HttpAddress, Tls(_authority.Issue("shop")), CallerAddress);
        using HttpCaller byPassword = new HttpCaller(other.HttpAddress, Tls(), CallerAddress)
            .With("Authorization", SecuredServer.Basic("shop"));
        using var atHome = new HttpCaller(other.HttpAddress, Tls(_authority.Issue("shop")), Home);
        await SettleAsync();
        Assert.Equal(200, (await byPassword.GetAsync("topics/orders/records")).Status);

        await byCertificate.WriteAsync("orders", "a");
        await byPassword.WriteAsync("orders", "b");
        HttpResult job = (await byCertificate.PostAsync("queues/work/jobs?wait=60")).Ok();
        (await byPassword.PostAsync($"queues/work/jobs/{job["receipt"]}/accept")).Ok();
        Assert.Equal("a b", (await byCertificate.GetAsync("/console/api/export?topic=orders")).Values);
        (await atHome.GetAsync("topics/orders/records")).Fails(403, "no permission to Read");
        (await atHome.GetAsync("/console/api/export?topic=orders")).Fails(403, "no permission to Read");

        string[] audited =
        [
            .. from line in File.ReadAllLines(Path.Combine(leader.DataDirectory, "audit.jsonl"))
               let entry = JsonElement.Parse(line)
               where line.Contains("User:shop", StringComparison.Ordinal) && entry.GetProperty("event").GetString() != "changed"
               select string.Join(' ', ((string[])["event", "door", "host", "method"]).Select(field => entry.GetProperty(field))),
        ];
        Assert.Contains($"signed-in http {CallerAddress} password", audited);
        Assert.Contains($"signed-in http {CallerAddress} certificate", audited);
        Assert.Contains($"denied http {Home} certificate", audited);
        Assert.DoesNotContain(audited, line => line.Contains("127.0.0.1", StringComparison.Ordinal));

        foreach (string ticket in (string[])["Ticket 1 00", "Ticket 2 00", "Ticket 3 00", "Ticket x", "Ticket 9 00"])
        {
            using var channel = GrpcChannel.ForAddress(
                "https://" + leader.GrpcAddress, new() { Tls = () => Tls(), Authorization = _ => new(ticket) });
            RpcException refused = await Assert.ThrowsAsync<RpcException>(
                () => channel.Unary(Protocol.V1.AccessMethods.WhoAmI, new()).ResponseAsync);
            Assert.Equal(ticket == "Ticket 9 00" ? StatusCode.Unavailable : StatusCode.Unauthenticated, refused.StatusCode);
        }
    }

    [HeavyFact]
    public async Task The_groups_of_a_token_reach_the_controller_and_the_leaders_but_a_DENY_needs_the_same_claim_everywhere()
    {
        LogBrokerClient admin = _admin!;
        await SettleAsync();
        var rule = new AccessRule("Group:shop", AccessOperation.All, AccessResource.Topic, "shop.") { Pattern = AccessPattern.Prefixed };
        await admin.Access.CreateRulesAsync([rule]);
        var refusal = await Assert.ThrowsAnyAsync<LogBrokerException>(
            () => admin.Access.CreateRulesAsync([rule with { Permission = AccessPermission.Deny }]));
        Assert.Matches("node . has not registered", refusal.Message);

        foreach ((int index, ServerProcess node) in _nodes.Index())
        {
            string claim = index == 2 ? "roles" : "groups";
            string member = _provider.Token("ann", (claim, "shop"));
            using HttpCaller http = new HttpCaller(node.HttpAddress, Tls()).With("Authorization", "Bearer " + member);
            await Wait.UntilAsync(async () => (await http.GetAsync("topics/shop.absent/records")).Status == 404);

            Assert.Equal(KafkaError.TopicAuthorizationFailed, await CreateAsync(node, _provider.Token("ann"), $"shop.{index}"));
            Assert.Equal(KafkaError.None, await CreateAsync(node, member, $"shop.{index}"));
            await SettleAsync();
            Assert.Equal(200, (await http.GetAsync($"topics/shop.{index}/records")).Status);
            await http.WriteAsync($"shop.{index}", "a", $"?partition={index}");
            Assert.Equal("a", (await http.GetAsync($"topics/shop.{index}/records")).Values);
        }
    }

    private Task SettleAsync()
    {
        X509Certificate2 admin = _authority.Issue("admin");
        return Settling.SettleAsync(_nodes.Select(node => node.GrpcAddress), tls: () => Tls(admin));
    }

    private async Task<KafkaError> CreateAsync(ServerProcess node, string token, string topic)
    {
        await using var kafka = new KafkaConnection(await SecuredServer.ConnectAsync(node.KafkaAddress, Tls()));
        await SecuredServer.SaslAsync(kafka, "OAUTHBEARER", $"n,,\u0001auth=Bearer {token}\u0001\u0001");
        var request = new CreateTopicsRequest
        {
            Topics = [new() { Name = topic, NumPartitions = 3, ReplicationFactor = 1 }],
            TimeoutMs = 30_000,
        };
        return (KafkaError)(await kafka.RequestAsync<CreateTopicsResponse>(request, 7)).Topics[0].ErrorCode;
    }

    private SslClientAuthenticationOptions Tls(X509Certificate2? own = null) => new()
    {
        TargetHost = "127.0.0.1",
        CertificateChainPolicy = CertificateChecks.PolicyOf(PemFiles.ReadCertificates(Path.Combine(_directory.File("admin"), "ca.crt"))),
        ClientCertificateContext = own is null ? null : SslStreamCertificateContext.Create(own, [], offline: true),
    };
}
