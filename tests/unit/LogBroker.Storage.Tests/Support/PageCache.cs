using System.Runtime.InteropServices;

namespace LogBroker.Storage.Tests;

/// <summary>Asks the kernel what it has cached. <see cref="IDiskFile.IsInMemory"/> is no such check: it can load what it misses.</summary>
internal static partial class PageCache
{
    private const int Readable = 1; // PROT_READ
    private const int Shared = 1; // MAP_SHARED

    public static int PagesOf(string path)
    {
        using SafeHandle file = File.OpenHandle(path);
        nint bytes = (nint)new FileInfo(path).Length;
        nint start = MMap(0, bytes, Readable, Shared, file, 0);
        Assert.NotEqual(-1, start);
        byte[] pages = new byte[(bytes + Environment.SystemPageSize - 1) / Environment.SystemPageSize];
        int result = MInCore(start, bytes, pages);
        Assert.Equal((0, 0), (result, MUnmap(start, bytes)));
        return pages.Count(p => (p & 1) == 1);
    }

    [LibraryImport("libc", EntryPoint = "mmap")]
    private static partial nint MMap(nint at, nint bytes, int access, int kind, SafeHandle file, long from);

    [LibraryImport("libc", EntryPoint = "munmap")]
    private static partial int MUnmap(nint start, nint bytes);

    [LibraryImport("libc", EntryPoint = "mincore")]
    private static partial int MInCore(nint start, nint bytes, byte[] pages);
}
