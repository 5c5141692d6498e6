using System.Collections.Concurrent;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;

namespace LogBroker.Client.Extensions;

/// <summary>
/// Flushes the registered producers after all services have stopped, within the host's shutdown timeout, and closes them with the
/// container. It logs failed records, because an exception would keep the host from stopping and disposing of its other services.
/// </summary>
/// <param name="handlers">Null if no handler is registered.</param>
internal sealed class ProducerShutdown(HandlerShutdown? handlers) : IHostedLifecycleService
{
    /// <summary>After a stop, whose timeout has ended by then: for records that services write while they are disposed of.</summary>
    private static readonly TimeSpan DisposalTimeout = TimeSpan.FromSeconds(10);

    private readonly ConcurrentDictionary<Producer, ILogger> _producers = [];
    private volatile bool _isHosted;
    private volatile bool _wasStopped;

    public void Add(Producer producer, ILoggerFactory logs)
    {
        _producers[producer] = logs.CreateLogger("LogBroker.Client");

        // Not the producer's own flush, which throws again for the calling method's records.
        producer.OnDisposing = () => _isHosted ? Task.CompletedTask : producer.CreateServiceScope().FlushAsync();
    }

    public Task CloseAsync(Producer producer) =>
        _isHosted ? LogFailureAsync(CloseInHostAsync(producer), _producers[producer]) : producer.CloseAsync(CancellationToken.None);

    public Task StartingAsync(CancellationToken cancellationToken)
    {
        _isHosted = true;
        return Task.CompletedTask;
    }

    public Task StartAsync(CancellationToken cancellationToken) => Task.CompletedTask;

    public Task StartedAsync(CancellationToken cancellationToken) => Task.CompletedTask;

    public Task StoppingAsync(CancellationToken cancellationToken)
    {
        _wasStopped = true;
        return Task.CompletedTask;
    }

    public Task StopAsync(CancellationToken cancellationToken) => Task.CompletedTask;

    public Task StoppedAsync(CancellationToken cancellationToken) =>
        Task.WhenAll(_producers.Select(known => LogFailureAsync(FlushOrCloseAsync(known.Key, cancellationToken), known.Value)));

    private static async Task LogFailureAsync(Task flush, ILogger log)
    {
        try
        {
            await flush.ConfigureAwait(false);
        }
        catch (LogBrokerException e)
        {
            log.LogError(210, "the host stops with records that were not acknowledged: {Message}", e.Message);
            ProcessExit.SetFailed();
        }
    }

    /// <summary>A producer that is flushed stays open, because services may write while they are disposed of.</summary>
    private static async Task FlushOrCloseAsync(Producer producer, CancellationToken timeout)
    {
        try
        {
            await producer.FlushAsync(timeout).ConfigureAwait(false);
        }
        catch (OperationCanceledException)
        {
            await producer.CloseAsync(timeout).ConfigureAwait(false);
        }
    }

    private async Task CloseInHostAsync(Producer producer)
    {
        if (_wasStopped)
        {
            using var timeout = new CancellationTokenSource(DisposalTimeout);
            await producer.CloseAsync(timeout.Token).ConfigureAwait(false);
            return;
        }

        // Running calls may still write. Then each record has its delivery timeout.
        if (handlers is { IsContainerDisposed: true })
        {
            await handlers.StopAllAsync().ConfigureAwait(false);
        }

        await producer.CloseAsync(CancellationToken.None).ConfigureAwait(false);
    }
}
