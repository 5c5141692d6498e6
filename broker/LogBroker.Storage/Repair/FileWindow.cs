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

    // A disk can take seconds to fail a read, so a range that has failed is not read again for each of its batches.
    private long _readsAheadFrom;
    private (long Start, long End)? _unreadable;
    private bool _cannotOpen;

    public string Path => path;

    /// <summary>The last failure to open or read the file, or null.</summary>
    public DiskException? Error { get; private set; }

    /// <summary>Up to <paramref name="count"/> bytes, valid until the next call.</summary>
    /// <exception cref="DiskBusyException">The process is at a limit.</exception>
    public ReadOnlyMemory<byte> At(long position, int count)
    {
        if (position < _start || position + count > _start + _count)
        {
            if (IsKnownToFail(position, position + count))
            {
                return default;
            }

            Fill(position, position + count);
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

    private static long AlignDown(long bytes) => bytes / Alignment * Alignment;

    private static long AlignUp(long bytes) => (bytes + Alignment - 1) / Alignment * Alignment;

    private static Memory<byte> AllocateAligned(int bytes)
    {
        byte[] array = GC.AllocateUninitializedArray<byte>(bytes + Alignment, pinned: true);
        long address = Marshal.UnsafeAddrOfPinnedArrayElement(array, 0);
        return array.AsMemory((int)(AlignUp(address) - address), bytes);
    }

    private bool IsKnownToFail(long from, long end) =>
        _cannotOpen || (_unreadable is { } failed && AlignDown(from) <= failed.Start && AlignUp(end) >= failed.End);

    private void Fill(long from, long end)
    {
        if (from >= _readsAheadFrom)
        {
            long aheadEnd = Math.Max(end, Math.Min(from + AheadBytes, bytesMax));
            if (TryFill(from, aheadEnd))
            {
                return;
            }

            _readsAheadFrom = aheadEnd; // the unreadable sector may belong to a later batch
        }

        if (!TryFill(from, end))
        {
            _unreadable = (AlignDown(from), AlignUp(end));
            _cannotOpen = _file is null;
        }
    }

    private bool TryFill(long from, long end)
    {
        _start = AlignDown(from);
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
