using LogBroker.Storage;
using LogBroker.TestKit;

namespace LogBroker.Simulator;

/// <summary>
/// The fault mix of one seed: fault kinds and rates, machine speeds and client load. Each fault kind is off in about half of the seeds, so
/// that every combination occurs. Ranges follow VOPR and FoundationDB where those define them. Immutable.
/// </summary>
internal sealed record Swarm
{
    public required int Nodes { get; init; }

    /// <summary>Length of the phase with faults, in seconds of virtual time.</summary>
    public required double FaultySeconds { get; init; }

    public required SimNetworkFaults Network { get; init; }

    /// <summary>Process and machine crashes per second, over all nodes.</summary>
    public double CrashesPerSecond { get; init; }

    /// <summary>The possible effects of a crash on unsynced writes.</summary>
    public IReadOnlyList<LossMode> Losses { get; init; } = [LossMode.KeepAll];

    /// <summary>The fraction of crashes that occur in the middle of a disk operation.</summary>
    public double CrashesInOperations { get; init; }

    /// <summary>The fraction of crashes that are aimed at the one node that may lose its disk.</summary>
    public double CrashesOfVictim { get; init; }

    /// <summary>Longest time until a crashed node restarts, in seconds.</summary>
    public double DownSecondsMax { get; init; } = 3;

    /// <summary>The fraction of crashes that hit all nodes simultaneously.</summary>
    public double CrashesOfAll { get; init; }

    public double StopsPerSecond { get; init; }

    /// <summary>Further stops per second of the one node that may lose its disk.</summary>
    public double VictimStopsPerSecond { get; init; }

    public double PausesPerSecond { get; init; }

    public double PauseSecondsMax { get; init; } = 3;

    /// <summary>Pauses during which a machine's monotonic clock stands still.</summary>
    public double SuspensionsPerSecond { get; init; }

    public double PartitionsPerSecond { get; init; }

    /// <summary>The fraction of network partitions that let one direction through.</summary>
    public double OneWay { get; init; }

    /// <summary>The fraction of network partitions that cut two nodes off from each other only.</summary>
    public double PartialPartitions { get; init; }

    /// <summary>The fraction of network partitions that reset connections. The others drop messages silently.</summary>
    public double Resets { get; init; }

    public double PartitionSecondsMax { get; init; } = 5;

    /// <summary>Links that break and reconnect immediately, per second.</summary>
    public double LinkResetsPerSecond { get; init; }

    public double ClogsPerSecond { get; init; }

    public double SwizzlesPerSecond { get; init; }

    public double ClockJumpsPerSecond { get; init; }

    public double SlowDisksPerSecond { get; init; }

    public double FailedSyncsPerSecond { get; init; }

    public double FullDisksPerSecond { get; init; }

    /// <summary>The fraction of the victim node's starts with an empty disk, an empty state store, or both.</summary>
    public double Wipes { get; init; }

    /// <summary>The fraction of the victim's starts on a stale copy of its disk.</summary>
    public double Restores { get; init; }

    /// <summary>The fraction of the victim's starts with a flipped bit in a segment.</summary>
    public double Flips { get; init; }

    /// <summary>How often <see cref="DiskDamage"/> hits some node. With it, half of all starts find damage too.</summary>
    public double DamagesPerSecond { get; init; }

    /// <summary>The period of the nodes' scrubbing cycle, or null for the default.</summary>
    public long? ScrubPeriodMs { get; init; }

    /// <summary>The chance that the victim has lost a file of a partition when it restarts.</summary>
    public double LostFiles { get; init; }

    /// <summary>The chance that a node cannot read one of its files for a while after it restarts.</summary>
    public double ReadErrors { get; init; }

    /// <summary>The chance that the victim restarts with its clock a month ahead or behind.</summary>
    public double WrongClocks { get; init; }

    /// <summary>
    /// True if any node, also a majority or a single node, may restart with its clock a month ahead. That needs checks that allow for clock
    /// jumps, and a run without new data directories, which accept the first time that they get.
    /// </summary>
    public bool AllClocksMayBeAhead => ClockJumpsPerSecond > 0
        && this is { Wipes: 0, Membership: null, Sickness: null, SicknessAfterHealing: null, LosesMajority: false }
        && !RestoresAllNodes;

