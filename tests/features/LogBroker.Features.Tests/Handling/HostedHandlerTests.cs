using System.Collections.Concurrent;
using System.Diagnostics;
using System.Text;
using LogBroker.Client;
using LogBroker.Client.Extensions;
using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Diagnostics.HealthChecks;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Options;
using OpenTelemetry.Trace;

namespace LogBroker.Features.Tests.Handling;

/// <summary>Producers, tables, consumers and handlers in a host.</summary>
[Collection(nameof(HandlerBroker))]
public sealed class HostedHandlerTests(HandlerBroker broker)
{
    [Fact]
    public async Task Each_attempt_has_its_scope_and_the_options_of_the_configuration()
    {
        string topic = await broker.TopicAsync(1);
        HostApplicationBuilder builder = Builder(
            ($"Handlers:{topic}:Attempts", "2"),
            ($"Handlers:{topic}:RetryBackoff", "00:00:00.001"),
            ($"Consumers:{topic}:CommitInterval", "00:00:00.020"));
        var calls = new ConcurrentQueue<Billing>();
        builder.Services.AddSingleton(calls).AddLogBrokerProducer<string, Order>(topic).AddLogBrokerHandler<Billing>(topic, topic);
        using IHost host = builder.Build();
        await host.StartAsync();
        var orders = host.Services.GetRequiredService<IProducer<string, Order>>();
        await orders.ProduceAsync("a", new Order(0));
        await orders.ProduceAsync("a", new Order(2));
        await broker.UntilCommittedAsync(topic, 2);
        Assert.Equal(HealthStatus.Healthy, (await host.Services.GetRequiredService<HealthCheckService>().CheckHealthAsync()).Status);
        await host.StopAsync();

        Assert.Equal([0, 0, 2], calls.Select(c => c.Order!.Count));
        Assert.All(calls, c => Assert.True(c.IsDisposed));
        Assert.Equal("""{"count":0}""", Encoding.UTF8.GetString(Assert.Single(await broker.ReadAsync(topic + ".dead")).Value!.Value.Span));
    }

    [Fact]
    public async Task A_replay_runs_beside_the_handler_with_its_configuration()
    {
        string topic = await broker.TopicAsync(1, """{"count":7}""");
        await broker.Producer.For<string, string?>(topic).ProduceAsync("a", null);
        HandlerOptions options = RunningHandler.Quick with { DeadLetterTopic = topic + ".failed" };
        await using (new RunningHandler(broker, topic, (_, _) => RunningHandler.FailIf(true), options))
        {
            await broker.UntilCommittedAsync(topic, 2);
        }

        HostApplicationBuilder builder = Builder(
            ($"Handlers:{topic}:DeadLetterTopic", topic + ".failed"), ($"Handlers:{topic}:SkipTombstones", "true"));
        var calls = new ConcurrentQueue<Billing>();
        builder.Services.AddSingleton(calls).AddLogBrokerHandler<Billing>(topic, topic).AddLogBrokerReplay<Billing>(topic, topic);
        using IHost host = builder.Build();
        await host.StartAsync();
        await broker.UntilCommittedAsync($"{topic}:replay:{topic}", 2);
        await host.StopAsync();
        Assert.Equal(new Order(7), Assert.Single(calls).Order);
    }

    [Fact]
    public async Task A_replay_runs_again_on_request()
    {
        string topic = await broker.TopicAsync(1, """{"count":7}""");
        await using var failing = new RunningHandler(broker, topic, (_, _) => RunningHandler.FailIf(true), RunningHandler.Quick);
        await broker.UntilCommittedAsync(topic, 1);
        HostApplicationBuilder builder = Builder();
        var calls = new ConcurrentQueue<Billing>();
        builder.Services.AddSingleton(calls).AddLogBrokerReplay<Billing>(topic, topic);
        using IHost host = builder.Build();
        await host.StartAsync();
        await broker.UntilCommittedAsync($"{topic}:replay:{topic}", 1);

        await broker.Producer.For<string, string?>(topic).ProduceAsync("a", """{"count":8}""");
        await broker.UntilCommittedAsync(topic, 2);
        await broker.Client.RequestReplayAsync(topic, topic);
        await broker.UntilCommittedAsync($"{topic}:replay:{topic}", 2);
        await host.StopAsync();
        Assert.Equal([7, 8], calls.Select(c => c.Order!.Count));
    }

    [Fact]
    public async Task The_handler_continues_the_trace_of_the_producer()
    {
        string topic = await broker.TopicAsync(1);
        HostApplicationBuilder builder = Builder();
        builder.Services.AddOpenTelemetry().WithTracing();
        var calls = new ConcurrentQueue<Billing>();
        builder.Services.AddSingleton(calls).AddLogBrokerProducer<string, Order>(topic).AddLogBrokerHandler<Billing>(topic, topic);
        using IHost host = builder.Build();
        var orders = host.Services.GetRequiredService<IProducer<string, Order>>();
        using var request = new Activity("request") { ActivityTraceFlags = ActivityTraceFlags.Recorded, TraceStateString = "a=1" };
        request.Start();
        await orders.ProduceAsync("a", new Order(1));
        host.Services.GetRequiredService<TracerProvider>();    // starts listening to spans
        await orders.ProduceAsync("a", new Order(2));
        await orders.ProduceAsync("a", new Order(3), headers: [new("traceparent", "nonsense"u8.ToArray())]);
        await using (var quiet = broker.Client.CreateProducer(new ProducerOptions { PropagateTraceContext = false }))
        {
            await quiet.For<string, Order>(topic, valueSerializer: Serde.Json<Order>()).ProduceAsync("a", new Order(4));
        }

        await host.StartAsync();
        await Wait.UntilAsync(() => calls.Count == 4);
        await host.StopAsync();

        Assert.Equal([0, 2, 1, 0], (await broker.ReadAsync(topic)).Select(r => r.Headers.Count));
        Assert.Equal([false, true, false, false], calls.Select(c => c.Span!.TraceId == request.TraceId));
        Activity span = calls.ElementAt(1).Span!;
        Assert.Equal(("process " + topic, request.SpanId, "a=1"), (span.DisplayName, span.ParentSpanId, span.TraceStateString));
    }

