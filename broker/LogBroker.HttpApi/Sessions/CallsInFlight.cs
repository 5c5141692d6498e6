using LogBroker.Client;
using LogBroker.Protocol;

namespace LogBroker.HttpApi;

/// <summary>Counts the HTTP calls that use the node's gRPC port, so that a stop can wait for them before it closes. Thread-safe.</summary>
internal sealed class CallsInFlight
{
    private readonly Lock _lock = new();
    private readonly CancellationTokenSource _draining = new();
    private readonly TaskCompletionSource _drained = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private int _count;
    private bool _isDraining;

    /// <summary>Ends streams, which have no end to wait for.</summary>
    public CancellationToken Draining => _draining.Token;

    /// <summary>Runs a call.</summary>
    /// <exception cref="LogBrokerException">The node is shutting down, and the call has not begun.</exception>
    public async Task RunAsync(Func<Task> call)
    {
        lock (_lock)
        {
            if (_isDraining)
            {
                throw new LogBrokerException(ErrorCode.ShuttingDown, "the node is shutting down; use another node, or try again later");
            }

            _count++;
        }

        try
        {
            await call();
        }
        finally
        {
            lock (_lock)
            {
                _count--;
                CompleteIfDrained();
            }
        }
    }

    /// <summary>Refuses further calls at once, and ends streams. Completes when no call is left.</summary>
    public async Task DrainAsync()
    {
        lock (_lock)
        {
            _isDraining = true;
            CompleteIfDrained();
        }

        await _draining.CancelAsync();
        await _drained.Task;
    }

    private void CompleteIfDrained()
    {
        if (_isDraining && _count == 0)
        {
            _drained.TrySetResult();
        }
    }
}
