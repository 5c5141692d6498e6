using Microsoft.Extensions.Hosting;

namespace LogBroker.Client.Extensions;

/// <summary>Runs one handler for as long as the host does.</summary>
internal sealed class HandlerService(HandlerSetup setup, Func<CancellationToken, Task> run, IHostApplicationLifetime? lifetime)
    : BackgroundService
{
    public override async Task StartAsync(CancellationToken cancellationToken)
    {
        await setup.VerifyAsync().ConfigureAwait(false);
        await base.StartAsync(cancellationToken).ConfigureAwait(false);
    }

    protected override async Task ExecuteAsync(CancellationToken stoppingToken)
    {
        // A host stops its services sequentially. All handlers start stopping together, so that their stop times do not add up.
        using var stop = CancellationTokenSource.CreateLinkedTokenSource(stoppingToken, lifetime?.ApplicationStopping ?? default);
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
