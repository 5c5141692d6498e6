using System.Buffers;
using System.Runtime.InteropServices;
using Microsoft.Win32.SafeHandles;

namespace LogBroker.Storage;

/// <summary>An open file of <see cref="PortableDisk"/>.</summary>
/// <remarks>
/// A segment gets its full length when it is created. Windows would allocate all that space, and .NET cannot query a file's holes, so
/// recovery would read it all. Trailing zeros are therefore only tracked in memory while the file is open.
/// </remarks>
internal sealed class PortableFile(string path, SafeFileHandle handle) : IDiskFile
{
    private const int SearchBytes = 64 * 1024;

    private long _lengthSet;

    public string Path { get; } = path;

    public long Length => Math.Max(StoredLength, Volatile.Read(ref _lengthSet));

    private long StoredLength
    {
        get
        {
            try
            {
                return RandomAccess.GetLength(handle);
            }
            catch (Exception e) when (PortableErrors.IsDiskError(e))
            {
                throw PortableErrors.ReadFailure("fstat", Path, e);
            }
        }
    }

    /// <summary>FlushFileBuffers on Windows, F_FULLFSYNC on macOS, fsync on Linux.</summary>
    /// <exception cref="IOException">It failed.</exception>
    public static void Flush(SafeFileHandle file)
    {
        Marshal.SetLastPInvokeError(0);
#pragma warning disable RS0030 // this call hides failures, so errno is checked below
        RandomAccess.FlushToDisk(file);
#pragma warning restore RS0030

        // On Unix .NET 10 reports a failed sync as successful, but leaves its errno. Other numbers may come from a call that succeeded.
        int errno = Marshal.GetLastPInvokeError();
        if (!OperatingSystem.IsWindows()
            && PortableErrors.OfUnix(errno) is LinuxErrno.Eio or LinuxErrno.Enospc or LinuxErrno.Edquot or LinuxErrno.Erofs)
        {
            throw new IOException(Marshal.GetPInvokeErrorMessage(errno), errno);
        }
    }

    public int Read(long at, Span<byte> destination)
    {
        int done = ReadStored(at, destination);
        int zeros = (int)Math.Clamp(Volatile.Read(ref _lengthSet) - at - done, 0, destination.Length - done);
        destination.Slice(done, zeros).Clear();
        return done + zeros;
    }

    public void Write(long at, ReadOnlySpan<byte> bytes)
    {
        ArgumentOutOfRangeException.ThrowIfNegative(at);
        try
        {
            RandomAccess.Write(handle, bytes, at);
        }
        catch (Exception e) when (PortableErrors.IsDiskError(e) || e is ArgumentOutOfRangeException)
        {
            throw PortableErrors.Failure("pwrite", Path, e);
        }
    }

    /// <summary>Copies the parts together, because Windows has no gather write for ordinary files.</summary>
    public void Write(long at, ReadOnlySpan<ReadOnlyMemory<byte>> parts)
    {
        for (var pieces = new WritePieces(at, parts); pieces.MoveNext();)
        {
            WritePieces.WriteCopied(this, pieces.At, CollectionsMarshal.AsSpan(pieces.Parts), pieces.Bytes);
        }
    }

    public void SetLength(long length)
    {
        try
        {
            if (length <= RandomAccess.GetLength(handle))
            {
                RandomAccess.SetLength(handle, length);
            }
        }
        catch (Exception e) when (PortableErrors.IsDiskError(e))
        {
            throw PortableErrors.Failure("ftruncate", Path, e);
        }

        Volatile.Write(ref _lengthSet, length);
    }

    public void SyncData() => Sync();

    public void Sync()
    {
        try
        {
            Flush(handle);
        }
        catch (Exception e) when (PortableErrors.IsDiskError(e))
        {
            throw new DiskFailedException("fsync", Path, PortableErrors.ErrnoOf(e), e.Message); // final, a full disk included
        }
    }

    public long FindData(long from)
    {
        byte[] buffer = ArrayPool<byte>.Shared.Rent(SearchBytes);
        try
        {
            for (int count; (count = ReadStored(from, buffer)) > 0; from += count)
            {
                int first = buffer.AsSpan(0, count).IndexOfAnyExcept((byte)0);
                if (first >= 0)
                {
                    return from + first;
                }
            }

            return -1;
        }
        finally
        {
            ArrayPool<byte>.Shared.Return(buffer);
        }
    }

    public void Dispose() => handle.Dispose();

    private int ReadStored(long at, Span<byte> destination)
    {
        try
        {
            int done = 0;
            while (done < destination.Length)
            {
                int count = RandomAccess.Read(handle, destination[done..], at + done);
                if (count == 0)
                {
                    break;
                }

                done += count;
            }

            return done;
        }
        catch (Exception e) when (PortableErrors.IsDiskError(e))
        {
            throw PortableErrors.ReadFailure("pread", Path, e);
        }
    }
}
