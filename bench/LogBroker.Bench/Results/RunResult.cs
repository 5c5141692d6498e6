using System.Text.Json.Serialization;
using LogBroker.Bench.Plan;

namespace LogBroker.Bench.Results;

/// <summary>One system, one client, one scenario, one round: everything that was measured, and under which circumstances.</summary>
public sealed record RunResult
{
    public required string Scenario { get; init; }
    public required string Workload { get; init; }
    public required DurabilityClass Class { get; init; }
    public required string System { get; init; }
    public required string Client { get; init; }

    /// <summary>See <see cref="Plan.Scenario.SkipsVerification"/>.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public bool SkipsVerification { get; init; }

    /// <summary>From 1. Systems of the same round and scenario are a pair: only they are compared.</summary>
    public required int Round { get; init; }

    /// <summary>Position within the round, from 0: odd rounds run forwards, even rounds backwards (ABBA).</summary>
    public required int Turn { get; init; }
    public required DateTimeOffset Started { get; init; }

    /// <summary>One line; null when the run succeeded. A failed run has no numbers and is shown as failed.</summary>
    public string? Failure { get; init; }
    public ClientResult? Load { get; init; }
    public BrokerUsage? Broker { get; init; }
    public FsyncProbeResult? FsyncBefore { get; init; }
    public FsyncProbeResult? FsyncAfter { get; init; }

    /// <summary>The median latency, in microseconds, of each window that warmed the broker up. Null if the run started its own.</summary>
    public IReadOnlyList<double>? WarmupMedians { get; init; }

    /// <summary>The broker's warm-up at full speed, in a run with TLS that with TLS. Null if it had none.</summary>
    public BulkWarmupResult? BulkWarmup { get; init; }

    public bool IsWarm => WarmupMedians is { Count: > 0 };

    public bool IsOverloaded => Load?.Overload is not null;

    /// <summary>Null when nothing was there to verify.</summary>
    public VerifyResult? Verify { get; init; }

    /// <summary>Process start to first successful request.</summary>
    public double? StartSeconds { get; init; }

    /// <summary>Process start until every partition responds again, after the restart that the scenario asks for.</summary>
    public double? RestartSeconds { get; init; }

    /// <summary>Version of the system.</summary>
    public string? Version { get; init; }

    /// <summary>Key figures of the configuration, one line.</summary>
    public string? Configuration { get; init; }
}

/// <summary>How much a broker wrote in its warm-up at full speed.</summary>
/// <param name="Bytes">Of values, in all its runs.</param>
/// <param name="MegabytesPerSecond">The rate of each run.</param>
/// <param name="HasStoppedRising">False if the time limit ended the warm-up.</param>
public sealed record BulkWarmupResult(long Bytes, IReadOnlyList<long> MegabytesPerSecond, bool HasStoppedRising);

/// <summary>What the broker's processes used while the load ran (warm-up included: shares are per byte of the same span).</summary>
public sealed record BrokerUsage
{
    /// <summary>User and system, all threads.</summary>
    public required double CpuSeconds { get; init; }

    /// <summary>CPU seconds per 10^9 bytes of values moved, produced plus consumed; null when nothing was moved.</summary>
    public double? CpuSecondsPerGigabyte { get; init; }

    /// <summary>Share of one core, 0–100 per core, over the span.</summary>
    public required double CpuPercent { get; init; }

    /// <summary>The same of the process that used most; null where there is only one.</summary>
    public double? CpuPercentOfBusiest { get; init; }

    /// <summary>Largest VmRSS seen, bytes; mapped file pages count.</summary>
    public required long RssBytesPeak { get; init; }

    /// <summary>Largest RssAnon seen, bytes.</summary>
    public required long RssAnonBytesPeak { get; init; }

    /// <summary>RssAnon once a second, bytes.</summary>
    public IReadOnlyList<long> RssAnonBytesOverTime { get; init; } = [];

    /// <summary><c>write_bytes</c> of /proc/PID/io: what was sent to the block layer.</summary>
    public long? BytesWritten { get; init; }

    /// <summary>What the data's device wrote, for any process; only where the report shows it.</summary>
    public DiskWrites? DiskWrites { get; init; }
    public required double Seconds { get; init; }
}

/// <summary>The write requests that a block device completed, and their bytes.</summary>
public sealed record DiskWrites(long Count, long Bytes)
{
    public DiskWrites Since(DiskWrites before) => new(Count - before.Count, Bytes - before.Bytes);
}

/// <summary>Appends of 4 KiB with fdatasync on the data disk, microseconds.</summary>
public sealed record FsyncProbeResult(int Count, double P50, double P99);

/// <summary>How fast the disk takes one large file from the page cache; MB/s of 10^6 bytes.</summary>
public sealed record DiskProbeResult(double MegabytesPerSecond);

/// <summary>Reading back what was acknowledged.</summary>
public sealed record VerifyResult(long RecordsExpected, long RecordsFound, bool? ChecksumMatches)
{
    /// <summary>More than expected is fine (a record whose acknowledgement was lost); fewer or other bytes is not.</summary>
    public bool IsComplete => RecordsFound >= RecordsExpected && ChecksumMatches != false;
}

/// <summary>A result file, written by <c>compare</c>, and read by <c>--resume</c>, <c>report</c> and <c>publish</c>.</summary>
public sealed record ResultFile
{
    public const int CurrentFormat = 2;
    public int Format { get; init; } = CurrentFormat;

    /// <summary>Commit of the tree that was measured; ends in <c>-dirty</c> with uncommitted changes.</summary>
    public required string Commit { get; init; }
    public required MachineInfo Machine { get; init; }

    /// <summary>The arguments of <c>compare</c>.</summary>
    public required string Arguments { get; init; }

    /// <summary>True if the user started the brokers; <see cref="Machine"/> then ran only the clients.</summary>
    public bool IsOfGivenClusters { get; init; }

    /// <summary>The number of runs that a complete file has.</summary>
    public int RunsPlanned { get; init; }

    /// <summary>One line for each system, client or workload that was left out, with why.</summary>
    public IReadOnlyList<string> LeftOut { get; init; } = [];
    public required IReadOnlyList<Scenario> Scenarios { get; init; }
    public required IReadOnlyList<RunResult> Runs { get; init; }

    /// <summary>By scenario name and round, <c>W1-B#1</c>.</summary>
    public IReadOnlyDictionary<string, DiskProbeResult> DiskProbes { get; init; } = new Dictionary<string, DiskProbeResult>();
}

/// <summary>The machine, without its name.</summary>
public sealed record MachineInfo(string Cpu, int Cores, long MemoryBytes, string Kernel, string FileSystem, string Runtime)
{
    /// <summary>A hash that differs between two machines of one kind.</summary>
    public string? Id { get; init; }
}
