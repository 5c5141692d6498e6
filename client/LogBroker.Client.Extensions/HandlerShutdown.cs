using System.Collections.Concurrent;
using Microsoft.Extensions.DependencyInjection;

namespace LogBroker.Client.Extensions;

/// <summary>
/// Stops all handlers of a container that is disposed of without a stop. A container does not announce its disposal, so the first call
/// that fails, or the first handler or producer that is disposed of, begins the stop. Thread-safe.
/// </summary>
internal sealed class HandlerShutdown
{
    private readonly IServiceProvider _provider;
    private readonly ConcurrentBag<Task> _runs = [];

    /// <summary>Not disposed of, because calls may outlive the container.</summary>
    private readonly CancellationTokenSource _disposing = new();
    private readonly Lazy<Task> _begun;

    public HandlerShutdown(IServiceProvider provider)
    {
        _provider = provider;
        _begun = new Lazy<Task>(_disposing.CancelAsync);
    }

    public CancellationToken Disposing => _disposing.Token;

    /// <summary>True from the moment at which the container's disposal begins.</summary>
    public bool IsContainerDisposed
    {
        get
        {
            try
            {
                _provider.GetService<IServiceScopeFactory>();
                return false;
            }
            catch (ObjectDisposedException)
            {
                return true;
            }
        }
    }

    public void Add(Task run) => _runs.Add(run);

    /// <summary>Completes when every handler knows that it stops, so that a failed call no longer makes a dead letter.</summary>
    public Task BeginAsync() => _begun.Value;

    /// <summary>Completes when the handlers have committed their finished records, and left their groups.</summary>
    public async Task StopAllAsync()
    {
        await BeginAsync().ConfigureAwait(false);
        await Task.WhenAll(_runs).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
    }
}
