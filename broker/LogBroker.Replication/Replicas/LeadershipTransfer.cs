using LogBroker.Protocol;

namespace LogBroker.Replication;

/// <summary>
/// Leadership transfer (R18): appends stop, a successor gets time to catch up, and the leader resigns in its favour. Meanwhile batches wait
/// in the produce queue: at the old leader until the new leader is known or it resumes, at the new leader until it serves. Producers lose
/// milliseconds instead of having to search for the leader. <see cref="Begin"/> may be called on any thread; the rest runs on the
/// partition's loop. Rules: docs/internals/replication.md.
/// </summary>
internal sealed class LeadershipTransfer(ReplicaContext replica)
{
    /// <summary>How long batches wait for the successor to take over.</summary>
    private const int HoldMsMax = 500;

    private Request? _pending;
    private long? _holdUntilMs;

    /// <summary>A pending leadership transfer.</summary>
    /// <param name="To">The successor, or none for any caught-up replica.</param>
    /// <param name="UntilMs">When to give up, or to resign anyway.</param>
    /// <param name="Force">True when this replica resigns in any case.</param>
    /// <param name="Done">Completes with true when it resigned in favour of a caught-up successor.</param>
    private sealed record Request(NodeId To, long UntilMs, bool Force, TaskCompletionSource<bool>? Done);

    public bool IsInProgress => _pending is not null;

    /// <summary>True while batches may be held until a deadline, waiting for a leader.</summary>
    public bool HasDeadline => _holdUntilMs is not null;

    /// <summary>
    /// Stops appends, waits up to a timeout for a successor to catch up, and resigns in its favour. With <paramref name="force"/> it
    /// resigns in any case. Returns true if the successor was caught up.
    /// </summary>
    public Task<bool> Begin(NodeId to, int waitMs, bool force)
    {
        var done = new TaskCompletionSource<bool>(TaskCreationOptions.RunContinuationsAsynchronously);
        replica.Scheduler.Post(() =>
        {
            if (replica.Lifecycle == ReplicaLifecycle.Stopped || !replica.Core.HoldsLeadership || _pending is not null
                || replica.Voters.Count == 1)
            {
                done.SetResult(false);
                return;
            }

            Start(new Request(to, replica.Self.MonotonicMs + waitMs, force, done));
        });
        return done.Task;
    }

    /// <summary>Like <see cref="Begin"/>, for a serving leader, on its loop. It stays leader if the successor is too slow.</summary>
    public void BeginNow(NodeId to, int waitMs) => Start(new Request(to, replica.Self.MonotonicMs + waitMs, Force: false, Done: null));

    /// <summary>Holds incoming batches for a short time, because this replica was elected but does not serve yet.</summary>
    public void HoldUntilServing() => _holdUntilMs = replica.Self.MonotonicMs + HoldMsMax;

    /// <summary>True while batches must wait in the queue.</summary>
    public bool IsHolding()
    {
        if (_holdUntilMs is not { } untilMs)
        {
            return false;
        }

        bool isNewLeaderNotServing = replica.Core.IsLeader && !replica.HasServed;
        bool isSettled = _pending is null && replica.Core.Leader != NodeId.None && !isNewLeaderNotServing;
        if (isSettled || replica.Self.MonotonicMs >= untilMs || replica.Lifecycle != ReplicaLifecycle.Running)
        {
            _holdUntilMs = null;
        }

        return _holdUntilMs is not null;
    }

    /// <summary>
    /// Resigns when the successor has caught up, or on timeout if the transfer is forced. Returns true when the transfer has ended; a
    /// replica that is still leader then resumes serving.
    /// </summary>
    /// <param name="applyReady">Applies the core's decisions; the transfer is still in progress while it runs.</param>
    public bool TryComplete(Action applyReady)
    {
        if (_pending is not { } transfer)
        {
            return false;
        }

        bool isSuccessorCaughtUp = false;
        if (replica.Core.HoldsLeadership)
        {
            NodeId to = transfer.To != NodeId.None ? transfer.To : replica.Core.CaughtUpPeer;
            isSuccessorCaughtUp = to != NodeId.None && replica.Core.IsCaughtUp(to) && replica.Core.HighWatermark == replica.Core.End;
            if (!isSuccessorCaughtUp && replica.Self.MonotonicMs < transfer.UntilMs)
            {
                return false;
            }

            if (isSuccessorCaughtUp || transfer.Force)
            {
                replica.Core.Resign(isSuccessorCaughtUp ? to : NodeId.None);
                applyReady();
            }
        }

        Complete(isSuccessorCaughtUp);
        return true;
    }

    /// <summary>Ends the transfer in progress, if any.</summary>
    public void Complete(bool isDone)
    {
        Request? transfer = _pending;
        _pending = null;
        transfer?.Done?.TrySetResult(isDone);
    }

    private void Start(Request transfer)
    {
        _pending = transfer;
        _holdUntilMs = transfer.UntilMs + HoldMsMax;
        replica.Publish(replica.View with { Leader = NodeId.None, Serves = false, Detail = "its leadership is being handed over" });
    }
}
