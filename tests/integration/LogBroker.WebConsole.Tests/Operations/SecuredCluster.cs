using System.Text.Json;
using LogBroker.Client;
using LogBroker.Protocol;
using LogBroker.Testing;
using static Microsoft.Playwright.Assertions;

namespace LogBroker.WebConsole.Tests;

/// <summary>
/// Three nodes with TLS, started by the first test that needs them. The user admin is a super user; viewer may see everything and read the
/// dead-letter topics, but change nothing; guest has no permission.
/// </summary>
public sealed class SecuredCluster : IAsyncDisposable
{
    public const string Password = "a long password";

    private readonly HeldPorts _ports = new(6);
    private readonly TestDirectory _directory = new();
    private readonly TestAuthority _authority = new();
    private readonly ServerProcess[] _nodes = new ServerProcess[3];
    private LogBrokerClient? _admin;

    public LogBrokerClient Admin => _admin!;

    public async Task StartAsync()
    {
        if (_admin is not null)
        {
            return;
        }

        await Task.WhenAll(Enumerable.Range(1, 3).Select(StartNodeAsync));
        var tls = TlsOptions.FromDirectory(_authority.Write(_directory.File("admin"), _authority.Issue("admin")));
        _admin = new LogBrokerClient(new LogBrokerClientOptions { Servers = _nodes[0].GrpcAddress, Tls = tls });
        await Task.WhenAll(((string[])["admin", "viewer", "guest"]).Select(user => Admin.Access.SetUserAsync(user, Password)));
        await Admin.Access.CreateRulesAsync(
        [
            .. ((AccessResource[])[AccessResource.Topic, AccessResource.Group, AccessResource.TransactionalId])
                .Select(resource => new AccessRule("User:viewer", AccessOperation.Describe, resource, AccessRule.Any)),
            new("User:viewer", AccessOperation.Describe, AccessResource.Cluster, AccessRule.ClusterName),
            new("User:viewer", AccessOperation.DescribeConfigs, AccessResource.Cluster, AccessRule.ClusterName),
            new("User:viewer", AccessOperation.Read, AccessResource.Topic, "orders.dead") { Pattern = AccessPattern.Prefixed },
        ]);
    }

    public LogBrokerClient ClientOf(string user) => new(Admin.Options with
    {
        Tls = new TlsOptions { AuthorityFile = Path.Combine(_directory.File("admin"), "ca.crt") },
        Credentials = Credentials.Password(user, Password),
    });

    public async Task<Tab> SignInAsync(Chromium browser, string user, string path)
    {
        await StartAsync();
        Tab tab = await browser.OpenAsync("https://" + _nodes[0].HttpAddress, path);
        await tab.Field("User").FillAsync(user);
        await tab.EnterAsync("Password", Password);
        await Expect(tab.Button("Sign out")).ToBeVisibleAsync();
        return tab;
    }

    /// <summary>Runs something while the third node is down.</summary>
    public async Task WithoutNodeAsync(Func<Task> run)
    {
        await _nodes[2].KillAsync();
        try
        {
            await run();
        }
        finally
        {
            await _nodes[2].DisposeAsync();
            await StartNodeAsync(3);
            await Wait.UntilAsync(async () => (await Admin.Cluster.GetStatusAsync()).IsHealthy);
        }
    }

    /// <summary>The details of one user's events of one kind, from the audit logs of all nodes.</summary>
    public string[] Audited(string user, string kind) =>
    [
        .. from node in _nodes
           from line in File.ReadAllText(Path.Combine(node.DataDirectory, "audit.jsonl")).Split('\n').SkipLast(1)
           let entry = JsonElement.Parse(line)
           where entry.GetProperty("event").GetString() == kind && entry.GetProperty("principal").GetString() == "User:" + user
           select entry.GetProperty("detail").GetString()!,
    ];

    public async ValueTask DisposeAsync()
    {
        await (_admin?.DisposeAsync() ?? default);
        await Task.WhenAll(_nodes.OfType<ServerProcess>().Select(node => node.DisposeAsync().AsTask()));
        _ports.Dispose();
        _directory.Dispose();
    }

    private async Task StartNodeAsync(int id)
    {
        string peers = string.Join(',', _ports.Numbers.Take(3).Select((port, i) => $"{i + 1}@127.0.0.1:{port}"));
        string tls = _authority.Write(_directory.File($"tls-{id}"), _authority.Issue($"node-{id}", ["127.0.0.1"], id));
        _nodes[id - 1] = await ServerProcess.StartAsync(
            _directory.File($"data-{id}"),
            [
                "--node-id", $"{id}", "--cluster", peers, "--tls-dir", tls, "--super-user", "admin", "--groups:offsetspartitions", "1",
                "--groups:initialrebalancedelay", "0", "--queues:partitions", "1", "--transactions:partitions", "1",
            ],
            grpc: $"127.0.0.1:{_ports.Numbers[2 + id]}");
    }
}