    /// <summary>True if a partition loses its majority to damage after the healing, and is recovered.</summary>
    public bool HasDamagedPartition { get; init; }

    public int Topics { get; init; } = 1;

    public int PartitionsMax { get; init; } = 2;

    public int PlainProducers { get; init; } = 1;

    public int IdempotentProducers { get; init; } = 2;

    public int Readers { get; init; } = 2;

    /// <summary>Groups without members, used only for offset commits.</summary>
    public int Committers { get; init; }

    /// <summary>Consumer groups with members.</summary>
    public int Groups { get; init; }

    /// <summary>Members of each of them.</summary>
    public int Members { get; init; }

    /// <summary>How many of them speak Kafka's classic protocol.</summary>
    public int Classics { get; init; }

    /// <summary>Session and rebalance timeout of members, in milliseconds.</summary>
    public int SessionMs { get; init; } = 1_500;

    /// <summary>Mean time between a member's faults, in milliseconds.</summary>
    public int MemberTroubleMs { get; init; } = 3_000;

    /// <summary>Table readers. They add the table topic.</summary>
    public int TableReaders { get; init; }

    /// <summary>Clients that append under a condition, to each of the two partitions of the table topic.</summary>
    public int Conditionals { get; init; }

    /// <summary>Longest pause of a producer between two batches, in milliseconds.</summary>
    public int ProduceMsMax { get; init; } = 200;

    /// <summary>The maximum value size.</summary>
    public int ValueBytesMax { get; init; } = 2_000;

    /// <summary>The fraction of client requests and responses that are lost.</summary>
    public double ClientLoss { get; init; }

    /// <summary>The maximum one-way client latency, in milliseconds.</summary>
    public double ClientDelayMsMax { get; init; } = 1;

    /// <summary>Changes of topics per second: trims, new partitions, new and deleted topics.</summary>
    public double ChangesPerSecond { get; init; }

    /// <summary>The kinds of those changes; each is as likely as it is frequent in the list.</summary>
    public IReadOnlyList<TopicChange> Changes { get; init; } =
        [TopicChange.AddPartition, TopicChange.CreateAndDelete, TopicChange.Trim, TopicChange.Trim];

    /// <summary>True when a topic in use is deleted and created again (<see cref="RecreatedTopic"/>).</summary>
    public bool RecreatesTopic { get; init; }

    /// <summary>The fraction of starts at which a node runs an older version; 0 when there is no upgrade.</summary>
    public double OldVersions { get; init; }

    /// <summary>How nodes and replicas change; null when they stay fixed.</summary>
    public MembershipMix? Membership { get; init; }

    /// <summary>How transactional clients behave; null without them.</summary>
    public TransactionMix? Transactions { get; init; }

    /// <summary>How a queue and its workers behave; null without them.</summary>
    public QueueMix? Queues { get; init; }

    /// <summary>The archive and its store; null without one.</summary>
    public ArchiveMix? Archive { get; init; }

    /// <summary>How one node is degraded while clients must make progress; null for no such check.</summary>
    public Sickness? Sickness { get; init; }

    /// <summary>Like <see cref="Sickness"/>, once the other faults have healed.</summary>
    public Sickness? SicknessAfterHealing { get; init; }

    /// <summary>True when a partition's only node stays down after the healing (<see cref="OfflinePartition"/>).</summary>
    public bool HasOfflinePartition { get; init; }

    /// <summary>True when a backlog fills the disks after the healing (<see cref="FullDisks"/>).</summary>
    public bool FillsDisksWithBacklog { get; init; }

    /// <summary>True when the seed ends with the loss of nodes and a recovery (<see cref="MajorityLoss"/>).</summary>
    public bool LosesMajority { get; init; }

    /// <summary>True when those nodes are lost after the final checks, instead of in the middle of the faults.</summary>
    public bool LosesMajorityAfterHealing { get; init; }

    /// <summary>How long one node is down before the others are lost, so that it and the store differ.</summary>
    public double SurvivorDownSeconds { get; init; }

    /// <summary>True when the seed ends with a restore of all nodes from old copies (<see cref="Rollback"/>).</summary>
    public bool RestoresAllNodes { get; init; }

