using System.Diagnostics;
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
    public async Task It_bills_orders_and_sets_aside_the_one_that_is_declined()
    {
        string own = Path.Combine(RepositoryRoot.Path, "tests", "features", "LogBroker.Features.Tests");
        string program = Path.Combine(Project, Path.GetRelativePath(own, AppContext.BaseDirectory), "OrderService.dll");
        string[] arguments = [program, "--urls", "http://127.0.0.1:0", "--ConnectionStrings:log", broker.Server.Servers];
        var start = new ProcessStartInfo("dotnet", arguments) { RedirectStandardOutput = true, WorkingDirectory = Project };
        start.Environment["DOTNET_TieredPGO"] = "0";
        var address = new TaskCompletionSource<string>();
        using var service = Process.Start(start)!;
        try
        {
            service.OutputDataReceived += (_, line) =>
            {
                _ = line.Data is null ? address.TrySetException(new IOException("the service has ended"))
                    : line.Data.Split("Now listening on: ") is [_, var url] && address.TrySetResult(url);
            };
            service.BeginOutputReadLine();
            using var http = new HttpClient { BaseAddress = new Uri(await address.Task.WaitAsync(TimeSpan.FromMinutes(2))) };
            await OrderAsync(http);
            Signals.Send(service.Id, Signals.Terminate);
            await service.WaitForExitAsync().WaitAsync(TimeSpan.FromMinutes(1));
            Assert.Equal((0, 9), (service.ExitCode, await broker.CommittedAsync("billing")));
        }
        finally
        {
            service.Kill();
        }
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
