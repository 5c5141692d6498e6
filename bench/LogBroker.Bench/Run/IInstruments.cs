using LogBroker.Bench.Results;
using LogBroker.Bench.Systems;

namespace LogBroker.Bench.Run;

/// <summary>The probes and counters that run alongside the load.</summary>
internal interface IInstruments
{
    /// <summary>The machine, with the file system of the directory.</summary>
    MachineInfo ReadMachine(string directory);

    /// <summary>Measures the latency of a small fsynced append in this directory. Takes about a second.</summary>
    Task<FsyncProbeResult> ProbeFsyncAsync(string directory, CancellationToken cancellationToken);

    /// <summary>Measures the raw write and read throughput of the disk. Takes a few seconds.</summary>
    Task<DiskProbeResult> ProbeDiskAsync(string directory, CancellationToken cancellationToken);

    /// <summary>Writes all dirty pages back, and returns the writes of the directory's device so far; null if it has no device.</summary>
    DiskWrites? ReadDiskWrites(string directory);

    /// <summary>Starts sampling the resource usage of processes.</summary>
    IUsageSpan WatchUsage(IReadOnlyList<int> processIds);

    /// <summary>Counts fsync and its kin from outside, from now on.</summary>
    /// <exception cref="BenchException">Nothing can be counted here.</exception>
    Task<ISyncCount> CountSyncsAsync(
        IReadOnlyList<int> processIds, string directory, IProcessStarter processes, CancellationToken cancellationToken);
}

/// <summary>A span of time over which the use of processes is observed.</summary>
internal interface IUsageSpan : IDisposable
{
    /// <summary>Ends it.</summary>
    /// <param name="bytesMoved">Bytes of values produced and consumed in it; null when nothing was.</param>
    BrokerUsage Stop(long? bytesMoved);
}

/// <summary>A running count.</summary>
internal interface ISyncCount : IAsyncDisposable
{
    /// <summary>Stops counting and returns the count, or null if there is none.</summary>
    Task<long?> StopAsync();
}
