using LogBroker.Protocol;
using LogBroker.Storage;
using LogBroker.TestKit;

namespace LogBroker.Simulator;

/// <summary>
/// The fault injector. On every tick it may start each kind of fault in the <see cref="Swarm"/>, and schedules its end. Faults that may
/// destroy the last copy of a record hit only one node, the victim. <see cref="DiskDamage"/> hits all nodes. Not thread-safe.
/// </summary>
internal sealed class Faults(SimCluster cluster, Swarm swarm, SimRandom random)
{
    private static readonly long BeatTicks = SimScheduler.Ms(50);
    private const double BeatSeconds = 0.05;
    private const double CopiesPerSecond = 0.4;

    private (SimDiskCopy Disks, int Joinings)? _copy;
    private SimNode? _asleep;
    private SimNode? _keptDown;
    private bool _isOver;

    /// <summary>The one node that may lose data at rest.</summary>
    public SimNode Victim { get; } = random.Pick(cluster.Nodes);

    /// <summary>Faults that happened, by kind.</summary>
    public SortedDictionary<string, int> Counts { get; } = new(StringComparer.Ordinal);

    public DiskDamage Damage => field ??= new DiskDamage(cluster, swarm, Victim, Count);

    private Accidents Accidents => field ??= new Accidents(cluster, swarm, Count);

    private Suspensions Suspensions => field ??= new Suspensions(cluster, swarm, Count);

    public void Begin()
    {
        cluster.Scheduler.After(BeatTicks, Beat);
        cluster.Checks.StepOfChange = swarm.Membership is { AimedFaults: > 0 and var chance } ? node => Aim(node, chance) : null;
        cluster.Network.Sending = swarm is { Transactions.AimedFaults: > 0 } or { Queues.AimedFaults: > 0 } ? AimAtMessage : null;
    }

    /// <summary>Ends all faults: the network heals, disks are fast and have free space, and all nodes run.</summary>
    public void Heal()
    {
        _isOver = true;
        _asleep = null;
        cluster.Trace.Note("heal", 0);
        cluster.Network.Faults = new SimNetworkFaults();
        cluster.Network.Heal();
        foreach (SimNode node in cluster.Nodes)
        {
            Cure(node);
            node.Machine.CrashAt = null;
            if (node.IsPaused)
            {
                node.Resume();
            }

            StartIfDown(node);
        }
    }

    /// <summary>Schedules the restart of a node that went down for any reason.</summary>
    public void NodeDown(SimNode node)
    {
        Cure(node);
        if (_isOver)
        {
            cluster.Scheduler.After(SimScheduler.Ms(10), () => StartIfDown(node));
            return;
        }

        long after = SimScheduler.Ms(random.Between(5, (long)(swarm.DownSecondsMax * 1_000)));
        cluster.Scheduler.After(after, () =>
        {
            if (node.State == SimNodeState.Down && node.IsInService && !_isOver)
            {
                if (node == Victim)
                {
                    DamageAtRest(node);
                }

                Damage.BeforeStart(node);
                Accidents.BeforeStart(node, isVictim: node == Victim);
            }

            StartIfDown(node);
        });
    }

    /// <summary>Kills a node's process, and does not start it until <see cref="Release"/>.</summary>
    public void KeepDown(SimNode node)
    {
        _keptDown = node;
        Count("kept down", node, n => n.Kill(LossMode.KeepAll));
    }

    public void Release()
    {
        SimNode node = _keptDown!;
        _keptDown = null;
        StartIfDown(node);
    }

    private void StartIfDown(SimNode node)
    {
        if (node.State == SimNodeState.Down && node.IsInService && node != _asleep && node != _keptDown)
        {
            node.Start();
        }
    }

    private static void Cure(SimNode node)
    {
        node.MayDie = false;
        node.Disk.Fault = null;
        node.FreeSpace();
    }

