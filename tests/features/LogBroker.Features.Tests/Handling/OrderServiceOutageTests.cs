using System.Net;
using LogBroker.Client;

namespace LogBroker.Features.Tests.Handling;

/// <summary>The example in docs/examples/OrderService, as a process whose broker is unavailable.</summary>
public sealed class OrderServiceOutageTests
{
    private const string ShortConnectTimeout = "--LogBrokerClient:log:ConnectTimeout=00:00:01";
    private const string Waiting = "the host waits to start until topic orders";

    [Fact]
    public async Task Orders_in_the_outbox_are_published_after_a_kill()
    {
        Platform.RequireUnix("it kills the service with SIGKILL");
        await using LogBrokerTestServer broker = await LogBrokerTestServer.StartAsync();
        await using var service = new OrderServiceProcess(broker.Servers);
        service.Start("--LogBrokerClient:log:Producers:Default:DeliveryTimeout=00:00:01");
        using HttpClient killed = await service.ConnectAsync();
        await broker.Nodes[0].KillAsync();
        List<string> accepted = [];
        for (int i = 0; i < 20; i++)
        {
            accepted.Add(await PlaceAsync(killed));
        }

        await service.WaitForOutputAsync("the outbox keeps its events");
        await service.SignalAsync(Signals.Kill);

        service.Start(ShortConnectTimeout);
        await service.WaitForOutputAsync(Waiting);
        await broker.Nodes[0].StartAsync();
        using HttpClient restarted = await service.ConnectAsync();
        await using LogBrokerClient client = broker.CreateClient();
        await Wait.UntilAsync(async () => (await PublishedAsync(client)).Count >= accepted.Count);

        // The outbox publishes in order, so an event that it had not deleted would be repeated before this one.
        accepted.Add(await PlaceAsync(restarted));
        await Wait.UntilAsync(async () => (await PublishedAsync(client)).Contains(accepted[^1]));
        Assert.Equal(accepted.Order(), (await PublishedAsync(client)).Order());
    }

    [Fact]
    public async Task Ctrl_C_ends_the_wait_for_the_broker()
    {
        Platform.RequireUnix("it stops the service with SIGINT");
        await using LogBrokerTestServer broker = await LogBrokerTestServer.StartAsync();
        await broker.Nodes[0].KillAsync();
        await using var service = new OrderServiceProcess(broker.Servers);
        service.Start(ShortConnectTimeout);
        Assert.Contains($"cannot reach {broker.Servers}", await service.WaitForOutputAsync(Waiting), StringComparison.Ordinal);
        Assert.Equal(0, await service.SignalAsync(Signals.Interrupt));
    }

    private static async Task<string> PlaceAsync(HttpClient http)
    {
        using HttpResponseMessage placed = await OrderServiceTests.PostAsync(http, price: 3);
        Assert.Equal(HttpStatusCode.Accepted, placed.StatusCode);
        return placed.Headers.Location!.OriginalString.Split('/')[^1];
    }

    private static async Task<List<string>> PublishedAsync(LogBrokerClient client) =>
        await client.ReadAsync<string, string>("orders", Position.Start, Position.End).Select(r => r.Key).ToListAsync();
}