    /// <summary>True when the seed's topics have remote.storage.enable, at least after a while.</summary>
    public bool ArchivesTopics => Archive is { ArchivesTopics: true } && !Compacts;

    /// <summary>True when the seed's topics have a search index.</summary>
    public bool IsIndexed { get; init; }

    /// <summary>True when the victim may find its disk empty, old or damaged.</summary>
    public bool DamagesAtRest => Wipes + Restores + Flips > 0;

    public SimPace Pace { get; init; } = new();

    /// <summary>True when topics are compacted, and records have keys.</summary>
    public bool Compacts { get; init; }

    /// <summary>True when topics are acknowledged in memory, <c>durability=memory</c>: a power cut may lose their newest records.</summary>
    public bool IsInMemory { get; init; }

    /// <summary>Bytes of memory for the keys of one compaction.</summary>
    public int CleanerMapBytes { get; init; } = 64 * 1024;

    /// <summary>The size limit of a fetch response to a follower. If small, catching up takes many fetches and waits for disk.</summary>
    public int FetchBytesMax { get; init; } = SimCluster.FetchBytesUsual;

    /// <summary>With short sweeps, partitions become quiet between two writes.</summary>
    public int SweepTicks { get; init; } = SimCluster.SweepTicksUsual;

    /// <summary>Segment files that a node has open at once.</summary>
    public int OpenFilesMax { get; init; } = LogEnvironment.OpenFilesMaxDefault;

    /// <summary>The nodes' journals; null if they sync each log.</summary>
    public JournalSettings? Journal { get; init; }

    /// <summary>The smallest setting: the controller writes a snapshot once the changes are as large as the previous snapshot.</summary>
    public const int SnapshotBytes = 1;

    /// <summary>If set, the controller writes snapshots of the metadata as often as it may, in parts of this size.</summary>
    public int? SnapshotPartBytes { get; init; }

    /// <summary>Segments that a node maps at once; with 0 it copies.</summary>
    public int MappingsMax { get; init; } = MappingCache.CountMaxDefault;

    /// <summary>
    /// The fault mix for compacted topics. Small segments roll every second, so replicas compact repeatedly and independently while nodes
    /// are down, leaders change and disks lose unsynced writes.
    /// </summary>
    public static Swarm OfCompaction(ulong seed)
    {
        var random = new SimRandom(seed ^ 0xC0C0_0000_C0C0_0000);
        return WithCompaction(OfLog(seed), random) with { FaultySeconds = random.Between(12, 25) };
    }

    /// <summary>
    /// The base of several narrow mixes. Groups and tables each occur in about a third of the seeds, compacted topics in a fifth, in-memory
    /// topics in a seventh, fewer file descriptors than segments in a third, and upgrades in a sixth.
    /// </summary>
    public static Swarm OfBasics(ulong seed, int? nodes = null)
    {
        var random = new SimRandom(seed ^ 0x6060_6060_6060_6060);
        Swarm swarm = OfLog(seed, nodes);
        swarm = random.Chance(0.3) ? WithGroups(swarm, random) : swarm;
        swarm = random.Chance(0.3) ? WithTables(swarm, random) : swarm;
        swarm = random.Chance(0.2) ? WithCompaction(swarm, random) : swarm;
        swarm = random.Chance(0.15) ? WithMemory(swarm) : swarm;
        swarm = random.Chance(0.3) ? swarm with { OpenFilesMax = 2 } : swarm;
        swarm = random.Chance(0.17) && swarm.Nodes > 1 ? swarm with { OldVersions = 0.2 + random.UpTo(0.5) } : swarm;
        return random.Chance(0.5) ? swarm with { MappingsMax = random.Next(3) } : swarm;
    }

    /// <summary>The fault mix in which nodes repeatedly restart with another version.</summary>
    public static Swarm OfUpgrades(ulong seed)
    {
        var random = new SimRandom(seed ^ 0x0DD0_0000_0DD0_0000);
        return OfBasics(seed, nodes: 3) with
        {
            OldVersions = 0.1 + random.UpTo(0.6),
            StopsPerSecond = 0.3 + random.UpTo(1),
            DownSecondsMax = 0.2 + random.UpTo(2),
        };
    }

