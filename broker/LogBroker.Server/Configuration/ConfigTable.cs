using System.Globalization;
using LogBroker.Cluster;
using LogBroker.Protocol;
using LogBroker.Storage;

namespace LogBroker.Server;

/// <summary>Every configuration key of the broker, declared once. Order is the order of the documentation.</summary>
internal static class ConfigTable
{
    private const long DayMs = 24L * 3600 * 1000;
    private const long TimeoutMsMax = 30L * 60 * 1000;

    public static readonly ConfigKey NodeId = new("Node:Id", ConfigType.Integer, "1",
        "The number of this node in its cluster. It is written into the data directory at the first start and must not change.")
    { Min = 1, Max = int.MaxValue, ShortFlag = "--node-id" };

    public static readonly ConfigKey NodeRack = new("Node:Rack", ConfigType.Text, "",
        "A name for the place of this node, told to clients.")
    { AllowsEmpty = true, Max = 255 };

    public static readonly ConfigKey NodeHost = new("Node:Host", ConfigType.Text, "",
        "The name or address by which other machines reach this one. The gRPC, Kafka and HTTP ports listen there instead of on 127.0.0.1, "
        + "and clients are told it, unless their own keys say otherwise.")
    { AllowsEmpty = true, Max = 255, ShortFlag = "--host", HelpName = "HOST" };

    public static readonly ConfigKey NodeAdvertisedGrpc = new("Node:AdvertisedGrpc", ConfigType.Endpoint, "",
        "The address that clients are told to connect to. Empty: that of Listen:Grpc, which must then not be a wildcard.")
    { AllowsEmpty = true, ShortFlag = "--advertise" };

    public static readonly ConfigKey NodeAdvertisedKafka = new("Node:AdvertisedKafka", ConfigType.Endpoint, "",
        "The address that Kafka clients are told to connect to: Kafka's advertised.listeners. Empty: that of Listen:Kafka, which must then "
        + "not be a wildcard.")
    { AllowsEmpty = true, ShortFlag = "--advertise-kafka" };

    public static readonly ConfigKey NodeStopTimeout = new("Node:StopTimeout", ConfigType.Duration, "5s",
        "How long calls in flight may take to finish after SIGTERM or Ctrl-C, before they are cancelled.")
    { Min = 0, Max = 300_000 };

    public static readonly ConfigKey ListenGrpc = new("Listen:Grpc", ConfigType.Endpoint, "127.0.0.1:7070",
        "Where gRPC is served (HTTP/2). Port 0 takes a free one; the ready line says which.")
    { ShortFlag = "--grpc" };

    public static readonly ConfigKey ListenKafka = new("Listen:Kafka", ConfigType.Endpoint, "127.0.0.1:9092",
        "Where Kafka clients are served. Empty: nowhere. When nobody chose the port and it is taken, a single node starts "
        + "without it, and a node of a cluster takes a free one.")
    { AllowsEmpty = true, ShortFlag = "--kafka" };

    public static readonly ConfigKey ListenHttp = new("Listen:Http", ConfigType.Endpoint, "127.0.0.1:7080",
        "Where the console, health and metrics are served (HTTP/1.1).")
    { ShortFlag = "--http" };

    public static readonly ConfigKey ListenPeer = new("Listen:Peer", ConfigType.Endpoint, "",
        "Where the other nodes of the cluster are accepted (HTTP/2). Empty: the address of this node in Cluster:Peers, or the one "
        + "with which it was added. Without a certificate or Cluster:PeerSecretFile it must be loopback.")
    { AllowsEmpty = true, ShortFlag = "--peer" };

    public static readonly ConfigKey ListenInsecure = new("Listen:Insecure", ConfigType.Flag, "false",
        "Allows other addresses than loopback without TLS or without authentication: whoever can connect can read, "
        + "write and delete everything.")
    { ShortFlag = "--insecure" };

    public static readonly ConfigKey ClusterPeers = new("Cluster:Peers", ConfigType.Text, "",
        "The nodes that form the cluster, this one included: ID@HOST:PEERPORT, separated by commas; the default port is 7071. Use the same "
        + "list on every node. At most 9, and an odd number: one more survives no further failure. After the forming the list may stay or "
        + "follow the changes of nodes: it adds and removes nobody, and its addresses are dialed first. A node that has moved "
        + "announces its own entry to the others. Empty: a single node, or one with Cluster:Join.")
    { AllowsEmpty = true, Max = 2048, ShortFlag = "--cluster", HelpName = "ID@HOST:PEERPORT,…" };

