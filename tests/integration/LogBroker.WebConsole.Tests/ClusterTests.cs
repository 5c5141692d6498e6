using LogBroker.Client;
using LogBroker.Testing;
using static Microsoft.Playwright.Assertions;

namespace LogBroker.WebConsole.Tests;

/// <summary>Three nodes, of which one is killed, and then the one that serves the console.</summary>
public sealed class ClusterTests(Chromium browser) : IAsyncDisposable
{
    private readonly HeldPorts _ports = new(6);
    private readonly List<ServerProcess> _nodes = [];

    [HeavyFact]
    public async Task A_killed_node_is_shown_with_its_consequences_and_the_live_tail_continues()
    {
        CancellationToken cancellation = TestContext.Current.CancellationToken;
        string peers = string.Join(',', _ports.Numbers.Take(3).Select((port, i) => $"{i + 1}@127.0.0.1:{port}"));
        for (int id = 1; id <= 3; id++)
        {
            _nodes.Add(await ServerProcess.StartAsync(
                arguments: ["--node-id", $"{id}", "--cluster", peers, "--groups:offsetspartitions", "1", "--console:sampleinterval", "1s"],
                grpc: $"127.0.0.1:{_ports.Numbers[2 + id]}"));
        }

        string site = "http://" + _nodes[0].HttpAddress;
        await using Tab tab = await browser.OpenAsync(site, "/");
        await tab.SeesAsync("Healthy");
        await using var client = new LogBrokerClient(_nodes[0].GrpcAddress);
        await client.Topics.CreateAsync("metrics", spec => (spec.Partitions, spec.ReplicationFactor) = (3, 1), false, cancellation);
        await Shop.WriteAsync(client, "metrics", 3, Enumerable.Range(0, 3).Select(i => Shop.Record("cpu", "7") with { Partition = i }));
        await Shop.WriteAsync(client, "orders", 3, Orders(0));
        await tab.SeesAsync("Partitions6");
        await tab.SeesAsync("Healthy");

        // Each node leads one partition, so the coordinator gets two of the three end offsets from its peers.
        await (await client.Groups.PlanResetAsync("late", Position.Start, ["orders"], cancellation)).ApplyAsync(false, cancellation);
        await tab.SeesAsync("The group late has stalled with a lag of 9 records (");
        await Expect(tab.Page.Locator(".legend .lag dd")).ToHaveTextAsync("9");
        await tab.CheckLayoutAsync("cluster");
        await using Tab tail = await browser.OpenAsync(site, "/console/topics/orders/records?live=true");
        await Expect(tail.Rows).ToHaveCountAsync(9);

        await _nodes[2].KillAsync();
        await Shop.WriteAsync(client, "orders", 3, Orders(9));
        await Expect(tail.Rows).ToHaveCountAsync(18);
        await tab.SeesAsync("Node 3 has been unreachable");
        await tab.SeesAsync("1 partition has no leader: metrics/");
        await tab.SeesAsync("under-replicated, lagging on node 3");
        await tab.SeesAsync("Nodes online2 of 3");
        await tab.SeesAsync("Node 3 does not respond, so its rates, lag and connections are missing");
        await tab.CheckLayoutAsync("cluster-broken");
        await tab.AuditAsync();
        await tab.Link("orders/0").ClickAsync();
        await Expect(tab.TableRow("Under-replicated")).ToHaveCountAsync(3);
        await tab.CheckLayoutAsync("partitions");

        await tab.Page.GotoAsync("/console/topics/metrics/records?live=true");
        await tab.SeesAsync("is leaderless");
        await Expect(tab.Rows).ToHaveCountAsync(2);
        int alive = (await client.Topics.GetAsync("metrics", cancellation)).Partitions.First(p => p.LeaderNodeId == 1).Partition;
        await Shop.WriteAsync(client, "metrics", 3, [Shop.Record("cpu", "8") with { Partition = alive }]);
        await Expect(tab.Rows).ToHaveCountAsync(3);
        await tab.Page.GotoAsync("/console/settings?node=2&filter=Node:Id");
        await Expect(tab.TableRow("Node:Id")).ToContainTextAsync("2flag");

        await _nodes[0].KillAsync();
        await tail.SeesAsync("The broker does not respond");
        await Expect(tail.Rows).ToHaveCountAsync(18);
    }

    public async ValueTask DisposeAsync()
    {
        await Task.WhenAll(_nodes.Select(node => node.DisposeAsync().AsTask()));
        _ports.Dispose();
    }

    private static IEnumerable<ProducerRecord> Orders(int first) =>
        Enumerable.Range(first, 9).Select(i => Shop.Order(i) with { Partition = i % 3 });
}
