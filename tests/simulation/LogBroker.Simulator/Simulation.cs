using LogBroker.Protocol;
using LogBroker.TestKit;

namespace LogBroker.Simulator;

/// <summary>The result of a seed.</summary>
/// <param name="Seed">The seed.</param>
/// <param name="TraceHash">The same for two runs of the seed.</param>
/// <param name="Steps">Events that ran.</param>
/// <param name="VirtualSeconds">Virtual time that passed.</param>
/// <param name="Violation">The violated invariant, or null.</param>
/// <param name="Acknowledged">Batches acknowledged.</param>
/// <param name="Commits">Acknowledged offset commits.</param>
/// <param name="Elections">Leaders seen, over all partitions.</param>
/// <param name="Faults">Faults that happened, by kind.</param>
/// <param name="Compactions">How often replicas swapped in compacted segments.</param>
/// <param name="Lost">Committed batches of <c>durability=memory</c> topics that power cuts lost.</param>
/// <param name="Clients">Counts of group, table and conditional append activity.</param>
/// <param name="Moves">Counts of node and replica changes.</param>
/// <param name="LastLines">The newest lines of the trace, when they were kept.</param>
/// <param name="Happened">The features that did work, and the events that took place.</param>
/// <param name="AllowedLosses">The rules of the manual by which the checks have excused a loss.</param>
internal sealed record SimulationResult(
    ulong Seed,
    ulong TraceHash,
    long Steps,
    double VirtualSeconds,
    SimViolation? Violation,
    int Acknowledged,
    long Commits,
    int Elections,
    IReadOnlyDictionary<string, int> Faults,
    int Compactions,
    int Lost,
    ClientCounts Clients,
    MoveCounts Moves,
    IReadOnlyList<string> LastLines,
    IReadOnlySet<Factor> Happened,
    IReadOnlyList<SimLossRule> AllowedLosses);

/// <summary>
/// Runs one seed: creates topics, runs clients under faults, then heals everything and requires convergence. Not thread-safe.
/// </summary>
internal sealed partial class Simulation
{
    private static readonly long FormingTicksMax = SimScheduler.Ms(60_000);
    private static readonly long ConvergenceTicksMax = SimScheduler.Ms(60_000);
    private static readonly long ReadTicksMax = SimScheduler.Ms(30_000);

    private readonly Swarm _swarm;
    private readonly SimCluster _cluster;
    private readonly Faults _faults;
    private readonly Clients _clients;
    private readonly TopicChanges _changes;
    private readonly SimRandom _values;
    private readonly SimUpgrade? _upgrade;
    private readonly DifferingDefaults? _defaults;
    private readonly MembershipChanges? _membership;
    private readonly SelfHealing? _selfHealing;
    private readonly ArchiveWorkload? _archive;
    private readonly IndexWorkload? _index;
    private readonly RecreatedTopic? _recreated;
    private readonly List<PlainProducer> _plain = [];
    private readonly List<IdempotentProducer> _idempotent = [];
    private readonly List<PartitionReader> _readers = [];
    private readonly List<OffsetCommitter> _committers = [];
    private long _batches;

