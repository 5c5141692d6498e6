using LogBroker.Storage;
using LogBroker.TestKit;

namespace LogBroker.Simulator;

/// <summary>Draws a random subset of all features and events for a seed, and builds the fault mix that has them.</summary>
internal sealed class DefaultMix
{
    private static readonly Factor[] NeedPeers =
    [
        Factor.Cuts, Factor.Wipes, Factor.OldCopy, Factor.Moves, Factor.Recovery, Factor.Upgrades, Factor.OfflinePartition, Factor.SickNode,
        Factor.DamagedPartition, Factor.Damage, Factor.Healing,
    ];

    private readonly ulong _seed;
    private readonly SimRandom _random;
    private readonly SimRandom _journalRandom; // separate, so that a seed without the journal has the same faults as with it
    private readonly SimRandom _snapshotRandom; // likewise
    private readonly SimRandom _quietRandom; // likewise
    private readonly SimRandom _accidentRandom; // likewise
    private readonly SimRandom _suspensionRandom; // likewise
    private readonly SimRandom _damageRandom; // likewise
    private readonly SimRandom _healingRandom; // likewise
    private readonly HashSet<Factor> _factors;

    private DefaultMix(ulong seed, Narrowing narrowing)
    {
        _seed = seed;
        _random = new SimRandom(seed ^ 0xDEFA_0000_DEFA_0000);
        _journalRandom = new SimRandom(seed ^ 0x10A1_0000_10A1_0000);
        _snapshotRandom = new SimRandom(seed ^ 0x5AA9_0000_5AA9_0000);
        _quietRandom = new SimRandom(seed ^ 0x901E_0000_901E_0000);
        _accidentRandom = new SimRandom(seed ^ 0xACC1_0000_ACC1_0000);
        _suspensionRandom = new SimRandom(seed ^ 0x5050_0000_5050_0000);
        _damageRandom = new SimRandom(seed ^ 0xB17F_0000_B17F_0000);
        _healingRandom = new SimRandom(seed ^ 0x4EA1_0000_4EA1_0000);
        _factors = [.. Factors.All.Where(factor => RandomOf(factor).Chance(ChanceOf(factor)))];
        _factors.UnionWith(narrowing.With);
        if (narrowing.With.Contains(Factor.Healing))
        {
            _factors.Add(Factor.Moves); // healing is part of that mix
        }

        _factors.ExceptWith(narrowing.Without);
        foreach ((Factor one, Factor other, _) in Factors.Refused.Where(pair => Has(pair.One) && Has(pair.Other)))
        {
            bool keepsOne = narrowing.With.Contains(one) || (!narrowing.With.Contains(other) && _random.Chance(0.5));
            _factors.Remove(keepsOne ? other : one);
        }

        // Of the topics that clients write, only compacted ones have backups.
        if (Has(Factor.Backups) && !Has(Factor.Compaction) && !narrowing.Without.Contains(Factor.Tables))
        {
            _factors.Add(Factor.Tables);
        }

        bool isSingle = _random.Chance(Has(Factor.OldCopiesOfAll) ? 0.3 : 0.05) && !narrowing.With.Overlaps(NeedPeers);
        Nodes = narrowing.Nodes ?? (isSingle ? 1 : _random.Pick([3, 3, 3, 3, 3, 5]));
        if (Nodes == 1)
        {
            _factors.ExceptWith(NeedPeers);
        }
    }

    private int Nodes { get; }

    public static Swarm Of(ulong seed) => Of(seed, new Narrowing());

    public static Swarm Of(ulong seed, Narrowing narrowing)
    {
        var mix = new DefaultMix(seed, narrowing);
        Swarm swarm = mix.WithFeatures(mix.WithFaults(mix.Background()));
        return mix.WithAccidents(mix.WithOperations(mix.WithMoves(swarm, keepsNodes: narrowing.Nodes is not null)));
    }

