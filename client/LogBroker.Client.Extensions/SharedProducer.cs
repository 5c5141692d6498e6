using Microsoft.Extensions.DependencyInjection;

namespace LogBroker.Client.Extensions;

/// <summary>
/// Owns the application's producer for one cluster. The container creates it before any service that writes, and so disposes of it after
/// them. It also disposes of the producer once for each of those services, which must not close it.
/// </summary>
internal sealed class SharedProducer : IAsyncDisposable, IDisposable
{
    private readonly ProducerShutdown _shutdown;

    public SharedProducer(ClusterServices cluster)
    {
        Producer = cluster.Client.CreateProducer(cluster.Settings.Producers.TryGetValue("Default", out var options) ? options : null);
        _shutdown = cluster.Provider.GetRequiredService<ProducerShutdown>();
        _shutdown.Add(Producer, cluster.Client.Options.LoggerFactory);
    }

    public Producer Producer { get; }

    public ValueTask DisposeAsync() => new(_shutdown.CloseAsync(Producer));

    public void Dispose() => _shutdown.CloseAsync(Producer).GetAwaiter().GetResult();
}
