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

    private static readonly Lazy<BlockingCollection<Piece>> Waiting = new(Start);

    /// <summary>Queues a range, unless the backlog is already too long.</summary>
    public static void Load(int file, long at, long bytes)
    {
        // Of its own, so that the file may be closed meanwhile.
        int own = Posix.FControl(file, Posix.DuplicateClosedOnExec, 0);
        if (own >= 0 && !Waiting.Value.TryAdd(new Piece(own, at, at + bytes)))
        {
            _ = Posix.Close(own);
        }
    }

    private static BlockingCollection<Piece> Start()
    {
        var waiting = new BlockingCollection<Piece>(WaitingMax);
        for (int i = 0; i < ThreadsCount; i++)
        {
            new Thread(() => Serve(waiting)) { IsBackground = true, Name = $"page-loader-{i + 1}" }.Start();
        }

        return waiting;
    }

    private static void Serve(BlockingCollection<Piece> waiting)
    {
        using SafeHandle nowhere = File.OpenHandle("/dev/null", FileMode.Open, FileAccess.Write);
        foreach (Piece piece in waiting.GetConsumingEnumerable())
        {
            long at = piece.At;
            while (at < piece.End && Posix.SendFile(nowhere, piece.File, &at, (nint)(piece.End - at)) > 0)
            {
                // It has moved the position. Where it fails, the reader will find out.
            }

            _ = Posix.Close(piece.File);
        }
    }

    private readonly record struct Piece(int File, long At, long End);
}
