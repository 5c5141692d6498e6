using LogBroker.TestKit;

namespace LogBroker.Simulator;

/// <summary>The archive of a seed, and how its store misbehaves. Objects, blocks and the cache are tiny. Immutable.</summary>
internal sealed record ArchiveMix
{
    private const int TinyCacheBytes = 64_000;

    public required ArchiveSettings Settings { get; init; }

    public required SimStoreFaults Faults { get; init; }

    /// <summary>Outages of the store per second; for a directory, half of them are unmounts.</summary>
    public double OutagesPerSecond { get; init; }

    /// <summary>False if the store only gets backups.</summary>
    public bool ArchivesTopics { get; init; } = true;

    public bool IsDirectory { get; init; }

    /// <summary>True if the topics get remote.storage.enable while the faults run, instead of at their creation.</summary>
    public bool IsSwitchedOnLate { get; init; }

    /// <summary>The topics' retention.bytes.</summary>
    public long RetentionBytes { get; init; } = -1;

    /// <summary>The fraction of uploads that a pause of some node follows at once.</summary>
    public double AimedFaults { get; init; }

    /// <summary>True if the cache has room for only a few downloads.</summary>
    public bool HasTinyCache => Settings.CacheBytesMax == TinyCacheBytes;

    /// <summary>An archive on top of one of the other fault mixes. Compacted topics get backups instead.</summary>
    public static Swarm Of(ulong seed)
    {
        var random = new SimRandom(seed ^ 0xA5A5_0000_A5A5_0000);
        Swarm swarm = random.Pick<Func<ulong, Swarm>>([
            TransactionMix.Calm, s => Swarm.OfBasics(s), s => Swarm.OfLog(s), Swarm.OfWipes, Swarm.OfElections, Swarm.OfCompaction,
            TransactionMix.Of, TransactionMix.Of, TransactionMix.Of, MembershipMix.Of, MembershipMix.Of, QueueMix.Of])(seed);
        return swarm with
        {
            FaultySeconds = Math.Clamp(swarm.FaultySeconds, 8, 14),
            IsInMemory = false,
            OldVersions = 0,
            Readers = 2,
            Archive = Draw(random, mayExpire: swarm.Queues is null && !swarm.Compacts),
        };
    }

    public static ArchiveMix Draw(SimRandom random, bool mayExpire)
    {
        double Rate(double max) => random.Chance(0.6) ? random.UpTo(max) : 0;
        return new ArchiveMix
        {
            Settings = SettingsOf(random),
            Faults = new SimStoreFaults
            {
                DelayMsMax = random.Pick([2, 20, 200]),
                Refusals = Rate(0.1),
                LostResponses = Rate(0.1),
                LateWrites = Rate(0.2),
                Hangs = Rate(0.01),
            },
            OutagesPerSecond = Rate(0.4),
            IsDirectory = random.Chance(0.3),
            IsSwitchedOnLate = random.Chance(0.3),
            RetentionBytes = mayExpire && random.Chance(0.3) ? random.Between(30_000, 200_000) : -1,
            AimedFaults = Rate(0.05),
        };
    }

    /// <summary>The keys that switch the archive on.</summary>
    public static Dictionary<string, string> Enabling() => new() { ["remote.storage.enable"] = "true", ["local.retention.bytes"] = "1" };

    /// <summary>The configuration of a new topic that is not compacted.</summary>
    public Dictionary<string, string> TopicConfig() => new(IsSwitchedOnLate ? [] : Enabling())
    {
        ["segment.ms"] = "1000",
        ["retention.ms"] = "-1",
        ["retention.bytes"] = $"{RetentionBytes}",
    };

    private static ArchiveSettings SettingsOf(SimRandom random) => new()
    {
        StoresBackups = true,
        UploadIntervalMs = random.Pick([200, 1_000, 3_000]),
        ObjectBytesMax = random.Pick([4_000, 30_000, 200_000]),
        UploadBytesMax = random.Pick([10_000, 1 << 20]),
        CacheBytesMax = random.Pick([TinyCacheBytes, 1 << 20]),
        BlockBytes = random.Pick([500, 4_000]),
        DownloadBytesMax = random.Pick([4_000, 16_000]),
        Paging = new ObjectPaging(PageObjects: 3, KeptObjects: 1),
        ListIntervalMs = 5_000,
    };
}
