using LogBroker.Protocol;
using LogBroker.Storage;

namespace LogBroker.Coordinators;

/// <summary>A coordinator's lifecycle state.</summary>
internal enum CoordinatorStage
{
    /// <summary>This node does not lead the partition.</summary>
    Unloaded,

    /// <summary>It leads the partition and is loading its records.</summary>
    Loading,

    /// <summary>It leads the partition and has loaded all records.</summary>
    Serving,
}

/// <summary>
/// Runs a coordinator for one partition while this node leads it, as Kafka's runtime of the same name does. On takeover it advances
/// <see cref="Store"/> to the high watermark and loads the coordinator from it. After that, every change is a record, and no response is
/// sent before the record is committed on a majority (<see cref="Writer"/>).
/// Ownership: only the partition's loop touches the state, so commits take no lock; other threads post commands.
/// Failure policy: a rejected batch (busy, disk full) is retried. On losing leadership the coordinator is unloaded; the next leader loads
/// the same records.
/// </summary>
public sealed class CoordinatorRuntime : IReplicaHook
{
    // Interval at which an idle partition's store is checked, to record that it is still current.
    private const long MaintenanceMsMax = 10 * 60_000;

    private readonly PartitionReplica _replica;
    private BrokerError? _loadError; // why the records cannot be read in this leadership
    private long _loadNotBeforeMs;
    private long _seenUpTo = -1;
    private long _maintainedMs;
    private Offset? _storeGoal; // set while the store catches up, one step in each poll

    internal CoordinatorRuntime(
        PartitionReplica replica, CoordinatorKind kind, long waitingBytesMax, Func<CoordinatorRuntime, ICoordinator> create)
    {
        _replica = replica;
        Kind = kind;
        Store = new CoordinatorStore(replica);
        Writer = new CoordinatorWriter(this, replica, waitingBytesMax);
        Coordinator = create(this);
    }

    internal CoordinatorKind Kind { get; }

    internal CoordinatorStore Store { get; }

    public CoordinatorWriter Writer { get; }

    internal ICoordinator Coordinator { get; }

    public PartitionReplica Replica => _replica;

    public bool ReadsCommittedRecords => true;

    internal CoordinatorStage Stage { get; private set; }

    public bool IsServing => Stage == CoordinatorStage.Serving;

    /// <summary>
    /// The leader epoch in which this node began loading. The partition's epoch may be higher, because a leader starts a new epoch without
    /// losing leadership when it changes the voters (rule R33 in docs/internals/replication.md).
    /// </summary>
    internal Epoch Epoch { get; private set; }

    /// <summary>The next timer deadline, in milliseconds of monotonic time. Thread-safe.</summary>
    internal long WakeAtMs { get => Volatile.Read(ref field); set => Volatile.Write(ref field, value); } = long.MaxValue;

    /// <summary>True when something was changed that the store and the metrics do not show yet. Thread-safe.</summary>
    internal bool HasUnpublishedChanges { get => Volatile.Read(ref field); set => Volatile.Write(ref field, value); }

    /// <summary>True when <see cref="Refresh"/> has something to do. Thread-safe.</summary>
    internal bool NeedsRefresh => HasUnpublishedChanges
        || _replica.Log.Bounds.HighWatermark.Value != Volatile.Read(ref _seenUpTo)
        || NowMs - Volatile.Read(ref _maintainedMs) > MaintenanceMsMax;

    private long NowMs => _replica.Self.MonotonicMs;

    /// <summary>
    /// Whether the log may have lost what followed its last record (T28 in docs/internals/transactions.md). Call it in
    /// <see cref="ICoordinator.OnServing"/>: a later record shows that a coordinator has dealt with the loss.
    /// </summary>
    internal EndLoss FindEndLoss() =>
        LostEnd.Load(_replica.Context.Env.Logs.State, _replica.Id).After(_replica.Log, _replica.Log.Bounds.HighWatermark - 1);

    /// <summary>Runs a command on the partition's loop. Thread-safe.</summary>
    public void Post(Action command) => _replica.Post(() =>
    {
        if (IsServing)
        {
            Coordinator.BeforeCommand();
        }

        command();
    });

    /// <summary>Schedules a timer check no later than this time.</summary>
    public void WakeAt(long atMs) => WakeAtMs = Math.Min(atMs, WakeAtMs);

    /// <summary>Returns null if this node is serving the group or transactional id, else the error for its requests.</summary>
    public BrokerError? Refusal(string id) =>
        IsServing && _replica.View is { Serves: true } view && view.ServesSince == Epoch ? null : WhyNotServed(id);

