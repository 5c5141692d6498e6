using Microsoft.Extensions.Hosting;

namespace LogBroker.Client.Extensions;

/// <summary>Runs one handler for as long as the host does.</summary>
internal sealed class HandlerService(HandlerSetup setup, Func<CancellationToken, Task> run, IHostApplicationLifetime? lifetime)
    : BackgroundService, IAsyncDisposable
{
    private volatile bool _wasStopped;

    public override async Task StartAsync(CancellationToken cancellationToken)
    {
        await setup.VerifyAsync().ConfigureAwait(false);
        await base.StartAsync(cancellationToken).ConfigureAwait(false);
        setup.Shutdown.Add(ExecuteTask!);
    }

    public override Task StopAsync(CancellationToken cancellationToken)
    {
        _wasStopped = true;
        return base.StopAsync(cancellationToken);
    }

    /// <summary>
    /// Without a stop, it waits for the handlers, because their client is disposed of later. After a stop, they have had the host's
    /// shutdown timeout.
    /// </summary>
    public async ValueTask DisposeAsync()
    {
        if (!_wasStopped)
        {
            await setup.Shutdown.StopAllAsync().ConfigureAwait(false);
        }

        base.Dispose();
    }

    public override void Dispose() => DisposeAsync().AsTask().GetAwaiter().GetResult();

    protected override async Task ExecuteAsync(CancellationToken stoppingToken)
    {
        // A host stops its services sequentially. All handlers start stopping together, so that their stop times do not add up.
        using var stop = CancellationTokenSource.CreateLinkedTokenSource(
            stoppingToken, setup.Shutdown.Disposing, lifetime?.ApplicationStopping ?? default);
        try
        {
            await run(stop.Token).ConfigureAwait(false);
        }
        catch (OperationCanceledException) when (stop.IsCancellationRequested)
        {
            // Stopped.
        }
        catch
        {
            ProcessExit.SetFailed();
            throw;
        }
    }
}
