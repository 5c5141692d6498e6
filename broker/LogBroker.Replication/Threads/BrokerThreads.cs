using LogBroker.Protocol;
using LogBroker.Storage;

namespace LogBroker.Replication;

/// <summary>Runs partitions and group commits, either on threads or stepped by the caller.</summary>
public interface IBrokerThreads
{
    /// <summary>Number of logs opened in parallel at startup.</summary>
    int ParallelOpens { get; }

    FlushQueue Flushes { get; }

    HardStateQueue HardStates { get; }

    /// <summary>The workers that run partitions.</summary>
    IReadOnlyList<IWorker> Loops { get; }

    /// <summary>Starts background work off the caller's thread. With <see cref="PumpedThreads"/>, work starts in call order.</summary>
    void Start(Func<Task> work);

    /// <summary>Runs the changes of the <see cref="ChangeLock"/>; null to keep them on the caller's thread.</summary>
    TaskScheduler? Changes { get; }

    /// <summary>Queues work that may read a whole log, and that throws nothing. One runs at a time.</summary>
    void StartScan(Action work);

    /// <summary>Waits for the queued scans, and stops their thread and that of <see cref="Changes"/>.</summary>
    void StopFileWork();

    /// <summary>Queues a compaction on the cleaner thread; false if that thread has stopped.</summary>
    bool TryStartCleaning(Action work);

    /// <summary>Waits for the running compaction; later ones do not start.</summary>
    void StopCleaning();

    /// <summary>Calls an action at each interval. <see cref="PumpedThreads"/> uses the clock's timers.</summary>
    IDisposable StartTicks(TimeProvider time, TimeSpan interval, Action tick);

    /// <summary>The threads for reads that block on the disk; null to keep those reads on the caller's thread.</summary>
    ColdReads? Cold { get; }

    /// <summary>The scheduler of the n-th partition hosted.</summary>
    IPartitionScheduler SchedulerOf(int number);

    /// <summary>Waits for a task that is completed by work on a partition loop.</summary>
    Task Until(Task task);

    /// <summary>Waits for tasks that are completed by work on partition loops.</summary>
    Task UntilAll(IReadOnlyList<Task> tasks);

    /// <summary>Stops the partition loops. The caller may then run replicas' work on its own thread. Group commits continue.</summary>
    void StopLoops();
}

/// <summary>The threads of a real broker: up to three loops per core, those of the flush lanes, and some for cold reads.</summary>
public sealed class BrokerThreads : IBrokerThreads
{
    private readonly LoopGroup[] _groups;
    private readonly InlinePolls _inlinePolls;
    private readonly DedicatedThread _cleaner = new("cleaner", YieldToOtherWork);
    private readonly DedicatedThread _changes = new("changes");
    private readonly DedicatedThread _scans = new("scans");
    private readonly IFatalFailure _fatal;

    public BrokerThreads(LogEnvironment env, int loops)
    {
        int count = loops > 0 ? loops : Environment.ProcessorCount;
        _inlinePolls = new InlinePolls(env.Fatal);
        _groups = [.. Enumerable.Range(0, count).Select(number => new LoopGroup(number, env.Fatal, _inlinePolls))];
        Flushes = new FlushQueue(env, withThread: true);
        HardStates = new HardStateQueue(env, withThread: true);
        _fatal = env.Fatal;
    }

    public int ParallelOpens => _groups.Length;

    public FlushQueue Flushes { get; }

    public HardStateQueue HardStates { get; }

    public IReadOnlyList<IWorker> Loops => [.. _groups.SelectMany(group => group.Loops), _inlinePolls];

    public ColdReads? Cold { get; } = new();

    public TaskScheduler? Changes => _changes;

    public void StartScan(Action work) => _ = Task.Factory.StartNew(work, CancellationToken.None, TaskCreationOptions.None, _scans);

    public void StopFileWork()
    {
        _scans.Dispose();
        _changes.Dispose();
    }

    public void Start(Func<Task> work) => _ = Task.Run(async () =>
    {
        try
        {
            await work();
        }
        catch (Exception e) when (e is not OperationCanceledException)
        {
            _fatal.Fail("a background task", e);
        }
    });

    public bool TryStartCleaning(Action work) => _cleaner.TryRun(() =>
    {
        try
        {
            work();
        }
        catch (Exception e)
        {
            _fatal.Fail("cleaner thread", e);
        }
    });

    public void StopCleaning() => _cleaner.Dispose();

    public IDisposable StartTicks(TimeProvider time, TimeSpan interval, Action tick) => new TickThread(interval, tick, _fatal);

    public IPartitionScheduler SchedulerOf(int number)
    {
        LoopGroup group = _groups[number % _groups.Length];
        group.StartSmallLoop();
        return group;
    }

