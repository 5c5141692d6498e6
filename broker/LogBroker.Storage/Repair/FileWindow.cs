using System.Runtime.InteropServices;

namespace LogBroker.Storage;

/// <summary>
/// Reads a segment file that may be damaged, unreadable or missing, through one buffer and at the pacer's speed. Bytes that cannot be read
/// are absent from the result. It has a descriptor of its own, which it opens on demand. Not thread-safe.
/// </summary>
/// <param name="env">The disk and its pacer.</param>
/// <param name="path">The file.</param>
/// <param name="bytesMax">Nothing after this position is read ahead.</param>
/// <param name="bypassesCache">True to read the disk itself, and leave the page cache as it is.</param>
internal sealed class FileWindow(LogEnvironment env, string path, long bytesMax = long.MaxValue, bool bypassesCache = false) : IDisposable
{
    private const int AheadBytes = 1024 * 1024;
    private const int Alignment = IDiskFile.DirectAlignment;

    private IDiskFile? _file;
    private bool _isDirect;
    private Memory<byte> _buffer;
    private long _start;
    private int _count;

    public string Path => path;

    /// <summary>The last failure to open or read the file, or null.</summary>
    public DiskException? Error { get; private set; }

    /// <summary>Up to <paramref name="count"/> bytes, valid until the next call.</summary>
    /// <exception cref="DiskBusyException">The process is at a limit.</exception>
    public ReadOnlyMemory<byte> At(long position, int count)
    {
        if (position < _start || position + count > _start + _count)
        {
            long end = position + count;
            if (!TryFill(position, Math.Max(end, Math.Min(position + AheadBytes, bytesMax))))
            {
                _ = TryFill(position, end); // the unreadable sector may belong to a later batch
            }
        }

        int from = (int)Math.Min(position - _start, _count);
        return _buffer[from..Math.Min(from + count, _count)];
    }

    /// <summary>Closes the descriptor. The next read opens the file again.</summary>
    public void Dispose()
    {
        _file?.Dispose();
        _file = null;
    }

    private static long AlignUp(long bytes) => (bytes + Alignment - 1) / Alignment * Alignment;

    private static Memory<byte> AllocateAligned(int bytes)
    {
        byte[] array = GC.AllocateUninitializedArray<byte>(bytes + Alignment, pinned: true);
        long address = Marshal.UnsafeAddrOfPinnedArrayElement(array, 0);
        return array.AsMemory((int)(AlignUp(address) - address), bytes);
    }

    private bool TryFill(long from, long end)
    {
        _start = from / Alignment * Alignment;
        _count = 0;
        try
        {
            IDiskFile file = _file ??= Open();
            int bytes = (int)Math.Max(0, AlignUp(Math.Min(end, file.Length)) - _start);
            if (bytes > _buffer.Length)
            {
                _buffer = AllocateAligned(bytes);
            }

            while (_count < bytes && ReadPiece(file, bytes - _count))
            {
            }

            return true;
        }
        catch (DiskException e) when (e is not DiskBusyException)
        {
            Error = e;
            return false;
        }
    }

    /// <summary>Returns false at the end of the file.</summary>
    private bool ReadPiece(IDiskFile file, int bytesLeft)
    {
        long at = _start + _count;
        bool needsDisk = _isDirect || file.IsInMemory(at, bytesLeft) is false;
        using DiskPermit? permit = needsDisk ? env.Pacer.Acquire(bytesLeft) : null;
        int bytes = (int)AlignUp(permit?.Bytes ?? bytesLeft);
        int read = file.Read(at, _buffer.Span.Slice(_count, bytes));
        _count += read;
        return read == bytes;
    }

    private IDiskFile Open()
    {
        IDiskFile file = env.Disk.Open(path, DiskAccess.ReadOnly);
        _isDirect = bypassesCache && file.TryBypassCache();
        if (bypassesCache && !_isDirect && env.TryReportCachedScrubbing())
        {
            StorageLog.ScrubbingIsCached(env.Log, path);
        }

        return file;
    }
}
