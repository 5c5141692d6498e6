using System.Globalization;
using LogBroker.Metadata;
using LogBroker.Protocol;
using LogBroker.Storage;

namespace LogBroker.Server.Configuration;

/// <summary>Every configuration key of the broker, declared once. Order is the order of the documentation.</summary>
public static class ConfigTable
{
    private const long DayMs = 24L * 3600 * 1000;
    private const long TimeoutMsMax = 30L * 60 * 1000;

    public static readonly ConfigKey NodeId = new("Node:Id", ConfigType.Integer, "1",
        "The id of this node in its cluster. It is written into the data directory at the first start and must not change.")
    { Min = 1, Max = int.MaxValue, ShortFlag = "--node-id", Sets = (s, n) => s with { NodeId = new NodeId((int)n) } };

    public static readonly ConfigKey NodeRack = new("Node:Rack", ConfigType.Text, "",
        "The rack of this node, reported to clients. A partition's replicas are spread over racks. Kafka calls this broker.rack.")
    { AllowsEmpty = true, Max = 255 };

    public static readonly ConfigKey NodeHost = new("Node:Host", ConfigType.Text, "",
        "The name or address by which other machines reach this one. The gRPC, Kafka and HTTP ports listen there instead of on 127.0.0.1, "
        + "and it is advertised to clients, unless their own keys override it.")
    { AllowsEmpty = true, Max = 255, ShortFlag = "--host", HelpName = "HOST" };

    public static readonly ConfigKey NodeAdvertisedGrpc = new("Node:AdvertisedGrpc", ConfigType.Endpoint, "",
        "The gRPC address advertised to clients. Empty: Node:Host with the port of Listen:Grpc, or else the address of Listen:Grpc, "
        + "which must then not be a wildcard.")
    { AllowsEmpty = true, ShortFlag = "--advertise" };

    public static readonly ConfigKey NodeAdvertisedKafka = new("Node:AdvertisedKafka", ConfigType.Endpoint, "",
        "The address advertised to Kafka clients: Kafka's advertised.listeners. Empty: Node:Host with the port of Listen:Kafka, or else "
        + "the address of Listen:Kafka, which must then not be a wildcard.")
    { AllowsEmpty = true, ShortFlag = "--advertise-kafka" };

    public static readonly ConfigKey NodeStopTimeout = new("Node:StopTimeout", ConfigType.Duration, "5s",
        "On SIGTERM or Ctrl-C, leadership transfer and HTTP requests in flight may take this long, then other calls as long again. "
        + "Then logs are flushed.")
    { Min = 0, Max = 300_000 };

    public static readonly ConfigKey ListenGrpc = new("Listen:Grpc", ConfigType.Endpoint, "127.0.0.1:7070",
        "The address of the gRPC listener (HTTP/2). Port 0 picks a free port; the ready line shows which.")
    { ShortFlag = "--grpc" };

    public static readonly ConfigKey ListenKafka = new("Listen:Kafka", ConfigType.Endpoint, "127.0.0.1:9092",
        "The address of the Kafka listener. Empty: disabled. If this is left at its default and the port is in use, a single node starts "
        + "without the listener, and a node of a cluster picks a free port.")
    { AllowsEmpty = true, ShortFlag = "--kafka" };

    public static readonly ConfigKey ListenHttp = new("Listen:Http", ConfigType.Endpoint, "127.0.0.1:7080",
        "The address of the HTTP/1.1 listener for the console, records, health checks and metrics.")
    { ShortFlag = "--http" };

    public static readonly ConfigKey ListenRegistry = new("Listen:Registry", ConfigType.Endpoint, "",
        "The address of the schema registry's REST API, usually with port 8081. It has the TLS and authentication of Listen:Http. "
        + "Empty: disabled; schemas are then served only over gRPC.")
    { AllowsEmpty = true, ShortFlag = "--registry" };

    public static readonly ConfigKey ListenPeer = new("Listen:Peer", ConfigType.Endpoint, "",
        "The address of the listener for the other nodes (HTTP/2). Empty: the address of this node in Cluster:Peers, or the one with "
        + "which it was added. It must be loopback unless the node has Cluster:PeerSecretFile, or a certificate with "
        + "Cluster:PeerTls=require.")
    { AllowsEmpty = true, ShortFlag = "--peer" };

