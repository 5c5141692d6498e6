using System.Net;
using System.Text;
using LogBroker.Client;

namespace LogBroker.Features.Tests.Handling;

/// <summary>The example in docs/examples/OrderService, as a process.</summary>
[Collection(nameof(HandlerBroker))]
public sealed class OrderServiceTests(HandlerBroker broker)
{
    private static readonly string Project = Path.Combine(RepositoryRoot.Path, "docs", "examples", "OrderService");

    [Fact]
    public void It_has_at_most_80_lines() => Assert.InRange(Directory.GetFiles(Project, "*.cs").Sum(f => File.ReadLines(f).Count()), 1, 80);

    [Fact]
    public async Task The_service_bills_orders_and_dead_letters_a_declined_one()
    {
        Platform.RequireUnix("it stops the service with SIGTERM");
        string own = Path.Combine(RepositoryRoot.Path, "tests", "features", "LogBroker.Features.Tests");
        string program = Path.Combine(Project, Path.GetRelativePath(own, AppContext.BaseDirectory), "OrderService.dll");
        string[] arguments = [program, "--urls", "http://127.0.0.1:0", "--ConnectionStrings:log", broker.Server.Servers];
        await using var service = ProgramRun.Start("dotnet", arguments, new() { ["DOTNET_TieredPGO"] = "0" }, Project);
        const string Listening = "Now listening on: ";
        string ready = await service.WaitForOutputAsync(
            line => line.Contains(Listening, StringComparison.Ordinal), TimeSpan.FromMinutes(2));
        using var http = new HttpClient { BaseAddress = new Uri(ready.Split(Listening)[1]) };
        await OrderAsync(http);
        Signals.Send(service.ProcessId, Signals.Terminate);
        await service.WaitForExitAsync(TimeSpan.FromMinutes(1));
        Assert.Equal((0, 9), (service.ExitCode, await broker.CommittedAsync("billing")));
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

    private static Task<HttpResponseMessage> PostAsync(HttpClient http, int price) =>
        http.PostAsync("/orders", new StringContent($$"""{"item":"coffee","price":{{price}}}""", Encoding.UTF8, "application/json"));
}
