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

        return read.IsOk && read.Value.Length == 0 ? PartitionErrors.ShuttingDown(replica.Name) : read;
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
    /// runs at once, which saves two thread hops. If the archive has any of the <paramref name="offsets"/>, it waits for them first.
    /// </summary>
    public static void Run<T>(PartitionReplica replica, bool isSlow, Func<T> read, Action<T> done, params ReadOnlySpan<long> offsets)
    {
        IBrokerThreads threads = replica.Context.Env.Threads;
        List<Offset>? archived = null;
        foreach (long offset in offsets)
        {
            if (replica.Reads.MayBeArchived(new Offset(offset)))
            {
                (archived ??= []).Add(new Offset(offset));
            }
        }

        if (!isSlow && archived is null)
        {
            done(read());
            return;
        }

        threads.Start(async () =>
        {
            if (archived is not null)
            {
                await Download(replica, archived);
            }

            T result = threads.Cold is { } cold ? await cold.Run(read) : read();
            replica.Post(() => done(result));
        });
    }

    /// <summary>Stops at the first failure, which the read then meets itself.</summary>
    private static async Task Download(PartitionReplica replica, List<Offset> offsets)
    {
        foreach (Offset[] some in offsets.Chunk(ParallelDownloads))
        {
            if ((await Waiting.All([.. some.Select(TryDownload)])).Contains(false))
            {
                return;
            }
        }

        async Task<bool> TryDownload(Offset offset)
        {
            Result<LogSlice> read = await ArchiveRead.Await(
                replica.Self, replica.Name,
                () => replica.Context.Archive!.Read(offset, StableLog.Unlimited, bytesMax: 0, skipsAborted: false));
            using LogSlice? slice = read.IsOk ? read.Value : null;
            return read.IsOk;
        }
    }
}
