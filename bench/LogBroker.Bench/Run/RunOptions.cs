using System.Globalization;

namespace LogBroker.Bench.Run;

/// <summary>The options of <c>compare</c>; null where one is not given.</summary>
internal sealed record RunOptions
{
    /// <summary>The options that name a program or a cluster. A result file says only that they were given.</summary>
    public static IReadOnlyList<string> Places { get; } =
        ["--kafka-home", "--kgo-bench", "--logbroker-server", "--logbroker-cluster", "--kafka-cluster", "--cloud-dir"];

    public IReadOnlyList<string>? Workloads { get; init; }

    public IReadOnlyList<string>? Scenarios { get; init; }

    public IReadOnlyList<string>? Systems { get; init; }

    public int? Rounds { get; init; }

    /// <summary>Length of the measured part.</summary>
    public int? Seconds { get; init; }

    public int? WarmupSeconds { get; init; }

    public bool Quick { get; init; }

    public bool Full { get; init; }

    public bool KeepData { get; init; }

    public string? KafkaHome { get; init; }

    public string? KgoBench { get; init; }

    public string? LogBrokerServer { get; init; }

    public string? LogBrokerCluster { get; init; }

    public string? KafkaCluster { get; init; }

    public bool HasClusters => (LogBrokerCluster ?? KafkaCluster) is not null;

    public string? DataDirectory { get; init; }

    /// <summary>Where the model of a cloud volume is mounted.</summary>
    public string? CloudDirectory { get; init; }

    public string? Out { get; init; }

    public string? Resume { get; init; }

    /// <summary>Fills the unset options from those of the run being resumed.</summary>
    public RunOptions Or(RunOptions earlier) => this with
    {
        Workloads = Workloads ?? (Scenarios is null ? earlier.Workloads : null),
        Scenarios = Scenarios ?? (Workloads is null ? earlier.Scenarios : null),
        Systems = Systems ?? earlier.Systems,
        Rounds = Rounds ?? earlier.Rounds,
        Seconds = Seconds ?? earlier.Seconds,
        WarmupSeconds = WarmupSeconds ?? earlier.WarmupSeconds,
        Quick = Quick || earlier.Quick,
        Full = Full || earlier.Full,
    };

    /// <summary>The options as stored in a result file. Paths are omitted, because the files are published and moved.</summary>
    public string ToArguments()
    {
        var words = new List<string>();
        Add("--workloads", Join(Workloads));
        Add("--scenarios", Join(Scenarios));
        Add("--systems", Join(Systems));
        Add("--rounds", Number(Rounds));
        Add("--seconds", Number(Seconds));
        Add("--warmup-seconds", Number(WarmupSeconds));
        Add("--quick", Quick ? "" : null);
        Add("--full", Full ? "" : null);
        Add("--cloud-dir", CloudDirectory is null ? null : "DIR");
        Add("--kafka-home", KafkaHome is null ? null : "DIR");
        Add("--kgo-bench", KgoBench is null ? null : "FILE");
        Add("--logbroker-server", LogBrokerServer is null ? null : "FILE");
        Add("--logbroker-cluster", LogBrokerCluster is null ? null : "HOST:PORT");
        Add("--kafka-cluster", KafkaCluster is null ? null : "HOST:PORT");
        return string.Join(' ', words);

        void Add(string name, string? value)
        {
            if (value is not null)
            {
                words.AddRange(value.Length == 0 ? [name] : [name, value]);
            }
        }
    }

    private static string? Join<T>(IReadOnlyList<T>? values) => values is null ? null : string.Join(',', values);

    private static string? Number(int? value) => value?.ToString(CultureInfo.InvariantCulture);
}
