using System.Net;
using System.Net.Sockets;
using LogBroker.Client.Extensions;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Diagnostics.HealthChecks;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Options;

namespace LogBroker.Client.Tests;

/// <summary>The health check that <c>AddLogBrokerClient</c> adds, beside those that the application adds.</summary>
public sealed class HostHealthCheckTests
{
    [Theory]
    [InlineData(null, false)]
    [InlineData(null, true)]
    [InlineData("audit", false)]
    [InlineData("audit", true)]
    public async Task AnExplicitCheckReplacesTheAutomaticOne(string? key, bool isExplicitFirst)
    {
        await using FakeBroker broker = await FakeBroker.StartAsync();
        HostApplicationBuilder builder = Host.CreateEmptyApplicationBuilder(null);
        Action[] calls =
        [
            () => AddClient(builder, broker, key),
            () => builder.Services.AddHealthChecks().AddLogBroker(Configure, key, tags: ["ready"]),
        ];
        Array.ForEach(isExplicitFirst ? [calls[1], calls[0]] : calls, call => call());
        using IHost host = builder.Build();
        await host.StartAsync();

        (string name, HealthReportEntry check) = Assert.Single(await CheckAsync(host));
        Assert.Equal((key is null ? "logbroker" : "logbroker-audit", "ready"), (name, check.Tags.Single()));
        LogBrokerHealthOptions options = host.Services.GetRequiredService<IOptionsMonitor<LogBrokerHealthOptions>>().Get(name);
        Assert.Equal(["billing", "shipping"], options.Groups);
        Assert.Equal(7, options.LagDegraded);

        static void Configure(LogBrokerHealthOptions check)
        {
            check.Groups.Add("shipping");
            check.LagDegraded = 7;
        }
    }

    [Fact]
    public async Task ACheckOfAnotherKindReplacesOnlyTheOneOfItsName()
    {
        await using FakeBroker broker = await FakeBroker.StartAsync();
        HostApplicationBuilder builder = Host.CreateEmptyApplicationBuilder(null);
        AddClient(builder, broker, null);
        AddClient(builder, broker, "audit");
        builder.Services.AddHealthChecks().AddCheck("LogBroker", () => HealthCheckResult.Healthy()).AddLogBroker(name: "second");
        using IHost host = builder.Build();

        IReadOnlyDictionary<string, HealthReportEntry> checks = await CheckAsync(host);
        Assert.Equal(["LogBroker", "logbroker-audit", "second"], checks.Keys.Order(StringComparer.Ordinal));
        Assert.Contains("group billing", checks["logbroker-audit"].Description);
    }

    [Fact]
    public async Task TheTimeoutEndsTheCheckOfAFrozenBroker()
    {
        using var frozen = new TcpListener(IPAddress.Loopback, 0);
        frozen.Start();
        HostApplicationBuilder builder = Host.CreateEmptyApplicationBuilder(null);
        builder.AddLogBrokerClient("log", settings => settings.Servers = $"{frozen.LocalEndpoint}");
        builder.Services.AddHealthChecks().AddLogBroker(timeout: TimeSpan.FromMilliseconds(50));
        using IHost host = builder.Build();

        HealthReportEntry check = Assert.Single(await CheckAsync(host)).Value;
        Assert.Equal(HealthStatus.Unhealthy, check.Status);
        Assert.IsAssignableFrom<OperationCanceledException>(check.Exception);
    }

    private static void AddClient(HostApplicationBuilder builder, FakeBroker broker, string? key)
    {
        builder.Configuration[$"ConnectionStrings:{key ?? "log"}"] = broker.Address;
        builder.Configuration[$"LogBrokerClient:{key ?? "log"}:Health:Groups"] = "billing";
        if (key is null)
        {
            builder.AddLogBrokerClient("log");
        }
        else
        {
            builder.AddKeyedLogBrokerClient(key);
        }
    }

    private static async Task<IReadOnlyDictionary<string, HealthReportEntry>> CheckAsync(IHost host) =>
        (await host.Services.GetRequiredService<HealthCheckService>().CheckHealthAsync()).Entries;
}
