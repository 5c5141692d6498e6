namespace LogBroker.Client.Extensions;

/// <summary>
/// Handles the records of a topic in batches, as <see cref="LogBrokerClient.HandleBatchesAsync"/> describes. Register it with
/// <see cref="LogBrokerHandlers.AddLogBrokerHandler"/>. Each call gets its own service scope. A replay passes one record at a time.
/// </summary>
public interface IRecordBatchHandler<TKey, TValue> : IRecordHandler
{
    /// <summary>Handles consecutive records of one partition. When it throws, they come again in smaller batches.</summary>
    /// <param name="records">From one to <see cref="HandlerOptions.BatchSize"/> records.</param>
    /// <param name="cancellationToken">Cancelled when the attempt takes too long, or a stop or a rebalance cannot wait any longer.</param>
    Task HandleAsync(IReadOnlyList<Record<TKey, TValue>> records, CancellationToken cancellationToken);

    static Func<CancellationToken, Task> IRecordHandler.Prepare(HandlerSetup setup) => setup.PrepareBatches<TKey, TValue>();
}
