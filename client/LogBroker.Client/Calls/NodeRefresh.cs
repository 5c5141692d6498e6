namespace LogBroker.Client;

/// <summary>
/// Refreshes the node list periodically. Otherwise a client that is idle while all its known nodes are replaced would have no server left.
/// It starts after the first response and ends with the client, even one that is not disposed of. Thread-safe.
/// </summary>
internal static class NodeRefresh
{
    public static readonly TimeSpan Period = TimeSpan.FromSeconds(30);

    public static PeriodicRefresh Start(BrokerCalls calls) => new(
        calls.Options.TimeProvider,
        Period,
        () => calls.Servers.HasResponded ? RefreshNodesAsync(calls, CancellationToken.None) : Task.CompletedTask);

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
}