    private void Beat()
    {
        if (_isOver)
        {
            return;
        }

        cluster.Scheduler.After(BeatTicks, Beat);
        Try(swarm.CrashesPerSecond, Crash);
        Try(swarm.Restores > 0 ? CopiesPerSecond : 0, () => Count("copy", Victim, n => _copy = (n.Copy(), n.Joinings)));
        Try(swarm.StopsPerSecond, () => Count("stop", Any(), n => n.Stop()));
        Try(swarm.VictimStopsPerSecond, () => Count("stop", Victim, n => n.Stop()));
        Try(swarm.PausesPerSecond, () => Count("pause", Any(), Pause));
        Try(swarm.PartitionsPerSecond, Partition);
        Try(swarm.LinkResetsPerSecond, () => Count("reset", Any(), n => cluster.Network.Reset(n.Id, Other(n.Id))));
        Try(swarm.ClogsPerSecond, () => Count("clog", Any(), n => Clog(n.Id, Other(n.Id))));
        Try(swarm.SwizzlesPerSecond, Swizzle);
        Try(swarm.ClockJumpsPerSecond, () => Count("clock", Any(), JumpClock));
        Try(swarm.SlowDisksPerSecond, () => Count("slow disk", Any(), SlowDown));
        Try(swarm.FailedSyncsPerSecond, () => Count("failed sync", Any(), FailSync));
        Try(swarm.FullDisksPerSecond, () => Count("full disk", Any(), FillDisk));
        Try(_asleep is null ? swarm.Membership?.SleepsPerSecond ?? 0 : 0, () => Count("sleep", Any(), Sleep));
        Suspensions.OnBeat(BeatSeconds);
        Damage.OnBeat(BeatSeconds);
    }

    private void AimAtMessage(PeerIdentity from, NodeId to, PeerMessage message)
    {
        if (message is TransactionMessage)
        {
            Aim(cluster.Node(from.Node), swarm.Transactions!.AimedFaults);
        }
        else if (message is QueueMessage { Frame.Request: var request })
        {
            Aim(cluster.Node(from.Node), swarm.Queues!.AimedFaults * (request?.HasDeadLetters == true ? 10 : 1));
        }
    }

    /// <summary>
    /// After a node takes a step of a voter set change, transaction or queue, may crash or isolate it or another node before the next.
    /// </summary>
    private void Aim(SimNode stepping, double chance)
    {
        if (_isOver || !random.Chance(chance))
        {
            return;
        }

        SimNode node = random.Next(4) == 0 ? Any() : stepping;
        cluster.Scheduler.After(SimScheduler.Ms(random.Next(2) * random.UpTo(20)), () => Count("aimed", node, Hit));
    }

    private void Hit(SimNode node)
    {
        switch (_isOver ? -1 : random.Next(3))
        {
            case 0:
                node.Kill(random.Pick(swarm.Losses));
                break;
            case 1:
                node.KillInOperation((int)random.Between(1, 8), random.Pick(swarm.Losses));
                break;
            case 2:
                Isolate(node.Id, isCut: true);
                cluster.Scheduler.After(Seconds(swarm.PartitionSecondsMax), () => Isolate(node.Id, isCut: false));
                break;
        }
    }

    /// <summary>Keeps a node down long enough to miss many changes.</summary>
    private void Sleep(SimNode node)
    {
        _asleep = node;
        node.Kill(random.Pick(swarm.Losses));
        cluster.Scheduler.After(SimScheduler.Ms(random.Between(3_000, 10_000)), () =>
        {
            _asleep = null;
            StartIfDown(node);
        });
    }

    private void Try(double perSecond, Action fault)
    {
        if (random.Chance(perSecond * BeatSeconds))
        {
            fault();
        }
    }

    public void Count(string kind, SimNode node, Action<SimNode> fault)
    {
        Counts[kind] = Counts.GetValueOrDefault(kind) + 1;
        cluster.Trace.Note("fault", node.Id.Value, text: kind);
        fault(node);
    }

    private SimNode Any() => random.Pick(cluster.InService);

    private NodeId Other(NodeId node) => new((((node.Value - 1) + 1 + random.Next(cluster.Nodes.Count - 1)) % cluster.Nodes.Count) + 1);

