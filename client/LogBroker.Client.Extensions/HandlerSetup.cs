using Microsoft.Extensions.DependencyInjection;

namespace LogBroker.Client.Extensions;

/// <summary>What one registered handler runs with.</summary>
internal sealed class HandlerSetup(ClusterServices cluster, Type handler, ConsumerOptions consumer, HandlerOptions options)
{
    /// <summary>Returns what runs the handler. It throws now what can be known now, so that the host does not start.</summary>
    public Func<CancellationToken, Task> Prepare<TKey, TValue>()
    {
        options.Validate(consumer);
        LogBrokerClient client = cluster.Client;
        ISerde<TKey> keys = cluster.SerdeOf<TKey>();
        ISerde<TValue> values = cluster.SerdeOf<TValue>();
        return stop => client.HandleAsync<TKey, TValue>(consumer, HandleAsync, options, keys, values, stop);
    }

    /// <summary>Makes a handler once. Without this, a service that it lacks would turn every record into a dead letter.</summary>
    public Task TryOutAsync() => InScopeAsync(static _ => Task.CompletedTask);

    private Task HandleAsync<TKey, TValue>(Record<TKey, TValue> record, CancellationToken cancellation) =>
        InScopeAsync(made => ((IRecordHandler<TKey, TValue>)made).HandleAsync(record, cancellation));

    private async Task InScopeAsync(Func<object, Task> use)
    {
        AsyncServiceScope scope = cluster.Provider.CreateAsyncScope();
        await using (scope.ConfigureAwait(false))
        {
            await use(scope.ServiceProvider.GetRequiredService(handler)).ConfigureAwait(false);
        }
    }
}
