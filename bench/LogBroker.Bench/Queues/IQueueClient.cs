namespace LogBroker.Bench.Queues;

/// <summary>The producer and the workers of one queue.</summary>
internal interface IQueueClient : IAsyncDisposable
{
    /// <summary>Creates the queue.</summary>
    Task CreateAsync();

    /// <summary>Sends a job without waiting for the broker's acknowledgement. The caller may reuse the array afterwards.</summary>
    ValueTask SendAsync(byte[] job);

    /// <summary>Waits until the broker has acknowledged all jobs.</summary>
    Task FlushAsync();

    /// <summary>Runs a worker on its own connection until it is cancelled. It handles one job at a time, and acknowledges each.</summary>
    Task WorkAsync(Action<ReadOnlySpan<byte>> handle, CancellationToken cancellation);
}
