namespace LogBroker.Client;

/// <summary>
/// Asks for the nodes of the cluster now and then. A client that is idle while all nodes that it knows are replaced would have nobody left
/// to ask. It begins when a server has answered, and ends with the client, also with one that is not disposed of. Thread-safe.
/// </summary>
internal sealed class NodeRefresh : IDisposable
{
    /// <summary>How old the list of nodes gets.</summary>
    public static readonly TimeSpan Period = TimeSpan.FromSeconds(30);

    private readonly BrokerCalls _calls;
    private readonly ITimer _timer;
    private int _isAsking;

    public NodeRefresh(BrokerCalls calls)
    {
        _calls = calls;

        // The timer is not to keep the trace of whoever made the client, nor the client itself.
        using AsyncFlowControl detached = ExecutionContext.SuppressFlow();
        _timer = calls.Options.TimeProvider.CreateTimer(OnTime, new WeakReference<NodeRefresh>(this), Period, Period);
    }

    /// <summary>Asks now, and has the book of servers learn the answer. A failure is left to the next call that needs a server.</summary>
    public static async Task LearnAsync(BrokerCalls calls, CancellationToken cancellation)
    {
        try
        {
            await new ClusterCalls(calls).GetMetadataAsync([], cancellation).ConfigureAwait(false);
        }
        catch (Exception e) when (e is LogBrokerException or ObjectDisposedException)
        {
            LogEvents.NodesNotRefreshed(calls.Log, e.Message);
        }
    }

    public void Dispose() => _timer.Dispose();

    private static void OnTime(object? state)
    {
        if (((WeakReference<NodeRefresh>)state!).TryGetTarget(out NodeRefresh? refresh) && refresh._calls.Servers.HasAnswered)
        {
            _ = refresh.AskAsync();
        }
    }

    private async Task AskAsync()
    {
        if (Interlocked.Exchange(ref _isAsking, 1) == 0)
        {
            await LearnAsync(_calls, CancellationToken.None).ConfigureAwait(false);
            Volatile.Write(ref _isAsking, 0);
        }
    }
}
