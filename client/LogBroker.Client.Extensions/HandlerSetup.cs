using System.Diagnostics;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging;

namespace LogBroker.Client.Extensions;

/// <summary>Where a handler gets its records.</summary>
internal abstract record HandlerSource
{
    public sealed record Group(ConsumerOptions Consumer) : HandlerSource;

    /// <summary>The dead letters of a group.</summary>
    public sealed record Replay(ConsumerOptions Consumer) : HandlerSource;

    /// <summary>Queues in order of priority.</summary>
    public sealed record Queues(IReadOnlyList<WorkerQueue> List) : HandlerSource;
}

/// <summary>The services and options of one registered handler.</summary>
internal sealed class HandlerSetup(ClusterServices cluster, Type handler, HandlerSource source, HandlerOptions options)
{
    private static readonly TimeSpan ReplayBackoff = TimeSpan.FromSeconds(5);

    public HandlerShutdown Shutdown { get; } = cluster.Provider.GetRequiredService<HandlerShutdown>();

    /// <summary>Returns the function that runs the handler. Invalid settings throw here, so that the host does not start.</summary>
    public Func<CancellationToken, Task> Prepare<TKey, TValue>()
    {
        Validate();
        LogBrokerClient client = cluster.Client;
        ISerde<TKey> keys = cluster.SerdeOf<TKey>();
        ISerde<TValue> values = cluster.SerdeOf<TValue>();
        return source switch
        {
            HandlerSource.Group group => stop => client.HandleAsync<TKey, TValue>(group.Consumer, HandleAsync, options, keys, values, stop),
            HandlerSource.Replay replay => stop => ReplayAsync(client, replay.Consumer, HandleAsync, keys, values, stop),
            HandlerSource.Queues queues =>
                stop => client.HandleQueueAsync<TKey, TValue>(queues.List, HandleAsync, options, keys, values, stop),
            _ => throw new UnreachableException(),
        };
    }

    /// <summary>As <see cref="Prepare"/>, for an <see cref="IRecordBatchHandler{TKey, TValue}"/>.</summary>
    public Func<CancellationToken, Task> PrepareBatches<TKey, TValue>()
    {
        if (source is HandlerSource.Queues queues)
        {
            throw new InvalidOperationException(
                $"{handler.Name} handles batches, but queue {queues.List[0].Name} delivers single records; "
                + "implement IRecordHandler<TKey, TValue>, or register it with AddLogBrokerHandler");
        }

        Validate();
        LogBrokerClient client = cluster.Client;
        ISerde<TKey> keys = cluster.SerdeOf<TKey>();
        ISerde<TValue> values = cluster.SerdeOf<TValue>();
        return source switch
        {
            HandlerSource.Group group =>
                stop => client.HandleBatchesAsync<TKey, TValue>(group.Consumer, HandleBatchAsync, options, keys, values, stop),
            HandlerSource.Replay replay =>
                stop => ReplayAsync(client, replay.Consumer, (record, token) => HandleBatchAsync([record], token), keys, values, stop),
            _ => throw new UnreachableException(),
        };
    }

    /// <summary>Creates a handler once as a check. Otherwise a missing dependency would turn every record into a dead letter.</summary>
    public Task VerifyAsync() => InScopeAsync(static _ => Task.CompletedTask);

    private void Validate()
    {
        switch (source)
        {
            case HandlerSource.Group group:
                options.Validate(group.Consumer);
                break;
            case HandlerSource.Replay replay:
                options.Validate(replay.Consumer);
                break;
            case HandlerSource.Queues queues:
                options.ValidateForQueues(queues.List);
                break;
        }
    }

    /// <summary>Waits while the cluster is unavailable, as a handler does, so that an outage does not stop the host.</summary>
    private async Task ReplayAsync<TKey, TValue>(
        LogBrokerClient client,
        ConsumerOptions consumer,
        Func<Record<TKey, TValue>, CancellationToken, Task> handle,
        ISerde<TKey> keys,
        ISerde<TValue> values,
        CancellationToken stop)
    {
        while (true)
        {
            try
            {
                await client.ReplayDeadLettersOnRequestAsync<TKey, TValue>(
                    consumer.Topics.Single(), consumer.GroupId, handle, options, keys, values, stop).ConfigureAwait(false);
                return;
            }
            catch (LogBrokerException e) when (e.IsRetriable || e is OutcomeUnknownException)
            {
                client.Options.LoggerFactory?.CreateLogger("LogBroker.Client").LogWarning(
                    606, "group {Group}: the replay was interrupted and resumes in {Wait}: {Message}",
                    consumer.GroupId, ReplayBackoff, e.Message);
                await Task.Delay(ReplayBackoff, client.Options.TimeProvider, stop).ConfigureAwait(false);
            }
        }
    }

    private Task HandleAsync<TKey, TValue>(Record<TKey, TValue> record, CancellationToken cancellation) =>
        InScopeAsync(instance => ((IRecordHandler<TKey, TValue>)instance).HandleAsync(record, cancellation));

    private Task HandleBatchAsync<TKey, TValue>(IReadOnlyList<Record<TKey, TValue>> records, CancellationToken cancellation) =>
        InScopeAsync(instance => ((IRecordBatchHandler<TKey, TValue>)instance).HandleAsync(records, cancellation));

    private async Task InScopeAsync(Func<object, Task> use)
    {
        try
        {
            AsyncServiceScope scope = cluster.Provider.CreateAsyncScope();
            await using (scope.ConfigureAwait(false))
            {
                await use(scope.ServiceProvider.GetRequiredService(handler)).ConfigureAwait(false);
            }
        }
        catch (Exception e) when (Shutdown.IsContainerDisposed)
        {
            // The handler's services are gone, so the failure says nothing about the record.
            await Shutdown.BeginAsync().ConfigureAwait(false);
            throw new OperationCanceledException("the host is being disposed of", e);
        }
    }
}
