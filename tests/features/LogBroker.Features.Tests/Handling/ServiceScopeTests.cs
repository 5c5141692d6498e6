using LogBroker.Client;
using LogBroker.Client.Extensions;
using Microsoft.Extensions.DependencyInjection;

namespace LogBroker.Features.Tests.Handling;

/// <summary>The producers that a container resolves. They write to a compacted topic, which refuses records without a key.</summary>
[Collection(nameof(HandlerBroker))]
public sealed class ServiceScopeTests(HandlerBroker broker)
{
    [Theory]
    [InlineData(null)]
    [InlineData("audit")]
    public async Task The_producers_of_a_service_scope_share_a_flush_scope(string? cluster)
    {
        await using ServiceProvider services = await BuildAsync(cluster);
        await using AsyncServiceScope failing = services.CreateAsyncScope();
        await using (AsyncServiceScope other = services.CreateAsyncScope())
        {
            await Typed(failing.ServiceProvider).EnqueueAsync(null, "refused");
            await Typed(other.ServiceProvider).EnqueueAsync("tea", "written");
            await Typed(other.ServiceProvider).FlushAsync();
        }

        var untyped = failing.ServiceProvider.GetRequiredKeyedService<IProducer>(cluster);
        Assert.Same(untyped, failing.ServiceProvider.GetRequiredKeyedService<Producer>(cluster));
        await Assert.ThrowsAsync<LogBrokerException>(() => untyped.FlushAsync());
        await Typed(services).ProduceAsync("tea", "still open");
    }

    [Fact]
    public async Task A_service_scopes_flush_throws_for_the_record_of_a_singleton_once()
    {
        await using ServiceProvider services = await BuildAsync();
        await using AsyncServiceScope request = services.CreateAsyncScope();
        IProducer<string?, string> ofSingleton = request.ServiceProvider.GetRequiredService<Farewell<int>>().Producer;
        Assert.Same(Typed(services), ofSingleton);
        await ofSingleton.EnqueueAsync(null, "refused");

        await Typed(request.ServiceProvider).CreateFlushScope().FlushAsync();
        await Assert.ThrowsAsync<LogBrokerException>(() => Typed(request.ServiceProvider).FlushAsync());
        await Typed(request.ServiceProvider).FlushAsync();
    }

    [Fact]
    public async Task A_record_that_its_service_scope_never_flushed_fails_the_disposal()
    {
        ServiceProvider services = await BuildAsync();
        await using (AsyncServiceScope request = services.CreateAsyncScope())
        {
            await Typed(request.ServiceProvider).EnqueueAsync(null, "refused");
        }

        await Assert.ThrowsAsync<LogBrokerException>(() => services.DisposeAsync().AsTask());
    }

    [Fact]
    public async Task Each_singleton_may_write_while_it_is_disposed_of()
    {
        string topic;
        await using (ServiceProvider services = await BuildAsync())
        {
            topic = services.GetRequiredService<Farewell<int>>().Producer.Topic;
            services.GetRequiredService<Producer>();
            services.GetRequiredService<Farewell<long>>();
            services.GetRequiredService<IProducer>();
        }

        Assert.Equal(2, (await broker.ReadAsync(topic)).Count);
    }

    private static IProducer<string?, string> Typed(IServiceProvider services) => services.GetRequiredService<IProducer<string?, string>>();

    private async Task<ServiceProvider> BuildAsync(string? cluster = null)
    {
        string topic = await broker.TopicAsync(1) + "-prices";
        await broker.Client.Topics.CreateAsync(topic, t => t.Config["cleanup.policy"] = "compact");
        void Configure(LogBrokerSettings settings) => settings.Servers = broker.Server.Servers;
        var services = new ServiceCollection();
        return (cluster is null ? services.AddLogBroker(Configure) : services.AddKeyedLogBroker(cluster, null, Configure))
            .AddLogBrokerProducer<string?, string>(topic, cluster).AddSingleton<Farewell<int>>().AddSingleton<Farewell<long>>()
            .BuildServiceProvider(new ServiceProviderOptions { ValidateScopes = true, ValidateOnBuild = true });
    }

    /// <summary>A singleton that writes a record when it is disposed of.</summary>
    private sealed record Farewell<T>(IProducer<string?, string> Producer) : IAsyncDisposable
    {
        public ValueTask DisposeAsync() => Producer.EnqueueAsync(typeof(T).Name, "goodbye");
    }
}