    private Simulation(ulong seed, Swarm swarm, Action<string>? trace, int keptLines)
    {
        _swarm = swarm;
        _cluster = new SimCluster(seed, swarm.Nodes, trace, keptLines, swarm.Membership?.Spares ?? 0);
        _cluster.Network.Faults = swarm.Network;
        _cluster.FetchBytesMax = swarm.FetchBytesMax;
        _cluster.SweepTicks = swarm.SweepTicks;
        _cluster.Settings = _cluster.Settings with { CleanerMapBytes = swarm.CleanerMapBytes, OpenFilesMax = swarm.OpenFilesMax };
        _cluster.Settings = _cluster.Settings with { MappingsMax = swarm.MappingsMax, Queues = swarm.Queues?.Settings ?? new() };
        _cluster.Settings = _cluster.Settings with { Journal = swarm.Journal };
        _cluster.Settings = _cluster.Settings with { ScrubPeriodMs = swarm.ScrubPeriodMs ?? _cluster.Settings.ScrubPeriodMs };
        if (swarm.SnapshotPartBytes is { } partBytes)
        {
            _cluster.Settings = _cluster.Settings with
            {
                MetadataSnapshotBytes = Swarm.SnapshotBytes,
                MetadataSnapshotPartBytes = partBytes,
            };
        }

        _faults = new Faults(_cluster, swarm, _cluster.Random.Fork());
        _defaults = DifferingDefaults.Draw(_cluster, swarm, _faults);
        _clients = new Clients(_cluster, swarm, _cluster.Random.Fork());
        _changes = new TopicChanges(_clients);
        _values = _cluster.Random.Fork();
        _upgrade = swarm.OldVersions > 0 ? new SimUpgrade(_cluster, _cluster.Random.Fork(), swarm.OldVersions) : null;
        _membership = swarm.Membership is { } mix ? new MembershipChanges(_clients, mix, _faults, _cluster.Random.Fork()) : null;
        _selfHealing = swarm.Membership?.ReplaceAfterMs is { } afterMs ? new SelfHealing(_cluster, _faults, afterMs) : null;
        _archive = swarm.Archive is null ? null : new ArchiveWorkload(_clients, _changes);
        _index = swarm.IsIndexed ? new IndexWorkload(_clients, () => [.. _changes.Partitions, .. _changes.Tables]) : null;
        _recreated = swarm.RecreatesTopic ? new RecreatedTopic(_clients, _changes, NewBatch) : null;
    }

    /// <summary>Runs a seed.</summary>
    public static SimulationResult Run(ulong seed, Swarm swarm, Action<string>? trace = null, int keptLines = 0)
    {
        var simulation = new Simulation(seed, swarm, trace, keptLines);
        SimViolation? violation = null;
        try
        {
            simulation.Live(trace);
        }
        catch (SimViolation e)
        {
            violation = e;
        }
        catch (Exception e)
        {
            violation = new SimViolation("SimulatorWorks", e.ToString());
        }

        SimCluster cluster = simulation._cluster;
        cluster.End();
        return new SimulationResult(
            seed,
            cluster.Trace.Hash,
            cluster.Scheduler.Steps,
            cluster.Scheduler.NowTicks / (double)TimeSpan.TicksPerSecond,
            violation,
            simulation._clients.Acknowledged,
            simulation._committers.Sum(c => c.Acknowledged) + simulation._groups.Sum(g => g.Commits),
            cluster.Checks.Partitions.Sum(p => p.LeadersSeen),
            simulation._faults.Counts,
            cluster.CompactionsSeen,
            cluster.Checks.Partitions.Sum(p => p.BatchesLost),
            simulation.FeatureCounts() with { FeatureUses = simulation._upgrade?.Uses ?? 0 },
            simulation._membership?.Counts ?? default,
            [.. cluster.Trace.Kept],
            simulation.Happened(),
            cluster.AllowedLosses.Rules);
    }

    private void Live(Action<string>? trace)
    {
        RunFaults();
        _defaults?.End();
        _selfHealing?.End();
        if (_swarm is { LosesMajority: true, LosesMajorityAfterHealing: false })
        {
            LetSurvivorFallBehind();
        }
        else
        {
            Heal();
            RunEventsAfterHealing();
            RunFinalChecks();
        }

        if (_swarm.LosesMajority || _swarm.RestoresAllNodes)
        {
            if (_swarm.WrongClocks > 0)
            {
                _faults.Victim.WallOffsetTicks = 0; // it may be the only survivor
            }

            _events.UnionWith(Rollback.Run(_clients, _changes, _archive?.Store, _queue?.Checks, trace));
        }
    }

