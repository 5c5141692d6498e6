using LogBroker.Cluster;
using LogBroker.Protocol;
using LogBroker.Storage;

namespace LogBroker.TestKit;

/// <summary>How fast a simulated node is, in ticks.</summary>
internal sealed record SimPace
{
    /// <summary>The maximum scheduling delay of pending work.</summary>
    public long WorkTicksMax { get; init; } = SimScheduler.Ms(0.2);

    /// <summary>The minimum duration of a disk flush.</summary>
    public long DiskTicksMin { get; init; } = SimScheduler.Ms(0.3);

    /// <summary>The maximum duration of a disk flush.</summary>
    public long DiskTicksMax { get; init; } = SimScheduler.Ms(3);

    /// <summary>The maximum number of work items run before yielding.</summary>
    public int WorkAtOnceMax { get; init; } = 3;
}

/// <summary>The process state of a node.</summary>
internal enum SimNodeState
{
    Down,
    Starting,
    Up,
    Stopping,
}

/// <summary>
/// A simulated machine with a disk, a state store and a broker. Can be started, killed, paused and wiped. Not thread-safe.
/// </summary>
internal sealed class SimNode
{
    private readonly SimCluster _cluster;
    private readonly SimRandom _random;
    private SimProcess? _process;
    private SimEvent? _work;
    private SimEvent? _flush;
    private SimEvent? _bulk;
    private SimEvent? _store;
    private bool _isWorking;
    private bool _didWork;
    private bool _isStopped;
    private LossMode _lossAtCrash;

    public SimNode(SimCluster cluster, NodeId id, SimRandom random)
    {
        _cluster = cluster;
        _random = random;
        Id = id;
        Disk = new SimDisk(Machine);
        FreeSpace();
        Store = new SimStateStore(Machine);
        Tables = new SimTableStore(Machine);
    }

    public NodeId Id { get; }

    public SimMachine Machine { get; } = new();

    public SimDisk Disk { get; }

    public SimStateStore Store { get; }

    /// <summary>The materialized tables, which are stored on the disk.</summary>
    public SimTableStore Tables { get; }

    public SimNodeState State { get; private set; }

    /// <summary>The broker while it is up.</summary>
    public Broker? Broker { get; private set; }

    /// <summary>The broker, including during startup, which may take several steps.</summary>
    public Broker? Running { get; private set; }

    public RecordedFailure Fatal { get; private set; } = new();

    /// <summary>The event ids of the warnings and errors that it has logged.</summary>
    public HashSet<int> Warnings { get; } = [];

    public SimPace Pace { get; set; } = new();

    /// <summary>While true, no sync of a log or of a hard state finishes.</summary>
    public bool SyncsHang { get; set; }

    /// <summary>While true, no partition is polled, as when a loop waits in a write. Ticks and heartbeats continue.</summary>
    public bool LoopsHang { get; set; }

    /// <summary>The number of process starts, which identifies the current process.</summary>
    public int Lives { get; private set; }

    /// <summary>The wall clock's skew.</summary>
    public long WallOffsetTicks { get; set; }

    public bool IsPaused => _process?.IsPaused == true;

    /// <summary>True while a fault is in place that may end the process.</summary>
    public bool MayDie { get; set; }

    /// <summary>True if bits on its disk flipped. It may have lost acknowledged data and detect that only later.</summary>
    public bool IsDamaged { get; set; }

    /// <summary>True once it has had damage that exempts it from no check, because intact copies remained.</summary>
    public bool WasDamaged { get; set; }

    /// <summary>How often it lost its disk or its state store.</summary>
    public int Wipes { get; private set; }

    /// <summary>The loss mode of the last crash or shutdown.</summary>
    public LossMode LastLoss { get; private set; }

    /// <summary>How often its process has ended in a way that can lose unflushed writes.</summary>
    public int PowerCuts { get; private set; }

    /// <summary>The features that the next process supports; see <see cref="NextVersion"/>.</summary>
    public IReadOnlyList<ClusterFeature> Reads { get; set; } = ClusterFeature.All;

