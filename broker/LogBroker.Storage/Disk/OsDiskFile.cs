using System.Buffers;
using System.Runtime.InteropServices;
using System.Runtime.Versioning;

namespace LogBroker.Storage;

/// <summary>An open file descriptor. Short writes are completed here; a failed sync is thrown, never repeated.</summary>
[SupportedOSPlatform("linux")]
internal sealed unsafe class OsDiskFile(string path, int handle) : IDiskFile
{
    private const int SampleStepBytes = 512 * 1024;

    /// <summary>The kernel shortens a longer request to load, depending on the device.</summary>
    private const int AdviceBytesMax = 128 * 1024;

    private int _handle = handle;
    private bool _isDirect;

    public string Path { get; } = path;

    /// <summary>False where the file system has no holes: only writes then make the file longer.</summary>
    public bool CanExtend { get; init; } = true;

    /// <summary>The kernel gives the lowest free number, so a high one means that few are left.</summary>
    public bool IsNearDescriptorLimit => _handle >= Posix.DescriptorsMax - OpenFiles.KeptForRuntime;

    public long Length
    {
        get
        {
            long length = Posix.LSeek(_handle, 0, Posix.SeekEnd);
            return length >= 0 ? length : throw ReadFailure("lseek", Marshal.GetLastPInvokeError());
        }
    }

    public long AllocatedBytes => StatusWith(Posix.StatBlocks) is { Blocks: >= 0 and <= DiskSpace.BytesMax / Posix.StatBlockBytes } status
        ? status.Blocks * Posix.StatBlockBytes
        : Length;

    public bool IsLastReference => StatusWith(Posix.StatLinks) is { Links: 0 } && IsOnlyOpenHere();

    public int Read(long at, Span<byte> destination)
    {
        int done = 0;
        fixed (byte* start = destination)
        {
            while (done < destination.Length)
            {
                nint count = Posix.PRead(_handle, start + done, destination.Length - done, at + done);
                if (count == 0)
                {
                    break;
                }

                if (count < 0)
                {
                    int errno = Marshal.GetLastPInvokeError();
                    if (errno == LinuxErrno.Eintr)
                    {
                        continue;
                    }

                    throw ReadFailure("pread", errno);
                }

                done += (int)count;
                if (_isDirect && count % IDiskFile.DirectAlignment != 0)
                {
                    break; // the file ends here, and a read at this position might be refused
                }
            }
        }

        return done;
    }

    /// <summary>Some file systems accept the flag and refuse the reads, or need a greater alignment. So it tries one.</summary>
    public bool TryBypassCache()
    {
        const int Bytes = IDiskFile.DirectAlignment;
        if (StatusWith(Posix.StatDirectAlignment) is { DirectOffsetAlignment: 0 })
        {
            return false; // such as ext4 with data=journal, which accepts the flag and reads its cache; Linux says so from 6.1 on
        }

        if (Posix.FControl(_handle, Posix.SetStatusFlags, Posix.OpenDirect | Posix.OpenNoAccessTime) != 0
            && Posix.FControl(_handle, Posix.SetStatusFlags, Posix.OpenDirect) != 0)
        {
            return false;
        }

        void* block = NativeMemory.AlignedAlloc(Bytes, Bytes);
        _isDirect = Posix.PRead(_handle, (byte*)block, Bytes, 0) >= 0 || Marshal.GetLastPInvokeError() == LinuxErrno.Eio;
        NativeMemory.AlignedFree(block);
        if (!_isDirect)
        {
            _ = Posix.FControl(_handle, Posix.SetStatusFlags, 0);
        }

        return _isDirect;
    }

    public IDiskMapping Map(int bytes) => new OsMapping(_handle, Path, bytes);

    public int Send(SafeHandle socket, long at, int bytes)
    {
        int sent = 0;
        while (sent < bytes)
        {
            long from = at + sent;
            nint count = Posix.SendFile(socket, _handle, &from, bytes - sent);
            if (count > 0)
            {
                sent += (int)count;
                continue;
            }

            int errno = count == 0 ? 0 : Marshal.GetLastPInvokeError();
            if (errno == LinuxErrno.Eio)
            {
                throw ReadFailure("sendfile", errno);
            }

            if (errno != LinuxErrno.Eintr)
            {
                break; // socket full or closed, or end of file: the caller's read-and-send fallback finds out which
            }
        }

        return sent;
    }

