using System.Globalization;
using System.Runtime.InteropServices;

namespace LogBroker.Storage.Tests;

/// <summary>Loading into the page cache, checked against what the kernel reports.</summary>
public sealed partial class PageLoaderTests : IDisposable
{
    private const int Bytes = 3 * 1024 * 1024;
    private const int Dropped = 4; // POSIX_FADV_DONTNEED
    private const int Readable = 1; // PROT_READ
    private const int Shared = 1; // MAP_SHARED
    private const string ThreadIoPath = "/proc/thread-self/io";

    private readonly string _path = Path.GetTempFileName();

    public void Dispose() => File.Delete(_path);

    [Fact]
    public async Task AHintLoadsItsRangeEvenWhenTheFileIsClosedMeanwhile()
    {
        Platform.RequireLinux("OsDisk makes Linux system calls");
        using (IDiskFile file = new OsDisk().Open(_path, DiskAccess.ReadWrite))
        {
            file.Write(0, new byte[Bytes]);
            file.Sync();
            using SafeHandle handle = File.OpenHandle(_path);
            Assert.Equal(0, FAdvise(handle, 0, 0, Dropped));
            if (PagesInMemory() > 0)
            {
                Assert.Skip("this file system keeps all files in memory");
            }

            file.Prefetch(0, Bytes, new DiskPacer(TimeProvider.System, 512 * 1024));
        }

        await Wait.UntilAsync(() => PagesInMemory() == Bytes / Environment.SystemPageSize);
    }

    /// <summary>The kernel evicts only clean pages, so this also shows that a write-back has reached the disk.</summary>
    [Fact]
    public async Task ALoadBringsBackOnlyItsRangeOfWhatWasWrittenBackAndEvicted()
    {
        Platform.RequireLinux("OsDisk makes Linux system calls");
        using IDiskFile file = new OsDisk().Open(_path, DiskAccess.ReadWrite);
        file.Write(0, new byte[Bytes]);
        file.WriteBack(0, Bytes);
        file.Evict(Bytes);
        Assert.SkipWhen(PagesInMemory() > 0, "this file system keeps its files in memory");

        file.Load(0, Bytes / 3);
        await Wait.UntilAsync(() => PagesInMemory() >= Bytes / 3 / Environment.SystemPageSize);
        Assert.Equal(Bytes / 3 / Environment.SystemPageSize, PagesInMemory());
    }

    /// <summary>The kernel charges a thread for the whole folio that it makes dirty, and writes back no less.</summary>
    [Theory]
    [InlineData(Bytes)]
    [InlineData(10_000)]
    public void ALargeWriteCanBeWrittenBackInSmallPieces(int partBytes)
    {
        Platform.RequireLinux("OsDisk makes Linux system calls");
        Assert.SkipUnless(File.Exists(ThreadIoPath), "this kernel does not count the I/O of threads");
        using IDiskFile file = new OsDisk().Open(_path, DiskAccess.ReadWrite);
        file.Write(0, [.. new byte[Bytes].Chunk(partBytes).Select(part => new ReadOnlyMemory<byte>(part))]);
        file.WriteBack(0, Bytes);

        long before = BytesMadeDirty();
        file.Write(0, "x"u8);
        Assert.InRange(BytesMadeDirty() - before, 0, 300_000); // the file's metadata counts too
    }

    private static long BytesMadeDirty() => long.Parse(
        File.ReadLines(ThreadIoPath).Single(line => line.StartsWith("write_bytes:", StringComparison.Ordinal)).Split(' ')[1],
        CultureInfo.InvariantCulture);

    private int PagesInMemory()
    {
        using SafeHandle file = File.OpenHandle(_path);
        nint start = MMap(0, Bytes, Readable, Shared, file, 0);
        Assert.NotEqual(-1, start);
        byte[] pages = new byte[Bytes / Environment.SystemPageSize];
        int result = MInCore(start, Bytes, pages);
        Assert.Equal((0, 0), (result, MUnmap(start, Bytes)));
        return pages.Count(p => (p & 1) == 1);
    }

    [LibraryImport("libc", EntryPoint = "posix_fadvise")]
    private static partial int FAdvise(SafeHandle file, long at, long bytes, int advice);

    [LibraryImport("libc", EntryPoint = "mmap")]
    private static partial nint MMap(nint at, nint bytes, int access, int kind, SafeHandle file, long from);

    [LibraryImport("libc", EntryPoint = "munmap")]
    private static partial int MUnmap(nint start, nint bytes);

    [LibraryImport("libc", EntryPoint = "mincore")]
    private static partial int MInCore(nint start, nint bytes, byte[] pages);
}