    /// <summary>The defaults in the next process's configuration, in place of those of <see cref="SimCluster.Settings"/>.</summary>
    public DefaultValues? Defaults { get; set; }

    /// <summary>Changes what the next process is started with, such as its loggers.</summary>
    public Func<BrokerDependencies, BrokerDependencies> Customize { get; set; } = static usual => usual;

    /// <summary>False for a machine that is switched off: a spare, or one that is dead or was removed.</summary>
    public bool IsInService { get; set; } = true;

    /// <summary>How often it was set up to join as a new node; 0 for an initial node.</summary>
    public int Joinings { get; set; }

    /// <summary>The format version recorded in its data directory.</summary>
    public int FormatVersion => MetaFile.Decode(Disk.ReadAll("/data/" + MetaFile.FileName), MetaFile.FileName).Value.FormatVersion;

    /// <summary>True if it has a journal, or had one when a process ended.</summary>
    public bool HadJournal
    {
        get => field || Disk.PeekHasDirectory("/data/journal");
        private set;
    }

    /// <summary>Called when the process has ended, for whatever reason.</summary>
    public Action? Ended { get; set; }

    /// <summary>Why the last start was refused, or null.</summary>
    public BrokerError? Refusal { get; private set; }

    public void Start()
    {
        Invariant.Require(State == SimNodeState.Down);
        State = SimNodeState.Starting;
        Lives++;
        Refusal = null;
        Fatal = new RecordedFailure();
        var process = new SimProcess(_cluster.Scheduler, () => WallOffsetTicks) { HasWork = PlanWork, Left = Left };
        _process = process;
        _cluster.Trace.Note("start", Id.Value, Lives);
        BrokerDependencies customized = Customize(_cluster.SurroundingsOf(this, process.Time));
        BrokerDependencies around = customized with { OnCreated = customized.OnCreated + (broker => Running = broker) };
        process.Enter(() => _ = Open(around, process));
    }

    /// <summary>Runs a call in the broker's process, after any pause has ended. Drops it if the node is not up.</summary>
    public void Call(Func<Broker, Task> call)
    {
        if (Broker is not { } broker || _process is not { } process)
        {
            return;
        }

        process.Enter(() => _ = Guarded(call(broker), process));
    }

    /// <summary>Runs an action in the node's current process, if there is one.</summary>
    public void Enter(Action action) => _process?.Enter(action);

    /// <summary>Kills the process. Any mode other than <see cref="LossMode.KeepAll"/> simulates a power cut.</summary>
    public void Kill(LossMode mode)
    {
        if (State == SimNodeState.Down)
        {
            return;
        }

        _cluster.Trace.Note("kill", Id.Value, (long)mode);
        Died(mode);
    }

    /// <summary>The machine stops in the middle of one of its next disk operations.</summary>
    public void KillInOperation(int operations, LossMode mode)
    {
        if (State != SimNodeState.Down)
        {
            _lossAtCrash = mode;
            Machine.CrashAt = Machine.Operations + operations;
        }
    }

    /// <summary>Shuts down cleanly, as after SIGTERM.</summary>
    public void Stop()
    {
        if (State == SimNodeState.Up)
        {
            State = SimNodeState.Stopping;
            _cluster.Trace.Note("stop", Id.Value);
            SimProcess process = _process!;
            Broker broker = Broker!;
            process.Enter(() => _ = Guarded(StopNow(broker, process), process));
        }
    }

    /// <summary>Gives the disk ample free space. Until a fault fills it again, a wait for space is a violation.</summary>
    public void FreeSpace()
    {
        Disk.TotalBytes = 1L << 40;
        Disk.WhileFull = () => throw new SimViolation("WaitsForSpace", $"node {Id} waits for free space, which nothing will free");
    }

    public void Pause()
    {
        _cluster.Trace.Note("pause", Id.Value);
        _process?.Pause();
    }

