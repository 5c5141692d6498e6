using System.Collections.Concurrent;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;

namespace LogBroker.Client.Extensions;

/// <summary>
/// Flushes the registered producers after all services have stopped, within the host's shutdown timeout. Their disposal would wait for
/// the whole delivery timeout.
/// </summary>
internal sealed class ProducerShutdown : IHostedLifecycleService
{
    private readonly ConcurrentBag<(Producer Producer, ILogger Log)> _producers = [];

    public void Add(Producer producer, ILoggerFactory logs) => _producers.Add((producer, logs.CreateLogger("LogBroker.Client")));

    public Task StartingAsync(CancellationToken cancellationToken) => Task.CompletedTask;

    public Task StartAsync(CancellationToken cancellationToken) => Task.CompletedTask;

    public Task StartedAsync(CancellationToken cancellationToken) => Task.CompletedTask;

    public Task StoppingAsync(CancellationToken cancellationToken) => Task.CompletedTask;

    public Task StopAsync(CancellationToken cancellationToken) => Task.CompletedTask;

    public Task StoppedAsync(CancellationToken cancellationToken) =>
        Task.WhenAll(_producers.Where(static known => known.Producer.BufferedBytes > 0)
            .Select(known => StopAsync(known.Producer, known.Log, cancellationToken)));

    private static async Task StopAsync(Producer producer, ILogger log, CancellationToken timeout)
    {
        try
        {
            await FlushOrCloseAsync(producer, timeout).ConfigureAwait(false);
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
}
