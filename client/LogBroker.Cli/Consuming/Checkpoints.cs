using LogBroker.Client;

namespace LogBroker.Cli;

/// <summary>Once a second, checkpoints an input position from which a later run can resume without losing a record.</summary>
internal static class Checkpoints
{
    private static readonly TimeSpan Interval = TimeSpan.FromSeconds(1);

    /// <summary>Runs until <paramref name="stop"/> is cancelled. If checkpointing fails, cancels it to stop the command.</summary>
    /// <param name="producer">The producer; all its records have callbacks.</param>
    /// <param name="getPosition">Returns the position after the records given to the producer so far.</param>
    /// <param name="completed">Receives that position once each of these records is acknowledged or has failed.</param>
    /// <param name="time">The clock.</param>
    /// <param name="stop">Cancels the run.</param>
    public static async Task RunAsync<T>(
        Producer producer, Func<T> getPosition, Action<T> completed, TimeProvider time, CancellationTokenSource stop)
    {
        try
        {
            while (true)
            {
                await Task.Delay(Interval, time, stop.Token);
                T position = getPosition();
                await producer.FlushAsync(stop.Token);
                completed(position);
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
