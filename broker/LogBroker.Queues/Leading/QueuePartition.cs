using LogBroker.Protocol;
using LogBroker.Protocol.Peer.V1;
using LogBroker.Storage;

namespace LogBroker.Queues;

/// <summary>
/// One partition of one queue, while this node leads it. It loads the state, feeds requests, scans and the time to the
/// <see cref="QueueMachine"/>, writes the changes, and responds after their commit.
/// Ownership: the partition's loop. Failure policy: nothing is rolled back. After a lost leadership, a reset or a fenced write, the whole
/// object is dropped, and a new one loads the committed state. Rule numbers refer to docs/internals/queues.md.
/// </summary>
public sealed class QueuePartition
{
    /// <summary>Changes of the clock, of the log start and of the node's memory are noticed within this time.</summary>
    private const int PollIntervalMs = 1_000;

    /// <summary>An idle partition has nothing that they could affect. It is polled only for what its monitor has yet to log.</summary>
    private const int IdlePollIntervalMs = 60_000;
    private const int RequestTimeoutMs = 5_000;
    private const int RecordOverheadBytes = 40;

    private readonly QueueNode _node;
    private readonly PendingOperations _operations = new();
    private QueueConfig _config;
    private long? _truncateAt;
    private long _deletableBefore; // as of the last commit
    private long _memoryBytes;
    private long _polledEnd;
    private bool _isIdle;
    private bool _isClosed;

    internal QueuePartition(QueueNode node, PartitionReplica replica, QueueInfo queue)
    {
        QueueStart start = queue.StartOf(replica.Id)!.Value;
        _node = node;
        Replica = replica;
        _config = QueueConfig.Of(queue);
        Key = new QueueStateKey(queue.Name, replica.Id, start.Generation);
        Reader = new DeliveryReader(replica);
        Fetches = new WaitingFetches(node, replica, start.Generation, Reader, Wake);
        Monitor = new PartitionMonitor(node, this);
        Coordinator = new QueueStateClient(node, Key, Post);
        Coordinator.Read((head, items) => ConfirmAndLoad(head ?? new QueueHead { Cursor = start.Offset }, items));
    }

    public QueueStateKey Key { get; }

    internal PartitionReplica Replica { get; }

    internal QueueStateClient Coordinator { get; }

    internal DeliveryReader Reader { get; }

    internal WaitingFetches Fetches { get; }

    public PartitionMonitor Monitor { get; }

    /// <summary>Reads of the state that wait for the end of a poll. See <see cref="ReplicaQueues.Inspect"/>.</summary>
    internal List<Action<Result<QueuePartition>>> Inspections { get; } = [];

    /// <summary>The parts of another cluster's state that have arrived, until the last one does.</summary>
    internal StateImport? Import { get; set; }

    /// <summary>Null until the state is loaded, like the three properties after it.</summary>
    internal QueueMachine? Machine { get; private set; }

    internal QueueScanner? Scanner { get; private set; }

    internal DeadLetterSender? DeadLetters { get; private set; }

    internal ArchivedEntries? Archived { get; private set; }

    /// <summary>Why the stored state cannot be read, or null.</summary>
    internal string? LoadProblem { get; private set; }

    /// <summary>When the next poll has something to do, in monotonic time.</summary>
    internal long WakeAtMs { get; private set; }

    /// <summary>True if it must be polled when records are committed, and not only at <see cref="WakeAtMs"/>.</summary>
    internal bool WaitsForRecords => _isIdle || !Fetches.IsEmpty;

    /// <summary>
    /// Commits that the finished records before an offset may be deleted, and returns the offset that is committed so far (Q20). Otherwise
    /// a deposed leader could delete a record that its successor redrives.
    /// </summary>
    internal long AllowDeletion(long before)
    {
        QueueHead head = Machine!.State.Head;
        bool isLastDeletionDone = head.DeletableBefore <= Replica.Context.Start.Value;
        if (isLastDeletionDone && _truncateAt is null)
        {
            head.DeletableBefore = before;
            AfterCommit(Replica.Maintain);
        }

        return _deletableBefore;
    }

    internal void Wake() => WakeAtMs = 0;

    internal void Configure(QueueInfo queue)
    {
        QueueConfig config = QueueConfig.Of(queue);
        if (!ReferenceEquals(config, _config))
        {
            _config = config;
            Machine?.Config = config;
            Wake();
        }
    }

