namespace LogBroker.Bench.Results;

/// <summary>What a load program reports of one run. A value that its system or tool cannot give is null, never 0.</summary>
public sealed record ClientResult
{
    /// <summary>The load program, such as <c>sdk</c>, <c>java</c>, <c>franz-go</c>.</summary>
    public required string Client { get; init; }

    /// <summary>What was produced in the measured part; null for loads that only read.</summary>
    public Throughput? Produced { get; init; }

    /// <summary>What was consumed in the measured part; null for loads that only write.</summary>
    public Throughput? Consumed { get; init; }

    /// <summary>What was read of a backlog beside the load; null for other loads.</summary>
    public Throughput? Drained { get; init; }

    /// <summary>Actual minus intended send time (open loop only).</summary>
    public Latency? PublishDelay { get; init; }

    /// <summary>Acknowledgement minus intended time; closed loops: minus actual time.</summary>
    public Latency? Ack { get; init; }

    /// <summary>Receipt by the consumer minus intended time.</summary>
    public Latency? EndToEnd { get; init; }

    /// <summary>The load program's user and system CPU seconds in the measured part, or in its whole life if it cannot tell.</summary>
    public double? CpuSeconds { get; init; }

    /// <summary>Bytes of values that <see cref="CpuSeconds"/> stands for.</summary>
    public long? CpuBytes { get; init; }

    /// <summary>What a .NET client allocated on the managed heap for each record, its start and warm-up included.</summary>
    public double? AllocatedBytesPerRecord { get; init; }

    /// <summary>Why a fixed rate counts as not held; the run then has no latencies. Null if it was held.</summary>
    public string? Overload { get; init; }

    /// <summary>Bytes of values that a catch-up read before the measured part, of another topic; null for none.</summary>
    public long? WarmupBytesConsumed { get; init; }

    /// <summary>Records acknowledged over the whole run, warm-up included, that must be there afterwards.</summary>
    public long? RecordsAcknowledged { get; init; }

    /// <summary>An order-independent checksum of the acknowledged values (see <c>ValueChecksum</c>), if the program has one.</summary>
    public ulong? ValuesChecksum { get; init; }

    /// <summary>The same two, as found by reading everything afterwards; null when it was not read.</summary>
    public long? RecordsFound { get; init; }

    public ulong? ValuesFoundChecksum { get; init; }

    /// <summary>The longest wait of a record after a node was stopped; null for other loads.</summary>
    public double? PauseSeconds { get; init; }

    /// <summary>How long the disk took for what <see cref="Produced"/> left in the page cache; null where that was not measured.</summary>
    public double? WriteBackSeconds { get; init; }

    /// <summary>The rates of a ladder, ascending; null for other loads.</summary>
    public IReadOnlyList<LadderStep>? Ladder { get; init; }

    public IReadOnlyList<Measurement> Measurements { get; init; } = [];

    /// <summary>The command line. It contains no secrets.</summary>
    public string? CommandLine { get; init; }

    /// <summary>Something a reader of the number must know, such as "latencies in whole milliseconds".</summary>
    public string? Remark { get; init; }
}

/// <summary>Records and bytes of values over a time.</summary>
public sealed record Throughput(long Records, long Bytes, double Seconds)
{
    public double RecordsPerSecond => Seconds > 0 ? Records / Seconds : 0;

    /// <summary>10^6 bytes of values per second.</summary>
    public double MegabytesPerSecond => Seconds > 0 ? Bytes / Seconds / 1e6 : 0;
}

/// <summary>A latency distribution in microseconds.</summary>
public sealed record Latency
{
    public required long Count { get; init; }
    public required double P50 { get; init; }
    public double? P90 { get; init; }
    public required double P99 { get; init; }
    public double? P999 { get; init; }
    public double? P9999 { get; init; }
    public required double Max { get; init; }
    public double? Mean { get; init; }

    /// <summary>Percentile (0–100) and microseconds, ascending, for the curve; empty where the tool gives none.</summary>
    public IReadOnlyList<CurvePoint> Curve { get; init; } = [];

    /// <summary>One entry a second of the measured part; empty where the tool gives none.</summary>
    public IReadOnlyList<SecondPoint> OverTime { get; init; } = [];
}

public sealed record CurvePoint(double Percentile, double Microseconds);

/// <summary>Microseconds within one second of a run.</summary>
public sealed record SecondPoint(int Second, double P50, double P99, double Max);
