using System.Collections.Concurrent;
using System.Runtime.InteropServices;
using System.Runtime.Versioning;

namespace LogBroker.Storage;

/// <summary>
/// Prefetches file ranges into the page cache on dedicated threads. It sends a range to /dev/null with sendfile, so the kernel reads ahead
/// in large pieces and copies nothing. posix_fadvise loads page by page, which takes twice the CPU time.
/// </summary>
[SupportedOSPlatform("linux")]
internal static unsafe class PageLoader
{
    private const int ThreadsCount = 2;
    private const int WaitingMax = 32;

    private static readonly Lazy<BlockingCollection<PrefetchRange>> Waiting = new(Start);

    /// <summary>Queues a range, unless the backlog is already too long.</summary>
    public static void Load(int file, long at, long bytes)
    {
        // Duplicates the descriptor, so that the caller may close the file meanwhile.
        int duplicate = Posix.FControl(file, Posix.DuplicateClosedOnExec, 0);
        if (duplicate >= 0 && !Waiting.Value.TryAdd(new PrefetchRange(duplicate, at, at + bytes)))
        {
            _ = Posix.Close(duplicate);
        }
    }

    private static BlockingCollection<PrefetchRange> Start()
    {
        var waiting = new BlockingCollection<PrefetchRange>(WaitingMax);
        for (int i = 0; i < ThreadsCount; i++)
        {
            new Thread(() => Serve(waiting)) { IsBackground = true, Name = $"page-loader-{i + 1}" }.Start();
        }

        return waiting;
    }

    private static void Serve(BlockingCollection<PrefetchRange> waiting)
    {
        using SafeHandle devNull = File.OpenHandle("/dev/null", FileMode.Open, FileAccess.Write);
        foreach (PrefetchRange range in waiting.GetConsumingEnumerable())
        {
            long at = range.At;
            while (at < range.End && Posix.SendFile(devNull, range.File, &at, (nint)(range.End - at)) > 0)
            {
                // sendfile advances the position. Errors are left for the reader to hit.
            }

            _ = Posix.Close(range.File);
        }
    }

    private readonly record struct PrefetchRange(int File, long At, long End);
}