    public static readonly ConfigKey ClusterPeerSecretFile = new("Cluster:PeerSecretFile", ConfigType.Path, "",
        "A file with the secret that the nodes prove to each other, the same on every node: at least 16 bytes without surrounding "
        + "white space, readable by nobody else. It is read for each new link. Links with mutual TLS check it too.")
    { AllowsEmpty = true, ShortFlag = "--peer-secret-file", HelpName = "FILE" };

    public static readonly ConfigKey DataDirectory = new("Storage:DataDirectory", ConfigType.Path, "./data",
        "The directory of all data. It is created at the first start if its parent exists. Only one process can use it.")
    { ShortFlag = "--data-dir" };

    public static readonly ConfigKey Disk = new("Storage:Disk", ConfigType.Choice, "auto",
        "How files are used. auto: by system calls on Linux, and by the portable calls of .NET on Windows and macOS. portable: by the "
        + "calls of .NET on Linux too, to test them. The portable disk is for development only.")
    { Choices = ["auto", "portable"] };

    public static readonly ConfigKey Reads = new("Storage:Reads", ConfigType.Choice, "mapped",
        "How segments are read. mapped: from memory mappings; where the kernel or the file system does not allow that safely, the "
        + "broker copies instead and logs why. copied: by pread and sendfile, for network file systems and old kernels.")
    { Choices = ["mapped", "copied"] };

    public static readonly ConfigKey MaxMappings = new("Storage:MaxMappings", ConfigType.Integer, "16384",
        "The most segments that are mapped at once. The broker maps fewer if vm.max_map_count is low. While all mappings are in use, "
        + "reads of other segments are copied.")
    { Min = 1, Max = 16_384 };

    public static readonly ConfigKey StalledReadTimeout = new("Storage:StalledReadTimeout", ConfigType.Duration, "1m",
        "How long a response that its client does not take may hold the disk space of a deleted segment. The next retention check "
        + "after that frees the space, and the response fails.")
    { Min = 1000, Max = int.MaxValue };

    public static readonly ConfigKey SegmentBytes = Topic("Storage:SegmentBytes", ConfigType.Bytes, "segment.bytes");
    public static readonly ConfigKey SegmentAge = Topic("Storage:SegmentAge", ConfigType.Duration, "segment.ms");
    public static readonly ConfigKey IndexIntervalBytes = Topic("Storage:IndexIntervalBytes", ConfigType.Bytes, "index.interval.bytes");

    public static readonly ConfigKey ClockJumpHold = new("Storage:ClockJumpHold", ConfigType.Duration, "1h",
        "When the system clock jumps forward by more than ten minutes, nothing is deleted by the new time for this long: by "
        + "retention, compaction or the expiry of committed offsets. 0: the new time counts at once.")
    { Min = 0 };

    public static readonly ConfigKey CleanerInterval = new("Storage:CleanerInterval", ConfigType.Duration, "15s",
        "How often the broker looks for partitions to compact.")
    { Min = 1, Max = int.MaxValue };

    public static readonly ConfigKey CleanerMemory = new("Storage:CleanerMemory", ConfigType.Bytes, "128MiB",
        "Memory for the keys of one compaction, 24 bytes per key. A partition with more keys is compacted in several passes. The "
        + "default shrinks in a container with less than 2GiB.")
    { Min = 1024, Max = 1L << 34 };

    public static readonly ConfigKey CleanerRate = new("Storage:CleanerBytesPerSecond", ConfigType.Bytes, "0",
        "The most bytes per second that compactions read and write. 0: no limit.")
    { Min = 0 };

    public static readonly ConfigKey DiskHeadroom = new("Storage:DiskHeadroom", ConfigType.Bytes, "0",
        "Room that is kept free on the disk. When only this is left, producers get DISK_FULL, reads and retention go on, and "
        + "service resumes by itself. 0: a sixteenth of the disk, at most 1GiB.")
    { Min = 0 };

    public static readonly ConfigKey RetentionCheckInterval = new("Storage:RetentionCheckInterval", ConfigType.Duration, "1m",
        "How often the broker applies retention and checks the age of segments.")
    { Min = 1, Max = int.MaxValue };

    public static readonly ConfigKey PartitionLoops = new("Storage:PartitionLoops", ConfigType.Integer, "0",
        "Threads that run partitions; 0 means one per core.")
    { Max = 1024 };

    public static readonly ConfigKey FailureBackoff = new("Storage:FailureBackoff", ConfigType.Duration, "10s",
        "How long a start that fails because of the disk waits before it exits, so that a supervisor which restarts at once does "
        + "not spin.")
    { Min = 0, Max = 3_600_000 };