    private void Crash()
    {
        LossMode mode = random.Pick(swarm.Losses);
        if (random.Chance(swarm.CrashesOfAll))
        {
            foreach (SimNode node in cluster.Nodes)
            {
                LossMode own = swarm.IsInMemory ? random.Pick(swarm.Losses) : mode; // some keep what the others lose
                Count("crash of all", node, n => n.Kill(own));
            }

            return;
        }

        int operations = random.Chance(swarm.CrashesInOperations) ? (int)random.Between(1, 20) : 0;
        Count("crash", random.Chance(swarm.CrashesOfVictim) ? Victim : Any(), n =>
        {
            if (operations > 0)
            {
                n.KillInOperation(operations, mode);
            }
            else
            {
                n.Kill(mode);
            }
        });
    }

    private void Pause(SimNode node)
    {
        if (node.State == SimNodeState.Down || node.IsPaused)
        {
            return;
        }

        int life = node.Lives;
        node.Pause();
        cluster.Scheduler.After(Seconds(swarm.PauseSecondsMax), () =>
        {
            if (node.Lives == life && node.IsPaused)
            {
                node.Resume();
            }
        });
    }

    /// <summary>Splits the nodes in two, at random or one from the others, both ways or one way.</summary>
    private void Partition()
    {
        bool isOneWay = random.Chance(swarm.OneWay);
        bool resets = random.Chance(swarm.Resets);
        if (random.Chance(swarm.PartialPartitions))
        {
            Count("partial partition", Any(), n => CutPair(n.Id, Other(n.Id), isOneWay, resets));
            cluster.Scheduler.After(Seconds(swarm.PartitionSecondsMax), cluster.Network.Heal);
            return;
        }

        int[] side = new int[cluster.Nodes.Count];
        bool isolatesOne = random.Next(2) == 0;
        int one = random.Next(side.Length);
        for (int i = 0; i < side.Length; i++)
        {
            side[i] = isolatesOne ? (i == one ? 1 : 0) : random.Next(2);
        }

        int direction = random.Next(2);
        Count(isOneWay ? "one-way partition" : "partition", cluster.Nodes[one], _ =>
        {
            foreach (SimNode from in cluster.Nodes)
            {
                foreach (SimNode to in cluster.Nodes)
                {
                    int a = side[from.Id.Value - 1];
                    bool isCut = a != side[to.Id.Value - 1] && (!isOneWay || a == direction);
                    if (isCut)
                    {
                        cluster.Network.Cut(from.Id, to.Id, resets);
                    }
                }
            }
        });
        cluster.Scheduler.After(Seconds(swarm.PartitionSecondsMax), cluster.Network.Heal);
    }

    /// <summary>Blocks traffic between two nodes. All other nodes still reach both.</summary>
    private void CutPair(NodeId one, NodeId other, bool isOneWay, bool resets)
    {
        cluster.Network.Cut(one, other, resets);
        if (!isOneWay)
        {
            cluster.Network.Cut(other, one, resets);
        }
    }

    private void Clog(NodeId from, NodeId to) => cluster.Network.Path(from, to).ClogUntilTicks =
        cluster.Scheduler.NowTicks + Seconds(swarm.PartitionSecondsMax);

    /// <summary>Nodes of a random set are cut off one after the other, and come back in another order.</summary>
    private void Swizzle()
    {
        var chosen = cluster.Nodes.Where(_ => random.Next(2) == 0).ToList();
        long at = 0;
        foreach (SimNode node in chosen)
        {
            at += SimScheduler.Ms(random.Between(0, 500));
            cluster.Scheduler.After(at, () => Count("swizzle", node, n => Isolate(n.Id, isCut: true)));
        }

        for (int left = chosen.Count; left > 0; left--)
        {
            int next = random.Next(chosen.Count);
            SimNode node = chosen[next];
            chosen.RemoveAt(next);
            at += SimScheduler.Ms(random.Between(0, 1_000));
            cluster.Scheduler.After(at, () => Isolate(node.Id, isCut: false));
        }
    }

    private void Isolate(NodeId node, bool isCut)
    {
        foreach (SimNode other in cluster.Nodes)
        {
            if (other.Id != node && !_isOver)
            {
                cluster.Network.Path(node, other.Id).IsCut = isCut;
                cluster.Network.Path(other.Id, node).IsCut = isCut;
            }
        }
    }

