using System.Text.Json.Serialization;

namespace LogBroker.Bench.Plan;

/// <summary>What an acknowledgement means. Scenarios of different classes are never compared with each other.</summary>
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

    /// <summary>Producers as fast as they can with readers at the tail at the same time (W4).</summary>
    Tail,

    /// <summary>Open loop at a fixed rate with a reader at the tail; latency from the intended time (W5).</summary>
    FixedRate,

    /// <summary>Closed loop of single-record batches with a fixed number in flight, linger 0 (W6, W7).</summary>
    Singles,

    /// <summary>Preloaded data read from the start, from the page cache (W8).</summary>
    CatchUp,

    /// <summary>No load: CPU of the idle broker with its partitions open and one consumer attached (W12).</summary>
    Idle,

    /// <summary>An open loop at a fixed rate on a cluster, while the first partition's leader is repeatedly stopped (W11).</summary>
    Failover,

    /// <summary>Open loops at growing rates, until the broker no longer keeps up.</summary>
    Ladder,

    /// <summary>A consumer group rebalance, <see cref="Scenario.Step"/>, <see cref="Scenario.Repeats"/> times.</summary>
    Rebalance,

    /// <summary>A log with keys, <see cref="Scenario.PreloadBytes"/> long and all dirty, is compacted; there is no other load.</summary>
    Compaction,
}

/// <summary>The kinds of rebalance that are measured.</summary>
public enum GroupStep
{
    /// <summary>Nothing: no group is measured.</summary>
    None,

    /// <summary>All members of a new group begin at once; until each holds its even share of the partitions.</summary>
    Converge,

    /// <summary>A consumer joins a group without members; until its first record.</summary>
    Join,

    /// <summary>A second consumer joins beside one that holds everything; until its first record.</summary>
    JoinSecond,

    /// <summary>One of two members leaves cleanly; until the other has a record from each of its partitions.</summary>
    Leave,

    /// <summary>One of two members gets SIGKILL; until the other has a record from each of its partitions.</summary>
    Death,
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
    /// With a feature, its workload runs the scenario, and <see cref="Kind"/> only says which figures matter. A preload then grows and
    /// shrinks with <see cref="Duration"/>, and <see cref="RecordsInFlight"/> is the size of a transaction.
    /// </summary>
    public Feature Feature { get; init; }

    /// <summary>True runs Kafka's clients against our broker too, and compares client by client.</summary>
    public bool IsSameClient { get; init; }

    /// <summary>How often <c>--full</c> runs it.</summary>
    public int Rounds { get; init; } = 1;

    /// <summary>True if it needs only topics of its own, and no control of the broker's processes, settings or page cache.</summary>
    public bool RunsOnAnyCluster { get; init; }

    /// <summary>True sends each record to the next partition, as keys do, so that a request holds many small batches.</summary>
    public bool IsRoundRobin { get; init; }

    public int Partitions { get; init; } = 1;

    public int Producers { get; init; } = 1;

    /// <summary>Readers that share the partitions; with groups, members of each.</summary>
    public int Consumers { get; init; }

    /// <summary>Consumer groups that read everything, each for itself; 0 reads without a group.</summary>
    public int Groups { get; init; }

    /// <summary>Only for <see cref="LoadKind.Rebalance"/>: what is measured.</summary>
    public GroupStep Step { get; init; }

    /// <summary>How often a step is measured in one run; one more comes before them and is not counted.</summary>
    public int Repeats { get; init; }

    /// <summary>The same for the other systems, some of which need seconds for each.</summary>
    public int RepeatsOfRivals { get; init; }

    /// <summary>Distinct keys of the records; 0 writes none.</summary>
    public int Keys { get; init; }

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
    /// starts a broker for each run, which is needed to stop a node or to change other settings.
    /// </summary>
    public TimeSpan BrokerWarmup { get; init; }

    /// <summary>The bytes that a partition retains, and the size of its segments; 0 leaves both at their defaults.</summary>
    public int RetentionBytes { get; init; }

    /// <summary>The maximum bytes written per run, warm-up included, so that no system meets the kernel's dirty throttling.</summary>
    public long BytesWrittenMax { get; init; } = 3_000_000_000;

    /// <summary>Bytes written before the measured part, for a catch-up to read or a restart to recover.</summary>
    public long PreloadBytes { get; init; }

    /// <summary>The partitions of a second topic that two producers fill at full speed during the load; 0 for none.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public int BackfillPartitions { get; init; }

    /// <summary>Nodes of the cluster.</summary>
    public int Nodes { get; init; } = 1;

    /// <summary>Replicas of each partition, a majority of which acknowledges: one on each node.</summary>
    public int Replicas => Nodes;

    /// <summary>True when <see cref="PreloadBytes"/> are written before the load.</summary>
    public bool IsPreloaded => PreloadBytes > 0;

    /// <summary>Only for <see cref="LoadKind.Failover"/>: how the leader is stopped.</summary>
    public RestartKind NodeEnd { get; init; }

    /// <summary>Only for <see cref="LoadKind.Failover"/>: how often in one run, for our own system.</summary>
    public int NodeEnds { get; init; }

    /// <summary>The same for the other systems, some of which need a minute for each.</summary>
    public int NodeEndsOfRivals { get; init; }

    /// <summary>Only for <see cref="LoadKind.CatchUp"/>: the page cache is dropped before the readers start.</summary>
    public bool ColdCache { get; init; }

    /// <summary>Whether the broker is restarted before the records are verified; the time it takes is recorded.</summary>
    public RestartKind Restart { get; init; }
}
