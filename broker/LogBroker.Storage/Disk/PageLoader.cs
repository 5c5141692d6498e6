using System.Collections.Concurrent;
using System.Runtime.InteropServices;
using System.Runtime.Versioning;

namespace LogBroker.Storage;

/// <summary>
/// Prefetches file ranges into the page cache on dedicated threads, at the pacer's speed. It sends a range to /dev/null with sendfile, so
/// the kernel reads ahead in large pieces and copies nothing. posix_fadvise loads page by page, which takes twice the CPU time.
/// </summary>
[SupportedOSPlatform("linux")]
internal static class PageLoader
{
    private const int ThreadsCount = 2;
    private const int WaitingMax = 32;

    private static readonly Lazy<BlockingCollection<PrefetchRange>> Waiting = new(Start);

    /// <summary>Queues a range, unless the backlog is already too long. Takes over the file.</summary>
    public static void Load(OsDiskFile file, long at, long bytes, DiskPacer pacer)
    {
        if (!Waiting.Value.TryAdd(new PrefetchRange(file, at, at + bytes, pacer)))
        {
            file.Dispose();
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
            using OsDiskFile file = range.File;
            try
            {
                for (long at = range.At; at < range.End;)
                {
                    using DiskPermit permit = range.Pacer.Acquire(range.End - at);
                    _ = file.Send(devNull, at, permit.Bytes);
                    at += permit.Bytes;
                }
            }
            catch (DiskReadException)
            {
                // The reader hits the error too, and reports it.
            }
        }
    }

    private readonly record struct PrefetchRange(OsDiskFile File, long At, long End, DiskPacer Pacer);
}