    /// <summary>
    /// The fault mix for topics that are acknowledged in memory. Most seeds have power cuts, including simultaneous ones in which some
    /// replicas keep records that the others lose.
    /// </summary>
    public static Swarm OfMemory(ulong seed)
    {
        var random = new SimRandom(seed ^ 0x3E3E_0000_3E3E_0000);
        Swarm swarm = OfBasics(seed);
        return WithMemory(swarm) with
        {
            CrashesPerSecond = 0.3 + random.UpTo(1.5),
            CrashesOfAll = random.UpTo(0.6),
            Losses = random.Pick<LossMode[]>([
                [LossMode.LoseUnsynced], [LossMode.KeepAll, LossMode.LoseUnsynced],
                [LossMode.KeepAll, LossMode.LoseUnsynced, LossMode.Torn, LossMode.Reordered]]),
        };
    }

    /// <summary>
    /// A compacted replica that kept records that the others lost may have to reset and lose its vote. If a second replica lost its vote to
    /// a wiped disk, neither would regain it (R24).
    /// </summary>
    private static Swarm WithMemory(Swarm swarm) => swarm with
    {
        IsInMemory = true,
        Wipes = 0,
        Restores = 0,
        Flips = 0,
    };

    public static Swarm WithCompaction(Swarm swarm, SimRandom random) => swarm with
    {
        Compacts = true,
        CleanerMapBytes = random.Chance(0.5) ? 1024 : 64 * 1024,
        ProduceMsMax = (int)random.Between(10, 80),
        ValueBytesMax = 500,
    };

    /// <summary>The fault mix with plain and idempotent producers and readers only.</summary>
    public static Swarm OfLog(ulong seed, int? nodes = null)
    {
        var random = new SimRandom(seed ^ 0x5EED_5EED_5EED_5EED);
        int count = nodes ?? random.Pick([3, 3, 3, 3, 3, 3, 3, 1, 5]);
        double Rate(double max, double chance = 0.5) => random.Chance(chance) ? random.UpTo(max) : 0;
        bool isCluster = count > 1;
        var copies = new SimRandom(seed ^ 0x01DC_0000_01DC_0000); // separate, so it does not shift the seed's other choices
        return new Swarm
        {
            Nodes = count,
            FaultySeconds = random.Between(8, 20),
            Network = NetworkOf(random),
            CrashesPerSecond = Rate(1.5, 0.7),
            Losses = LossesOf(random),
            CrashesInOperations = Rate(1),
            DownSecondsMax = 0.2 + random.UpTo(6),
            CrashesOfAll = Rate(0.3, 0.3),
            StopsPerSecond = Rate(0.3, 0.3),
            PausesPerSecond = Rate(0.7, 0.4),
            PauseSecondsMax = 0.1 + random.UpTo(6),
            PartitionsPerSecond = isCluster ? Rate(1, 0.6) : 0,
            OneWay = Rate(1),
            PartialPartitions = Rate(1),
            Resets = random.NextDouble(),
            PartitionSecondsMax = 0.2 + random.UpTo(8),
            LinkResetsPerSecond = isCluster ? Rate(2) : 0,
            ClogsPerSecond = isCluster ? Rate(1, 0.4) : 0,
            SwizzlesPerSecond = isCluster ? Rate(0.4, 0.4) : 0,
            ClockJumpsPerSecond = Rate(0.5, 0.3),
            SlowDisksPerSecond = Rate(0.5, 0.4),
            FailedSyncsPerSecond = Rate(0.3, 0.3),
            FullDisksPerSecond = Rate(0.3, 0.3),
            Wipes = isCluster ? Rate(0.7, 0.3) : 0,
            Flips = isCluster ? Rate(0.7, 0.3) : 0,
            Restores = isCluster && copies.Chance(0.3) ? copies.UpTo(1) : 0,
            FetchBytesMax = copies.Chance(0.25) ? 1024 : SimCluster.FetchBytesUsual,
            Topics = (int)random.Between(1, 2),
            PartitionsMax = (int)random.Between(1, 3),
            PlainProducers = (int)random.Between(0, 2),
            IdempotentProducers = (int)random.Between(1, 3),
            Readers = (int)random.Between(1, 3),
            ProduceMsMax = (int)random.Between(20, 300),
            ValueBytesMax = random.Chance(0.3) ? 12_000 : 500,
            ClientLoss = Rate(0.2, 0.4),
            ClientDelayMsMax = 0.5 + random.UpTo(30),
            ChangesPerSecond = Rate(1, 0.4),
            Pace = new SimPace
            {
                WorkTicksMax = SimScheduler.Ms(random.UpTo(2)),
                DiskTicksMax = SimScheduler.Ms(0.5 + random.UpTo(30)),
                WorkAtOnceMax = (int)random.Between(1, 5),
            },
        };
    }