    public static readonly ConfigKey ListenInsecure = new("Listen:Insecure", ConfigType.Flag, "false",
        "Allows non-loopback addresses for client listeners without authentication. Unless ACLs apply, any client that connects can "
        + "read, write and delete everything.")
    { ShortFlag = "--insecure" };

    public static readonly ConfigKey ClusterPeers = new("Cluster:Peers", ConfigType.Text, "",
        "The initial nodes of the cluster, this one included: ID@HOST:PEERPORT, separated by commas; the default port is 7071. Use the "
        + "same list on every node. At most 9; prefer an odd number, because one more tolerates no extra failure. After bootstrap, "
        + "updating the list is optional: it adds and removes no nodes, but its addresses are dialed first. A node whose address changed "
        + "announces its own entry to the others. Empty: a single node, or one with Cluster:Join.")
    { AllowsEmpty = true, Max = 2048, ShortFlag = "--cluster", HelpName = "ID@HOST:PEERPORT,…" };

    public static readonly ConfigKey ClusterPeerSecretFile = new("Cluster:PeerSecretFile", ConfigType.Path, "",
        "A file with the shared secret that authenticates peers, the same on every node: at least 16 bytes without surrounding white "
        + "space. The broker warns if other accounts can read it. It is read for each new peer connection, and checked with mutual TLS "
        + "too.")
    { AllowsEmpty = true, ShortFlag = "--peer-secret-file", HelpName = "FILE" };

    public static readonly ConfigKey DataDirectory = new("Storage:DataDirectory", ConfigType.Path, "./data",
        "The directory of all data. It is created at the first start if its parent exists. Only one process can use it.")
    { ShortFlag = "--data-dir" };

    public static readonly ConfigKey Disk = new("Storage:Disk", ConfigType.Choice, "auto",
        "The file I/O implementation. auto: system calls on Linux, and the portable .NET APIs on Windows and macOS. portable: the "
        + ".NET APIs on Linux too, to test them. The portable disk is for development only.")
    { Choices = ["auto", "portable"] };

    public static readonly ConfigKey Reads = new("Storage:Reads", ConfigType.Choice, "mapped",
        "How segments are read. mapped: from memory mappings; where the kernel or the file system does not allow that safely, the "
        + "broker copies instead and logs why. copied: by pread, for network file systems and old kernels. Both send long ranges by "
        + "sendfile.")
    { Choices = ["mapped", "copied"] };

    internal static readonly ConfigKey VerifyReads = new("Storage:VerifyReads", ConfigType.Flag, "true",
        "Whether each read verifies the checksums of its batches. false passes stored batches on to consumers unchecked, as Kafka does. "
        + "Use it only if all clients verify them, as the SDK, Java and franz-go do; librdkafka needs check.crcs=true. Replication, and "
        + "whatever the broker decodes, always verify.")
    { Sets = (s, n) => s with { VerifiesReads = n == 1 } };

    public static readonly ConfigKey ScrubPeriod = new("Storage:ScrubPeriod", ConfigType.Duration, "7d",
        "The time in which the broker reads all its segments once, at an even rate, to find damage early. At least 1s, or 0: no cycle, "
        + "and only logbroker cluster scrub reads them.")
    { Min = 0, Max = 365 * TimeSpan.MillisecondsPerDay, Sets = (s, n) => s with { ScrubPeriodMs = n } };

    internal static readonly ConfigKey MaxMappings = new("Storage:MaxMappings", ConfigType.Integer, "16384",
        "The maximum number of memory-mapped segments. The broker maps fewer if vm.max_map_count is low. While all mappings are in use, "
        + "reads of other segments are copied.")
    { Min = 1, Max = 16_384, Sets = (s, n) => s with { MappingsMax = (int)n } };

    internal static readonly ConfigKey StalledReadTimeout = new("Storage:StalledReadTimeout", ConfigType.Duration, "1m",
        "How long a response that its client does not read may pin the disk space of a deleted segment. The next retention check "
        + "after that frees the space, and the response fails.")
    { Min = 1000, Max = int.MaxValue, Sets = (s, n) => s with { StalledReadMsMax = (int)n } };