    /// <summary>Factors that take long, or that disable other faults, are rarer.</summary>
    private static double ChanceOf(Factor factor) => factor switch
    {
        Factor.Crashes or Factor.Cuts or Factor.Journal => 0.7,
        Factor.Archive or Factor.Trims or Factor.StoreOutages or Factor.Snapshots or Factor.Quiet or Factor.Healing => 0.5,
        Factor.Memory or Factor.Recovery or Factor.OldCopiesOfAll or Factor.Upgrades or Factor.OfflinePartition => 0.2,
        Factor.SickNode or Factor.Suspensions => 0.12,
        Factor.DamagedPartition => 0.25,
        _ => 0.33,
    };

    /// <summary>A journal of a few small files, which is often full, and often has entries when a log is truncated or deleted.</summary>
    private static JournalSettings DrawJournal(SimRandom random, bool hasFlips)
    {
        int fileBytes = random.Pick([8, 16, 64]) * 1024;
        return new JournalSettings
        {
            FileBytes = fileBytes,
            BytesMax = fileBytes * random.Between(2, 5),
            EntryBytesMax = random.Pick([512, 64 * 1024, 64 * 1024]),
            SyncsBeforeStart = random.Pick([0, 0, 20]),
            CheckpointInterval = TimeSpan.FromMilliseconds(random.Pick([50, 5_000])),

            // This journal may be freed before a delayed checkpoint is stored, and damage above that may look like a torn write (R67).
            RecoveryCheckpointDelay = TimeSpan.FromMilliseconds(hasFlips ? 0 : random.Pick([20, 1_000])),
        };
    }

    private SimRandom RandomOf(Factor factor) => factor switch
    {
        Factor.Journal => _journalRandom,
        Factor.Snapshots => _snapshotRandom,
        Factor.Quiet => _quietRandom,
        Factor.Suspensions => _suspensionRandom,
        Factor.DamagedPartition => _accidentRandom,
        Factor.Damage => _damageRandom,
        Factor.Healing => _healingRandom,
        _ => _random,
    };

    private bool Has(Factor factor) => _factors.Contains(factor);

    /// <summary>Zero without the factor; otherwise the background's rate, or one that lets it happen a few times.</summary>
    private double RateOf(Factor factor, double background, double max) =>
        Has(factor) ? Math.Max(background, 0.15 + _random.UpTo(max)) : 0;

    /// <summary>The network, the machines' speed and the small faults, from one of the mixes that test the log.</summary>
    private Swarm Background()
    {
        Swarm swarm = _random.Next(8) switch
        {
            0 when Nodes == 3 => Swarm.OfElections(_seed),
            1 when Nodes == 3 => Swarm.OfWipes(_seed),
            2 or 3 when Nodes == 3 => TransactionMix.Calm(_seed),
            _ => Swarm.OfLog(_seed, Nodes),
        };
        return swarm with
        {
            FaultySeconds = _random.Between(6, 12),
            OpenFilesMax = _random.Chance(0.3) ? 2 : swarm.OpenFilesMax,
            MappingsMax = _random.Chance(0.5) ? _random.Next(3) : swarm.MappingsMax,
        };
    }

