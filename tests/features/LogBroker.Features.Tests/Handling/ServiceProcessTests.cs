using System.Collections.Concurrent;
using LogBroker.Client;
using LogBroker.Client.Extensions;
using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Time.Testing;
using static LogBroker.Features.Tests.Handling.RunningHandler;

namespace LogBroker.Features.Tests.Handling;

/// <summary>
/// Running and stopping a service. Not run in parallel, because the tests change the process's exit code and thread pool.
/// </summary>
[CollectionDefinition(nameof(ServiceProcessTests), DisableParallelization = true)]
[Collection(nameof(ServiceProcessTests))]
public sealed class ServiceProcessTests(HandlerBroker broker) : IClassFixture<HandlerBroker>, IDisposable
{
    public void Dispose() => Environment.ExitCode = 0;

    [Fact]
    public async Task Handler_calls_that_block_each_get_a_thread()
    {
        const int Calls = 200;
        string topic = await broker.TopicAsync(1, [.. Enumerable.Repeat("a", Calls)]);
        using var all = new Barrier(Calls);
        await using var handler = new RunningHandler(
            broker, topic, (_, c) => FailIf(!all.SignalAndWait(TimeSpan.FromSeconds(30), c)),
            Quick with { Order = HandlingOrder.None, Concurrency = Calls, Attempts = 1 });
        await Wait.UntilAsync(() => handler.Done.Count == Calls);
    }

    [Fact]
    public async Task Without_a_broker_a_host_stops_at_its_timeout_and_logs_what_was_not_sent()
    {
        await using var own = new HandlerBroker();
        await own.InitializeAsync();
        string topic = await own.TopicAsync(1);
        using var log = new LogLines(LogLevel.Error);
        using IHost host = Build(own, services => services
            .Configure<HostOptions>(options => options.ShutdownTimeout = TimeSpan.FromMilliseconds(100))
            .AddSingleton<ILoggerProvider>(log));
        await host.StartAsync();
        Producer<string, string> orders = host.Services.GetRequiredService<Producer>().For<string, string>(topic);
        await orders.ProduceAsync("a", "written");
        await own.Server.Nodes[0].KillAsync();
        await orders.EnqueueAsync("a", "lost");

        await host.StopAsync();
        Assert.Contains(log.Lines, line => line.Contains("1 records", StringComparison.Ordinal));
        Assert.Contains(log.Lines, line => line.Contains("the producer was closed", StringComparison.Ordinal));
        Assert.Equal(1, Environment.ExitCode);
    }

