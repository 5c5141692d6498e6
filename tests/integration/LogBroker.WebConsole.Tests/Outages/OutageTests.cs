using LogBroker.Client;
using LogBroker.Testing;
using static Microsoft.Playwright.Assertions;

namespace LogBroker.WebConsole.Tests;

/// <summary>What the pages say when a node freezes or dies.</summary>
public sealed class OutageTests(Chromium browser) : IAsyncDisposable
{
    private const int SigCont = 18;
    private const int SigStop = 19;

    private readonly HeldPorts _ports = new(6);
    private readonly List<ServerProcess> _nodes = [];

    private static CancellationToken Cancellation => TestContext.Current.CancellationToken;

    private string Site => "http://" + _nodes[0].HttpAddress;

    [HeavyFact]
    public async Task While_its_own_node_is_frozen_no_page_is_healthy_or_live_and_all_recover()
    {
        _nodes.Add(await ServerProcess.StartAsync());
        await using var client = new LogBrokerClient(_nodes[0].GrpcAddress);
        await Shop.WriteAsync(client, "orders", 1, [Shop.Order(1)]);
        await using Tab overview = await browser.OpenAsync(Site, "/");
        await using Tab tail = await browser.OpenAsync(Site, "/console/topics/orders/records?live=true");
        await using Tab waiting = await browser.OpenAsync(Site, "/console/topics/orders/records");
        await overview.SeesAsync("Healthy");
        await Expect(tail.Page.Locator(".status .badge")).ToHaveTextAsync("Live");
        await Expect(waiting.Rows).ToHaveCountAsync(1);
        await waiting.Page.Clock.InstallAsync();

        _nodes[0].Signal(SigStop);
        await waiting.Link("Oldest").ClickAsync();
        await waiting.Page.Clock.FastForwardAsync(35_000);
        await waiting.SeesAsync("The broker has not responded for 35 s");
        await overview.SeesAsync("This page shows old data, from ");
        await overview.SeesAsync("The health of the cluster is unknown");
        await overview.SeesAsync("Nodes online–");
        await Expect(overview.Page.GetByText("Healthy")).ToHaveCountAsync(0);
        await overview.CheckLayoutAsync("frozen");
        await overview.AuditAsync();
        await tail.SeesAsync("The broker has not responded for 10 s");
        await Expect(tail.Page.Locator(".status .badge")).ToHaveTextAsync("Connecting");

        _nodes[0].Signal(SigCont);
        await Shop.WriteAsync(client, "orders", 1, [Shop.Order(2)]);
        await overview.SeesAsync("Healthy");
        await Expect(overview.Page.GetByText("old data")).ToHaveCountAsync(0);
        await Expect(tail.Rows).ToHaveCountAsync(2);
        await Expect(tail.Page.Locator(".status .badge")).ToHaveTextAsync("Live");
    }

    [HeavyFact]
    public async Task The_figures_of_an_offline_partition_are_unknown_and_a_blocked_group_keeps_its_notice()
    {
        await StartThreeAsync();
        await using var client = new LogBrokerClient(_nodes[0].GrpcAddress);
        await Wait.UntilAsync(() => TryCreateOnEveryNodeAsync(client, "metrics"));
        await Shop.WriteAsync(client, "metrics", 3, Enumerable.Range(0, 30).Select(i => Shop.Order(i) with { Partition = i % 3 }));
        await (await client.Groups.PlanResetAsync("late", Position.Start, ["metrics"], Cancellation)).ApplyAsync(false, Cancellation);
        TopicDescription topic = await client.Topics.GetAsync("metrics", Cancellation);
        int alive = topic.Partitions.First(p => p.ReplicaNodeIds is [1]).Partition;
        int lost = topic.Partitions.First(p => p.ReplicaNodeIds is [3]).Partition;
        await using Tab tail = await browser.OpenAsync(Site, "/console/topics/metrics/records?live=true");
        await tail.SeesAsync("30 records");
        await Expect(tail.Page.Locator(".status .badge")).ToHaveTextAsync("Live");
        await using TransactionalProducer producer = client.CreateTransactionalProducer("importer");
        await using Transaction open = await producer.BeginAsync(Cancellation);
        await open.EnqueueAsync("metrics", Shop.Record("cpu", "8") with { Partition = alive }, Cancellation);
        await open.FlushAsync(Cancellation);

        await _nodes[2].KillAsync();
        await using Tab tab = await browser.OpenAsync(Site, "/console/group?id=late");
        await tab.SeesAsync("Reading waits for the transaction of importer");
        await tab.SeesAsync($"The lag is unknown in metrics/{lost}");
        await tab.SeesAsync("Lag in records≥ 20");
        await tab.CheckLayoutAsync("group-broken");
        await tail.SeesAsync($"Partition {lost} is leaderless");
        await tail.SeesAsync("≥ 21 records");

        await tab.Page.GotoAsync("/console/topics/metrics/partitions");
        await Expect(tab.TableRow($"Partition {lost}").Locator("td").Nth(6)).ToHaveTextAsync("–");
        await Expect(tab.TableRow($"Partition {alive}").Locator("td").Nth(6)).ToHaveTextAsync("11");
        await tab.Page.GotoAsync("/console/topics");
        await Expect(tab.TableRow("metrics")).ToContainTextAsync("1 offline31≥ 21");
        await tab.Link("Cluster").ClickAsync();
        await tab.SeesAsync("The lag of late is unknown");
        await tab.SeesAsync("Logs on disk≥ ");

        // The response when no node coordinates a partition of the transactions, but the group's coordinator is up.
        await tab.Page.RouteAsync("**/api/group?*", async route =>
        {
            var response = await route.FetchAsync();
            var json = System.Text.Json.Nodes.JsonNode.Parse(await response.TextAsync())!;
            json["transactions"] = null;
            await route.FulfillAsync(new() { Response = response, Body = json.ToJsonString() });
        });
        await tab.Page.GotoAsync("/console/group?id=late");
        await tab.SeesAsync($"Reading waits for an open transactionIt has written to metrics/{alive}");
        await tab.Page.UnrouteAllAsync(new() { Behavior = Microsoft.Playwright.UnrouteBehavior.IgnoreErrors });
    }

    public async ValueTask DisposeAsync()
    {
        await Task.WhenAll(_nodes.Select(node => node.DisposeAsync().AsTask()));
        _ports.Dispose();
    }

    private async Task StartThreeAsync()
    {
        string peers = string.Join(',', _ports.Numbers.Take(3).Select((port, i) => $"{i + 1}@127.0.0.1:{port}"));
        _nodes.AddRange(await Task.WhenAll(Enumerable.Range(1, 3).Select(id => ServerProcess.StartAsync(
            arguments:
            [
                "--node-id", $"{id}", "--cluster", peers, "--groups:offsetspartitions", "1", "--transactions:partitions", "1",
                "--console:sampleinterval", "1s",
            ],
            grpc: $"127.0.0.1:{_ports.Numbers[2 + id]}"))));
    }

    /// <summary>A controller that has just started may not place replicas on all nodes yet.</summary>
    private static async Task<bool> TryCreateOnEveryNodeAsync(LogBrokerClient client, string name)
    {
        TopicDescription topic = await client.Topics.CreateAsync(
            name, spec => (spec.Partitions, spec.ReplicationFactor) = (3, 1), cancellationToken: Cancellation);
        if (topic.Partitions.DistinctBy(p => p.ReplicaNodeIds[0]).Count() == 3)
        {
            return true;
        }

        await client.Topics.DeleteAsync(name, topic.TopicId, cancellationToken: Cancellation);
        return false;
    }
}
