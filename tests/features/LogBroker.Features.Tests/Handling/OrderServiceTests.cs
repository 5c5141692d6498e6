using System.Net;
using System.Text;
using LogBroker.Client;

namespace LogBroker.Features.Tests.Handling;

/// <summary>The example in docs/examples/OrderService, as a process.</summary>
[Collection(nameof(HandlerBroker))]
public sealed class OrderServiceTests(HandlerBroker broker)
{
    [Fact]
    public void It_has_at_most_80_lines_and_its_outbox_70()
    {
        int outbox = File.ReadLines(Path.Combine(OrderServiceProcess.Project, "Outbox.cs")).Count();
        Assert.InRange(outbox, 1, 70);
        Assert.InRange(Directory.GetFiles(OrderServiceProcess.Project, "*.cs").Sum(f => File.ReadLines(f).Count()) - outbox, 1, 80);
    }

    [Fact]
    public async Task The_service_bills_orders_and_dead_letters_a_declined_one()
    {
        Platform.RequireUnix("it stops the service with SIGTERM");
        await using var service = new OrderServiceProcess(broker.Server.Servers);
        service.Start();
        using HttpClient http = await service.ConnectAsync();
        await OrderAsync(http);
        Assert.Equal((0, 9), (await service.SignalAsync(Signals.Terminate), await broker.CommittedAsync("billing")));
    }

    private async Task OrderAsync(HttpClient http)
    {
        using HttpResponseMessage refused = await PostAsync(http, 0);
        Assert.Equal(HttpStatusCode.BadRequest, refused.StatusCode);
        foreach (int price in Enumerable.Range(1, 8).Prepend(5000))
        {
            using HttpResponseMessage placed = await PostAsync(http, price);
            string state = price == 5000 ? "declined" : "paid";
            Uri? order = placed.Headers.Location;
            await Wait.UntilAsync(async () => (await http.GetStringAsync(order)).Contains(state, StringComparison.Ordinal));
        }

        await Wait.UntilAsync(async () => await broker.Client.Topics.ListAsync().AnyAsync(t => t.Name == "orders.dead")
            && (await broker.ReadAsync("orders.dead")).Count > 0);
        ConsumedRecord dead = Assert.Single(await broker.ReadAsync("orders.dead"));
        Assert.Equal("5000 is over the limit of 1000", DeadLetter.From(dead.Headers)!.Reason);
    }

    internal static Task<HttpResponseMessage> PostAsync(HttpClient http, int price) =>
        http.PostAsync("/orders", new StringContent($$"""{"item":"coffee","price":{{price}}}""", Encoding.UTF8, "application/json"));
}
