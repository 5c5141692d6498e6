using System.Globalization;
using LogBroker.Bench.Results;

namespace LogBroker.Bench.Machine;

/// <summary>The kernel's counters of a block device. They include the writes of every process, and of the file system itself.</summary>
internal static class DiskCounters
{
    private const int WritesField = 4;
    private const int SectorsWrittenField = 6;
    private const int SectorBytes = 512;

    /// <summary>
    /// Writes all dirty pages back, so that postponed writes count, and reads the counters of the directory's device. Null if the
    /// directory is on no block device.
    /// </summary>
    public static DiskWrites? Read(string directory)
    {
        NativeFile.SyncEverything();
        string? device = MachineReader.MountOf(File.ReadAllText("/proc/self/mountinfo"), Path.GetFullPath(directory))?.Device;
        string file = $"/sys/dev/block/{device}/stat";
        return File.Exists(file) ? Parse(File.ReadAllText(file)) : null;
    }

    internal static DiskWrites Parse(string stat)
    {
        long[] fields =
            [.. stat.Split(' ', StringSplitOptions.RemoveEmptyEntries).Select(field => long.Parse(field, CultureInfo.InvariantCulture))];
        return new DiskWrites(fields[WritesField], fields[SectorsWrittenField] * SectorBytes);
    }
}