    /// <summary>Returns the error for pending requests of an entity that is no longer served.</summary>
    internal BrokerError WhyNotServed(string id) =>
        _loadError is { } error && _replica.Context.ClientErrorOf(error).Code != ErrorCode.NotLeader ? error : Redirect(id);

    /// <summary>Returns the error that redirects the client or makes it wait. Thread-safe.</summary>
    public BrokerError Redirect(string id)
    {
        ReplicaView view = _replica.View;
        return view.Leader == _replica.Self.Id
            ? Kind.Loading(id, _replica.Name)
            : Kind.NotCoordinator(id, _replica.Name, view, _replica.Context.Env.ClientAddressOf(view.Leader));
    }

    public void OnLeaderChanged() => _replica.Schedule();

    public void OnPoll()
    {
        ReplicaView view = _replica.View;
        if (Stage != CoordinatorStage.Unloaded && (!view.Serves || view.ServesSince != Epoch))
        {
            Unload();
        }

        // Retry loading in the next leadership.
        if (!view.Serves)
        {
            _loadError = null;
        }

        // Wait for the in-flight batch first: until it completes, it is unknown what there is to load.
        if (Stage == CoordinatorStage.Unloaded && view.Serves && _loadError is null && !Writer.IsWriting && NowMs >= _loadNotBeforeMs)
        {
            Stage = CoordinatorStage.Loading;
            Epoch = view.ServesSince;
        }

        if (Stage == CoordinatorStage.Loading)
        {
            Load();
        }

        if (_storeGoal is { } goal)
        {
            AdvanceStore(goal);
        }

        if (IsServing)
        {
            long nowMs = NowMs;
            if (nowMs >= WakeAtMs)
            {
                Writer.CheckTimers(nowMs);
                Coordinator.CheckTimers(nowMs);
            }

            Writer.Append();
        }
    }

    /// <summary>
    /// Advances the store, on leaders and followers, and publishes metrics. Posted about once a second if needed.
    /// </summary>
    internal void Refresh()
    {
        AdvanceStore(_replica.Log.Bounds.HighWatermark);
        Volatile.Write(ref _seenUpTo, Store.UpTo?.Value ?? -1);
        Volatile.Write(ref _maintainedMs, NowMs);
        HasUnpublishedChanges = false;
        Writer.TrimExcess();
        Coordinator.Maintain();
    }

    /// <summary>Unloads the coordinator, because another node leads the partition or this one will reload it.</summary>
    internal void Unload()
    {
        Stage = CoordinatorStage.Unloaded;
        WakeAtMs = long.MaxValue;
        Writer.FailQueued();
        Coordinator.Unload();
    }

    /// <summary>Unloads the coordinator, and loads it again after a delay.</summary>
    internal void Reload(int afterMs)
    {
        Unload();
        _loadNotBeforeMs = NowMs + afterMs;
        WakeAt(_loadNotBeforeMs);
    }

    /// <summary>Takes one step, and leaves the rest to the next polls, so that a backlog does not hold up the loop.</summary>
    private void AdvanceStore(Offset goal)
    {
        _storeGoal = null;
        if (Stage == CoordinatorStage.Loading || _replica.Log.CloseReason is not null || _replica.IsStopped)
        {
            return;
        }

        if (Store.IsCaughtUp)
        {
            Store.Refresh();
        }
        else if (Store.Step(isLeading: false) is null && Store.StepBytes > 0 && Store.UpTo < goal) // Load reports errors
        {
            _storeGoal = goal;
            _replica.Schedule();
        }
    }

    private void Load()
    {
        // A damaged log refuses the coordinator's first write, after which it would be loaded again at once.
        BrokerError? error = _replica.Log.CloseReason is LogDamage damage
            ? PartitionErrors.Quarantined(_replica.Name, damage)
            : Store.Step(isLeading: true);
        if (error is null && !Store.IsCaughtUp)
        {
            _replica.Schedule();
        }
        else if (error is null && !Coordinator.CanLoad)
        {
            WakeAtMs = 0; // check again at the next tick
        }
        else if ((_loadError = error ?? Coordinator.Load(Store.All())) is not null)
        {
            Coordinator.OnLoadFailed(_loadError);
            Unload();
        }
        else
        {
            Stage = CoordinatorStage.Serving;
            WakeAtMs = long.MaxValue;
            HasUnpublishedChanges = true;
            Coordinator.OnServing();
        }
    }
}