    private void RunFaults()
    {
        foreach (SimNode node in _cluster.Nodes)
        {
            node.Pace = _swarm.Pace;
            _upgrade?.Choose(node);
            node.Ended = () =>
            {
                _upgrade?.Choose(node);
                _defaults?.Choose(node);
                _faults.NodeDown(node);
            };
            if (node.IsInService)
            {
                _cluster.Scheduler.After(SimScheduler.Ms(_cluster.Random.Between(0, 300)), node.Start);
            }
        }

        MakeTopics();
        _queue = _swarm.Queues is null ? null : new QueueWorkload(_clients, _changes);
        _queue?.Begin();
        _faults.Begin();
        _upgrade?.Begin();
        _defaults?.Begin();
        _membership?.Begin();
        _selfHealing?.Begin();
        BeginClients();
        _archive?.Begin(_readers);
        _index?.Begin();
        _recreated?.Begin();
        if (_swarm.Sickness is { } sickness)
        {
            new SickNode(_clients, _faults.Victim).Run(sickness, _changes.Partitions, () => NewBatch(1));
        }

        _cluster.RunUntil(_cluster.Scheduler.NowTicks + SimScheduler.Ms(_swarm.FaultySeconds * 1_000));
    }

    private void LetSurvivorFallBehind()
    {
        if (_swarm.SurvivorDownSeconds > 0)
        {
            _faults.KeepDown(_cluster.Random.Pick(_cluster.InService));
            _cluster.RunUntil(_cluster.Scheduler.NowTicks + SimScheduler.Ms(_swarm.SurvivorDownSeconds * 1_000));
        }
    }

    private void Heal()
    {
        _faults.Damage.RequireIntactCopies();
        _archive?.Heal();
        _index?.Heal();
        _faults.Heal();
        _upgrade?.End();
        _defaults?.RestartWrongNode();
        _membership?.End();
        _clients.Heal();
        _changes.End();
        _plain.ForEach(p => p.End());
        _idempotent.ForEach(p => p.End());
        _committers.ForEach(c => c.End());
        EndFeatures();
        _transactions?.RequireNothingHangs(() => _copiers.TrueForAll(c => c.HasStopped));
        _queue?.Drain();
        Converge();
        if (_swarm.DamagesPerSecond > 0)
        {
            _faults.Damage.RequireRepaired();
            Converge();
        }
    }

    private void RunFinalChecks()
    {
        _changes.TrimWhatIsQuiet();
        Converge();
        _archive?.Converge();
        ReadEverywhere();
        Converge(); // a new transaction coordinator may have repeated its markers meanwhile
        CheckFeatures();
        _clients.RunToEnd(RequireAcknowledgedRecords());
    }

    /// <summary>A reader must get every committed record that no trim, retention or newer record has released.</summary>
    private async Task RequireAcknowledgedRecords()
    {
        var records = new AcknowledgedRecords(_changes, _cluster.AllowedLosses);
        var client = new RetryingClient(_clients);
        foreach (TopicPartition name in _changes.All)
        {
            if (TopicChanges.IsExpiring(name))
            {
                _cluster.AllowedLosses.Allow(SimLossRule.Retention, name, "all records are due");
                continue;
            }

            SimPartition partition = _cluster.Checks.Find(name)!;
            records.AddCommitted(partition, partition.CommittedEnd, _ => Promise.Readable);
            records.RequireKept(name, await client.ReadAll(name), stored: new HashSet<RecordId>());
        }
    }

    private void MakeTopics()
    {
        int made = 0;
        for (int i = 0; i < _swarm.Topics; i++)
        {
            int partitions = (int)_cluster.Random.Between(1, _swarm.PartitionsMax);
            _changes.Create($"topic-{(char)('a' + i)}", partitions, () => made++);
        }

        int due = _swarm.Topics;
        if (HasTables)
        {
            due++;
            _changes.CreateTables(() => made++);
        }

        if (!_cluster.TryWithAndWithoutNetworkFaults(() => _cluster.RunUntil(() => made == due, FormingTicksMax)))
        {
            throw new SimViolation("ClusterForms", $"{made} of {due} topics were made within a minute without faults");
        }
    }