    /// <summary>Like <see cref="OfGroups"/>. All members use the classic protocol in a third of the seeds, and some in another.</summary>
    public static Swarm OfAllGroups(ulong seed)
    {
        var random = new SimRandom(seed ^ 0xC1A5_0000_C1A5_0000);
        Swarm swarm = OfGroups(seed);
        int some = (int)random.Between(1, swarm.Members - 1);
        return swarm with { Classics = random.Pick([0, some, swarm.Members]) };
    }

    /// <summary>The fault mix with groups. Some have members, and others only receive offset commits.</summary>
    public static Swarm OfGroups(ulong seed)
    {
        var random = new SimRandom(seed ^ 0x6E6E_0000_6E6E_0000);
        Swarm swarm = OfLog(seed) with { Committers = 2, FaultySeconds = random.Between(12, 25) };
        return WithGroups(swarm, random) with { PlainProducers = 1, IdempotentProducers = 1, Readers = 1 };
    }

    /// <summary>The fault mix with tables and conditional appends. In half of the seeds all topics are compacted.</summary>
    public static Swarm OfTables(ulong seed)
    {
        var random = new SimRandom(seed ^ 0x7AB1_0000_7AB1_0000);
        Swarm swarm = random.Next(2) == 0 ? OfCompaction(seed) : OfLog(seed);
        return WithTables(swarm, random) with { PlainProducers = 1, IdempotentProducers = 1, Readers = 1 };
    }

    public static Swarm WithGroups(Swarm swarm, SimRandom random) => swarm with
    {
        Groups = (int)random.Between(1, 2),
        Members = (int)random.Between(2, 4),
        SessionMs = (int)random.Between(600, 3_000),
        MemberTroubleMs = (int)random.Between(800, 6_000),
        PartitionsMax = swarm.PartitionsMax + 1,
    };

    public static Swarm WithTables(Swarm swarm, SimRandom random) => swarm with
    {
        TableReaders = (int)random.Between(1, 2),
        Conditionals = (int)random.Between(1, 3),
    };

    /// <summary>
    /// The fault mix in which one node repeatedly loses its vote while leaders change and messages are delayed. Only this mix exposes
    /// violations of the rules for wiped replicas (R23, R24).
    /// </summary>
    public static Swarm OfWipes(ulong seed)
    {
        var random = new SimRandom(seed ^ 0x1155_0000_1155_0000);
        bool isCalm = random.Next(2) == 0; // a stable leader and slow disks, so the wiped voter's records matter
        return new Swarm
        {
            Nodes = 3,
            FaultySeconds = 20,
            Network = new SimNetworkFaults
            {
                Loss = random.UpTo(0.3),
                Reordering = 0.1 + random.UpTo(0.5),
                DelayTicksMax = SimScheduler.Ms(1 + random.UpTo(60)),
                LateTicksMax = SimScheduler.Ms(100 + random.UpTo(4_000)),
                OldMessagesArrive = true,
            },
            CrashesPerSecond = 1 + random.UpTo(3),
            CrashesOfVictim = isCalm ? 1 : random.NextDouble(),
            DownSecondsMax = 0.02 + random.UpTo(0.5),
            PausesPerSecond = isCalm ? 0 : random.UpTo(1),
            PauseSecondsMax = 0.1 + random.UpTo(2),
            PartitionsPerSecond = isCalm ? 0 : random.UpTo(3),
            OneWay = random.UpTo(1),
            PartialPartitions = 0.7,
            PartitionSecondsMax = 0.2 + random.UpTo(2),
            LinkResetsPerSecond = random.UpTo(2),
            SlowDisksPerSecond = isCalm ? 1 : 0,
            ChangesPerSecond = random.Next(2) == 0 ? random.UpTo(2) : 0,
            Wipes = 0.9,
            PartitionsMax = 3,
            ProduceMsMax = (int)random.Between(20, 300),
            Pace = new SimPace { DiskTicksMax = SimScheduler.Ms(isCalm ? 20 + random.UpTo(500) : 0.5 + random.UpTo(40)) },
        };
    }