    private Swarm WithFaults(Swarm swarm)
    {
        swarm = swarm with
        {
            CrashesPerSecond = RateOf(Factor.Crashes, swarm.CrashesPerSecond, 1),
            SuspensionsPerSecond = Has(Factor.Suspensions) ? 0.15 + _suspensionRandom.UpTo(0.5) : 0,
            PartitionsPerSecond = RateOf(Factor.Cuts, swarm.PartitionsPerSecond, 1),
            SwizzlesPerSecond = Has(Factor.Cuts) ? swarm.SwizzlesPerSecond : 0,
            FullDisksPerSecond = RateOf(Factor.FullDisks, 0, 0.3),
            Wipes = Has(Factor.Wipes) ? _random.Pick([0.3, 0.6, 0.9]) : 0,
            Flips = Has(Factor.Wipes) && !Has(Factor.Memory) ? swarm.Flips : 0,
            Restores = Has(Factor.OldCopy) ? 0.9 : 0,
        };
        if (Has(Factor.Damage))
        {
            swarm = swarm with { DamagesPerSecond = 0.5 + _damageRandom.UpTo(4), ScrubPeriodMs = _damageRandom.Pick([0, 3_000, 30_000]) };
        }

        if (!swarm.DamagesAtRest)
        {
            return swarm;
        }

        return swarm with
        {
            VictimStopsPerSecond = 0.2 + _random.UpTo(0.5),
            DownSecondsMax = Math.Min(swarm.DownSecondsMax, 2),

            // A power cut can cost a replica of an in-memory topic its vote, and two replicas without one never regain it (R24).
            Losses = Has(Factor.Memory) ? [LossMode.KeepAll] : swarm.Losses,
        };
    }

    private Swarm WithFeatures(Swarm swarm)
    {
        swarm = swarm with { IsInMemory = Has(Factor.Memory), IsIndexed = Has(Factor.Index) };
        if (Has(Factor.Journal))
        {
            swarm = swarm with { Journal = DrawJournal(_journalRandom, hasFlips: swarm.Flips > 0) };
        }

        if (Has(Factor.Snapshots))
        {
            swarm = swarm with { SnapshotPartBytes = _snapshotRandom.Pick([100, 400, 100_000]) };
        }

        if (Has(Factor.Quiet))
        {
            swarm = swarm with { SweepTicks = _quietRandom.Pick([1, 3]) };
        }

        if (Has(Factor.Groups))
        {
            swarm = Swarm.WithGroups(swarm, _random);
            swarm = swarm with { Committers = 1, Classics = (int)_random.Between(0, swarm.Members) };
        }

        if (Has(Factor.Tables))
        {
            swarm = Swarm.WithTables(swarm, _random);
        }

        if (Has(Factor.Compaction))
        {
            swarm = Swarm.WithCompaction(swarm, _random);
        }

        if (Has(Factor.Transactions))
        {
            swarm = swarm with { Transactions = TransactionMix.Draw(_random), PlainProducers = 1, IdempotentProducers = 1 };
        }

        if (Has(Factor.Queues))
        {
            // An ordered queue finishes one record for each commit, so the producers must be slow.
            swarm = swarm with { Queues = QueueMix.Draw(_random), ProduceMsMax = 250, PlainProducers = 1, IdempotentProducers = 1 };
        }

        if (Has(Factor.Archive) || Has(Factor.Backups))
        {
            ArchiveMix archive = ArchiveMix.Draw(_random, mayExpire: Has(Factor.Archive) && !Has(Factor.Queues));
            double outages = RateOf(Factor.StoreOutages, archive.OutagesPerSecond, 0.4);
            swarm = swarm with { Archive = archive with { ArchivesTopics = Has(Factor.Archive), OutagesPerSecond = outages } };
        }

        return swarm;
    }

    private Swarm WithMoves(Swarm swarm, bool keepsNodes)
    {
        if (!Has(Factor.Moves))
        {
            return swarm;
        }

        bool needsMajority = swarm.DamagesAtRest || Has(Factor.Damage) || Has(Factor.Recovery) || Has(Factor.SickNode);
        int nodes = needsMajority ? _random.Pick([3, 3, 4]) : _random.Pick([1, 2, 3, 3, 4]);
        if (!Has(Factor.Healing))
        {
            return MembershipMix.AddTo(swarm, keepsNodes ? Nodes : nodes, _random);
        }

        // Three nodes have nowhere to move a replica. Fewer stay, so that healing meets a cluster's growth.
        int founders = nodes < 3 ? nodes : _healingRandom.Pick([4, 5]);
        swarm = MembershipMix.AddTo(swarm, keepsNodes ? Nodes : founders, _random);
        MembershipMix mix = swarm.Membership! with
        {
            ReplaceAfterMs = _healingRandom.Pick([1_000, 1_000, 2_500]),
            SleepsPerSecond = 0.1 + _healingRandom.UpTo(0.3),
        };
        return swarm with { Membership = mix };
    }