    internal static readonly ConfigKey SegmentBytes = Topic("Storage:SegmentBytes", ConfigType.Bytes, "segment.bytes");
    internal static readonly ConfigKey SegmentAge = Topic("Storage:SegmentAge", ConfigType.Duration, "segment.ms");
    internal static readonly ConfigKey IndexIntervalBytes = Topic("Storage:IndexIntervalBytes", ConfigType.Bytes, "index.interval.bytes");

    internal static readonly ConfigKey ClockJumpHold = new("Storage:ClockJumpHold", ConfigType.Duration, "1h",
        "After the system clock jumps forward by more than ten minutes, or as long a downtime, retention, compaction and the "
        + "expiry of committed offsets delete nothing based on the new time until the node has run this long. "
        + "0: the new time applies immediately.")
    { Min = 0, Sets = (s, n) => s with { ClockJumpHoldMs = n } };

    internal static readonly ConfigKey CleanerInterval = new("Storage:CleanerInterval", ConfigType.Duration, "15s",
        "How often the broker looks for partitions to compact, and for new records to add to search indexes.")
    { Min = 1, Max = int.MaxValue, Sets = (s, n) => s with { CleanerIntervalMs = (int)n } };

    internal static readonly ConfigKey CleanerMemory = new("Storage:CleanerMemory", ConfigType.Bytes, "128MiB",
        "Memory for the keys of one compaction, about 27 bytes per key. A partition with more keys is compacted in several passes. The "
        + "default shrinks in a container with less than 2GiB.")
    { Min = 1024, Max = 1L << 34, Sets = (s, n) => s with { CleanerMapBytes = n } };

    internal static readonly ConfigKey MetadataSnapshotBytes = new("Storage:MetadataSnapshotBytes", ConfigType.Bytes, "32MiB",
        "The size of changes to the cluster's metadata after which the controller replaces them by a snapshot. After the first snapshot, "
        + "versions without this setting can no longer run. If the last snapshot is larger than this, its size applies instead.")
    { Min = 1024, Sets = (s, n) => s with { MetadataSnapshotBytes = n } };

    internal static readonly ConfigKey CleanerRate = new("Storage:CleanerBytesPerSecond", ConfigType.Bytes, "0",
        "The maximum bytes per second that compaction reads and writes. 0: no limit.")
    { Min = 0, Sets = (s, n) => s with { CleanerBytesPerSecond = n } };

    public static readonly ConfigKey JournalSize = new("Storage:JournalSize", ConfigType.Bytes, "256MiB",
        "The most disk space for the journal, with which one fsync makes small writes to many partitions durable. It grows in steps of "
        + "8MiB, to at most a thirty-second of the disk. Below 16MiB, and on the portable disk, there is none: each partition is synced.")
    { Min = 0, Max = 1L << 30 };

    public static readonly ConfigKey DiskHeadroom = new("Storage:DiskHeadroom", ConfigType.Bytes, "0",
        "Disk space that is kept free. When only this much is left, producers get DISK_FULL while reads and retention continue; "
        + "writes resume automatically. 0: a sixteenth of the disk, at most 1GiB.")
    { Min = 0, Sets = (s, n) => s with { DiskHeadroomBytes = n > 0 ? n : null } };

    public static readonly ConfigKey RetentionCheckInterval = new("Storage:RetentionCheckInterval", ConfigType.Duration, "1m",
        "How often the broker applies retention and checks the age of segments.")
    { Min = 1, Max = int.MaxValue, Sets = (s, n) => s with { RetentionCheckMs = (int)n } };

    internal static readonly ConfigKey PartitionLoops = new("Storage:PartitionLoops", ConfigType.Integer, "0",
        "Groups of threads that run partitions; 0 means one per core. A group starts up to three threads as it needs them.")
    { Max = 1024, Sets = (s, n) => s with { PartitionLoops = (int)n } };

    public static readonly ConfigKey FailureBackoff = new("Storage:FailureBackoff", ConfigType.Duration, "10s",
        "How long the broker waits before it exits after a disk error at startup, so that a supervisor does not restart it in a loop.")
    { Min = 0, Max = 3_600_000 };

