using LogBroker.Protocol;
using LogBroker.Storage;

namespace LogBroker.Queues;

/// <summary>Reads committed batches of a replica for its queues, and reports every failure as an error. Any thread.</summary>
internal static class SliceReads
{
    private const int ParallelDownloads = 16;

    /// <summary>
    /// Returns a slice that begins with the batch of an offset before the high watermark. It is never empty. Archived batches must be
    /// downloaded already; only in those does <paramref name="skipsAborted"/> replace aborted ones, which the replica no longer knows.
    /// </summary>
    public static Result<LogSlice> Read(PartitionReplica replica, long from, int bytesMax, bool skipsAborted = false)
    {
        Result<LogSlice> read = replica.Log.Read(new Offset(from), StableLog.Unlimited, bytesMax);
        if (read.Error?.Code == ErrorCode.OffsetOutOfRange && replica.Reads.MayBeArchived(new Offset(from)))
        {
            ArchiveRead archived = replica.Context.Archive!.Read(new Offset(from), StableLog.Unlimited, bytesMax, skipsAborted);
            return archived.Slice is { } slice ? slice : archived.Error ?? PartitionErrors.Downloading(replica.Name);
        }

        if (!read.IsOk)
        {
            return replica.Context.ClientErrorOf(read.Error);
        }

        return read.Value.Length == 0 ? PartitionErrors.ShuttingDown(replica.Name) : read;
    }

    /// <summary>Reads a slice and passes it with its bytes, which are valid only during the call.</summary>
    public static BrokerError? Use(
        PartitionReplica replica, long from, int bytesMax, Action<LogSlice, ReadOnlyMemory<byte>> use, bool skipsAborted = false)
    {
        Result<LogSlice> read = Read(replica, from, bytesMax, skipsAborted);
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
    /// runs at once, which saves two thread hops. If the archive has the offset <paramref name="from"/>, it waits for it first.
    /// </summary>
    public static void Run<T>(PartitionReplica replica, bool isSlow, Func<T> read, Action<T> done, long? from = null)
    {
        bool isArchived = from is not null && replica.Reads.MayBeArchived(new Offset(from.Value));
        if (!isSlow && !isArchived)
        {
            done(read());
            return;
        }

        replica.Context.Env.Threads.Start(async () =>
        {
            if (isArchived)
            {
                await Download(replica, from!.Value); // the read meets a failure itself
            }

            T result = await RunCold(replica, read);
            replica.Post(() => done(result));
        });
    }

    /// <summary>
    /// Runs a read for each offset that is still needed when its turn comes, and stops at the first error. An archived batch is read
    /// directly after its download, because the cache may be too small for all of them (Q18 in docs/internals/queues.md).
    /// </summary>
    public static async Task<BrokerError?> RunEach(
        PartitionReplica replica, IEnumerable<long> offsets, Func<long, bool> isNeeded, Func<long, BrokerError?> read)
    {
        foreach (long[] some in offsets.Chunk(ParallelDownloads))
        {
            BrokerError?[] failures = await Waiting.All([.. some.Where(isNeeded).Select(offset => Download(replica, offset))]);
            if (failures.Length > 0 && !failures.Contains(null))
            {
                return failures[0];
            }

            foreach (long offset in some.Where(isNeeded))
            {
                // Usually the batch is cached by now. If the others have evicted it, it is downloaded again.
                BrokerError? error = await Download(replica, offset) ?? await RunCold(replica, () => read(offset));
                if (error is not null)
                {
                    return error;
                }
            }
        }

        return null;
    }

    /// <summary>Runs work on a thread for cold reads, if the node has any.</summary>
    public static async Task<T> RunCold<T>(PartitionReplica replica, Func<T> work) =>
        replica.Context.Env.Threads.Cold is { } cold ? await cold.Run(work) : work();

    /// <summary>Waits until the batch of an archived offset is in the cache. A local or deleted offset needs nothing.</summary>
    public static async Task<BrokerError?> Download(PartitionReplica replica, long offset)
    {
        if (!replica.Reads.MayBeArchived(new Offset(offset)))
        {
            return null;
        }

        Result<LogSlice> read = await ArchiveRead.Await(
            replica.Self, replica.Name,
            () => replica.Context.Archive!.Read(new Offset(offset), StableLog.Unlimited, bytesMax: 0, skipsAborted: false));
        using LogSlice? slice = read.IsOk ? read.Value : null;
        return read.Error?.Code == ErrorCode.OffsetOutOfRange ? null : read.Error;
    }
}
