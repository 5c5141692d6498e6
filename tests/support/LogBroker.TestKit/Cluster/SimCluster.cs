using LogBroker.Cluster;
using LogBroker.Protocol;
using LogBroker.Storage;

namespace LogBroker.TestKit;

/// <summary>
/// Runs the production broker code on simulated machines and a simulated network, in virtual time, deterministically from one seed.
/// <see cref="SimChecks"/> checks the invariants after every step. The caller's thread drives all steps through <see cref="Scheduler"/>.
/// Not thread-safe.
/// </summary>
internal sealed class SimCluster
{
    /// <summary>The fetch size limit of a real cluster.</summary>
    public const int FetchBytesUsual = 1024 * 1024;

    public const int SweepTicksUsual = 20;

    public const string MetadataTopic = MetadataPartition.TopicName;

    private readonly SimRandom _ids;
    private readonly HashSet<NodeId> _removedFounders = [];
    private Offset _membersAt;

    /// <summary>Creates the machines. The first ones bootstrap the cluster, and the spares are switched off.</summary>
    public SimCluster(ulong seed, int nodes, Action<string>? trace = null, int keptLines = 0, int spares = 0)
    {
        var random = new SimRandom(seed);
        Scheduler = new SimScheduler();
        Trace = new SimTrace(Scheduler, trace, keptLines);
        AllowedLosses = new SimAllowedLosses(Trace);
        _ids = random.Fork();
        Random = random.Fork();
        Nodes = [.. Enumerable.Range(1, nodes + spares).Select(i => new SimNode(this, new(i), random.Fork()) { IsInService = i <= nodes })];
        InService = [.. Nodes.Take(nodes)];
        Network = new SimNetwork(this, Nodes.Count, random.Fork());
        Checks = new SimChecks(this);
        Founders = [.. InService.Select(n => n.Id)];
        Members = Founders;
        IsStandalone = Nodes.Count == 1;
        Seed = seed;
    }

    public ulong Seed { get; }

    public SimScheduler Scheduler { get; }

    public SimTrace Trace { get; }

    /// <summary>The random source for the caller.</summary>
    public SimRandom Random { get; }

    /// <summary>All machines in order of id.</summary>
    public IReadOnlyList<SimNode> Nodes { get; }

    /// <summary>The machines that are switched on.</summary>
    public IReadOnlyList<SimNode> InService { get; private set; }

    public SimNetwork Network { get; }

    public SimChecks Checks { get; }

    public SimAllowedLosses AllowedLosses { get; private init; }

    /// <summary>False where the invariants do not hold, because an operator overrides a majority.</summary>
    public bool IsChecked { get; init; } = true;

    /// <summary>The initial nodes of the cluster.</summary>
    public IReadOnlyList<NodeId> Founders { get; }

    /// <summary>The cluster's nodes in id order, according to the newest metadata seen on a running node.</summary>
    public IReadOnlyList<NodeId> Members
    {
        get
        {
            if (Newest?.Cluster.Metadata is { } metadata && metadata.Applied > _membersAt)
            {
                _membersAt = metadata.Applied;
                field = [.. metadata.State.Members.Members.Select(m => m.Node)];
                _removedFounders.UnionWith(Founders.Except(field));
            }

            return field;
        }
    }

    /// <summary>The founders that have been among the <see cref="Members"/> all the time.</summary>
    public IEnumerable<NodeId> FoundersNeverRemoved => Members.Intersect(Founders).Except(_removedFounders);

    /// <summary>The running broker that has applied the most of the metadata, or null.</summary>
    public Broker? Newest =>
        Nodes.Select(n => n.Broker).Where(b => b is { IsBootstrapped: true }).MaxBy(b => b!.Cluster.Metadata.Applied.Value);

    /// <summary>The members that have registered, as far as a running node knows.</summary>
    public IEnumerable<NodeId> Registered => Newest?.Cluster.Nodes.Select(n => n.Node).Intersect(Members) ?? [];

    /// <summary>True while node 1 is started as a single-node cluster.</summary>
    public bool IsStandalone { get; set; }

    /// <summary>True when nodes are started with <see cref="ClusterSettings.AutoBalance"/>.</summary>
    public bool BalancesItself { get; set; }

    /// <summary>The <see cref="ClusterSettings.FetchBytesMax"/> that nodes are started with.</summary>
    public int FetchBytesMax { get; set; } = FetchBytesUsual;

    /// <summary>The <see cref="ClusterSettings.SweepTicks"/> that nodes are started with.</summary>
    public int SweepTicks { get; set; } = SweepTicksUsual;

    /// <summary>How often compaction replaced segments, over all replicas.</summary>
    public int CompactionsSeen { get; set; }

    /// <summary>The settings of all brokers; node, ids and peers are filled in.</summary>
    public BrokerSettings Settings { get; set; } = new()
    {
        DataDirectory = "/data",
        DiskHeadroomBytes = 0,
        RetentionCheckMs = 2_000,
        MetadataSegmentBytes = Limits.SegmentBytesMin,
        CleanerIntervalMs = 400,
        Defaults = new DefaultValues { Topic = new TopicConfig { SegmentBytesMax = Limits.SegmentBytesMin } },
        Groups = new GroupSettings { OffsetsPartitions = 2, TimeoutMsMin = 500, InitialRebalanceDelayMs = 200 },
        Transactions = new TransactionSettings { Partitions = 2 },
    };

