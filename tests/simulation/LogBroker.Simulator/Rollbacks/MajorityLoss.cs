using System.Buffers;
using LogBroker.Protocol;
using LogBroker.Raft;
using LogBroker.Storage;
using LogBroker.TestKit;

namespace LogBroker.Simulator;

/// <summary>
/// Loses some nodes permanently, then recovers the cluster from the others (R45 to R49).
/// Survivors crash at any step of it, the lost directories come back, and finally the lost nodes rejoin empty. Not thread-safe.
/// </summary>
internal sealed class MajorityLoss : IProduceCallback
{
    private const int PollMs = 100;
    private const int WaitLimitMs = 90_000;

    private static readonly LossMode[] Losses = Enum.GetValues<LossMode>();

    private readonly SimCluster _cluster;
    private readonly SimNode[] _survivors;
    private readonly RecoveredRecords _records;
    private readonly List<SimNode> _rejoined = [];
    private int _crashesLeft;
    private long _batches;

    /// <summary>Takes the cluster that <see cref="Rollback"/> has moved the disks to. Its nodes are down.</summary>
    public MajorityLoss(SimCluster cluster, NodeId[] survivors, RecoveredRecords records)
    {
        _cluster = cluster;
        _survivors = [.. survivors.Select(cluster.Node)];
        _records = records;
        _crashesLeft = Random.Next(8);
    }

    private SimRandom Random => _cluster.Random;

    /// <summary>The newest metadata in the recovered cluster. Any survivor may be gone, because it stops once it is removed.</summary>
    private MetadataState Metadata => _survivors.Concat(_rejoined)
        .Select(node => node.Broker?.Cluster.MetadataIfBootstrapped)
        .OfType<MetadataLog>()
        .MaxBy(log => log.Applied)!.State;

    /// <summary>Three to six machines, in half of the seeds with moves and changes of nodes under way.</summary>
    public static Swarm SwarmOf(ulong seed)
    {
        Swarm swarm = seed % 2 == 0 ? MembershipMix.Of(seed) : Swarm.OfLog(seed, seed % 4 == 1 ? 3 : 5);
        return AddTo(swarm) with
        {
            FaultySeconds = 2 + (seed % 7),
            Compacts = false,
            IsInMemory = false,
            TableReaders = 0,
            Conditionals = 0,
            Groups = 0,
            Wipes = 0,
            Restores = 0,
            Flips = 0,
        };
    }

    public static Swarm AddTo(Swarm swarm) => swarm with
    {
        LosesMajority = true,
        Membership = swarm.Membership is { } mix ? mix with { ThrottlesPerSecond = 0 } : null,

        // With fewer, the checks' own reads would close files and hit the faults that are meant for the brokers.
        OpenFilesMax = LogEnvironment.OpenFilesMaxDefault,
    };

    /// <summary>
    /// Chooses among the members whose directories an operator could recover from: with metadata, and without flipped bits. Those that are
    /// down come first, because they lack the most. Returns null if there is none.
    /// </summary>
    public static NodeId[]? ChooseSurvivors(SimCluster cluster)
    {
        bool IsIntact(SimNode node) => node is { IsInService: true, IsDamaged: false }
            && cluster.Checks.Find(node.Id, MetadataPartition.PartitionId) is { IsExempt: false } metadata
            && cluster.Checks.Metadata.HasMetadata(metadata);
        NodeId[] Candidates() =>
            [.. cluster.Registered.Where(n => IsIntact(cluster.Node(n)) && cluster.Newest!.Cluster.MemberList.IsStaying(n))];
        if (!cluster.RunUntil(() => Candidates().Length > 0, SimScheduler.Ms(WaitLimitMs)))
        {
            return null;
        }

        NodeId[] candidates = Candidates();
        cluster.Random.Shuffle(candidates);
        int count = (int)cluster.Random.Between(1, candidates.Length - 1);
        return [.. candidates.OrderBy(node => cluster.Node(node).State != SimNodeState.Down).Take(count)];
    }