    /// <summary>Like <see cref="OfWipes"/>, with stale copies of the disk instead of empty ones.</summary>
    public static Swarm OfCopies(ulong seed)
    {
        var random = new SimRandom(seed ^ 0x01DC_0000_01DC_0001);
        return OfWipes(seed) with
        {
            Wipes = 0,
            Restores = 0.9,
            CrashesPerSecond = 0.2 + random.UpTo(0.8),
            CrashesOfVictim = 0.3 + random.UpTo(0.7),
            DownSecondsMax = 0.05 + random.UpTo(2),
        };
    }

    /// <summary>The fault mix with constant leader changes, delayed and duplicated messages, and power cuts.</summary>
    public static Swarm OfElections(ulong seed)
    {
        var random = new SimRandom(seed ^ 0x3131_0000_3131_0000);
        return new Swarm
        {
            Nodes = 3,
            FaultySeconds = 20,
            Network = new SimNetworkFaults
            {
                Loss = random.UpTo(0.2),
                Duplication = 0.1 + random.UpTo(0.5),
                Reordering = 0.1 + random.UpTo(0.5),
                DelayTicksMax = SimScheduler.Ms(1 + random.UpTo(60)),
                LateTicksMax = SimScheduler.Ms(100 + random.UpTo(4_000)),
                OldMessagesArrive = true,
            },
            CrashesPerSecond = 0.5 + random.UpTo(2),
            CrashesInOperations = random.NextDouble(),
            Losses = [LossMode.LoseUnsynced, LossMode.Torn],
            DownSecondsMax = 0.05 + random.UpTo(1),
            PausesPerSecond = random.UpTo(1),
            PauseSecondsMax = 0.5 + random.UpTo(2),
            PartitionsPerSecond = 0.5 + random.UpTo(2),
            OneWay = random.UpTo(1),
            PartialPartitions = random.NextDouble(),
            PartitionSecondsMax = 0.5 + random.UpTo(3),
            PartitionsMax = 3,
            ProduceMsMax = (int)random.Between(20, 200),
            Pace = new SimPace { DiskTicksMax = SimScheduler.Ms(1 + random.UpTo(60)) },
        };
    }

    /// <summary>The fault mix with constant leader changes and damage on all nodes. Its values are too short for a blank sector.</summary>
    public static Swarm OfDamage(ulong seed) => OfElections(seed) with { DamagesPerSecond = 6, ValueBytesMax = 100 };

    private static SimNetworkFaults NetworkOf(SimRandom random) => new()
    {
        Loss = random.Chance(0.4) ? random.UpTo(0.3) : 0,
        Duplication = random.Chance(0.4) ? random.UpTo(0.5) : 0,
        Reordering = random.Chance(0.5) ? random.UpTo(0.5) : 0,
        DelayTicksMax = SimScheduler.Ms(0.1 + random.UpTo(40)),
        LateTicksMax = SimScheduler.Ms(random.UpTo(3_000)),
        BytesPerSecond = random.Chance(0.2) ? random.Between(20_000, 2_000_000) : 0,
        OldMessagesArrive = random.Chance(0.5),
        SilentEnds = random.Chance(0.5) ? random.NextDouble() : 0,
    };

    private static LossMode[] LossesOf(SimRandom random) => random.Next(4) switch
    {
        0 => [LossMode.KeepAll],
        1 => [LossMode.LoseUnsynced],
        2 => [LossMode.Torn, LossMode.Reordered],
        _ => [LossMode.KeepAll, LossMode.LoseUnsynced, LossMode.Torn, LossMode.Reordered],
    };
}
