using LogBroker.Protocol;
using LogBroker.Raft;

namespace LogBroker.Replication;

/// <summary>
/// Runs a replica's leadership from election to step-down. It appends the epoch marker (Raft's no-op entry) and starts serving once a
/// majority has it, because only then are the high watermark and the log start known. After a step-down another leader may truncate its
/// appends, so dependent state is dropped and pending requests are completed. A leader that renews its epoch (is re-elected in the next
/// one, to change the voters) keeps serving; only new batches wait until the next marker is in the log (R33). Used only from the
/// partition's loop.
/// Rule numbers refer to docs/internals/replication.md.
/// </summary>
internal sealed class Leadership(
    ReplicaContext replica,
    ReplicaProducers producers,
    ReplicaReads reads,
    PendingAcks acks,
    ReplicaConsistency consistency,
    ReplicaLogStart logStart,
    FollowerLag lag)
{
    private readonly TaskCompletionSource _served = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private EpochMarker? _pendingMarker; // waits while the disk is full
    private bool _mustAdvanceLogStart; // must delete the records that a majority has deleted before it serves

    /// <summary>Completes when the replica first serves, or has published why it cannot.</summary>
    public Task Served => _served.Task;

    public LeadershipTransfer Transfer { get; } = new(replica);

    public ProgressWatch Progress { get; } = new(replica);

    public bool NeedsTick => Transfer.HasDeadline || _mustAdvanceLogStart || Progress.NeedsTick;

    /// <summary>A new leader may know the high watermark at once, but knows the others' log starts only from their fetches (R26).</summary>
    private bool MayStartServing => replica.Core.KnowsHighWatermark && (replica.HasServed || replica.Core.IsMarkerCommitted);

    /// <summary>True while batches must wait in the queue, for a successor or for this leader's next epoch.</summary>
    public bool IsHolding() => Transfer.IsHolding()
        || (!replica.Core.MayServe && replica.Core.HoldsLeadership && replica.View.Serves && replica.Lifecycle == ReplicaLifecycle.Running);

    /// <summary>Called when the core has won an election, with the marker that starts its epoch.</summary>
    public void Begin(EpochMarker marker) => _pendingMarker = marker;

    /// <summary>Appends the pending epoch marker, and starts serving once it is committed.</summary>
    public void Advance()
    {
        if (_pendingMarker is { } marker)
        {
            AppendMarker(marker);
        }

        if (replica.Core.IsLeader && !replica.View.Serves)
        {
            reads.PublishDeletions();
        }

        if (!replica.View.Serves && MayStartServing && !Transfer.IsInProgress)
        {
            StartServing();
        }
        else if (replica.View is { Serves: true } view && view.Epoch != replica.Core.Epoch && replica.Core.MayServe)
        {
            replica.Publish(view with { Epoch = replica.Core.Epoch });
        }
    }

    /// <summary>Advances a leadership transfer. The leader resumes serving if its successor did not catch up in time.</summary>
    /// <param name="applyReady">Applies the core's decisions.</param>
    public void AdvanceTransfer(Action applyReady)
    {
        bool hasEnded = Transfer.TryComplete(applyReady);
        if (hasEnded && MayStartServing && replica.Lifecycle == ReplicaLifecycle.Running)
        {
            StartServing();
        }
    }

    /// <summary>Publishes the current leader to other threads.</summary>
    public void PublishLeader()
    {
        RaftCore core = replica.Core;
        if (core.HoldsLeadership && replica.HasServed)
        {
            return; // epoch renewal: the new epoch is published once its marker is in the log
        }

        if (core.IsLeader && replica.Voters.Count > 1)
        {
            Transfer.HoldUntilServing();
        }

        reads.PublishDeletions();
        Progress.Update(); // first, so that no thread sees this leader without its report
        string detail = core switch
        {
            { IsLeader: true } => "its leader has not reached the start of its epoch yet",
            _ when core.Leader != NodeId.None => $"node {core.Leader} leads it",
            { IsInDoubt: true } => "no leader is known, and this replica has lost the end of its log, so an election may need every voter",
            _ => "no leader is known",
        };
        replica.Publish(new ReplicaView(core.Leader, core.Epoch, false, detail));
        reads.Waiters.WakeAll();
    }

    public void StepDown()
    {
        _pendingMarker = null;
        producers.OnLeadershipLost();
        if (replica.HasServed)
        {
            lag.OnLeadershipLost();
        }

        replica.HasServed = false;
        replica.ApplyDurability();
        _mustAdvanceLogStart = false;
        replica.Hooks.EachCheck(static check => check.Forget());
        Progress.Forget();
        acks.FailAll("leadership was lost");
        logStart.OnLeadershipLost();
    }

    /// <summary>Releases all waiters, because the replica is stopping.</summary>
    public void Stop()
    {
        Transfer.Complete(isDone: false);
        _served.TrySetResult();
    }

    private void AppendMarker(EpochMarker marker)
    {
        BrokerError? error = replica.Log.AppendMarker(marker.Epoch, replica.Self.WallClockMs, marker.VoterSets);
        if (error is not null)
        {
            PublishError(error); // the marker was not written, so the epoch has not started; retried at the next tick
            return;
        }

        _pendingMarker = null;
        replica.Core.MarkerAppended(marker);
        replica.PublishVoters();
        replica.Env.Metrics.Elections.Add(replica.HasServed ? 0 : 1);
        replica.RequestFlush();
    }

    private void StartServing()
    {
        producers.Commit(replica.Core.HighWatermark);
        consistency.OnCaughtUp();
        if (producers.Recover() is { } error)
        {
            PublishError(error);
            return;
        }

        logStart.AdoptReportedStart(maySync: true);
        _mustAdvanceLogStart = logStart.IsBehindOthers;
        if (_mustAdvanceLogStart)
        {
            return; // never serve records that a majority has deleted; deleting them may need a flush, so each poll retries
        }

        replica.HasServed = true;
        lag.OnAllCommitted();
        replica.Hooks.EachCheck(static check => check.Begin());
        replica.Publish(new ReplicaView(replica.Self.Id, replica.Core.Epoch, true, "") { ServesSince = replica.Core.Epoch });
        _served.TrySetResult();
        reads.Waiters.WakeAll();
    }

    private void PublishError(BrokerError error)
    {
        replica.Publish(new ReplicaView(NodeId.None, Epoch.None, false, error.Message));
        _served.TrySetResult();
    }
}
