namespace LogBroker.Client;

/// <summary>
/// Refreshes the node list periodically. Otherwise a client that is idle while all its known nodes are replaced would have no server left.
/// It starts after the first response and ends with the client, even one that is not disposed of. Thread-safe.
/// </summary>
internal sealed class NodeRefresh : IDisposable
{
    public static readonly TimeSpan Period = TimeSpan.FromSeconds(30);

    private readonly BrokerCalls _calls;
    private readonly ITimer _timer;
    private int _isRefreshing;

    public NodeRefresh(BrokerCalls calls)
    {
        _calls = calls;

        // The timer must keep neither the creator's trace context nor the client alive.
        using AsyncFlowControl detached = ExecutionContext.SuppressFlow();
        _timer = calls.Options.TimeProvider.CreateTimer(OnTimer, new WeakReference<NodeRefresh>(this), Period, Period);
    }

    /// <summary>Refreshes the known servers now. A failure is only logged; the next call that needs a server reports it.</summary>
    public static async Task RefreshNodesAsync(BrokerCalls calls, CancellationToken cancellation)
    {
        try
        {
            await calls.GetMetadataAsync([], cancellation).ConfigureAwait(false);
        }
        catch (Exception e) when (e is LogBrokerException or ObjectDisposedException)
        {
            LogEvents.NodesNotRefreshed(calls.Log, e.Message);
        }
    }

    public void Dispose() => _timer.Dispose();

    private static void OnTimer(object? state)
    {
        if (((WeakReference<NodeRefresh>)state!).TryGetTarget(out NodeRefresh? refresh) && refresh._calls.Servers.HasResponded)
        {
            _ = refresh.RefreshAsync();
        }
    }

    private async Task RefreshAsync()
    {
        if (Interlocked.Exchange(ref _isRefreshing, 1) == 0)
        {
            await RefreshNodesAsync(_calls, CancellationToken.None).ConfigureAwait(false);
            Volatile.Write(ref _isRefreshing, 0);
        }
    }
}