    public static readonly ConfigKey DiskLowWatermark = new("Storage:DiskLowWatermark", ConfigType.Percent, "10%",
        "With less free disk than this the node's status reports a problem.")
    { Min = 0, Max = 90 };

    public static readonly ConfigKey TopicPartitions = new("TopicDefaults:Partitions", ConfigType.Integer, "3",
        "The number of partitions of a topic that is created without one.")
    { Min = 1, Max = Limits.PartitionsPerTopicMax };

    public static readonly ConfigKey TopicRetentionTime = Topic("TopicDefaults:RetentionTime", ConfigType.Duration, "retention.ms");
    public static readonly ConfigKey TopicRetentionBytes = Topic("TopicDefaults:RetentionBytes", ConfigType.Bytes, "retention.bytes");
    public static readonly ConfigKey TopicCleanupPolicy = Topic("TopicDefaults:CleanupPolicy", ConfigType.Text, "cleanup.policy");

    public static readonly ConfigKey TopicDeleteRetention =
        Topic("TopicDefaults:DeleteRetention", ConfigType.Duration, "delete.retention.ms");

    public static readonly ConfigKey TopicMinDirtyRatio =
        Topic("TopicDefaults:MinCleanableDirtyRatio", ConfigType.Text, "min.cleanable.dirty.ratio");

    public static readonly ConfigKey TopicMinCompactionLag =
        Topic("TopicDefaults:MinCompactionLag", ConfigType.Duration, "min.compaction.lag.ms");

    public static readonly ConfigKey TopicMaxCompactionLag =
        Topic("TopicDefaults:MaxCompactionLag", ConfigType.Duration, "max.compaction.lag.ms");

    public static readonly ConfigKey TopicTableTtl = Topic("TopicDefaults:TableTtl", ConfigType.Duration, "table.ttl.ms");

    public static readonly ConfigKey TopicMaxBatchBytes = Topic("TopicDefaults:MaxBatchBytes", ConfigType.Bytes, "max.message.bytes");

    public static readonly ConfigKey TopicTimestampType =
        Topic("TopicDefaults:TimestampType", ConfigType.Choice, "message.timestamp.type") with
        {
            Choices = ["CreateTime", "LogAppendTime"],
        };

    public static readonly ConfigKey TopicDurability =
        Topic("TopicDefaults:Durability", ConfigType.Choice, "durability") with { Choices = ["fsync", "memory"] };

    public static readonly ConfigKey KafkaAutoCreateTopics = new("Kafka:AutoCreateTopics", ConfigType.Flag, "true",
        "Whether a topic that a Kafka client asks for is created when it does not exist. Kafka calls this auto.create.topics.enable.");

    public static readonly ConfigKey GroupsOffsetsPartitions = new("Groups:OffsetsPartitions", ConfigType.Integer, "50",
        "The number of partitions of __consumer_offsets. They spread consumer groups over coordinators. It counts when the topic is "
        + "created, which the first group does.")
    { Min = 1, Max = Limits.PartitionsPerTopicMax };

    public static readonly ConfigKey GroupsOffsetsRetention = new("Groups:OffsetsRetention", ConfigType.Duration, "7d",
        "How long committed offsets are kept after their group lost its last member, or, without members, after the commit.")
    { Min = 60_000 };

    public static readonly ConfigKey GroupsMaxMembers = new("Groups:MaxMembers", ConfigType.Integer, "5000",
        "The most members of one group; one more gets GROUP_FULL.")
    { Min = 1, Max = 100_000 };

    public static readonly ConfigKey GroupsMinTimeout = new("Groups:MinTimeout", ConfigType.Duration, "6s",
        "The shortest session and rebalance timeout that a member may request; a shorter one gets INVALID_SESSION_TIMEOUT.")
    { Min = 100, Max = TimeoutMsMax };

    public static readonly ConfigKey GroupsMaxTimeout = new("Groups:MaxTimeout", ConfigType.Duration, "30m",
        "The longest session and rebalance timeout that a member may request.")
    { Min = 100, Max = TimeoutMsMax };

    public static readonly ConfigKey GroupsSessionTimeout = new("Groups:SessionTimeout", ConfigType.Duration, "45s",
        "The session timeout of a member that names none: after this much silence it counts as dead. LogBroker's clients always "
        + "name one.")
    { Min = 100, Max = TimeoutMsMax };