    /// <summary>The delivery timeout is longer than the ten seconds that records get after a stop.</summary>
    [HeavyTheory]
    [InlineData(false, "within 12 s")]
    [InlineData(true, "the producer was closed")]
    public async Task Without_a_stop_a_disposal_waits_for_the_delivery_timeout(bool stops, string reason)
    {
        await using var own = new HandlerBroker();
        await own.InitializeAsync();
        string topic = await own.TopicAsync(1);
        using var log = new LogLines(LogLevel.Error);
        IHost host = Build(own, services => services
            .Configure<LogBrokerSettings>(s => s.Producers["Default"] = new() { DeliveryTimeout = TimeSpan.FromSeconds(12) })
            .AddSingleton<ILoggerProvider>(log));
        await host.StartAsync();
        Producer<string, string> orders = host.Services.GetRequiredService<Producer>().For<string, string>(topic);
        await orders.ProduceAsync("a", "written");
        await own.Server.Nodes[0].KillAsync();
        await (stops ? host.StopAsync() : Task.CompletedTask);
        await orders.EnqueueAsync("a", "lost");

        host.Dispose();
        string logged = Assert.Single(log.Lines, line => line.StartsWith("the host stops with records", StringComparison.Ordinal));
        Assert.Contains(reason, logged, StringComparison.Ordinal);
        Assert.Equal(1, Environment.ExitCode);
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task A_failed_record_is_logged_and_the_host_is_still_disposed_of(bool isWrittenAfterTheStop)
    {
        string topic = $"compacted-{isWrittenAfterTheStop}";
        await broker.Client.Topics.CreateAsync(topic, t => t.Config["cleanup.policy"] = "compact");
        using var log = new LogLines(LogLevel.Error);
        IHost host = Build(broker, services => services.AddSingleton<ILoggerProvider>(log));
        await host.StartAsync();
        Producer producer = host.Services.GetRequiredService<Producer>();
        await (isWrittenAfterTheStop ? host.StopAsync() : Task.CompletedTask);
        await producer.EnqueueAsync(topic, new ProducerRecord("no key"u8.ToArray()));
        await Wait.UntilAsync(() => producer.BufferedBytes == 0);
        await (isWrittenAfterTheStop ? Task.CompletedTask : host.StopAsync());

        host.Dispose();
        Assert.Single(log.Lines, line => line.StartsWith("the host stops with records", StringComparison.Ordinal));
        Assert.Equal(1, Environment.ExitCode);
    }

    [Fact]
    public async Task A_host_stops_at_its_timeout_while_a_serializer_hangs()
    {
        IHost host = Build(broker, services => services.Configure<HostOptions>(o => o.ShutdownTimeout = TimeSpan.FromMilliseconds(100)));
        await host.StartAsync();
        var hanging = new HangingSerializer();
        Task write = host.Services.GetRequiredService<Producer>().For("orders", Serde.String, hanging).EnqueueAsync("a", "b").AsTask();

        await host.StopAsync();
        await ((IAsyncDisposable)host).DisposeAsync();
        hanging.Result.SetResult(false);
        await Assert.ThrowsAsync<ObjectDisposedException>(() => write);
    }

    [Fact]
    public async Task An_option_in_a_section_that_no_client_reads_is_logged_without_its_value()
    {
        using var log = new LogLines(LogLevel.Warning);
        HostApplicationBuilder builder = Host.CreateEmptyApplicationBuilder(null);
        string[] ignored = ["Handlers:copy:Attempts", "LogBroker:Handlers:copy:ExactlyOnce", "LogBrokerClient:lgo:Credentials"];
        string[] others = ["LogBrokerClient:log:Handlers:copy:Attempts", "LogBroker:Storage:DiskLowWatermark", "Kafka:Acks"];
        builder.Configuration.AddInMemoryCollection(ignored.Concat(others).ToDictionary(key => key, string? (_) => "77"));
        builder.AddLogBrokerClient("log", settings => settings.Servers = broker.Server.Servers).Services.AddSingleton<ILoggerProvider>(log);
        using IHost host = builder.Build();
        await host.StartAsync();
        await host.StopAsync();

        Assert.Equal(ignored, log.Lines.Select(line => line.Split(' ')[2]));
        Assert.All(log.Lines, line => Assert.EndsWith("settings from LogBrokerClient:log", line, StringComparison.Ordinal));
    }

    [Fact]
    public async Task A_handler_that_fails_permanently_sets_the_exit_code()
    {
        string topic = await broker.TopicAsync(1);
        await broker.Client.Groups.SetFilterAsync(topic, "key = a");
        await Build(broker, services => services.AddLogBrokerHandler<Accepting>(topic, topic)).RunAsync();
        Assert.Equal(1, Environment.ExitCode);
    }

    [Fact]
    public async Task A_frozen_clock_timestamps_records_and_does_not_block_commits()
    {
        string topic = await broker.TopicAsync(1);
        var clock = new FakeTimeProvider();
        var often = new ConsumerOptions { GroupId = topic, CommitInterval = TimeSpan.FromMilliseconds(20) };
        using IHost host = Build(broker, services => services.AddSingleton<TimeProvider>(clock)
            .Configure<LogBrokerSettings>(settings => settings.Consumers[topic] = often)
            .AddLogBrokerHandler<Accepting>(topic, topic));
        await host.StartAsync();
        ProduceReceipt receipt = await host.Services.GetRequiredService<Producer>().For<string, string>(topic).ProduceAsync("a", "b");
        Assert.Equal(clock.GetUtcNow(), receipt.Timestamp);
        await broker.UntilCommittedAsync(topic, 1);
        await host.StopAsync();
        Assert.Equal(0, Environment.ExitCode);
    }

    [Fact]
    public async Task A_container_that_is_disposed_of_synchronously_flushes()
    {
        string topic = await broker.TopicAsync(1);
        using (ServiceProvider services = new ServiceCollection().AddLogBroker(settings => settings.Servers = broker.Server.Servers)
            .AddLogBrokerProducer<string, string>(topic).AddLogBrokerTable<string, string>(topic)
            .AddLogBrokerConsumer<string, string>(topic, topic).BuildServiceProvider())
        {
            services.GetRequiredService<ITable<string, string>>();
            services.GetRequiredService<IConsumer<string, string>>();
            await services.GetRequiredService<IProducer<string, string>>().EnqueueAsync("a", "b");
        }

        Assert.Single(await broker.ReadAsync(topic));
    }

    private static IHost Build(HandlerBroker at, Action<IServiceCollection> add)
    {
        Environment.ExitCode = 0;
        HostApplicationBuilder builder = Host.CreateEmptyApplicationBuilder(null);
        add(builder.Services.AddLogBroker(settings => settings.Servers = at.Server.Servers));
        return builder.Build();
    }

    private sealed class Accepting : IRecordHandler<string, string>
    {
        public Task HandleAsync(Record<string, string> record, CancellationToken cancellationToken) => Task.CompletedTask;
    }

    private sealed class LogLines(LogLevel levelMin) : ILoggerProvider, ILogger
    {
        public ConcurrentQueue<string> Lines { get; } = [];

        public ILogger CreateLogger(string categoryName) => this;

        public bool IsEnabled(LogLevel logLevel) => logLevel >= levelMin;

        public void Log<T>(LogLevel logLevel, EventId eventId, T state, Exception? exception, Func<T, Exception?, string> formatter)
        {
            if (IsEnabled(logLevel))
            {
                Lines.Enqueue(formatter(state, exception));
            }
        }

        public void Dispose() => Lines.Clear();

        IDisposable? ILogger.BeginScope<T>(T state) => null;
    }
}