    public void Run()
    {
        Recover();
        FenceLostDirectories();
        Rejoin();
        foreach (SimNode node in _cluster.Nodes)
        {
            node.IsInService = node.State != SimNodeState.Down;
        }

        _cluster.UpdateInService();
    }

    public void Completed(ulong correlationId, in ProduceOutcome outcome)
    {
        // Only what the replicas consider committed counts.
    }

    private static IEnumerable<PartitionReplica> ReplicasOf(IEnumerable<SimNode> nodes) =>
        nodes.SelectMany(node => node.Broker?.Hosted.Replicas ?? []).Where(replica => !replica.Log.IsClosed);

    /// <summary>Recovers until the survivors alone serve every partition, even if they crash meanwhile.</summary>
    private void Recover()
    {
        foreach (SimNode node in _survivors)
        {
            Request(node);
            node.Ended = () => StartSoon(node);
            StartSoon(node);
        }

        // Lost nodes that run meanwhile may form their own majority and write records that must never reach a survivor.
        // With a store they would also upload them, which is why the operator must keep those nodes stopped.
        foreach (SimNode lost in LostDirectories().Where(_ => _cluster.Settings.Archive.OpenStore is null && Random.Chance(0.5)))
        {
            lost.Start();
        }

        for (int looks = Random.Next(100); looks > 0; looks--)
        {
            Write(_cluster.Nodes);
            Wait();
        }

        _crashesLeft = 0;
        Array.ForEach(_survivors, node => node.Machine.CrashAt = null);
        _cluster.Network.Faults = new SimNetworkFaults();
        Until("SurvivorsServe", WhyNotServed);
        Write(_survivors);
        Wait();
        foreach (PartitionReplica leader in ReplicasOf(_survivors).Where(replica => replica.View.Serves))
        {
            _records.Note(leader, leader.Core.HighWatermark);
        }
    }

    /// <summary>Runs the recovery command, and repeats it if power is lost at any step.</summary>
    private void Request(SimNode node)
    {
        var recovery = new OfflineRecovery(node.Disk, _cluster.Settings.DataDirectory) { SupportedFeatures = NextVersion.Features };
        NodeId[] lost = [.. _cluster.Nodes.Except(_survivors).Select(n => n.Id)];
        RecoveryPreview preview = recovery.Preview(lost, [.. _survivors.Select(n => n.Id)], CancellationToken.None).Value;
        node.Machine.CrashAt = node.Machine.Operations + Random.Next(12);
        try
        {
            _ = recovery.Request(preview, new Guid(Random.Next(), 0, 0, new byte[8]));
        }
        catch (SimulatedCrashException)
        {
            node.Machine.Restart(Random.Pick(Losses), Random);
        }

        node.Machine.CrashAt = null;
        Invariant.Require(recovery.Request(preview, new Guid(Random.Next(), 0, 0, new byte[8])) is null);
    }

    private void StartSoon(SimNode node) => _cluster.Scheduler.After(SimScheduler.Ms(Random.Between(1, 800)), () =>
    {
        node.Start();
        if (_crashesLeft-- > 0)
        {
            node.KillInOperation(Random.Next(Random.Pick([40, 150, 400])), Random.Pick(Losses));
        }
    });

    /// <summary>Checks that a node on a lost directory stops when it contacts a survivor, and does not start again.</summary>
    private void FenceLostDirectories()
    {
        foreach (SimNode lost in LostDirectories().Where(node => Metadata.Members.Has(node.Id)))
        {
            Until("LostDirectoryIsFenced", () =>
            {
                if (lost.State == SimNodeState.Down && lost.Refusal is null)
                {
                    lost.Start();
                }

                return lost.Refusal is null && Metadata.Members.Has(lost.Id) ? $"node {lost.Id} runs on its old directory" : null;
            });
        }
    }