    public static readonly ConfigKey GroupsRebalanceTimeout = new("Groups:RebalanceTimeout", ConfigType.Duration, "5m",
        "The rebalance timeout of a member that names none: how long it may take to give up partitions. LogBroker's clients always "
        + "name one.")
    { Min = 100, Max = TimeoutMsMax };

    public static readonly ConfigKey GroupsInitialRebalanceDelay = new("Groups:InitialRebalanceDelay", ConfigType.Duration, "3s",
        "How long the first Kafka client of an empty group waits for others, so that clients which start together share the partitions "
        + "out once. Only the classic protocol waits. Kafka calls this group.initial.rebalance.delay.ms.")
    { Min = 0, Max = 300_000 };

    public static readonly ConfigKey MaxConnections = new("Limits:MaxConnections", ConfigType.Integer, "4096",
        "The most open gRPC connections, and as many of Kafka clients; one more is closed at once. So is one for which the limit of open "
        + "files leaves no room.")
    { Min = 1, Max = 1_000_000 };

    public static readonly ConfigKey MaxHttpConnections = new("Limits:MaxHttpConnections", ConfigType.Integer, "256",
        "Open connections to the port of console, health and metrics; further ones are served only for probes.")
    { Min = 1, Max = 1_000_000 };

    public static readonly ConfigKey MaxCalls = new("Limits:MaxCalls", ConfigType.Integer, "4096",
        "gRPC calls that run at the same time; one more is answered with RESOURCE_EXHAUSTED.")
    { Min = 1, Max = 1_000_000 };

    public static readonly ConfigKey MaxStreamsPerConnection = new("Limits:MaxStreamsPerConnection", ConfigType.Integer, "100",
        "Calls at the same time on one connection.")
    { Min = 1, Max = 100_000 };

    public static readonly ConfigKey MaxRequestBytes = new("Limits:MaxRequestBytes", ConfigType.Bytes, "32832KiB",
        "The largest gRPC request message, refused from its length prefix. At least 64 KiB above the largest batch that a topic takes.")
    { Min = 64 * 1024, Max = Limits.RequestBytesMax };

    public static readonly ConfigKey MaxBatchesInFlight = new("Limits:MaxBatchesInFlight", ConfigType.Integer, "1024",
        "Batches of one produce stream that wait for their acknowledgement; one more is answered with BUSY.")
    { Min = 1, Max = Limits.BatchesInFlightPerStreamMax };

    public static readonly ConfigKey MaxBytesInFlight = new("Limits:MaxBytesInFlight", ConfigType.Bytes, "64MiB",
        "Bytes of one produce stream that wait for their acknowledgement; one batch more is answered with BUSY.")
    { Min = 1024 * 1024, Max = Limits.BytesInFlightPerStreamMax };

    public static readonly ConfigKey MaxBytesInFlightTotal = new("Limits:MaxBytesInFlightTotal", ConfigType.Bytes, "256MiB",
        "Bytes of batches of all producers that wait to be appended; one batch more is answered with BUSY. With as many bytes of requests "
        + "of Kafka clients in memory, their next ones are read when there is room. The default shrinks in a container with less "
        + "than 2GiB.")
    { Min = Limits.BatchBytesMax };

    public static readonly ConfigKey MaxFetchWaiters = new("Limits:MaxFetchWaiters", ConfigType.Integer, "100000",
        "Fetches that wait for records; one more is answered with BUSY.")
    { Min = 1, Max = int.MaxValue };

    public static readonly ConfigKey ProducerExpiry = new("Limits:ProducerExpiry", ConfigType.Duration, "1d",
        "How long an idempotent producer that appends nothing is remembered.")
    { Min = 1 };

    public static readonly ConfigKey HandshakeTimeout = new("Limits:HandshakeTimeout", ConfigType.Duration, "5s",
        "How long a new connection may take to show that it uses the protocol of its port.")
    { Min = 100, Max = 60_000 };

    public static readonly ConfigKey MessageReadTimeout = new("Limits:MessageReadTimeout", ConfigType.Duration, "30s",
        "How long a request message may take to arrive completely, from its first byte.")
    { Min = 100, Max = 3_600_000 };

    public static readonly ConfigKey MessageWriteTimeout = new("Limits:MessageWriteTimeout", ConfigType.Duration, "5m",
        "How long a gRPC response may wait for a client that does not read. Then the call is ended, and its direct connection closed.")
    { Min = 100, Max = 3_600_000 };

    public static readonly ConfigKey StreamIdleTimeout = new("Limits:StreamIdleTimeout", ConfigType.Duration, "10m",
        "The broker ends a produce stream on which nothing, not even a heartbeat, arrived for this long.")
    { Min = 100, Max = DayMs };

