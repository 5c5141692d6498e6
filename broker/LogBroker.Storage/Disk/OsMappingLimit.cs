using System.Globalization;
using System.Runtime.Versioning;

namespace LogBroker.Storage;

/// <summary>Determines whether segments can be mapped safely on this system, and how many at a time.</summary>
[SupportedOSPlatform("linux")]
internal static class OsMappingLimit
{
    /// <summary>Mappings that are left to .NET in any case. It ends the process when it cannot map a stack or compiled code.</summary>
    private const int KeptForRuntime = 16_384;

    /// <summary>With segments of the largest size this takes a quarter of the address space of x64.</summary>
    private const int CountMax = 16_384;

    private const int MaxMapCountDefault = 65_530;

    public static MappingLimit Of(string directory)
    {
        if (!CanPopulate())
        {
            return new(0, "madvise(MADV_POPULATE_READ) does not work here; it needs Linux 5.14 or later");
        }

        if (Posix.GetLimit(Posix.LimitOfAddressSpace, out Posix.ResourceLimit space) == 0 && space.Soft != ulong.MaxValue)
        {
            return new(0, $"the address space is limited to {space.Soft} bytes; to map segments, lift RLIMIT_AS (ulimit -v, or LimitAS)");
        }

        return Posix.StatFs(directory, out Posix.FileSystemStatus status) == 0 && RemoteFileSystemOf(status.Type) is { } name
            ? new(0, $"{directory} is on {name}, where a mapped page can fail at any time; to map segments, use a local file system")
            : OfMaxMapCount(ReadMaxMapCount());
    }

    /// <summary>Allows half of vm.max_map_count, after subtracting the mappings that are reserved for .NET.</summary>
    public static MappingLimit OfMaxMapCount(long maxMapCount)
    {
        int count = (int)Math.Clamp((maxMapCount - KeptForRuntime) / 2, 0, CountMax);
        string advice = count > 0 ? "" : $", and {KeptForRuntime} are left to .NET; to map segments, raise it to {MaxMapCountDefault}";
        return new(count, $"vm.max_map_count is {maxMapCount}{advice}");
    }

    /// <summary>Names the file systems whose files are served by another machine or process, by the type that statfs reports.</summary>
    private static string? RemoteFileSystemOf(uint type) => type switch
    {
        0x6969 => "NFS",
        0x517B or 0xFF534D42 or 0xFE534D42 => "SMB",
        0x00C36400 => "CephFS",
        0x01021997 => "9P",
        0x65735546 => "FUSE",
        _ => null,
    };

    /// <summary>The call must also fail for a page that cannot be read, because an emulator may report success for any advice.</summary>
    private static bool CanPopulate() => Populates(Posix.ProtectRead) && !Populates(Posix.ProtectNone);

    private static bool Populates(int protection)
    {
        nint page = Posix.MMap(0, 1, protection, Posix.MapPrivateAnonymous, -1, 0);
        if (page == -1)
        {
            return false;
        }

        bool isPopulated = Posix.MAdvise(page, 1, Posix.AdvisePopulateRead) == 0;
        _ = Posix.MUnmap(page, 1);
        return isPopulated;
    }

    private static long ReadMaxMapCount()
    {
        try
        {
            return long.Parse(File.ReadAllText("/proc/sys/vm/max_map_count"), CultureInfo.InvariantCulture);
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException or FormatException or OverflowException)
        {
            return MaxMapCountDefault; // a sandbox hides /proc/sys
        }
    }
}