    public void Write(long at, ReadOnlySpan<byte> bytes)
    {
        fixed (byte* start = bytes)
        {
            int done = 0;
            while (done < bytes.Length)
            {
                nint count = Posix.PWrite(_handle, start + done, WritePieces.BytesAt(at + done, bytes.Length - done), at + done);
                if (count < 0)
                {
                    int errno = Marshal.GetLastPInvokeError();
                    if (errno == LinuxErrno.Eintr)
                    {
                        continue;
                    }

                    throw OsDisk.Failure("pwrite", Path, errno);
                }

                if (count == 0)
                {
                    throw new DiskFailedException("pwrite", Path, 0, "the file system took no bytes and reported no error");
                }

                done += (int)count;
            }
        }
    }

    public void Write(long at, ReadOnlySpan<ReadOnlyMemory<byte>> parts)
    {
        if (parts.Length == 1)
        {
            Write(at, parts[0].Span);
            return;
        }

        // Small parts are cheaper to copy together than to pin one by one.
        if (WritePieces.LengthOf(parts) is <= WritePieces.BytesMax and var total)
        {
            WritePieces.WriteCopied(this, at, parts, (int)total);
            return;
        }

        for (var pieces = new WritePieces(at, parts); pieces.MoveNext();)
        {
            ReadOnlySpan<ReadOnlyMemory<byte>> piece = CollectionsMarshal.AsSpan(pieces.Parts);
            if (piece.Length == 1)
            {
                Write(pieces.At, piece[0].Span);
            }
            else if (piece.Length <= Posix.GatherPartsMax)
            {
                WriteGathered(pieces.At, piece);
            }
            else
            {
                WritePieces.WriteCopied(this, pieces.At, piece, pieces.Bytes);
            }
        }
    }

    public void SetLength(long length)
    {
        if (!CanExtend && length > Length)
        {
            return;
        }

        while (Posix.FTruncate(_handle, length) != 0)
        {
            int errno = Marshal.GetLastPInvokeError();
            if (errno != LinuxErrno.Eintr)
            {
                throw OsDisk.Failure("ftruncate", Path, errno);
            }
        }
    }

    public void StartWriteBack() => _ = Posix.SyncFileRange(_handle, 0, 0, Posix.SyncRangeWrite);

    public void WriteBack(long at, long bytes)
    {
        if (Posix.SyncFileRange(_handle, at, bytes, Posix.SyncRangeWriteAndWait) == 0)
        {
            return;
        }

        // A sandbox or a system call filter may refuse the call itself. It has then consumed no error. A device can also fail a write with
        // EOPNOTSUPP, but then a call without flags, which does nothing, succeeds.
        int errno = Marshal.GetLastPInvokeError();
        bool isRefused = errno is LinuxErrno.Enosys or LinuxErrno.Eperm
            || (errno == LinuxErrno.Eopnotsupp && Posix.SyncFileRange(_handle, at, bytes, flags: 0) != 0);
        if (!isRefused)
        {
            throw OsDisk.SyncFailure("sync_file_range", Path, errno);
        }
    }

    public void Evict(long end) => _ = Posix.FAdvise(_handle, 0, end, Posix.AdviseDontNeed);

    public void SyncData()
    {
        if (Posix.FDataSync(_handle) != 0)
        {
            throw OsDisk.SyncFailure("fdatasync", Path, Marshal.GetLastPInvokeError());
        }
    }

    public void Sync()
    {
        if (Posix.FSync(_handle) != 0)
        {
            throw OsDisk.SyncFailure("fsync", Path, Marshal.GetLastPInvokeError());
        }
    }

    public long FindData(long from)
    {
        long found = Posix.LSeek(_handle, from, Posix.SeekData);
        if (found >= 0)
        {
            return Math.Max(found, from); // an earlier position would keep the caller's search from ending
        }

        int errno = Marshal.GetLastPInvokeError();
        if (errno == LinuxErrno.Enxio)
        {
            return -1;
        }

        if (errno == LinuxErrno.Einval || LinuxErrno.IsUnsupported(errno))
        {
            return from < Length ? from : -1;
        }

        throw ReadFailure("lseek", errno);
    }