    private void JumpClock(SimNode node) =>
        node.WallOffsetTicks = random.Next(3) == 0 ? 0 : random.Between(-TimeSpan.TicksPerDay, TimeSpan.TicksPerDay);

    private void SlowDown(SimNode node)
    {
        SimPace usual = swarm.Pace;
        long slowest = SimScheduler.Ms(random.Between(20, 1_000));
        node.Pace = usual with { DiskTicksMin = slowest / 4, DiskTicksMax = slowest };
        cluster.Scheduler.After(Seconds(3), () => node.Pace = usual);
    }

    /// <summary>The next sync fails; the process must end and acknowledge nothing after it.</summary>
    private void FailSync(SimNode node)
    {
        if (node.State == SimNodeState.Down)
        {
            return;
        }

        node.MayDie = true;
        node.Disk.Fault = (operation, path) => operation is "fsync" or "fdatasync"
            ? new DiskFailedException(operation, path, 5, "input/output error")
            : null;
    }

    private void FillDisk(SimNode node)
    {
        DiskSpace space = node.Disk.Space("/");
        long used = space.TotalBytes - space.FreeBytes;
        node.Disk.TotalBytes = used + random.Between(0, 64 * 1024);
        node.MayDie = true; // a truncation or close on a full disk is fatal
        cluster.Scheduler.After(Seconds(3), node.FreeSpace);
        node.Disk.WhileFull = node.FreeSpace; // virtual time cannot pass while a thread waits
    }

    /// <summary>May damage a node's data at rest before it restarts.</summary>
    private void DamageAtRest(SimNode node)
    {
        if (random.Chance(swarm.Wipes))
        {
            Wipe(node);
        }
        else if (random.Chance(swarm.Restores))
        {
            Restore(node);
        }

        // After a power loss the recovery checkpoint may lag the durable data, and a blank sector in between counts as torn (R67).
        if (random.Chance(swarm.Flips) && node.LastLoss == LossMode.KeepAll)
        {
            Count("flip", node, Flip);
        }

        if (swarm.Wipes > 0 && node.Disk.PeekNames("/data/journal") is [_, ..] journalFiles && random.Chance(0.3))
        {
            Count("lost journal file", node, n => n.LoseFile("/data/journal/" + random.Pick([.. journalFiles])));
            cluster.Checks.Exempt(node.Id);
        }
    }

    private void Wipe(SimNode node)
    {
        bool disk = random.Next(2) == 0; // the state store is on that disk
        Count("wipe", node, n => n.Wipe(disk, store: true));
        cluster.Checks.Exempt(node.Id);
    }

    /// <summary>
    /// Restarts the node on a stale copy of its disk, old enough for its peers to detect. For copied files one such peer is enough, because
    /// the node then waits for all peers. A file system rollback needs all peers to know. So do membership changes, because the copy may
    /// not list the one peer that knows.
    /// </summary>
    private void Restore(SimNode node)
    {
        if (_copy is not ({ } copy, int joinings) || joinings != node.Joinings)
        {
            return;
        }

        int knowing = cluster.InService.Count(n => n != node && copy.IsKnownToBeOld(n));
        bool isSnapshot = random.Next(2) == 0;
        if (knowing >= (isSnapshot || swarm.Membership is not null ? cluster.InService.Count - 1 : 1))
        {
            Count(isSnapshot ? "old snapshot" : "old copy", node, n => n.Restore(copy, isSnapshot));
        }
    }

    /// <summary>Flips a bit in a segment or in the journal.</summary>
    private void Flip(SimNode node)
    {
        string[] files = [.. node.Disk.AllFiles.Where(f => Path.GetExtension(f) is ".log" or ".journal")];
        if (files.Length == 0)
        {
            return;
        }

        cluster.Checks.Exempt(node.Id);
        node.IsDamaged = true;
        node.Disk.FlipBit(files[random.Next(files.Length)], random);
    }

    private long Seconds(double max) => SimScheduler.Ms(random.Between(20, (long)(max * 1_000)));
}