    private void BeginClients()
    {
        for (int i = 0; i < _swarm.PlainProducers; i++)
        {
            _plain.Add(new PlainProducer(_clients, () => _values.Pick(_changes.Partitions), NewBatch));
        }

        for (int i = 0; i < _swarm.IdempotentProducers; i++)
        {
            _idempotent.Add(new IdempotentProducer(_clients, _values.Pick(_changes.Partitions), (n, p, s) => NewBatch(n, p, s)));
        }

        for (int i = 0; i < _swarm.Readers; i++)
        {
            bool readsFollowers = _values.Next(2) == 0;
            _readers.Add(new PartitionReader(_clients, _values.Pick(_changes.Partitions), readsFollowers)
            {
                TrimmedUpto = _changes.TrimmedUpto,
            });
        }

        _plain.ForEach(p => p.Begin());
        _idempotent.ForEach(p => p.Begin());
        _readers.ForEach(r => r.Begin());
        for (int i = 0; i < _swarm.Committers; i++)
        {
            _committers.Add(new OffsetCommitter(_clients, $"group-{i}", _values.Pick(_changes.Partitions)));
        }

        _committers.ForEach(c => c.Begin());
        _changes.Begin();
        BeginFeatures();
    }

    private byte[] NewBatch(int records) => NewBatch(records, null, -1);

    /// <summary>Builds a batch of unique values, each prefixed with the batch number.</summary>
    private byte[] NewBatch(int records, ProducerIdentity? producer, int sequence)
    {
        using var builder = new BatchBuilder(Limits.BatchBytesMax);
        long number = ++_batches;
        for (int i = 0; i < records; i++)
        {
            var value = new byte[12 + _values.Next(_swarm.ValueBytesMax)];
            BitConverter.TryWriteBytes(value, number);
            BitConverter.TryWriteBytes(value.AsSpan(8), i);
            if (!_swarm.Compacts)
            {
                Invariant.Require(builder.TryAppend(1_000 + number, OptionalBytes.Null, value));
                continue;
            }

            byte[] key = [(byte)'k', (byte)_values.Next(12)];
            Invariant.Require(builder.TryAppend(1_000 + number, key, _values.Next(8) == 0 ? null : value));
        }

        return producer is { } p ? builder.Finish(p.Id, p.Epoch, sequence).ToArray() : builder.Finish().ToArray();
    }

    /// <summary>After the healing, all replicas must reach the same log end and all producers finish, in bounded time.</summary>
    private void Converge()
    {
        long end = _cluster.Scheduler.NowTicks + ConvergenceTicksMax;
        while (_membership?.WhyNotEnded() is { } open)
        {
            if (_cluster.Scheduler.NowTicks >= end)
            {
                throw new SimViolation("ChangeEnds", $"a minute after all was healed {open}");
            }

            _cluster.RunUntil(_cluster.Scheduler.NowTicks + SimScheduler.Ms(100));
        }

        if (!_cluster.RunUntil(() => WhyNotConverged() is null, end - _cluster.Scheduler.NowTicks))
        {
            throw new SimViolation("Converges", $"a minute after all was healed {WhyNotConverged()}");
        }
    }

    private string? WhyNotConverged()
    {
        foreach (SimNode node in _cluster.InService)
        {
            if (node.State != SimNodeState.Up)
            {
                return $"node {node.Id} is {node.State}: {node.Refusal}";
            }
        }

        if (_idempotent.Find(p => !p.IsDone) is { } producer)
        {
            return producer.Condition;
        }

        if (_committers.Find(c => !c.IsDone) is { } committer)
        {
            return committer.Condition;
        }

        if (!_changes.AreTrimsAcknowledged)
        {
            return $"a deletion of records has no answer, {_changes.LastRefusal}";
        }

        return WhyFeaturesNotConverged() ?? _upgrade?.WhyNotConverged() ?? _cluster.Checks.WhyNotConverged();
    }

