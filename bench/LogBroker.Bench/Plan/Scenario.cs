using System.Text.Json.Serialization;

namespace LogBroker.Bench.Plan;

/// <summary>What an acknowledgement means. It is a setting of the topic, so one broker serves all classes.</summary>
public enum DurabilityClass
{
    /// <summary>Acknowledged = in the page cache (Kafka's default; our topics with <c>durability=memory</c>).</summary>
    A,

    /// <summary>Acknowledged = fsynced (Kafka's <c>flush.messages=1</c>; our default).</summary>
    B,

    /// <summary>Each broker at its defaults: ours fsyncs, and Kafka does not.</summary>
    Defaults,
}

/// <summary>The shape of a load.</summary>
public enum LoadKind
{
    /// <summary>Producers as fast as they can, until the time or the byte limit is over (W1, W2, W3).</summary>
    Ingest,

    /// <summary>Producers as fast as they can with readers at the tail at the same time.</summary>
    Tail,

    /// <summary>Open loop at a fixed rate with a reader at the tail; latency from the intended time (W5).</summary>
    FixedRate,

    /// <summary>Closed loop of single-record batches with a fixed number in flight, linger 0 (W6, W7).</summary>
    Singles,

    /// <summary>Preloaded data read from the start, from the page cache (W8).</summary>
    CatchUp,

    /// <summary>No load: CPU of the idle broker with its partitions open and one consumer attached (W12).</summary>
    Idle,

    /// <summary>An open loop at a fixed rate on a cluster, while a node that leads partitions is stopped (W11).</summary>
    Failover,

    /// <summary>Open loops at growing rates, until the broker no longer keeps up.</summary>
    Ladder,
}

/// <summary>What happens to the broker between the load and the check of what was acknowledged.</summary>
public enum RestartKind
{
    /// <summary>It runs on.</summary>
    None,

    /// <summary>It is stopped the ordinary way and started again.</summary>
    Clean,

    /// <summary>It is ended by SIGKILL and started again.</summary>
    Kill,
}

/// <summary>
/// One cell of the matrix: a load that every system runs in the same way. Immutable; the name is unique and stable, results of
/// different runs are matched by it.
/// </summary>
public sealed record Scenario
{
    /// <summary>Unique, such as <c>W5-A-20000</c>; also the key in result files.</summary>
    public required string Name { get; init; }

    public string Title { get; init; } = "";

    /// <summary>The workload that it belongs to, such as <c>W5</c>.</summary>
    public required string Workload { get; init; }

    public required DurabilityClass Class { get; init; }

    public required LoadKind Kind { get; init; }

    /// <summary>
    /// With a feature, its workload runs the scenario, and <see cref="Kind"/> only says which figures matter.
    /// <see cref="RecordsInFlight"/> is then the size of a transaction.
    /// </summary>
    public Feature Feature { get; init; }

    /// <summary>True runs Kafka's clients against our broker too, and compares client by client.</summary>
    public bool IsSameClient { get; init; }

    /// <summary>True also runs Kafka with <c>flush.messages=1</c>, and LogBroker with <c>durability=memory</c>.</summary>
    public bool ComparesDurability { get; init; }

    /// <summary>True also runs LogBroker with <c>Storage:VerifyReads=false</c>, which passes batches on unchecked as Kafka does.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public bool ComparesVerification { get; init; }

    /// <summary>True in that further run, which has a broker of its own.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public bool SkipsVerification { get; init; }

    /// <summary>True runs the SDK and Confluent.Kafka against LogBroker, and nothing against Kafka.</summary>
    public bool ComparesClients { get; init; }

    /// <summary>Only for <see cref="LoadKind.CatchUp"/>: true sets <c>ReadOptions.ReuseBuffers</c> in the SDK.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public bool ReusesBuffers { get; init; }

    /// <summary>True encrypts the load's connections to a cluster. Those between its nodes stay in plaintext.</summary>
    public bool HasTls { get; init; }

    /// <summary>True if it needs only topics of its own, and no control of the broker's processes, settings or page cache.</summary>
    public bool RunsOnAnyCluster { get; init; }

    /// <summary>True runs <c>kafka-producer-perf-test.sh</c> with no setting of the producer, and counts from its first record.</summary>
    public bool HasToolDefaults { get; init; }

    /// <summary>True keeps the broker's data on the model of a cloud volume.</summary>
    public bool IsOnCloudVolume { get; init; }

    /// <summary>True sends each record to the next partition, as keys do, so that a request holds many small batches.</summary>
    public bool IsRoundRobin { get; init; }

    public int Partitions { get; init; } = 1;

    public int Producers { get; init; } = 1;

    /// <summary>Readers that share the partitions.</summary>
    public int Consumers { get; init; }

    /// <summary>Bytes of a value; half of them random, so that nothing compresses it away.</summary>
    public int ValueBytes { get; init; } = 1024;

    /// <summary>All producers together; 0 = unthrottled.</summary>
    public int RecordsPerSecond { get; init; }

    /// <summary>Only for <see cref="LoadKind.Singles"/>: records in flight.</summary>
    public int RecordsInFlight { get; init; }

    /// <summary>The maximum batch size.</summary>
    public int BatchBytesMax { get; init; } = 256 * 1024;

    public TimeSpan Linger { get; init; } = TimeSpan.FromMilliseconds(5);

    /// <summary>The maximum unacknowledged bytes of one producer.</summary>
    public int InFlightBytesMax { get; init; } = 4 * 1024 * 1024;

    /// <summary>The part that is measured.</summary>
    public TimeSpan Duration { get; init; } = TimeSpan.FromSeconds(10);

    /// <summary>The part before it, which is run the same way and not counted.</summary>
    public TimeSpan Warmup { get; init; } = TimeSpan.FromSeconds(5);

    /// <summary>
    /// How long Kafka is loaded after its start. The broker then serves every scenario with the same <see cref="BrokerSetup"/>. Zero
    /// starts a broker for each run, which is needed to restart the only node.
    /// </summary>
    public TimeSpan BrokerWarmup { get; init; }

    /// <summary>True also loads the broker at full speed after that, until its rate stops rising.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public bool HasBulkWarmup { get; init; }

    /// <summary>The maximum bytes written per run, warm-up included, so that no system meets the kernel's dirty throttling.</summary>
    public long BytesWrittenMax { get; init; } = 3_000_000_000;

    /// <summary>Bytes written before the measured part, for a catch-up to read or a restart to recover.</summary>
    public long PreloadBytes { get; init; }

    /// <summary>The partitions of a second topic that two producers fill at full speed during the load; 0 for none.</summary>
    public int BackfillPartitions { get; init; }

    /// <summary>The topic's <c>segment.bytes</c>; null for the broker's default.</summary>
    public int? SegmentBytes { get; init; }

    /// <summary>The topic's <c>retention.bytes</c>, for each partition; null keeps all records.</summary>
    public long? RetentionBytes { get; init; }

    /// <summary>Nodes of the cluster.</summary>
    public int Nodes { get; init; } = 1;

    /// <summary>Replicas of each partition, a majority of which acknowledges: one on each node.</summary>
    public int Replicas => Nodes;

    /// <summary>True when <see cref="PreloadBytes"/> are written before the load.</summary>
    public bool IsPreloaded => PreloadBytes > 0;

    /// <summary>Only for <see cref="LoadKind.Failover"/>: how the leader is stopped.</summary>
    public RestartKind NodeEnd { get; init; }

    /// <summary>Whether the broker is restarted before the records are verified; the time it takes is recorded.</summary>
    public RestartKind Restart { get; init; }
}
