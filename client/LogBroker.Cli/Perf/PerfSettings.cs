namespace LogBroker.Cli;

/// <summary>The validated options of <c>perf</c>.</summary>
internal sealed record PerfSettings
{
    /// <summary>The rate of all producers together; null for full speed.</summary>
    public required int? RecordsPerSecond { get; init; }

    public required TimeSpan Duration { get; init; }

    public required TimeSpan Warmup { get; init; }

    /// <summary>The limit for the values of the warm-up and the measurement together.</summary>
    public required long BytesMax { get; init; }

    public required int RecordBytes { get; init; }

    public required int Producers { get; init; }

    public required int Readers { get; init; }

    public required int Partitions { get; init; }

    /// <summary>0 leaves the choice to the broker.</summary>
    public required int ReplicationFactor { get; init; }

    public required IReadOnlyDictionary<string, string> TopicConfig { get; init; }
}