    /// <summary>Checks that every node serves all committed records from its own replica.</summary>
    private void ReadEverywhere()
    {
        _readers.ForEach(r => r.End());
        BuryLost();
        var link = new ClientLink(_cluster.Nodes.Count);
        foreach (TopicPartition name in _changes.Partitions.Concat(_changes.Tables))
        {
            SimPartition partition = _cluster.Checks.Find(name)
                ?? throw new SimViolation("ReadableEverywhere", $"{name} was created and is nowhere");
            CheckDeleted(partition);
            foreach (NodeId node in _cluster.VotersOf(partition.Id))
            {
                ReadAll(link, node, partition);
            }
        }
    }

    /// <summary>Waits for in-flight responses. After that, no record lost in a power cut may be visible.</summary>
    private void BuryLost()
    {
        if (_cluster.Checks.Partitions.Any(p => p.Losses > 0))
        {
            _cluster.RunUntil(_cluster.Scheduler.NowTicks + SimScheduler.Ms(100));
            foreach (SimPartition partition in _cluster.Checks.Partitions)
            {
                partition.ForgetLost();
            }

            _cluster.RunUntil(_cluster.Scheduler.NowTicks + SimScheduler.Ms(1_000)); // lets table readers see the final state
        }
    }

    /// <summary>An acknowledged trim holds under any leader. (A single-node cluster loses it with its state store.)</summary>
    private void CheckDeleted(SimPartition partition)
    {
        IReadOnlyList<NodeId> voters = _cluster.VotersOf(partition.Id);
        Offset upto = _changes.DeletedUpto(partition.Name);
        foreach (NodeId node in voters.Where(n => voters.Count > 1 && LogStartOf(n, partition) < upto))
        {
            throw new SimViolation(
                "DeletedStaysDeleted", $"{partition.Name}: node {node} begins at {LogStartOf(node, partition)}, deleted up to {upto}");
        }
    }

    private void ReadAll(ClientLink link, NodeId node, SimPartition partition)
    {
        Offset at = Offset.None;
        long giveUpTicks = _cluster.Scheduler.NowTicks + ReadTicksMax;
        while (at < partition.CommittedEnd)
        {
            Offset from = at == Offset.None ? LogStartOf(node, partition) : at;
            (CallEnd end, ReadItem? item) = ReadOnce(link, node, partition.Name, from);
            if (item is { Error: null, Bytes.Length: > 0 } || (item is { Error: null } && from >= partition.CommittedEnd))
            {
                at = PartitionReader.Take(_cluster, partition.Name, node, from, item.Bytes);
                continue;
            }

            bool wasTrimmed = item?.Error?.Code == ErrorCode.OffsetOutOfRange && from < _changes.TrimmedUpto(partition.Name);
            if (wasTrimmed || (_archive is not null && from < LogStartOf(node, partition)))
            {
                at = Offset.None; // the last trim or local retention arrived here meanwhile
            }

            // This read itself detects corruption, and the replica then refetches the data from another node.
            if (_cluster.Scheduler.NowTicks > giveUpTicks)
            {
                throw new SimViolation("ReadableEverywhere", $"{partition.Name}: node {node} at {from} answers {end} {item?.Error}");
            }

            _cluster.RunUntil(_cluster.Scheduler.NowTicks + SimScheduler.Ms(200));
        }
    }

    private (CallEnd End, ReadItem? Item) ReadOnce(ClientLink link, NodeId node, TopicPartition partition, Offset from)
    {
        (CallEnd End, ReadItem? Item) response = (CallEnd.NoResponse, null);
        bool isDone = false;
        PartitionReader.Fetch(_clients, link, node, partition, from, 0, true, (end, item) => (response, isDone) = ((end, item), true));
        _cluster.RunUntil(() => isDone, SimScheduler.Ms(10_000));
        return response;
    }

    private Offset LogStartOf(NodeId node, SimPartition partition) =>
        _cluster.Checks.Find(node, partition.Id)?.LogStart ?? Offset.Zero;
}