    /// <summary>Rejoins the lost nodes with empty directories. Each partition must regain all replicas, with all records.</summary>
    private void Rejoin()
    {
        foreach (SimNode lost in _cluster.Nodes.Except(_survivors))
        {
            _cluster.TakeOutOfService(lost, LossMode.KeepAll);
            lost.Wipe(disk: true, store: true);
        }

        foreach (SimNode lost in _cluster.Nodes.Except(_survivors).Where(node => Metadata.Members.Has(node.Id)))
        {
            bool keepsFlags = _cluster.Founders.Contains(lost.Id) && _survivors.Any(node => _cluster.Founders.Contains(node.Id));
            lost.Joinings = keepsFlags ? 0 : 1;
            lost.Start();
            _rejoined.Add(lost);
        }

        Until("ReplicasReturn", WhyNotReplicated);
        foreach (PartitionReplica replica in ReplicasOf(_cluster.Nodes).Where(replica => replica.Core.IsVoter))
        {
            _records.RequireIn(replica);
        }
    }

    private IEnumerable<SimNode> LostDirectories() => _cluster.Nodes.Except(_survivors).Where(
        node => MetaFile.TryRead(node.Disk, _cluster.Settings.DataDirectory) is { IsOk: true, Value.IsBootstrapped: true }).ToArray();

    private string? WhyNotServed() =>
        Array.Find(_survivors, node => node.Broker is not { Cluster.NotReady: null }) is { } late
            ? $"node {late.Id} is {late.State}: {late.Refusal ?? late.Broker?.Cluster.NotReady}"
            : Metadata.Partitions.Where(p => !ReplicasOf(_survivors).Any(replica => replica.Id == p.Id && replica.View.Serves))
                .Select(p => $"{p.Name} has no leader")
                .FirstOrDefault();

    private string? WhyNotReplicated()
    {
        ILookup<PartitionId, RaftCore> voters = ReplicasOf(_cluster.Nodes).Where(r => r.Core.IsVoter).ToLookup(r => r.Id, r => r.Core);
        return Metadata.Partitions
            .Where(p => p.Target is not null
                || voters[p.Id].Count() != p.Nodes.Count
                || voters[p.Id].DistinctBy(core => core.AppendedPosition).Count() > 1
                || voters[p.Id].Any(core => !core.HasVotingRights || core.HighWatermark < core.End))
            .Select(p => $"{p.Name} is wanted on {string.Join(',', p.FinalNodes)}, and has "
                + string.Join(", ", voters[p.Id].Select(core => $"{core.VoterConfig} at {core.AppendedPosition}")))
            .FirstOrDefault();
    }

    /// <summary>One batch for each partition that these nodes lead.</summary>
    private void Write(IEnumerable<SimNode> nodes)
    {
        foreach (SimNode node in nodes)
        {
            foreach (PartitionReplica leader in ReplicasOf([node]).Where(r => r.View.Serves && !r.Topic.IsInternal).ToArray())
            {
                using var builder = new BatchBuilder(Limits.BatchBytesDefault);
                Invariant.Require(builder.TryAppend(1_000, "key"u8, BitConverter.GetBytes(++_batches)));
                byte[] batch = builder.Finish().ToArray();
                var command = new ProduceCommand(leader.Name, 0, RequiredAcks.Quorum, 1_000, Epoch.None);
                node.Call(broker => broker.Produce(command, BatchBuffer.CopyOf(new ReadOnlySequence<byte>(batch)), this).AsTask());
            }
        }
    }

    private void Wait() => _cluster.RunUntil(_cluster.Scheduler.NowTicks + SimScheduler.Ms(PollMs));

    private void Until(string invariant, Func<string?> whyNot)
    {
        for (int ms = 0; whyNot() is { } why; ms += PollMs)
        {
            if (ms >= WaitLimitMs)
            {
                throw new SimViolation(invariant, $"with the survivors {string.Join(',', _survivors.Select(node => node.Id))}, {why}");
            }

            Wait();
        }
    }
}
