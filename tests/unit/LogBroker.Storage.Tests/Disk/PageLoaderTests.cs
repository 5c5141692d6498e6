using System.Globalization;

namespace LogBroker.Storage.Tests;

/// <summary>Loading into the page cache, checked against what the kernel reports.</summary>
/// <remarks>Runs alone, because the process has one queue of hints, which drops a hint when it is full.</remarks>
[CollectionDefinition(nameof(PageLoaderTests), DisableParallelization = true)]
[Collection(nameof(PageLoaderTests))]
public sealed class PageLoaderTests : IDisposable
{
    private const int Bytes = 3 * 1024 * 1024;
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
            file.Evict(Bytes);
            if (PageCache.PagesOf(_path) > 0)
            {
                Assert.Skip("this file system keeps all files in memory");
            }

            file.Prefetch(0, Bytes, new DiskPacer(TimeProvider.System, 512 * 1024));
        }

        await Wait.UntilAsync(() => PageCache.PagesOf(_path) == Bytes / Environment.SystemPageSize);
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
        Assert.SkipWhen(PageCache.PagesOf(_path) > 0, "this file system keeps its files in memory");

        file.Load(0, Bytes / 3);
        await Wait.UntilAsync(() => PageCache.PagesOf(_path) >= Bytes / 3 / Environment.SystemPageSize);
        Assert.Equal(Bytes / 3 / Environment.SystemPageSize, PageCache.PagesOf(_path));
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
}
