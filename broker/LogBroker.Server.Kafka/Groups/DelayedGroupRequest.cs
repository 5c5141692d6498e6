namespace LogBroker.Server.Kafka;

/// <summary>Requests that the coordinator delays until other members have sent theirs.</summary>
internal static class DelayedGroupRequest
{
    /// <summary>Waits for the response; null when the node begins to stop, so that the member looks for the next coordinator.</summary>
    /// <exception cref="OperationCanceledException">The client has disconnected.</exception>
    public static async ValueTask<T?> WaitAsync<T>(KafkaCall call, Func<CancellationToken, ValueTask<T>> send)
        where T : class
    {
        using var cancellation = CancellationTokenSource.CreateLinkedTokenSource(call.Aborted, call.Stopping);
        try
        {
            return await send(cancellation.Token);
        }
        catch (OperationCanceledException) when (!call.Aborted.IsCancellationRequested)
        {
            return null;
        }
    }
}