    public static readonly ConfigKey DiskLowWatermark = new("Storage:DiskLowWatermark", ConfigType.Percent, "10%",
        "With less free disk than this the node's status reports a problem. Healing copies no replica that would take it below.")
    { Min = 0, Max = 90, Sets = (s, n) => s with { DiskLowPercent = (int)n } };

    public static readonly ConfigKey TopicPartitions = new("TopicDefaults:Partitions", ConfigType.Integer, "3",
        "The default partition count of a new topic.")
    { Min = 1, Max = Limits.PartitionsPerTopicMax, DefaultKey = DefaultKeys.Partitions };

    internal static readonly ConfigKey TopicRetentionTime = Topic("TopicDefaults:RetentionTime", ConfigType.Duration, "retention.ms");
    internal static readonly ConfigKey TopicRetentionBytes = Topic("TopicDefaults:RetentionBytes", ConfigType.Bytes, "retention.bytes");
    internal static readonly ConfigKey TopicCleanupPolicy = Topic("TopicDefaults:CleanupPolicy", ConfigType.Text, "cleanup.policy");

    internal static readonly ConfigKey TopicDeleteRetention =
        Topic("TopicDefaults:DeleteRetention", ConfigType.Duration, "delete.retention.ms");

    internal static readonly ConfigKey TopicMinDirtyRatio =
        Topic("TopicDefaults:MinCleanableDirtyRatio", ConfigType.Text, "min.cleanable.dirty.ratio");

    internal static readonly ConfigKey TopicMinCompactionLag =
        Topic("TopicDefaults:MinCompactionLag", ConfigType.Duration, "min.compaction.lag.ms");

    internal static readonly ConfigKey TopicMaxCompactionLag =
        Topic("TopicDefaults:MaxCompactionLag", ConfigType.Duration, "max.compaction.lag.ms");

    internal static readonly ConfigKey TopicTableTtl = Topic("TopicDefaults:TableTtl", ConfigType.Duration, "table.ttl.ms");

    public static readonly ConfigKey TopicMaxBatchBytes = Topic("TopicDefaults:MaxBatchBytes", ConfigType.Bytes, "max.message.bytes");

    internal static readonly ConfigKey TopicTimestampType =
        Topic("TopicDefaults:TimestampType", ConfigType.Choice, "message.timestamp.type") with
        {
            Choices = ["CreateTime", "LogAppendTime"],
        };

    internal static readonly ConfigKey TopicDurability =
        Topic("TopicDefaults:Durability", ConfigType.Choice, "durability") with { Choices = ["fsync", "memory"] };

    public static readonly ConfigKey TopicArchive = new("TopicDefaults:RemoteStorage", ConfigType.Flag, "false",
        "Whether a new topic gets remote.storage.enable=true, unless it is compacted, internal or has durability=memory. It needs "
        + "Archive:Url.")
    { DefaultKey = DefaultKeys.ArchivesNewTopics };

    public static readonly ConfigKey KafkaAutoCreateTopics = new("Kafka:AutoCreateTopics", ConfigType.Flag, "true",
        "Whether a topic that a Kafka client requests is created when it does not exist. Kafka calls this auto.create.topics.enable.");

    public static readonly ConfigKey GroupsOffsetsPartitions = new("Groups:OffsetsPartitions", ConfigType.Integer, "50",
        "The number of partitions of __consumer_offsets, which spread consumer groups over coordinators. It applies only when the topic "
        + "is created, on first use by a group.")
    { Min = 1, Max = Limits.PartitionsPerTopicMax, Sets = (s, n) => s with { Groups = s.Groups with { OffsetsPartitions = (int)n } } };

    public static readonly ConfigKey GroupsOffsetsRetention = new("Groups:OffsetsRetention", ConfigType.Duration, "-1",
        "How long committed offsets are kept after their group lost its last member, or after the commit if that is later. In a group "
        + "with members, only offsets of unsubscribed topics expire. -1 keeps them forever.")
    { Min = 60_000, AllowsUnbounded = true, DefaultKey = DefaultKeys.OffsetsRetention };

    public static readonly ConfigKey GroupsMaxMembers = new("Groups:MaxMembers", ConfigType.Integer, "5000",
        "The maximum number of members in a group; further members get GROUP_FULL.")
    { Min = 1, Max = 100_000, Sets = (s, n) => s with { Groups = s.Groups with { MembersMax = (int)n } } };