    /// <summary>Pauses it with its monotonic clock stopped, until <see cref="Resume"/>.</summary>
    public void Suspend()
    {
        _cluster.Trace.Note("suspend", Id.Value);
        _process?.Suspend();
    }

    public void Resume()
    {
        _cluster.Trace.Note("resume", Id.Value);
        _process?.Resume();
    }

    /// <summary>Loses its disk, its state store, or both; only while it is down.</summary>
    public void Wipe(bool disk, bool store)
    {
        Invariant.Require(State == SimNodeState.Down);
        _cluster.Trace.Note("wipe", Id.Value, disk ? 1 : 0, store ? 1 : 0);
        Wipes++;
        if (disk)
        {
            Disk.Wipe();
            Tables.Wipe();
        }

        if (store)
        {
            Store.Wipe();
            MayBeOldCopy |= !disk;
        }
    }

    /// <summary>Loses one file, and with it perhaps acknowledged data; only while it is down.</summary>
    public void LoseFile(string path)
    {
        Invariant.Require(State == SimNodeState.Down);
        _cluster.Trace.Note("lose", Id.Value, text: path);
        Wipes++;
        Disk.Fault = null;
        Disk.DeleteFile(path);
        Disk.SyncDirectory(SimFiles.DirectoryOf(path));
    }

    /// <summary>Takes a snapshot of its disks, whether it is running or not.</summary>
    public SimDiskCopy Copy() => new(Disk.Copy(), Store.Copy(), Tables.Copy());

    /// <summary>True once it has had its disks replaced by an earlier snapshot, or has lost the state store that would show that.</summary>
    public bool MayBeOldCopy { get; private set; }

    /// <summary>Replaces its disks with an earlier snapshot. The node must be down.</summary>
    /// <param name="copy">The snapshot.</param>
    /// <param name="isSnapshot">True for a file system rollback, which leaves no sign that files were copied.</param>
    public void Restore(SimDiskCopy copy, bool isSnapshot = false)
    {
        Invariant.Require(State == SimNodeState.Down);
        _cluster.Trace.Note("restore", Id.Value, isSnapshot ? 1 : 0);
        Wipes++;
        MayBeOldCopy = true;
        Disk.Restore(copy.Disk, keepsBirths: isSnapshot);
        Store.Restore(copy.Store);
        Tables.Restore(copy.Tables);
        _cluster.Checks.Exempt(Id);
    }

    private async Task Open(BrokerDependencies around, SimProcess process)
    {
        try
        {
            Result<Broker> opened = await BrokerStart.Open(around, isPumped: true, null, CancellationToken.None);
            if (opened.IsOk)
            {
                Broker = opened.Value;
                ((PumpedThreads)Broker.Threads).IsSteppedExternally = true;
                State = SimNodeState.Up;
                _cluster.Trace.Note("up", Id.Value, Lives);
            }
            else
            {
                Refusal = opened.Error;
            }
        }
        catch (Exception e)
        {
            process.Escape(e);
        }
    }

    private async Task StopNow(Broker broker, SimProcess process)
    {
        await broker.TransferLeadershipsAsync(CancellationToken.None);
        await broker.StopAsync(CancellationToken.None);
        if (_process == process)
        {
            _cluster.Trace.Note("stopped", Id.Value);
            _isStopped = true;
        }
    }

    private static async Task Guarded(Task task, SimProcess process)
    {
        try
        {
            await task;
        }
        catch (Exception e)
        {
            process.Escape(e);
        }
    }

