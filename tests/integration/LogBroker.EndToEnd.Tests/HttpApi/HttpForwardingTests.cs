using System.Net.Security;
using System.Security.Cryptography.X509Certificates;
using System.Text.Json;
using LogBroker.Client;
using LogBroker.Protocol;
using LogBroker.Rpc;
using LogBroker.Testing;

namespace LogBroker.EndToEnd.Tests;

/// <summary>Three nodes with TLS, and callers that reach a node which does not lead their partition.</summary>
public sealed class HttpForwardingTests : IAsyncLifetime
{
    private const string CallerAddress = "127.0.0.2";
    private const string Home = "127.0.0.3";

    private readonly HeldPorts _ports = new(3);
    private readonly TestDirectory _directory = new();
    private readonly TestAuthority _authority = new();
    private readonly ServerProcess[] _nodes = new ServerProcess[3];
    private LogBrokerClient? _admin;

    public async ValueTask InitializeAsync()
    {
        string peers = string.Join(',', _ports.Numbers.Select((port, i) => $"{i + 1}@127.0.0.1:{port}"));
        await Task.WhenAll(Enumerable.Range(1, 3).Select(async id =>
        {
            string tls = _authority.Write(_directory.File($"tls-{id}"), _authority.Issue($"node-{id}", ["127.0.0.1"], id));
            _nodes[id - 1] = await ServerProcess.StartAsync(arguments:
                ["--node-id", $"{id}", "--cluster", peers, "--tls-dir", tls, "--super-user", "admin", "--queues:partitions", "1"]);
        }));
        var admin = TlsOptions.FromDirectory(_authority.Write(_directory.File("admin"), _authority.Issue("admin")));
        _admin = new LogBrokerClient(new LogBrokerClientOptions { Servers = _nodes[0].GrpcAddress, Tls = admin });
    }

    public async ValueTask DisposeAsync()
    {
        await (_admin?.DisposeAsync() ?? default);
        await Task.WhenAll(_nodes.OfType<ServerProcess>().Select(node => node.DisposeAsync().AsTask()));
        _ports.Dispose();
        _directory.Dispose();
    }

    [HeavyFact]
    public async Task The_leader_checks_and_audits_the_principal_and_address_of_the_caller()
    {
        LogBrokerClient admin = _admin!;
        await Wait.UntilAsync(async () => (await admin.Cluster.GetStatusAsync()).IsHealthy);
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
        await Wait.UntilAsync(async () => (await byPassword.GetAsync("topics/orders/records")).Status == 200);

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

    private SslClientAuthenticationOptions Tls(X509Certificate2? own = null) => new()
    {
        TargetHost = "127.0.0.1",
        CertificateChainPolicy = CertificateChecks.PolicyOf(PemFiles.ReadCertificates(Path.Combine(_directory.File("admin"), "ca.crt"))),
        ClientCertificateContext = own is null ? null : SslStreamCertificateContext.Create(own, [], offline: true),
    };
}