    /// <summary>Applies a request when its turn comes, and calls back after the commit. See <see cref="PendingOperations.Add"/>.</summary>
    internal void Submit(Func<QueueMachine, bool> tryApply, Action<BrokerError?> done, bool timesOut = true)
    {
        _operations.Add(tryApply, done, timesOut ? _node.Self.MonotonicMs + RequestTimeoutMs : long.MaxValue);
        Wake();
    }

    internal void Poll(long nowMs)
    {
        bool hasNewRecords = _isIdle ? !IsAtEnd(Machine!) : !Fetches.IsEmpty && RecordScan.EndOf(Replica, _config) != _polledEnd;
        if (nowMs < WakeAtMs && !hasNewRecords)
        {
            return;
        }

        _polledEnd = RecordScan.EndOf(Replica, _config);
        Coordinator.RetryIfDue(nowMs);
        Fetches.RemoveEnded();
        if (nowMs >= _operations.DeadlineMs)
        {
            _operations.Fail(nowMs, QueueErrors.NotCommitted(Key.Queue, Replica.Name));
        }

        long workAtMs = Machine is { } machine ? Advance(machine, nowMs) : long.MaxValue;
        bool isStuck = Coordinator.Problem is not null || LoadProblem is not null;
        if (isStuck)
        {
            Fetches.MarkExamined();
        }

        if (Inspections.Count > 0 && (isStuck || Machine is not null))
        {
            foreach (var inspect in Inspections)
            {
                inspect(this);
            }

            Inspections.Clear();
        }

        bool isPublished = Monitor.Poll(nowMs);
        _isIdle = isPublished && !isStuck && !Coordinator.IsBusy && Machine is { } loaded && HasNothingToDo(loaded);
        long intervalMs = _isIdle ? IdlePollIntervalMs : PollIntervalMs;
        long nextIntervalMs = ((nowMs / intervalMs) + 1) * intervalMs; // aligned, so that queues share one wake-up
        WakeAtMs = Math.Min(Math.Min(workAtMs, nextIntervalMs), Math.Min(Coordinator.RetryAtMs, _operations.DeadlineMs));
    }

    /// <summary>Drops the state, and fails the requests that wait here.</summary>
    internal void Close(BrokerError error)
    {
        _isClosed = true;
        _operations.Fail(long.MaxValue, error);
        foreach (var waiting in Fetches.TakeAll())
        {
            waiting.Fetch.Fail(Replica.Name, error, waiting.IsExamined);
        }

        foreach (var inspect in Inspections)
        {
            inspect(error);
        }

        _node.OnMemoryChanged(_memoryBytes, 0);
    }

    private bool IsAtEnd(QueueMachine machine) => machine.State.Head.Cursor >= Replica.Log.Bounds.HighWatermark.Value;

    private bool HasNothingToDo(QueueMachine machine) => IsAtEnd(machine)
        && machine.State is { Entries.Count: 0, Parked.Count: 0, NeedsWrite: false }
        && !Scanner!.IsActive
        && _truncateAt is null;

    private void Post(Action action) => Replica.Post(() =>
    {
        if (!_isClosed)
        {
            action();
            Wake();
        }
    });

    /// <summary>Q3: a deposed leader would take the state away from its successor, and compare it with a log that is too short.</summary>
    private void ConfirmAndLoad(QueueHead head, List<QueueStateItem> items) => Replica.ConfirmLeadership(isLeader => Post(() =>
    {
        if (isLeader)
        {
            Load(head, items);
        }
        else if (Replica.View.Serves)
        {
            ConfirmAndLoad(head, items);
        }
    }));

    private void Load(QueueHead head, List<QueueStateItem> items)
    {
        var state = new QueueState(_node.Settings, head, Key.HeadKey().Length + RecordOverheadBytes);
        try
        {
            state.Load(items, _node.Self.MonotonicMs + _config.LockMs);
        }
        catch (IOException e)
        {
            LoadProblem = $"the stored state cannot be read ({e.Message}); reset the queue";
            return;
        }

        state.RequestWrite(); // fences the previous leader
        _truncateAt = DivergenceOf(head);
        state.Head.CursorEpoch = head.CursorEpoch > 0 || _truncateAt < head.Cursor ? head.CursorEpoch : EpochBefore(head.Cursor).Value;
        Machine = new QueueMachine(state, _config);
        Scanner = new QueueScanner(_node, Replica, Machine, Reader, Fetches, Wake);
        DeadLetters = new DeadLetterSender(_node, Replica, Key.Queue, Machine, Post, AfterCommit);
        Archived = new ArchivedEntries(Replica, state.Order, Post);
        Monitor.OnLoaded(head);
    }