    public static readonly ConfigKey GroupsMinTimeout = new("Groups:MinTimeout", ConfigType.Duration, "6s",
        "The shortest session and rebalance timeout that a member may request; a shorter one gets INVALID_SESSION_TIMEOUT. For Kafka "
        + "clients it limits only the session timeout.")
    { Min = 100, Max = TimeoutMsMax, Sets = (s, n) => s with { Groups = s.Groups with { TimeoutMsMin = (int)n } } };

    public static readonly ConfigKey GroupsMaxTimeout = new("Groups:MaxTimeout", ConfigType.Duration, "30m",
        "The longest session and rebalance timeout that a member may request. For Kafka clients it limits only the session timeout.")
    { Min = 100, Max = TimeoutMsMax, Sets = (s, n) => s with { Groups = s.Groups with { TimeoutMsMax = (int)n } } };

    public static readonly ConfigKey GroupsSessionTimeout = new("Groups:SessionTimeout", ConfigType.Duration, "45s",
        "The default session timeout: a member that sends no heartbeat for this long is considered dead. LogBroker's clients always "
        + "set their own.")
    { Min = 100, Max = TimeoutMsMax, Sets = (s, n) => s with { Groups = s.Groups with { SessionTimeoutMsDefault = (int)n } } };

    public static readonly ConfigKey GroupsRebalanceTimeout = new("Groups:RebalanceTimeout", ConfigType.Duration, "5m",
        "The default rebalance timeout: how long a member may take to release revoked partitions. LogBroker's clients always "
        + "set their own.")
    { Min = 100, Max = TimeoutMsMax, Sets = (s, n) => s with { Groups = s.Groups with { RebalanceTimeoutMsDefault = (int)n } } };

    public static readonly ConfigKey GroupsInitialRebalanceDelay = new("Groups:InitialRebalanceDelay", ConfigType.Duration, "3s",
        "How long the first Kafka client of an empty group waits for others, so that clients which start together cause only one "
        + "rebalance. The wait repeats while more join. Only the classic protocol waits. Kafka calls this "
        + "group.initial.rebalance.delay.ms.")
    { Min = 0, Max = 300_000, Sets = (s, n) => s with { Groups = s.Groups with { InitialRebalanceDelayMs = (int)n } } };

    public static readonly ConfigKey MaxConnections = new("Limits:MaxConnections", ConfigType.Integer, "4096",
        "The maximum number of gRPC connections, and separately of Kafka and of schema registry connections. Further ones are closed "
        + "immediately, as are those for which the open-file limit is too low.")
    { Min = 1, Max = 1_000_000 };

    public static readonly ConfigKey MaxHttpConnections = new("Limits:MaxHttpConnections", ConfigType.Integer, "256",
        "The maximum number of connections to the HTTP port; further ones are served only for health probes.")
    { Min = 1, Max = 1_000_000 };

    public static readonly ConfigKey MaxCalls = new("Limits:MaxCalls", ConfigType.Integer, "4096",
        "The maximum number of concurrent gRPC calls; further ones get RESOURCE_EXHAUSTED.")
    { Min = 1, Max = 1_000_000 };

    public static readonly ConfigKey MaxStreamsPerConnection = new("Limits:MaxStreamsPerConnection", ConfigType.Integer, "100",
        "The maximum number of concurrent calls on one connection.")
    { Min = 1, Max = 100_000 };

    public static readonly ConfigKey MaxRequestBytes = new("Limits:MaxRequestBytes", ConfigType.Bytes, "32832KiB",
        "The largest gRPC request message, checked against its length prefix. At least 64 KiB more than the largest batch of any topic.")
    { Min = 64 * 1024, Max = Limits.RequestBytesMax };

    public static readonly ConfigKey MaxBatchesInFlight = new("Limits:MaxBatchesInFlight", ConfigType.Integer, "1024",
        "The maximum number of unacknowledged batches on one produce stream. At the limit the broker pauses reading the stream.")
    { Min = 1, Max = Limits.BatchesInFlightPerStreamMax };