    public Task Until(Task task) => task;

    public Task UntilAll(IReadOnlyList<Task> tasks) => Task.WhenAll(tasks);

    public void StopLoops()
    {
        _inlinePolls.Close();
        foreach (LoopGroup group in _groups)
        {
            group.Dispose();
        }

        Cold?.Dispose();
    }

    private static void YieldToOtherWork()
    {
        Thread.CurrentThread.Priority = ThreadPriority.Lowest;
        HostSystem.LowerThreadPriority();
        DiskPacer.PaceReadsOfThisThread();
    }
}

/// <summary>
/// Uses no threads: a waiting caller polls partitions in scheduling order, and runs a group commit when all are idle.
/// The same calls give the same order of disk operations. Not thread-safe.
/// </summary>
public sealed class PumpedThreads(LogEnvironment env, bool isClusterNode) : IBrokerThreads, IPartitionScheduler, IWorker
{
    private const int JoinMsMax = 30_000;

    private readonly Queue<ReplicaScheduler> _scheduled = new();
    private readonly Queue<Func<Task>> _work = new();

    public int ParallelOpens => 1;

    /// <summary>True when an external driver takes the steps, in any order. Waits are then asynchronous, as with real threads.</summary>
    internal bool IsSteppedExternally { get; set; } = isClusterNode;

    public FlushQueue Flushes { get; } = new(env, withThread: false);

    public HardStateQueue HardStates { get; } = new(env, withThread: false);

    public IReadOnlyList<IWorker> Loops => [this];

    public bool HasWork => _scheduled.Count > 0;

    public long StepsDone { get; private set; }

    public ColdReads? Cold => null;

    public TaskScheduler? Changes => null;

    public IPartitionScheduler SchedulerOf(int number) => this;

    public void Schedule(ReplicaScheduler replica)
    {
        if (replica.TryMarkScheduled())
        {
            _scheduled.Enqueue(replica);
        }
    }

    /// <summary>Takes a step of its own, so that other polls may come first, as they do with a <see cref="MaintenanceLoop"/>.</summary>
    public void PostMaintenance(ReplicaScheduler replica, Action action) => Enqueue(() => replica.Post(action));

    public void Start(Func<Task> work) => _work.Enqueue(work);

    public void StartScan(Action work) => Enqueue(work);

    public void StopFileWork()
    {
    }

    public bool TryStartCleaning(Action work)
    {
        Enqueue(work);
        return true;
    }

    public void StopCleaning()
    {
    }

    public IDisposable StartTicks(TimeProvider time, TimeSpan interval, Action tick) =>
        time.CreateTimer(static t => ((Action)t!)(), tick, interval, interval);

    /// <summary>
    /// Steps until the task completes. With <see cref="IsSteppedExternally"/> it returns the task at once, for the driver to complete.
    /// </summary>
    public Task Until(Task task)
    {
        if (IsSteppedExternally)
        {
            return task;
        }

        while (!task.IsCompleted && Step())
        {
        }

        // No steps are left, but a task that combines others (Task.WhenAll) may still be completing on a thread-pool thread.
        Invariant.Require(task.IsCompleted || ((IAsyncResult)task).AsyncWaitHandle.WaitOne(JoinMsMax));
        return task;
    }

    public Task UntilAll(IReadOnlyList<Task> tasks)
    {
        if (IsSteppedExternally)
        {
            return Waiting.All(tasks);
        }

        foreach (Task task in tasks)
        {
            Until(task);
        }

        return Task.WhenAll(tasks);
    }

    /// <summary>Runs one step, preferring scheduled polls; false when idle.</summary>
    internal bool Step() => PollOne() || StartOne() || WriteHardStates() || Flush();

    internal bool PollOne()
    {
        if (!_scheduled.TryDequeue(out ReplicaScheduler? replica))
        {
            return false;
        }

        replica.PollScheduled();
        StepsDone++;
        return true;
    }

    /// <summary>Starts the oldest queued work; false if there is none.</summary>
    internal bool StartOne()
    {
        if (!_work.TryDequeue(out Func<Task>? work))
        {
            return false;
        }

        _ = RunOrFail(work);
        return true;
    }

    internal bool WriteHardStates() => HardStates.RunCommit() > 0;

    /// <summary>Runs both flush lanes; false if no log became durable.</summary>
    internal bool Flush() => Flushes.RunFlush() > 0;

    private async Task RunOrFail(Func<Task> work)
    {
        try
        {
            await work();
        }
        catch (Exception e) when (e is not OperationCanceledException)
        {
            env.Fatal.Fail("a background task", e);
        }
    }

    public void StopLoops()
    {
    }

    private void Enqueue(Action work) => _work.Enqueue(() =>
    {
        work();
        return Task.CompletedTask;
    });
}
