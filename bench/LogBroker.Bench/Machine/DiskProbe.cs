using System.Diagnostics;
using LogBroker.Bench.Results;
using Microsoft.Win32.SafeHandles;

namespace LogBroker.Bench.Machine;

/// <summary>Measures the raw data disk, as a baseline for writing at full speed.</summary>
public static class DiskProbe
{
    private const int BlockBytes = 1 << 20;

    /// <summary>Writes a file into the page cache, times its fdatasync, and deletes it.</summary>
    /// <exception cref="IOException">The disk failed or is full.</exception>
    public static DiskProbeResult Run(string directory, long bytes)
    {
        string path = Path.Combine(directory, $"disk-probe-{Environment.ProcessId}");
        byte[] block = new byte[BlockBytes];
        Random.Shared.NextBytes(block);
        try
        {
            using SafeFileHandle file = File.OpenHandle(path, FileMode.Create, FileAccess.ReadWrite);
            long written = 0;
            for (; written < bytes; written += BlockBytes)
            {
                RandomAccess.Write(file, block, written);
            }

            var clock = Stopwatch.StartNew();
            NativeFile.SyncData(file);
            return new DiskProbeResult(written / clock.Elapsed.TotalSeconds / 1e6);
        }
        finally
        {
            File.Delete(path);
        }
    }
}