    public static readonly ConfigKey MaxBytesInFlight = new("Limits:MaxBytesInFlight", ConfigType.Bytes, "64MiB",
        "The maximum unacknowledged bytes on one produce stream. At the limit the broker pauses reading the stream.")
    { Min = 1024 * 1024, Max = Limits.BytesInFlightPerStreamMax };

    public static readonly ConfigKey MaxBytesInFlightTotal = new("Limits:MaxBytesInFlightTotal", ConfigType.Bytes, "256MiB",
        "The maximum bytes waiting to be appended, over all producers; further batches get BUSY. While Kafka requests hold this much "
        + "memory, the broker pauses reading further ones. The default shrinks in a container with less than 2GiB.")
    { Min = Limits.BatchBytesMax, Sets = (s, n) => s with { ProduceBytesMax = n } };

    internal static readonly ConfigKey MaxFetchWaiters = new("Limits:MaxFetchWaiters", ConfigType.Integer, "100000",
        "The maximum number of fetches waiting for records; further ones get BUSY.")
    { Min = 1, Max = int.MaxValue, Sets = (s, n) => s with { FetchWaitersMax = (int)n } };

    public static readonly ConfigKey ProducerExpiry = new("Limits:ProducerExpiry", ConfigType.Duration, "1d",
        "How long the broker keeps the state of an idle idempotent producer. A partition keeps at most 10,000 producers.")
    { Min = 1, Sets = (s, n) => s with { ProducerExpiryMs = n } };

    public static readonly ConfigKey HandshakeTimeout = new("Limits:HandshakeTimeout", ConfigType.Duration, "5s",
        "How long a new connection may take to show that it uses the protocol of its port. Not for peers or plaintext Kafka clients.")
    { Min = 100, Max = 60_000 };

    public static readonly ConfigKey MessageReadTimeout = new("Limits:MessageReadTimeout", ConfigType.Duration, "30s",
        "How long a gRPC request may take to arrive from its first byte, or a Kafka client to authenticate or to continue a request.")
    { Min = 100, Max = 3_600_000 };

    public static readonly ConfigKey MessageWriteTimeout = new("Limits:MessageWriteTimeout", ConfigType.Duration, "5m",
        "How long a gRPC response may wait for a client that does not read. Then the call is ended, and its direct connection closed.")
    { Min = 100, Max = 3_600_000 };

    public static readonly ConfigKey StreamIdleTimeout = new("Limits:StreamIdleTimeout", ConfigType.Duration, "10m",
        "The broker ends a produce stream on which nothing, not even a heartbeat, arrived for this long.")
    { Min = 100, Max = DayMs };

    public static readonly ConfigKey HeartbeatInterval = new("Limits:HeartbeatInterval", ConfigType.Duration, "15s",
        "The broker sends a heartbeat on a read stream after this long without another message, or after 1m if that is shorter. On a "
        + "produce stream it sends the first after one to two intervals, then one per interval.")
    { Min = 100, Max = 3_600_000 };

    public static readonly ConfigKey LogLevel = new("Logging:Level", ConfigType.Choice, "Information",
        "The minimum level of the messages that are logged. `logbrokerd reload` changes it without a restart.")
    { Choices = ["Trace", "Debug", "Information", "Warning", "Error", "Critical", "None"] };

    public static readonly ConfigKey LogFormat = new("Logging:Format", ConfigType.Choice, "console",
        "The format of the log on stderr: plain text lines, or one JSON object per message.")
    { Choices = ["console", "json"] };

    internal static readonly ConfigKey OtlpEndpoint = new("Telemetry:OtlpEndpoint", ConfigType.Url, "",
        "The OTLP endpoint for traces and metrics. Empty: the variable OTEL_EXPORTER_OTLP_ENDPOINT, or its TRACES or METRICS variant. "
        + "Without any, nothing is exported, unless OTEL_TRACES_EXPORTER or OTEL_METRICS_EXPORTER is otlp, which exports to localhost.")
    { AllowsEmpty = true };

    internal static readonly ConfigKey OtlpProtocol = new("Telemetry:OtlpProtocol", ConfigType.Choice, "grpc",
        "The OTLP transport protocol. Not set: the value of OTEL_EXPORTER_OTLP_PROTOCOL.")
    { Choices = ["grpc", "http"] };

