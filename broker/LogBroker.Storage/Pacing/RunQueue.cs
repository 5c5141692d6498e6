using System.Buffers.Text;
using Microsoft.Win32.SafeHandles;

namespace LogBroker.Storage;

/// <summary>Tells if threads wait for a core of this machine, from Linux's count of runnable threads. Thread-safe.</summary>
public sealed class RunQueue : IDisposable
{
    private readonly SafeFileHandle _loadAverage;
    private readonly int _cores;

    private RunQueue(string procDirectory)
    {
        // The count is of the whole machine, so a container's share of the cores is not what to compare it with.
        _cores = File.ReadLines(Path.Combine(procDirectory, "stat")).Count(line => line is ['c', 'p', 'u', not ' ', ..]);
        _loadAverage = File.OpenHandle(Path.Combine(procDirectory, "loadavg"));
    }

    /// <summary>Null where the system has no such count, or hides it.</summary>
    public static RunQueue? TryOpen(string procDirectory = "/proc")
    {
        try
        {
            return new RunQueue(procDirectory);
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            return null;
        }
    }

    /// <summary>True if, even without the caller, more threads are runnable now than there are cores. False if unknown.</summary>
    public bool AreCoresBusy()
    {
        Span<byte> line = stackalloc byte[128];
        try
        {
            line = line[..RandomAccess.Read(_loadAverage, line, fileOffset: 0)];
        }
        catch (Exception e) when (e is IOException or ObjectDisposedException)
        {
            return false;
        }

        // proc_loadavg(5): in "0.20 0.18 0.12 3/80 11206", three threads are runnable.
        line = line[..Math.Max(0, line.IndexOf((byte)'/'))];
        return Utf8Parser.TryParse(line[(line.LastIndexOf((byte)' ') + 1)..], out int runnable, out _)
            && _cores > 0 && runnable > _cores + 1;
    }

    public void Dispose() => _loadAverage.Dispose();
}