    public void Prefetch(long at, long bytes, DiskPacer pacer)
    {
        // Duplicates the descriptor, so that the caller may close the file meanwhile.
        int duplicate = Posix.FControl(_handle, Posix.DuplicateClosedOnExec, 0);
        if (duplicate >= 0)
        {
            PageLoader.Load(new OsDiskFile(Path, duplicate), at, bytes, pacer);
        }
    }

    public void Load(long at, long bytes)
    {
        for (long next = at; next < at + bytes; next += AdviceBytesMax)
        {
            _ = Posix.FAdvise(_handle, next, Math.Min(AdviceBytesMax, at + bytes - next), Posix.AdviseWillNeed);
        }

        byte last;
        _ = Posix.PRead(_handle, &last, 1, at + bytes - 1);
    }

    /// <summary>
    /// Probes single bytes with non-blocking reads, at both ends of the range and at steps in between. The result is unknown if the file
    /// system does not support such reads or a system call filter blocks them.
    /// </summary>
    public bool? IsInMemory(long at, long bytes)
    {
        byte sample;
        var vector = new Posix.IoVector { Base = &sample, Length = 1 };
        long last = at + bytes - 1;
        for (long next = at; next <= last; next = next < last ? Math.Min(next + SampleStepBytes, last) : last + 1)
        {
            if (Posix.PReadV2(_handle, &vector, 1, next, Posix.ReadNoWait) < 0)
            {
                return Marshal.GetLastPInvokeError() == LinuxErrno.Eagain ? false : null;
            }
        }

        return true;
    }

    public void Dispose()
    {
        int open = Interlocked.Exchange(ref _handle, -1);
        if (open >= 0)
        {
            _ = Posix.Close(open);
        }
    }

    private Posix.FileStatus? StatusWith(uint field) =>
        Posix.StatX(_handle, "", Posix.AtEmptyPath, field, out Posix.FileStatus status) == 0 && (status.Mask & field) != 0 ? status : null;

    /// <summary>Linux grants a write lease only if the file is not open or mapped anywhere else.</summary>
    private bool IsOnlyOpenHere()
    {
        // On overlayfs a mapping refers to the file of the layer below, so the lease misses it.
        if (Posix.FStatFs(_handle, out Posix.FileSystemStatus fileSystem) != 0 || fileSystem.Type == Posix.FileSystemOverlay)
        {
            return false;
        }

        // An open through /proc during the lease sends a signal. The default, SIGIO, would end the process; SIGURG is ignored.
        if (Posix.FControl(_handle, Posix.SetSignal, Posix.SignalUrgent) != 0
            || Posix.FControl(_handle, Posix.SetLease, Posix.LeaseWrite) != 0)
        {
            return false;
        }

        _ = Posix.FControl(_handle, Posix.SetLease, Posix.LeaseNone);
        return true;
    }

    /// <summary>One pwritev; what a short write left over follows part by part.</summary>
    private void WriteGathered(long at, ReadOnlySpan<ReadOnlyMemory<byte>> parts)
    {
        var pins = new MemoryHandle[parts.Length];
        Posix.IoVector* vectors = stackalloc Posix.IoVector[parts.Length];
        try
        {
            for (int i = 0; i < parts.Length; i++)
            {
                pins[i] = parts[i].Pin();
                vectors[i] = new Posix.IoVector { Base = (byte*)pins[i].Pointer, Length = parts[i].Length };
            }

            nint written = WriteVectors(at, vectors, parts.Length);
            long position = 0;
            foreach (ReadOnlyMemory<byte> part in parts)
            {
                long partBytesWritten = Math.Clamp(written - position, 0, part.Length);
                Write(at + position + partBytesWritten, part.Span[(int)partBytesWritten..]);
                position += part.Length;
            }
        }
        finally
        {
            foreach (ref MemoryHandle pin in pins.AsSpan())
            {
                pin.Dispose();
            }
        }
    }

    private nint WriteVectors(long at, Posix.IoVector* vectors, int count)
    {
        while (true)
        {
            nint written = Posix.PWriteV(_handle, vectors, count, at);
            if (written >= 0)
            {
                return written;
            }

            int errno = Marshal.GetLastPInvokeError();
            if (errno != LinuxErrno.Eintr)
            {
                throw OsDisk.Failure("pwritev", Path, errno);
            }
        }
    }

    private DiskReadException ReadFailure(string operation, int errno) => new(operation, Path, errno, OsDisk.DescribeErrno(errno));
}
