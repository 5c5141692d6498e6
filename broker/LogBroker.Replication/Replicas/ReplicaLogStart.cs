using LogBroker.Protocol;

namespace LogBroker.Replication;

/// <summary>
/// Manages a replica's log start offset (R26), which retention, delete requests and other replicas advance. Deleted records must stay
/// deleted under every leader: a deletion is acknowledged once a majority has it, each fetch carries the follower's log start, and a leader
/// adopts the highest reported one before it serves.
/// The log start never passes what is committed, locally durable, and covered by a stored producer snapshot. A leader's own
/// deletions also wait for open transactions (T20).
/// <see cref="DeleteRecords"/> may be called on any thread; the rest runs on the partition's loop.
/// Rule numbers refer to docs/internals/replication.md and docs/internals/transactions.md.
/// </summary>
public sealed class ReplicaLogStart(ReplicaContext replica, ReplicaProducers producers)
{
    /// <summary>Deletions that may wait for a flush and a majority; more are refused as busy.</summary>
    private const int DeletionsMax = 1_000;

    /// <summary>How long a deletion waits for a flush and a majority: less than the client's timeout.</summary>
    private const int DeletionTimeoutMs = 20_000;

    private readonly List<PendingDeletion> _deletions = [];
    private Offset _leadersStart = Offset.Zero; // the highest that a leader has reported
    private bool _awaitsMaintenancePoll;
    private bool _isMaintenancePoll;

    /// <summary>A pending deletion.</summary>
    /// <param name="Before">The log start wanted.</param>
    /// <param name="DeadlineMs">When it times out, in monotonic time.</param>
    /// <param name="Done">Completes when a majority has it.</param>
    private sealed record PendingDeletion(Offset Before, long DeadlineMs, TaskCompletionSource<Result<Offset>> Done);

    /// <summary>Number of pending deletions. Any thread; may be slightly stale.</summary>
    public int PendingDeletionCount => _deletions.Count;

    /// <summary>True while this replica still exposes committed records that other replicas have deleted.</summary>
    internal bool IsBehindOthers => replica.Core.LogStart < Offset.Min(HighestReportedStart, replica.Core.HighWatermark);

    /// <summary>Bounds the start that is adopted from other replicas; null for no bound. Set before the first poll.</summary>
    public Func<Offset>? AdoptedStartMax { get; set; }

    /// <summary>The highest log start that other replicas have reported, as far as it may be adopted.</summary>
    private Offset HighestReportedStart
    {
        get
        {
            Offset reported = Offset.Max(_leadersStart, replica.Core.PeersLogStart);
            return AdoptedStartMax is null ? reported : Offset.Min(reported, AdoptedStartMax());
        }
    }

    /// <summary>
    /// Advances the log start to an offset; -1 means the last stable offset. Waits up to 20 seconds for the earlier records to be flushed
    /// and for a majority to store the new start. A timeout or loss of leadership is an error: an unknown outcome if the local log start
    /// has already moved, otherwise a definite failure.
    /// </summary>
    public Task<Result<Offset>> DeleteRecords(Offset before, bool validateOnly)
    {
        var done = new TaskCompletionSource<Result<Offset>>(TaskCreationOptions.RunContinuationsAsynchronously);
        replica.Scheduler.Post(() =>
        {
            Offset wanted = before == Offset.None ? replica.LastStableOffset : before;
            BrokerError? error = RefusalOf(wanted, validateOnly);
            if (error is not null || validateOnly)
            {
                done.SetResult(error is null ? Offset.Max(wanted, replica.Core.LogStart) : error);
                return;
            }

            _deletions.Add(new PendingDeletion(wanted, replica.Self.MonotonicMs + DeletionTimeoutMs, done));
            if (wanted > replica.Core.Durable.Offset)
            {
                replica.RequestFlush();
            }
        });
        return done.Task;
    }

    /// <summary>Records the log start that a leader reported.</summary>
    internal void OnLeaderLogStart(Offset start) => _leadersStart = Offset.Max(_leadersStart, start);

    /// <summary>Advances the log start as far as requested and allowed. Returns true if it moved; the core then reports it.</summary>
    internal bool TryMove()
    {
        Offset start = replica.Core.LogStart;
        AdoptReportedStart(maySync: _isMaintenancePoll);
        ApplyDeletions(maySync: _isMaintenancePoll);
        _isMaintenancePoll = false;
        return replica.Core.LogStart > start;
    }

    /// <summary>
    /// Advances a follower's log start to its leader's, and a leader's to the highest among its voters, as far as the log is committed and
    /// locally durable.
    /// </summary>
    internal void AdoptReportedStart(bool maySync)
    {
        Offset reported = HighestReportedStart;
        if (reported <= replica.Core.LogStart || replica.Log.CloseReason is not null)
        {
            return;
        }

        Offset allowed = replica.Core.LogStartFor(reported).Offset;
        if (allowed > replica.Core.LogStart)
        {
            _ = TryAdvance(allowed, maySync);
        }

        if (replica.Core.Durable.Offset < Offset.Min(reported, replica.Core.HighWatermark))
        {
            replica.RequestFlush(); // a topic with durability=memory is not flushed automatically
        }
    }

