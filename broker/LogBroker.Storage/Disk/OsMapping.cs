using System.Buffers;
using System.Runtime.InteropServices;
using System.Runtime.Versioning;
using LogBroker.Protocol;

namespace LogBroker.Storage;

/// <summary>A mapping made by mmap. After disposal, accessing its slices throws instead of touching unmapped memory.</summary>
[SupportedOSPlatform("linux")]
internal sealed unsafe class OsMapping : MemoryManager<byte>, IDiskMapping
{
    private const int DropStepBytes = 8 << 20;

    private static readonly int PageBytes = Environment.SystemPageSize;

    private nint _address;

    /// <summary>Maps a file; fails as <see cref="IDiskFile.Map"/> describes.</summary>
    public OsMapping(int file, string path, int bytes)
    {
        _address = Posix.MMap(0, bytes, Posix.ProtectRead, Posix.MapShared, file, 0);
        if (_address == -1)
        {
            int errno = Marshal.GetLastPInvokeError();
            throw errno is LinuxErrno.Enomem or LinuxErrno.Enfile or LinuxErrno.Eagain
                ? new DiskBusyException("mmap", path, errno, OsDisk.DescribeErrno(errno))
                : new NotSupportedException($"mmap {path}: {OsDisk.DescribeErrno(errno)} (errno {errno})");
        }

        Length = bytes;

        // The kernel then reads ahead of a fault instead of around it, and does not favor these pages when memory is short.
        _ = Posix.MAdvise(_address, bytes, Posix.AdviseSequential);
    }

    public int Length { get; }

    public bool TryPopulate(long at, int bytes)
    {
        int intoPage = (int)at & (PageBytes - 1);
        return Posix.MAdvise(AddressOf(at, bytes) - intoPage, (nint)bytes + intoPage, Posix.AdvisePopulateRead) == 0;
    }

    public ReadOnlyMemory<byte> Slice(long at, int bytes) => CreateMemory((int)at, bytes);

    public override Span<byte> GetSpan() => new((void*)AddressOf(0, Length), Length);

    public override MemoryHandle Pin(int elementIndex = 0) => new((void*)AddressOf(elementIndex, 0));

    public override void Unpin()
    {
    }

    protected override void Dispose(bool disposing)
    {
        if (Interlocked.Exchange(ref _address, 0) is not 0 and nint address)
        {
            // munmap would hold up every mmap of the process, and the reads after those, for as long as it takes to drop all pages.
            for (long at = 0; Length - at > DropStepBytes; at += DropStepBytes)
            {
                _ = Posix.MAdvise(address + (nint)at, DropStepBytes, Posix.AdviseDontNeed);
            }

            _ = Posix.MUnmap(address, Length);
        }
    }

    private nint AddressOf(long at, int bytes)
    {
        Invariant.Require(_address != 0 && at >= 0 && bytes >= 0 && at + bytes <= Length);
        return _address + (nint)at;
    }
}
