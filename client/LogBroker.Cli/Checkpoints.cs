using LogBroker.Client;

namespace LogBroker.Cli;

/// <summary>Finds, once a second, a place in the input from which a later run can go on without losing a record.</summary>
internal static class Checkpoints
{
    private static readonly TimeSpan Every = TimeSpan.FromSeconds(1);

    /// <summary>Goes on until it is stopped; when it fails itself, it stops the run.</summary>
    /// <param name="producer">Has callbacks for all its records.</param>
    /// <param name="place">The place behind the records that the producer has.</param>
    /// <param name="answered">Is given that place when each of these records is acknowledged or has failed.</param>
    /// <param name="time">The clock.</param>
    /// <param name="stop">Of the run.</param>
    public static async Task KeepAsync<T>(
        Producer producer, Func<T> place, Action<T> answered, TimeProvider time, CancellationTokenSource stop)
    {
        try
        {
            while (true)
            {
                await Task.Delay(Every, time, stop.Token);
                T taken = place();
                await producer.FlushAsync(stop.Token);
                answered(taken);
            }
        }
        catch (OperationCanceledException) when (stop.IsCancellationRequested)
        {
            // The run takes the last one itself.
        }
        finally
        {
            await stop.CancelAsync();
        }
    }
}