    /// <summary>Runs after each action of the process: checks the invariants and returns whether the process is alive.</summary>
    private bool Left(Exception? escaped)
    {
        bool isWhole = escaped is null && !Machine.IsDown && Fatal.Cause is null;
        if (Broker is not null || (isWhole && Refusal is null))
        {
            _cluster.Observe(this, isWhole);
        }

        if (Machine.IsDown)
        {
            _cluster.Trace.Note("crash", Id.Value, Machine.Operations, (long)_lossAtCrash);
            Died(_lossAtCrash, isInStep: true);
            return false;
        }

        if (Fatal.Cause is { } cause)
        {
            _cluster.Trace.Note("died", Id.Value, text: cause.Message);
            if (!MayDie || cause is not DiskException)
            {
                throw new SimViolation("ProcessLives", $"node {Id} ended itself: {cause}");
            }

            Died(LossMode.KeepAll, isInStep: true);
            return false;
        }

        if (escaped is not null)
        {
            throw escaped as SimViolation ?? new SimViolation("NothingEscapes", $"node {Id}: {escaped}");
        }

        if (Refusal is { } refusal)
        {
            _cluster.Trace.Note("refused", Id.Value, text: refusal.Message);
            Died(LossMode.KeepAll);
            return false;
        }

        if (_isStopped)
        {
            Died(LossMode.KeepAll);
            return false;
        }

        return true;
    }

    private void Died(LossMode mode, bool isInStep = false)
    {
        State = SimNodeState.Down;
        HadJournal |= Disk.PeekHasDirectory("/data/journal");
        LastLoss = Refusal is null || mode != LossMode.KeepAll ? mode : LastLoss; // a refused start keeps the previous loss mode
        PowerCuts += mode == LossMode.KeepAll ? 0 : 1;
        _isStopped = false;
        _isWorking = false;
        _process!.Die();
        _process = null;
        _work?.Cancel();
        _flush?.Cancel();
        _bulk?.Cancel();
        _bulk = null;
        _store?.Cancel();
        (_work, _flush, _store) = (null, null, null);
        _cluster.NodeDied(this, isSilent: mode != LossMode.KeepAll, isInStep);
        Running?.Abandon();
        (Broker, Running) = (null, null);
        Machine.Restart(mode, _random);
        Ended?.Invoke();
    }

    private void PlanWork()
    {
        bool isIdle = _isWorking && !_didWork;
        _isWorking = false;
        if (isIdle)
        {
            return;
        }

        _work ??= _cluster.Scheduler.After(_random.Between(0, Pace.WorkTicksMax), Work);
        _flush ??= _cluster.Scheduler.After(_random.Between(Pace.DiskTicksMin, Pace.DiskTicksMax), Flush);
        _store ??= _cluster.Scheduler.After(_random.Between(Pace.DiskTicksMin, Pace.DiskTicksMax), WriteHardStates);
        if (Running?.Threads.Flushes.Bulk.HasWork == true)
        {
            _bulk ??= _cluster.Scheduler.After(_random.Between(Pace.DiskTicksMin, Pace.DiskTicksMax), FlushBulk);
        }
    }

    private void Work()
    {
        _work = null;
        Run(() =>
        {
            var threads = (PumpedThreads?)Running?.Threads;
            int left = (int)_random.Between(1, Pace.WorkAtOnceMax);
            while (left-- > 0 && (_process!.RunPosted() || (!LoopsHang && threads?.PollOne() == true) || threads?.StartOne() == true))
            {
                _didWork = true;
            }
        });
    }

    private void Flush()
    {
        _flush = null;
        Run(() => _didWork = !SyncsHang && Running?.Threads.Flushes is { } lanes
            && (lanes.Small.RunGroupCommit() > 0 || (lanes.Bulk.HasWork && _bulk is null)));
    }

    /// <summary>One piece or sync of the bulk lane. Its times are drawn apart from those of group commits.</summary>
    private void FlushBulk()
    {
        _bulk = null;
        Run(() => _didWork = !SyncsHang && Running?.Threads.Flushes.Bulk.RunStep() == true);
    }

    private void WriteHardStates()
    {
        _store = null;
        Run(() => _didWork = !SyncsHang && ((PumpedThreads?)Running?.Threads)?.WriteHardStates() == true);
    }

    private void Run(Action work)
    {
        _process?.Enter(() =>
        {
            _isWorking = true;
            _didWork = false;
            work();
        });
    }
}
