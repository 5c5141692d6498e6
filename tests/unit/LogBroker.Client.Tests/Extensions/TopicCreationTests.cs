using System.Collections.Concurrent;
using LogBroker.Client.Extensions;
using LogBroker.Protocol;
using Microsoft.AspNetCore.Builder;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;

namespace LogBroker.Client.Tests;

/// <summary><c>AddLogBrokerTopic</c> at the start of a host.</summary>
public sealed class TopicCreationTests : IAsyncLifetime
{
    private readonly FakeBroker _broker = new();
    private readonly LogLines _log = new();
    private readonly Steps _other = new();

    public async ValueTask InitializeAsync() => await _broker.StartAsync();

    public ValueTask DisposeAsync() => _broker.DisposeAsync();

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task OtherServicesAndTheWebServerWaitForALateBroker(bool isConcurrent)
    {
        await _broker.KillAsync();
        WebApplicationBuilder builder = WebApplication.CreateSlimBuilder(["--urls=http://127.0.0.1:0"]);
        AddClient(builder.Services).AddLogBrokerTopic("orders", t => t.Partitions = 3)
            .Configure<HostOptions>(o => o.ServicesStartConcurrently = isConcurrent);
        await using WebApplication app = builder.Build();
        Task starting = app.StartAsync();

        Assert.Contains($"cannot reach {_broker.Address}", await WarningAsync());
        Assert.Equal(isConcurrent ? ["starting"] : [], _other.Seen);
        Assert.Empty(app.Urls);
        await _broker.StartAsync();
        await starting;
        Assert.Equal(3, _broker.Partitions("orders").Count);
        Assert.Equal(["starting", "start"], _other.Seen);
        Assert.Single(app.Urls);
        await app.StopAsync();
    }

    /// <summary>The host cancels its services' token in the same way at its <see cref="HostOptions.StartupTimeout"/>.</summary>
    [Fact]
    public async Task ACancelledStartEndsTheWaitForAFrozenBroker()
    {
        _broker.Pause();
        using IHost host = Build(s => s.AddLogBrokerTopic("orders"));
        using var cancellation = new CancellationTokenSource();
        Task starting = host.StartAsync(cancellation.Token);
        await cancellation.CancelAsync();
        OperationCanceledException ended = await Assert.ThrowsAsync<OperationCanceledException>(() => starting);
        Assert.Contains("waited for topic orders", ended.Message);
        Assert.Empty(_other.Seen);
    }

    [Fact]
    public async Task AStopEndsTheWaitAndNamesItsReason()
    {
        await _broker.KillAsync();
        using IHost host = Build(s => s.AddLogBrokerTopic("orders"));
        Task starting = host.StartAsync();
        await WarningAsync();
        host.Services.GetRequiredService<IHostApplicationLifetime>().StopApplication();
        OperationCanceledException ended = await Assert.ThrowsAsync<OperationCanceledException>(() => starting);
        Assert.Contains($"cannot reach {_broker.Address}", ended.Message);
        Assert.Empty(_other.Seen);
    }

    [Theory]
    [InlineData(ErrorCode.NotAuthorized, false)]
    [InlineData(ErrorCode.InvalidConfig, false)]
    [InlineData(ErrorCode.InvalidReplicationFactor, true)]
    public async Task APermanentRefusalFailsTheStart(ErrorCode refusal, bool isConcurrent)
    {
        _broker.Forbidden["CreateTopic"] = refusal;
        using IHost host = Build(s => s.AddLogBrokerTopic("orders")
            .Configure<HostOptions>(o => o.ServicesStartConcurrently = isConcurrent));
        LogBrokerException refused = await Assert.ThrowsAsync<LogBrokerException>(() => host.StartAsync());
        Assert.Equal(refusal, refused.Reason);
        Assert.DoesNotContain("start", _other.Seen);
    }

    /// <summary>
    /// Both failed the start in another library: https://github.com/Farfetch/kafkaflow/issues/382 and
    /// https://github.com/Farfetch/kafkaflow/pull/372
    /// </summary>
    [Fact]
    public async Task ATopicMayBeRegisteredTwiceAndAnotherMayExist()
    {
        _broker.AddTopic("old", 1);
        using IHost host = Build(s => s.AddLogBrokerTopic("old", t => t.Partitions = 5)
            .AddLogBrokerTopic("new", t => t.Partitions = 2).AddLogBrokerTopic("new", t => t.Partitions = 3));
        await host.StartAsync();
        Assert.Equal((1, 2), (_broker.Partitions("old").Count, _broker.Partitions("new").Count));
    }

    [Fact]
    public async Task AServiceKeyChoosesTheClusterOfAClientThatIsRegisteredLater()
    {
        await using FakeBroker audit = await FakeBroker.StartAsync();
        using IHost host = Build(s => s.AddLogBrokerTopic("logins", serviceKey: "audit").AddLogBrokerTopic("orders")
            .AddKeyedLogBroker("audit", null, settings => settings.Servers = audit.Address));
        await host.StartAsync();
        Assert.Equal(("logins", "orders"), (audit.TopicNames.Single(), _broker.TopicNames.Single()));
    }

    private IHost Build(Action<IServiceCollection> add)
    {
        HostApplicationBuilder builder = Host.CreateEmptyApplicationBuilder(null);
        add(AddClient(builder.Services));
        return builder.Build();
    }

    private IServiceCollection AddClient(IServiceCollection services) =>
        services.AddSingleton<IHostedService>(_other).AddSingleton<ILoggerFactory>(_log).AddLogBroker(settings =>
        {
            settings.Servers = _broker.Address;
            settings.ConnectTimeout = TimeSpan.Zero;
        });

    private async Task<string> WarningAsync()
    {
        static bool IsWarning(string line) => line.StartsWith("107 Warning the host waits", StringComparison.Ordinal);
        await Wait.UntilAsync(() => _log.All.Any(IsWarning));
        return _log.All.First(IsWarning);
    }

    private sealed class Steps : IHostedLifecycleService
    {
        public ConcurrentQueue<string> Seen { get; } = [];

        public Task StartingAsync(CancellationToken cancellationToken) => Add("starting");

        public Task StartAsync(CancellationToken cancellationToken) => Add("start");

        public Task StartedAsync(CancellationToken cancellationToken) => Task.CompletedTask;

        public Task StoppingAsync(CancellationToken cancellationToken) => Task.CompletedTask;

        public Task StopAsync(CancellationToken cancellationToken) => Task.CompletedTask;

        public Task StoppedAsync(CancellationToken cancellationToken) => Task.CompletedTask;

        private Task Add(string step)
        {
            Seen.Enqueue(step);
            return Task.CompletedTask;
        }
    }
}