    [Fact]
    public async Task Producers_and_tables_share_one_producer_that_is_flushed_when_the_host_stops()
    {
        (string first, string second) = (await broker.TopicAsync(1), await broker.TopicAsync(1));
        await broker.Client.Topics.CreateAsync(first + "-table", t => t.Config["cleanup.policy"] = "compact");
        HostApplicationBuilder builder = Builder(("Producers:Default:Linger", "00:00:00.050"));
        builder.Services.AddLogBrokerProducer<string, Order>(first).AddLogBrokerProducer<string, Order>(second)
            .AddLogBrokerTable<string, Order>(first + "-table", new TableReadOptions { Linearizable = true })
            .AddLogBrokerConsumer<string, Order>(first, first);
        using (IHost host = builder.Build())
        {
            var unclear = Assert.Throws<InvalidOperationException>(host.Services.GetRequiredService<IProducer<string, Order>>);
            Assert.Contains($"[FromKeyedServices(\"{first}\")]", unclear.Message, StringComparison.Ordinal);
            var view = (Producer<string, Order>)host.Services.GetRequiredKeyedService<IProducer<string, Order>>(first);
            Assert.Same(host.Services.GetRequiredService<IProducer>(), view.Untyped);
            Assert.Equal(TimeSpan.FromMilliseconds(50), view.Untyped.Options.Linger);
            await view.ProduceAsync("a", new Order(1));
            await view.DisposeAsync();

            var table = host.Services.GetRequiredService<ITable<string, Order>>();
            await table.PutAsync("a", new Order(2));
            Assert.Equal(new Order(2), (await table.GetAsync("a")).Value);
            var consumer = host.Services.GetRequiredService<IConsumer<string, Order>>();
            Assert.Equal(new Order(1), (await consumer.ConsumeAsync().FirstAsync()).Value);
            await host.Services.GetRequiredKeyedService<IProducer<string, Order>>(second).EnqueueAsync("a", new Order(3));
        }

        Assert.Single(await broker.ReadAsync(second));
    }

    [Fact]
    public async Task A_handler_that_lacks_a_service_keeps_the_host_from_starting()
    {
        HostApplicationBuilder builder = Builder();
        builder.Services.AddLogBrokerHandler<Billing>("orders", "billing");
        Assert.Throws<InvalidOperationException>(() => builder.Services.AddLogBrokerHandler<Billing>("orders", "billing"));
        using IHost host = builder.Build();
        var refused = await Assert.ThrowsAsync<InvalidOperationException>(() => host.StartAsync());
        Assert.Contains(nameof(Billing), refused.Message, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("log", "Handlers:billing:Concurrency", "Handlers:billing: Concurrency is 0")]
    [InlineData("log", "Handlers:billing:Retries", "LogBrokerClient:log:Handlers:billing:Retries is not a setting")]
    [InlineData("lgo", "Rack", "ConnectionStrings:lgo is missing")]
    public async Task Configuration_mistakes_are_reported_at_startup(string connection, string key, string message)
    {
        HostApplicationBuilder builder = Builder((key, "0"));
        builder.AddKeyedLogBrokerClient(connection);
        using IHost host = builder.Build();
        Exception refused = await Assert.ThrowsAnyAsync<Exception>(() => host.StartAsync());
        Assert.IsType<OptionsValidationException>(refused.GetBaseException() is AggregateException all ? all.InnerException : refused);
        Assert.Contains(message, refused.Message, StringComparison.Ordinal);
    }

    private HostApplicationBuilder Builder(params (string Key, string Value)[] settings)
    {
        HostApplicationBuilder builder = Host.CreateEmptyApplicationBuilder(null);
        builder.Configuration.AddInMemoryCollection(settings.ToDictionary(s => "LogBrokerClient:log:" + s.Key, s => (string?)s.Value));
        builder.Configuration["ConnectionStrings:log"] = broker.Server.Servers;
        builder.AddLogBrokerClient("log");
        return builder;
    }

    private sealed record Order(int Count);

    private sealed class Billing(ConcurrentQueue<Billing> calls) : IRecordHandler<string, Order>, IDisposable
    {
        public Order? Order { get; private set; }

        public Activity? Span { get; private set; }

        public bool IsDisposed { get; private set; }

        public Task HandleAsync(Record<string, Order> record, CancellationToken cancellationToken)
        {
            (Order, Span) = (record.Value, Activity.Current);
            calls.Enqueue(this);
            return RunningHandler.FailIf(record.Value.Count == 0);
        }

        public void Dispose() => IsDisposed = true;
    }
}