    public SimNode Node(NodeId id) => Nodes[id.Value - 1];

    /// <summary>The voters of a partition.</summary>
    public IReadOnlyList<NodeId> VotersOf(PartitionId partition) => Checks.VotersOf(partition) ?? Founders;

    public static string PeerAddressOf(NodeId node) => $"node-{node}:7071";

    /// <summary>A cluster with the same machines, settings and time, whose disks are empty and whose logs are not checked.</summary>
    public SimCluster Successor(Action<string>? trace)
    {
        var successor = new SimCluster(~Seed, Founders.Count, trace, spares: Nodes.Count - Founders.Count)
        {
            IsChecked = false,
            Settings = Settings,
            AllowedLosses = AllowedLosses,
        };
        AllowedLosses.Trace = successor.Trace;
        successor.RunUntil(Scheduler.NowTicks);
        return successor;
    }

    /// <summary>Call it after setting <see cref="SimNode.IsInService"/>.</summary>
    public void UpdateInService() => InService = [.. Nodes.Where(n => n.IsInService)];

    /// <summary>Starts a machine that was switched off as a new node: it is empty, and joins through the others.</summary>
    public void TakeIntoService(SimNode node)
    {
        Trace.Note("switched on", node.Id.Value);
        if (node.Lives > 0)
        {
            node.Wipe(disk: true, store: true);
            node.IsDamaged = false;
            Checks.Exempt(node.Id);
        }

        node.Joinings++;
        node.IsInService = true;
        UpdateInService();
        node.Start();
    }

    /// <summary>Switches a machine off. Its disk is never read again.</summary>
    public void TakeOutOfService(SimNode node, LossMode mode)
    {
        Trace.Note("switched off", node.Id.Value);
        node.IsInService = false;
        UpdateInService();
        node.Kill(mode);
    }

    /// <summary>Takes steps until a moment of virtual time.</summary>
    public void RunUntil(long ticks)
    {
        while (Scheduler.StepUntil(ticks))
        {
        }
    }

    /// <summary>Takes steps until a condition holds or the time is up. Returns whether it holds.</summary>
    public bool RunUntil(Func<bool> holds, long forTicks)
    {
        long end = Scheduler.NowTicks + forTicks;
        while (!holds())
        {
            if (!Scheduler.StepUntil(end))
            {
                return holds();
            }
        }

        return true;
    }

    /// <summary>A change takes many round trips between the nodes, so only a network that works must let it succeed in time.</summary>
    public bool TryWithAndWithoutNetworkFaults(Func<bool> succeeds)
    {
        if (succeeds())
        {
            return true;
        }

        SimNetworkFaults faults = Network.Faults;
        Network.Faults = new SimNetworkFaults();
        bool hasSucceeded = succeeds();
        Network.Faults = faults;
        return hasSucceeded;
    }

    /// <summary>Ends all processes and releases their resources outside the simulation.</summary>
    public void End()
    {
        foreach (SimNode node in Nodes)
        {
            node.Ended = null;
            node.Kill(LossMode.KeepAll);
        }
    }

    internal BrokerDependencies SurroundingsOf(SimNode node, TimeProvider time)
    {
        BrokerSettings settings = Settings with
        {
            NodeId = node.Id,
            NewId = NextId,
            Cluster = ClusterOf(node),
            Defaults = node.Defaults ?? Settings.Defaults,
        };
        IPeerTransport? peers = IsStandalone ? null : Network.Attach(node);
        var log = new SimLog(Trace, node.Id.Value, node.Warnings);
        return new BrokerDependencies(settings, node.Disk, node.Store, time, log, node.Fatal, peers)
        {
            Tables = node.Tables,
        };
    }

    internal void Observe(SimNode node, bool isWhole)
    {
        if (IsChecked)
        {
            Checks.Observe(node, isWhole);
        }
    }

    internal void NodeDied(SimNode node, bool isSilent, bool isInStep)
    {
        Network.Gone(node.Id, isSilent);
        Checks.Died(node, isInStep);
    }

    private ClusterSettings? ClusterOf(SimNode node) => IsStandalone ? null : new ClusterSettings
    {
        Nodes = node.Joinings > 0 ? [] : [.. Founders.Select(n => new ClusterNode(n, PeerAddressOf(n)))],
        Join = node.Joinings > 0 ? [.. InService.Where(n => n != node).Select(n => PeerAddressOf(n.Id)).DefaultIfEmpty("nobody:7071")] : [],
        Removed = _ => StopSoon(node),
        ClientAddress = () => $"node-{node.Id}:7070",
        AutoBalance = BalancesItself,
        FetchBytesMax = FetchBytesMax,
        SweepTicks = SweepTicks,
        Seed = Seed,
        SupportedFeatures = node.Reads,
    };

    private void StopSoon(SimNode node)
    {
        int life = node.Lives;
        Scheduler.After(SimScheduler.Ms(1), () =>
        {
            if (node.Lives == life)
            {
                node.Stop();
            }
        });
    }

    private Guid NextId()
    {
        Span<byte> bytes = stackalloc byte[16];
        _ids.NextBytes(bytes);
        return new Guid(bytes);
    }
}
