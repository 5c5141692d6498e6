using LogBroker.Client;

namespace LogBroker.Cli;

/// <summary>Once a second, checkpoints an input position from which a later run can resume without losing a record.</summary>
internal static class Checkpoints
{
    private static readonly TimeSpan Every = TimeSpan.FromSeconds(1);

    /// <summary>Runs until stopped. If checkpointing fails, it stops the run.</summary>
    /// <param name="producer">The producer; all its records have callbacks.</param>
    /// <param name="place">Returns the position after the records given to the producer so far.</param>
    /// <param name="completed">Receives that position once each of these records is acknowledged or has failed.</param>
    /// <param name="time">The clock.</param>
    /// <param name="stop">Cancels the run.</param>
    public static async Task KeepAsync<T>(
        Producer producer, Func<T> place, Action<T> completed, TimeProvider time, CancellationTokenSource stop)
    {
        try
        {
            while (true)
            {
                await Task.Delay(Every, time, stop.Token);
                T taken = place();
                await producer.FlushAsync(stop.Token);
                completed(taken);
            }
        }
        catch (OperationCanceledException) when (stop.IsCancellationRequested)
        {
            // The run writes the final checkpoint itself.
        }
        finally
        {
            await stop.CancelAsync();
        }
    }
}