    /// <summary>True if an offset is committed, locally durable, and covered by a stored producer snapshot. Starts that snapshot.</summary>
    internal bool MayAdvanceTo(Offset to) => replica.Core.LogStartFor(to).Offset >= to && producers.EnsureSnapshotCovers(to);

    /// <summary>Advances the log start, unless <see cref="MayAdvanceTo"/> is false. Only in a poll on the maintenance loop.</summary>
    internal bool TryAdvance(Offset to) => TryAdvance(to, maySync: true);

    /// <summary>
    /// Passes the log start, and the base offset of its batch, to the core. Compaction may merge that batch into a larger one.
    /// </summary>
    internal void SyncLogStart()
    {
        LogPosition start = replica.Log.Bounds.Start;
        replica.Core.LogStartAdvanced(start, ReplicaRecovery.MarkersOf(replica.Log)[0], replica.Log.BoundariesAround(start.Offset).Before);
    }

    /// <summary>Fails the pending deletions, because this replica is no longer the leader.</summary>
    internal void OnLeadershipLost()
    {
        var view = new ReplicaView(replica.Core.Leader, replica.Core.Epoch, false, "leadership was lost");
        foreach ((Offset before, _, TaskCompletionSource<Result<Offset>> done) in _deletions)
        {
            done.TrySetResult(before > replica.Core.LogStart
                ? replica.NotLeader(view)
                : PartitionErrors.DeletionOutcomeUnknown(replica.Name, before, "leadership was lost before a majority had it"));
        }

        _deletions.Clear();
    }

    /// <summary>Fails the pending deletions, because the replica is stopping.</summary>
    internal void Stop()
    {
        foreach (PendingDeletion deletion in _deletions)
        {
            deletion.Done.TrySetResult(PartitionErrors.ShuttingDown(replica.Name));
        }

        _deletions.Clear();
    }

    private BrokerError? RefusalOf(Offset wanted, bool validateOnly)
    {
        BrokerError? error = replica.Lifecycle == ReplicaLifecycle.Running
            ? replica.CheckServesAsLeader(replica.View, Epoch.None)
            : PartitionErrors.ShuttingDown(replica.Name);
        if (error is not null)
        {
            return error;
        }

        if (wanted.Value < 0 || wanted > replica.Core.HighWatermark)
        {
            return PartitionErrors.OutOfRange(replica.Name, wanted.Value, replica.Start, replica.Core.HighWatermark);
        }

        return !validateOnly && _deletions.Count >= DeletionsMax ? PartitionErrors.TooManyDeletions(replica.Name, DeletionsMax) : null;
    }

    /// <summary>Applies pending deletions as far as the log is durable, and completes those that a majority has stored.</summary>
    private void ApplyDeletions(bool maySync)
    {
        for (int i = 0; i < _deletions.Count; i++)
        {
            (Offset before, long deadlineMs, TaskCompletionSource<Result<Offset>> done) = _deletions[i];
            bool isAppliedLocally = before <= replica.Core.LogStart
                || (before <= replica.Stable.StableLimit && TryAdvance(before, maySync));
            if (isAppliedLocally && replica.Core.IsLogStartOnMajority(before))
            {
                done.SetResult(replica.Core.LogStart);
            }
            else if (replica.Self.MonotonicMs >= deadlineMs)
            {
                done.SetResult(TimeoutError(before, isAppliedLocally));
            }
            else
            {
                continue;
            }

            _deletions.RemoveAt(i--);
        }
    }

    private BrokerError TimeoutError(Offset before, bool isAppliedLocally)
    {
        if (isAppliedLocally)
        {
            return PartitionErrors.DeletionOutcomeUnknown(replica.Name, before, "a majority did not have it in time");
        }

        return before > replica.LastStableOffset
            ? PartitionErrors.DeletionBlocked(replica.Name, before, replica.LastStableOffset)
            : PartitionErrors.DeletionTimedOut(replica.Name, before);
    }

    /// <summary>Returns false until <see cref="MayAdvanceTo"/> is true.</summary>
    /// <param name="to">The new log start.</param>
    /// <param name="maySync">False leaves the advance, which takes several syncs, to a poll on the maintenance loop.</param>
    private bool TryAdvance(Offset to, bool maySync)
    {
        if (!MayAdvanceTo(to))
        {
            return false;
        }

        if (!maySync)
        {
            RequestMaintenancePoll();
            return false;
        }

        replica.Archive?.OnLocalStartAdvancing(to);
        replica.Log.AdvanceLogStart(to);
        if (replica.Log.Bounds.LogStart > replica.Core.LogStart)
        {
            SyncLogStart();
        }

        return true;
    }

    private void RequestMaintenancePoll()
    {
        if (_awaitsMaintenancePoll)
        {
            return;
        }

        _awaitsMaintenancePoll = true;
        replica.Scheduler.PostMaintenance(() =>
        {
            _awaitsMaintenancePoll = false;
            _isMaintenancePoll = true;
        });
    }
}