    public static readonly ConfigKey HeartbeatInterval = new("Limits:HeartbeatInterval", ConfigType.Duration, "15s",
        "The broker sends a heartbeat on a produce or read stream after this long without another message.")
    { Min = 100, Max = 3_600_000 };

    public static readonly ConfigKey LogLevel = new("Logging:Level", ConfigType.Choice, "Information",
        "The least important messages that are logged.")
    { Choices = ["Trace", "Debug", "Information", "Warning", "Error", "Critical", "None"] };

    public static readonly ConfigKey LogFormat = new("Logging:Format", ConfigType.Choice, "console",
        "How messages are written to stderr: lines for people, or one JSON object each.")
    { Choices = ["console", "json"] };

    public static readonly ConfigKey OtlpEndpoint = new("Telemetry:OtlpEndpoint", ConfigType.Url, "",
        "Where traces and metrics are sent by OTLP. Empty: the variable OTEL_EXPORTER_OTLP_ENDPOINT, and nowhere without it.")
    { AllowsEmpty = true };

    public static readonly ConfigKey OtlpProtocol = new("Telemetry:OtlpProtocol", ConfigType.Choice, "grpc",
        "How OTLP is spoken to that address. Not set: as OTEL_EXPORTER_OTLP_PROTOCOL says.")
    { Choices = ["grpc", "http"] };

    public static readonly ConfigKey OtlpInterval = new("Telemetry:OtlpInterval", ConfigType.Duration, "15s",
        "How often metrics are sent. Not set: as OTEL_METRIC_EXPORT_INTERVAL says.")
    { Min = 100, Max = 3_600_000 };

    /// <summary>All of them.</summary>
    public static IReadOnlyList<ConfigKey> All { get; } =
    [
        NodeId, NodeRack, NodeHost, NodeAdvertisedGrpc, NodeAdvertisedKafka, NodeStopTimeout,
        ListenGrpc, ListenKafka, ListenHttp, ListenPeer, ListenInsecure,
        .. ListenerKeys.Section,
        ClusterPeers, ClusterKeys.Join, ClusterPeerSecretFile, SecurityKeys.PeerTls, ClusterKeys.MetadataVoters, ClusterKeys.AutoBalance,
        .. SecurityKeys.Sections,
        ConsoleKeys.Enabled, ConsoleKeys.AllowedHosts,
        DataDirectory, Disk, Reads, MaxMappings, StalledReadTimeout,
        SegmentBytes, SegmentAge, IndexIntervalBytes, DiskHeadroom, DiskLowWatermark, FailureBackoff,
        RetentionCheckInterval, ClockJumpHold, CleanerInterval, CleanerMemory, CleanerRate, PartitionLoops,
        TopicPartitions, TopicRetentionTime, TopicRetentionBytes, TopicCleanupPolicy, TopicDeleteRetention, TopicMinDirtyRatio,
        TopicMinCompactionLag, TopicMaxCompactionLag, TopicTableTtl, TopicMaxBatchBytes, TopicTimestampType, TopicDurability,
        KafkaAutoCreateTopics,
        GroupsOffsetsPartitions, GroupsOffsetsRetention, GroupsMaxMembers,
        GroupsMinTimeout, GroupsMaxTimeout, GroupsSessionTimeout, GroupsRebalanceTimeout, GroupsInitialRebalanceDelay,
        MaxConnections, MaxHttpConnections, MaxCalls, MaxStreamsPerConnection, MaxRequestBytes, MaxBatchesInFlight, MaxBytesInFlight,
        MaxBytesInFlightTotal, MaxFetchWaiters, ProducerExpiry,
        HandshakeTimeout, MessageReadTimeout, MessageWriteTimeout, StreamIdleTimeout, HeartbeatInterval,
        LogLevel, LogFormat, OtlpEndpoint, OtlpProtocol, OtlpInterval,
    ];

    /// <summary>The key of this name in any case, also by the topic key under <c>TopicDefaults:</c>; null when there is none.</summary>
    public static ConfigKey? Find(string name) =>
        All.FirstOrDefault(key => key.Name.Equals(name, StringComparison.OrdinalIgnoreCase)
            || (key.TopicKey is not null && name.Equals("TopicDefaults:" + key.TopicKey, StringComparison.OrdinalIgnoreCase)));

    /// <summary>The default of a topic's key: documentation, range and default are that key's own.</summary>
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
        return new ConfigKey(name, type, shown, key.Documentation) { TopicKey = topicKey };
    }
}