    /// <summary>Adds the events that are an operator's commands, or that have a phase of their own.</summary>
    private Swarm WithOperations(Swarm swarm)
    {
        (Factor Factor, TopicChange Change)[] kinds =
        [
            (Factor.Trims, TopicChange.Trim), (Factor.Trims, TopicChange.Trim), (Factor.AddedPartitions, TopicChange.AddPartition),
            (Factor.RecreatedTopics, TopicChange.CreateAndDelete),

            // These make the metadata log grow.
            (Factor.Snapshots, TopicChange.CreateAndDelete), (Factor.Snapshots, TopicChange.CreateAndDelete),
        ];
        TopicChange[] changes = [.. kinds.Where(kind => Has(kind.Factor)).Select(kind => kind.Change)];
        bool needsHealing = Has(Factor.OfflinePartition) || Has(Factor.SickNode) || Has(Factor.Damage);
        swarm = swarm with
        {
            Changes = changes,
            ChangesPerSecond = changes.Length * (0.3 + _random.UpTo(1)),
            RecreatesTopic = Has(Factor.RecreatedTopics),
            OldVersions = Has(Factor.Upgrades) ? 0.2 + _random.UpTo(0.5) : 0,
            StopsPerSecond = Math.Max(swarm.StopsPerSecond, RateOf(Factor.Upgrades, 0, 0.5)),
            SicknessAfterHealing = Has(Factor.SickNode) ? _random.Pick(Enum.GetValues<Sickness>()) : null,
            HasOfflinePartition = Has(Factor.OfflinePartition),
            FillsDisksWithBacklog = Has(Factor.FullDisks),
            RestoresAllNodes = Has(Factor.OldCopiesOfAll),
        };
        if (!Has(Factor.Recovery))
        {
            return swarm;
        }

        return MajorityLoss.AddTo(swarm) with
        {
            LosesMajorityAfterHealing = needsHealing || _random.Chance(0.15),
            SurvivorDownSeconds = _random.Chance(0.6) ? 1 + _random.UpTo(5) : 0,
        };
    }

    /// <summary>Adds what happens to one node's files and clock.</summary>
    private Swarm WithAccidents(Swarm swarm)
    {
        swarm = swarm with { HasDamagedPartition = Has(Factor.DamagedPartition), ReadErrors = _accidentRandom.Chance(0.25) ? 0.5 : 0 };
        if (swarm is { DamagesAtRest: true, IsInMemory: false } && _accidentRandom.Chance(0.5))
        {
            // As with a flipped bit, only a checkpoint tells a lost last segment from a torn write (R67).
            JournalSettings? journal = swarm.Journal is { } drawn ? drawn with { RecoveryCheckpointDelay = TimeSpan.Zero } : null;
            swarm = swarm with { LostFiles = 0.7, Journal = journal };
        }

        // The other clocks must be right, and stay a majority.
        bool hasWrongClock = swarm is { Nodes: >= 3, Membership: null } && _accidentRandom.Chance(0.3);
        return hasWrongClock ? swarm with { WrongClocks = 0.7, ClockJumpsPerSecond = 0 } : swarm;
    }
}

/// <summary>Restricts what the default mix draws.</summary>
internal sealed record Narrowing
{
    /// <summary>Factors that every seed has.</summary>
    public IReadOnlySet<Factor> With { get; init; } = new HashSet<Factor>();

    /// <summary>Factors that no seed draws.</summary>
    public IReadOnlySet<Factor> Without { get; init; } = new HashSet<Factor>();

    public int? Nodes { get; init; }
}
