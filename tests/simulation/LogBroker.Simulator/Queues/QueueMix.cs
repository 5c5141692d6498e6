using LogBroker.Protocol;
using LogBroker.TestKit;

namespace LogBroker.Simulator;

/// <summary>The queue of a seed, its workers, and how often they misbehave. Pages and limits are tiny. Immutable.</summary>
internal sealed record QueueMix
{
    public const string Queue = "work";

    /// <summary>A topic with keys and schedules, whose retention deletes every record that the queue no longer needs.</summary>
    public const string Jobs = "jobs";
    public const string DeadLetters = "dead";

    public required QueueSettings Settings { get; init; }

    public required IReadOnlyDictionary<string, string?> Overrides { get; init; }

    /// <summary>One for each worker.</summary>
    public required IReadOnlyList<WorkerProtocol> Workers { get; init; }

    public int Keys { get; init; }

    /// <summary>The fraction of requests before which a worker crashes, and the fraction before which it freezes.</summary>
    public double Crashes { get; init; }

    /// <summary>The fraction of the queue's peer messages that a crash or network partition follows immediately.</summary>
    public double AimedFaults { get; init; }

    /// <summary>How likely it is at each step of the operator that some jobs are cancelled.</summary>
    public double Cancellations { get; init; }

    public QueueConfig Config => field ??= QueueConfigKeys.Resolve(Overrides.ToDictionary(o => o.Key, o => o.Value!)).Value;

    /// <summary>A queue on top of one of the other fault mixes.</summary>
    public static Swarm Of(ulong seed)
    {
        var random = new SimRandom(seed ^ 0x9E9E_0000_9E9E_0000);
        Swarm swarm = random.Pick<Func<ulong, Swarm>>([
            TransactionMix.Calm, TransactionMix.Calm, s => Swarm.OfLog(s), Swarm.OfCompaction, Swarm.OfWipes, Swarm.OfMemory,
            Swarm.OfElections, TransactionMix.Of, TransactionMix.Of, MembershipMix.Of])(seed);
        return swarm with
        {
            FaultySeconds = Math.Min(swarm.FaultySeconds, 10),
            ProduceMsMax = 250,
            Topics = 1,
            PlainProducers = 1,
            IdempotentProducers = 0,
            Readers = 0,
            Groups = 0,
            TableReaders = 0,
            Conditionals = 0,
            OldVersions = 0,
            Queues = Draw(random),
        };
    }

    public static QueueMix Draw(SimRandom random) => new()
    {
        Settings = SettingsOf(random),
        Overrides = OverridesOf(random),
        Workers = [.. Enumerable.Range(0, 3).Select(_ => random.Chance(0.3) ? WorkerProtocol.Kafka : WorkerProtocol.Stream)],
        Keys = random.Pick([2, 4, 30]),
        Crashes = random.UpTo(0.05),
        AimedFaults = random.Chance(0.7) ? random.UpTo(0.02) : 0,
        Cancellations = random.Pick([0, 0.2, 0.9]),
    };

    private static QueueSettings SettingsOf(SimRandom random) => new()
    {
        Partitions = 1,
        SegmentBytes = Limits.SegmentBytesMin,
        MemoryBytesMax = random.Pick([8_192, 1 << 20, 1 << 20]),
        PageBits = (int)random.Between(1, 4),
        WriteBytesTarget = random.Pick([100, 600, 8_000]),
        ScanRecordsMax = random.Pick([3, 20, 100]),
        BlockedPerKeyMax = (int)random.Between(1, 5),
        ParkedKeysMax = (int)random.Between(1, 4),
        DeadLetteringMax = random.Pick([2, 20]),
    };

    private static Dictionary<string, string?> OverridesOf(SimRandom random) => new()
    {
        ["share.auto.offset.reset"] = "earliest",
        ["share.isolation.level"] = random.Chance(0.8) ? "read_committed" : "read_uncommitted",
        ["share.record.lock.duration.ms"] = random.Pick(["1000", "2000", "4000"]),
        ["share.delivery.count.limit"] = random.Pick(["1", "2", "3", "3", "-1"]),
        ["share.partition.max.record.locks"] = random.Pick(["4", "16", "100"]),
        [QueueConfigKeys.DeadLetterTopic] = DeadLetters,
        ["errors.deadletterqueue.copy.record.enable"] = "true",
        ["queue.order"] = random.Pick(["none", "none", "key", "key", "key", "partition"]),
        ["queue.schedule"] = random.Pick(["true", "true", "false"]),
        ["queue.backoff.ms"] = random.Pick(["0", "50"]),
        ["queue.backoff.max.ms"] = "300",
        [NewQueueSettings.ExpiryKey] = random.Pick(["true", "true", "false"]),
        [NewQueueSettings.TtlKey] = random.Pick(["-1", "-1", "-1", "-1", "2500"]),
    };
}
