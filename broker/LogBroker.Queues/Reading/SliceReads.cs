using LogBroker.Protocol;
using LogBroker.Storage;

namespace LogBroker.Queues;

/// <summary>Reads committed batches of a replica for its queues, and reports every failure as an error. Any thread.</summary>
internal static class SliceReads
{
    /// <summary>Returns a slice that begins with the batch of an offset before the high watermark. It is never empty.</summary>
    public static Result<LogSlice> Read(PartitionReplica replica, long from, int bytesMax)
    {
        Result<LogSlice> read = replica.Log.Read(new Offset(from), StableLog.Unlimited, bytesMax);
        return read.IsOk && read.Value.Length == 0 ? PartitionErrors.ShuttingDown(replica.Name) : read;
    }

    /// <summary>Reads a slice and passes it with its bytes, which are valid only during the call.</summary>
    public static BrokerError? Use(PartitionReplica replica, long from, int bytesMax, Action<LogSlice, ReadOnlyMemory<byte>> use)
    {
        Result<LogSlice> read = Read(replica, from, bytesMax);
        using LogSlice? slice = read.IsOk ? read.Value : null;
        return read.Error ?? Use(replica, slice!, use);
    }

    public static BrokerError? Use(PartitionReplica replica, LogSlice slice, Action<LogSlice, ReadOnlyMemory<byte>> use)
    {
        try
        {
            using SliceMemory batches = slice.Open();
            use(slice, batches.Bytes);
            return null;
        }
        catch (IOException e)
        {
            return PartitionErrors.Named(replica.Name, ErrorCode.Busy, $"partition {replica.Name} cannot be read now: {e.Message}");
        }
    }

    /// <summary>
    /// Runs a read for the partition's loop. A slow one runs on a thread for cold reads, and its result is posted to the loop. Any other
    /// runs at once, which saves two thread hops.
    /// </summary>
    public static void Run<T>(PartitionReplica replica, bool isSlow, Func<T> read, Action<T> done)
    {
        IBrokerThreads threads = replica.Context.Env.Threads;
        if (!isSlow)
        {
            done(read());
            return;
        }

        threads.Start(async () =>
        {
            T result = threads.Cold is { } cold ? await cold.Run(read) : read();
            replica.Post(() => done(result));
        });
    }
}