    internal static readonly ConfigKey OtlpInterval = new("Telemetry:OtlpInterval", ConfigType.Duration, "15s",
        "How often metrics are exported. Not set: the value of OTEL_METRIC_EXPORT_INTERVAL.")
    { Min = 100, Max = 3_600_000 };

    public static IReadOnlyList<ConfigKey> All { get; } =
    [
        NodeId, NodeRack, NodeHost, NodeAdvertisedGrpc, NodeAdvertisedKafka, NodeStopTimeout,
        ListenGrpc, ListenKafka, ListenHttp, ListenRegistry, ListenPeer, ListenInsecure,
        .. ListenerKeys.Section,
        ClusterPeers, ClusterKeys.Join, ClusterPeerSecretFile, SecurityKeys.PeerTls, ClusterKeys.MetadataVoters, ClusterKeys.AutoBalance,
        ClusterKeys.ReplaceAfter,
        .. SecurityKeys.Sections,
        ConsoleKeys.Enabled, ConsoleKeys.AllowedHosts, ConsoleKeys.SampleInterval,
        HttpKeys.Records,
        DataDirectory, Disk, Reads, VerifyReads, ScrubPeriod, MaxMappings, StalledReadTimeout,
        SegmentBytes, SegmentAge, IndexIntervalBytes, JournalSize, DiskHeadroom, DiskLowWatermark, FailureBackoff,
        RetentionCheckInterval, ClockJumpHold, CleanerInterval, CleanerMemory, CleanerRate, MetadataSnapshotBytes, PartitionLoops,
        .. ArchiveConfigKeys.All,
        TopicPartitions, TopicRetentionTime, TopicRetentionBytes, TopicCleanupPolicy, TopicDeleteRetention, TopicMinDirtyRatio,
        TopicMinCompactionLag, TopicMaxCompactionLag, TopicTableTtl, TopicMaxBatchBytes, TopicTimestampType, TopicDurability,
        TopicArchive, KafkaAutoCreateTopics,
        GroupsOffsetsPartitions, GroupsOffsetsRetention, GroupsMaxMembers,
        GroupsMinTimeout, GroupsMaxTimeout, GroupsSessionTimeout, GroupsRebalanceTimeout, GroupsInitialRebalanceDelay,
        .. TransactionKeys.All,
        .. QueueKeys.All,
        MaxConnections, MaxHttpConnections, HttpKeys.MaxBodyBytes,
        MaxCalls, MaxStreamsPerConnection, MaxRequestBytes, MaxBatchesInFlight, MaxBytesInFlight,
        MaxBytesInFlightTotal, MaxFetchWaiters, ProducerExpiry,
        HandshakeTimeout, MessageReadTimeout, MessageWriteTimeout, StreamIdleTimeout, HeartbeatInterval,
        LogLevel, LogFormat, OtlpEndpoint, OtlpProtocol, OtlpInterval,
    ];

    /// <summary>Finds a key by name, ignoring case, or by its topic key under <c>TopicDefaults:</c>. Null if there is none.</summary>
    public static ConfigKey? Find(string name) =>
        All.FirstOrDefault(key => key.Name.Equals(name, StringComparison.OrdinalIgnoreCase)
            || (key.TopicKey is not null && name.Equals("TopicDefaults:" + key.TopicKey, StringComparison.OrdinalIgnoreCase)));

    /// <summary>Creates the broker default for a topic key, with that key's documentation, range and default.</summary>
    private static ConfigKey Topic(string name, ConfigType type, string topicKey)
    {
        var key = TopicConfigKeys.Find(topicKey) ?? throw new InvalidOperationException($"no topic key {topicKey}");
        string shown = key.Show(new TopicConfig());
        shown = type switch
        {
            ConfigType.Bytes => HumanUnits.OfBytes(long.Parse(shown, CultureInfo.InvariantCulture)),
            ConfigType.Duration => HumanUnits.OfMilliseconds(long.Parse(shown, CultureInfo.InvariantCulture)),
            _ => shown,
        };
        return new ConfigKey(name, type, shown, key.Documentation) { TopicKey = topicKey, DefaultKey = topicKey };
    }
}