    private void AfterCommit(Action action) =>
        Submit(static _ => true, error => (error is null ? action : null)?.Invoke(), timesOut: false);

    private Epoch EpochBefore(long offset) => Replica.Log.Epochs.At(new Offset(offset - 1));

    /// <summary>The offset from which the log has lost records that the cursor has passed, or that are cancelled (Q7), or null.</summary>
    private long? DivergenceOf(QueueHead head)
    {
        long end = EndOfEpoch(head.CursorEpoch);
        if (end < head.Cursor)
        {
            QueueLog.Rewound(_node.Self.Log, ShownValue.Of(Key.Queue), Replica.Name.ToString(), head.Cursor, end);
            return end;
        }

        end = EndOfEpoch(head.CancelledEpoch);
        return end < head.CancelledEnd && head.Cursor < head.CancelledEnd ? Math.Max(end, head.Cursor) : null;
    }

    /// <summary>The offset after this log's records of a leader epoch; the log's end if the epoch is unknown.</summary>
    private long EndOfEpoch(int epoch)
    {
        LogBounds bounds = Replica.Log.Bounds;
        EpochMarker[] later = [.. Replica.Log.Epochs.Markers.Where(marker => epoch > 0 && marker.Epoch.Value > epoch)];
        return Offset.Max(bounds.LogStart, later is [var next, ..] ? Offset.Min(next.Start, bounds.End) : bounds.End).Value;
    }

    /// <summary>Does all work that is possible now, and starts a write if none is in flight. Returns when to do more.</summary>
    private long Advance(QueueMachine machine, long nowMs)
    {
        QueueState state = machine.State;
        if (_truncateAt is { } end && machine.Cursor.TryTruncate(end, EpochBefore(end)))
        {
            _truncateAt = null;
        }

        machine.Cursor.TrimBefore(Replica.Context.KnownStart?.Value ?? 0, Replica.Topic.GapsOf(Replica.Index));
        machine.AdvanceTime(nowMs, _node.NowMs);
        _operations.Apply(machine);
        DeadLetters!.Poll(nowMs);
        int demand = Fetches.Demand(machine);
        if (!Fetches.IsEmpty)
        {
            Archived!.Poll(nowMs, hasDemand: demand > 0);
        }

        Scanner!.Poll(demand);
        bool wasLimited = state.IsWriteHalfFull && !Coordinator.IsBusy; // work that did not fit can continue once this write has started
        if (!Coordinator.IsBusy)
        {
            long expired = machine.ExpiredRecords;
            Fetches.Acquire(machine, Scanner.HasBacklog);
            if (!Scanner.IsActive && !state.IsWriteHalfFull && machine.ExpiredRecords == expired)
            {
                Fetches.MarkExamined();
            }

            Write(machine);
        }

        _node.OnMemoryChanged(_memoryBytes, state.MemoryBytes);
        _memoryBytes = state.MemoryBytes;
        if (state.IsWriteFull)
        {
            return long.MaxValue; // the commit wakes it
        }

        long dueAtMs = nowMs + Math.Min(state.Order.NextDueMs - machine.NowMs, IdlePollIntervalMs);
        return wasLimited || Scanner.NeedsPoll ? nowMs : Math.Min(dueAtMs, Math.Min(state.Locks.NextCheckMs, DeadLetters.WakeAtMs));
    }

    private void Write(QueueMachine machine)
    {
        if (!machine.State.NeedsWrite)
        {
            return;
        }

        (QueueHead head, List<QueueStateItem> items) = machine.State.TakeWrite();
        _operations.OnWriteStarted();
        Coordinator.Write(head, items, committed: () =>
        {
            _deletableBefore = head.DeletableBefore;
            Monitor.OnCommitted(head);
            _operations.OnCommitted();
            Fetches.DeliverAcquired(machine);
        });
    }
}
