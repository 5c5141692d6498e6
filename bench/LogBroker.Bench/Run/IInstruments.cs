using LogBroker.Bench.Results;

namespace LogBroker.Bench.Run;

/// <summary>The probes and counters that run alongside the load.</summary>
internal interface IInstruments
{
    /// <summary>The machine, with the file system of the directory.</summary>
    MachineInfo ReadMachine(string directory);

    /// <summary>Measures the latency of a small fsynced append in this directory.</summary>
    Task<FsyncProbeResult> ProbeFsyncAsync(string directory, CancellationToken cancellationToken);

    /// <summary>Measures the raw write throughput of the disk. Takes a few seconds.</summary>
    Task<DiskProbeResult> ProbeDiskAsync(string directory, CancellationToken cancellationToken);

    /// <summary>Writes all dirty pages back, and returns the writes of the directory's device so far; null if it has no device.</summary>
    DiskWrites? ReadDiskWrites(string directory);

    /// <summary>Starts sampling the resource usage of processes.</summary>
    IUsageSpan WatchUsage(IReadOnlyList<int> processIds);
}

/// <summary>A span of time over which the use of processes is observed.</summary>
internal interface IUsageSpan : IDisposable
{
    /// <summary>Ends it.</summary>
    /// <param name="bytesMoved">Bytes of values produced and consumed in it; null when nothing was.</param>
    BrokerUsage Stop(long? bytesMoved);
}
