// A real AppHost with the order service and two brokers, which checks itself. `aspire-smoke FEED VERSION DATA`; run.sh starts it.
using System.Net.Http.Json;
using System.Net.Sockets;
using LogBroker.Aspire.Hosting;
using LogBroker.TestTools;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Hosting;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging;

if (args is not [var feed, var version, var data])
{
    Console.Error.WriteLine("usage: aspire-smoke FEED VERSION DATA");
    return 2;
}

// It stands in for the dashboard.
var metricsCame = new TaskCompletionSource();
var collecting = WebApplication.CreateEmptyBuilder(new WebApplicationOptions());
collecting.WebHost.UseKestrelCore().UseUrls("http://127.0.0.1:0");
collecting.Services.AddRoutingCore();
await using var collector = collecting.Build();
collector.MapPost("/v1/metrics", () => { metricsCame.TrySetResult(); });
await collector.StartAsync();

var builder = DistributedApplication.CreateBuilder(new DistributedApplicationOptions { Args = [], DisableDashboard = true });
builder.Configuration["ASPIRE_DASHBOARD_OTLP_HTTP_ENDPOINT_URL"] = collector.Urls.Single();
builder.Services.AddLogging(logs => logs.SetMinimumLevel(LogLevel.Warning).AddFilter("Microsoft.Extensions.Diagnostics", LogLevel.None));
var log = builder.AddLogBroker("log").WithServerPackage(version, feed)
    .WithDataDirectory(data).WithSchemaRegistry().WithSetting("Telemetry:OtlpInterval", "500ms");
builder.AddLogBroker("audit").WithServerPackage(version, feed);
object? kafka = null;
object? registry = null;
var orders = builder.AddProject<Projects.OrderService>("orders", launchProfileName: null)
    .WithHttpEndpoint().WithHttpHealthCheck("/health").WithReference(log).WaitFor(log)
    .WithEnvironment("ConnectionStrings__database", $"Data Source={Path.Combine(Path.GetTempPath(), "orders.db")}")
    .WithEnvironment(context => { kafka = context.EnvironmentVariables["LOG_KAFKASERVERS"]; })
    .WithEnvironment(context => { registry = context.EnvironmentVariables["LOG_SCHEMAREGISTRYURL"]; });

await using var app = builder.Build();
using var deadline = new CancellationTokenSource(TimeSpan.FromMinutes(5));
await app.StartAsync(deadline.Token);
try
{
    foreach (string name in (string[])["log", "audit", "orders"])
    {
        await HealthyAsync(name);
    }

    Console.WriteLine("PASS aspire: two brokers started from the server's package, and they and the order service are healthy");
    using var http = new HttpClient { BaseAddress = new Uri(orders.GetEndpoint("http").Url) };
    using var placed = await http.PostAsJsonAsync("/orders", new { item = "coffee", price = 3 }, deadline.Token);
    Uri order = placed.EnsureSuccessStatusCode().Headers.Location!;
    await Wait.UntilAsync(async () => (await http.GetStringAsync(order)).Contains("paid", StringComparison.Ordinal));
    Console.WriteLine("PASS aspire: the order service found its broker by name, and billed an order");

    await ConnectAsync((IValueProvider)kafka!);
    await metricsCame.Task.WaitAsync(deadline.Token);
    Console.WriteLine("PASS aspire: the Kafka port is open, and the broker's metrics came by OTLP");

    string? registryUrl = await ((IValueProvider)registry!).GetValueAsync(deadline.Token);
    Console.WriteLine($"PASS aspire: the schema registry serves {await http.GetStringAsync($"{registryUrl}/schemas/types")}");

    var restart = await app.ResourceCommands.ExecuteCommandAsync("log", KnownResourceCommands.RestartCommand, deadline.Token);
    if (!restart.Success)
    {
        throw new InvalidOperationException("the broker was not restarted");
    }

    await HealthyAsync("log");
    await Wait.UntilAsync(async () => (await http.GetAsync(order)).IsSuccessStatusCode);
    Console.WriteLine("PASS aspire: after a restart of the broker the order is still there");
    return 0;
}
finally
{
    await app.StopAsync();
}

async Task HealthyAsync(string name)
{
    try
    {
        await app.ResourceNotifications.WaitForResourceHealthyAsync(name, WaitBehavior.StopOnResourceUnavailable, deadline.Token);
    }
    catch (Exception) when (app.ResourceNotifications.TryGetCurrentState(name, out ResourceEvent? failed))
    {
        await foreach (var lines in app.Services.GetRequiredService<ResourceLoggerService>().GetAllAsync(failed.ResourceId))
        {
            Console.WriteLine(string.Join('\n', lines.Select(line => line.Content)));
        }

        throw;
    }
}

async Task ConnectAsync(IValueProvider address)
{
    using var socket = new TcpClient();
    await socket.ConnectAsync(System.Net.IPEndPoint.Parse((await address.GetValueAsync(deadline.Token))!), deadline.Token);
}
