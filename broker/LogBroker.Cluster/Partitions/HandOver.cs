using LogBroker.Protocol;

namespace LogBroker.Cluster;

/// <summary>
/// The hand-over of a leadership (R18): appends stop, a successor gets time to fetch everything, and the leader resigns to it.
/// Meanwhile batches wait in the produce queue: at the old leader until it is known where to send them or it goes on, at the new one
/// until it serves. Their producers lose milliseconds instead of a search for the leader.
/// <see cref="Begin"/> may be called on any thread; the rest belongs to the partition's loop.
/// </summary>
internal sealed class HandOver(ReplicaContext replica)
{
    /// <summary>How long batches wait for a successor that was asked to lead.</summary>
    private const int HoldMsMax = 500;

    private Wish? _wish;
    private long? _holdUntilMs;

    /// <summary>A wish to let another replica lead.</summary>
    /// <param name="To">The successor, or none for any that has all.</param>
    /// <param name="UntilMs">When to give up, or to resign all the same.</param>
    /// <param name="Must">True when this replica resigns in any case.</param>
    /// <param name="Done">True when it resigned to a successor that had everything.</param>
    private sealed record Wish(NodeId To, long UntilMs, bool Must, TaskCompletionSource<bool>? Done);

    /// <summary>True while a successor is waited for.</summary>
    public bool IsUnderWay => _wish is not null;

    /// <summary>True while batches may be waiting for a leader, for a time that has an end.</summary>
    public bool HasDeadline => _holdUntilMs is not null;

    /// <summary>
    /// Stops appends, waits (bounded) until a successor has everything, and resigns to it. With <paramref name="must"/> it resigns in any
    /// case. Completes with true when it resigned to a successor that had everything.
    /// </summary>
    public Task<bool> Begin(NodeId to, int waitMs, bool must)
    {
        var done = new TaskCompletionSource<bool>(TaskCreationOptions.RunContinuationsAsynchronously);
        replica.Turns.Post(() =>
        {
            if (replica.Life == ReplicaLife.Stopped || !replica.Core.IsInOffice || _wish is not null || replica.Voters.Count == 1)
            {
                done.SetResult(false);
                return;
            }

            Start(new Wish(to, replica.Env.RunningMs + waitMs, must, done));
        });
        return done.Task;
    }

    /// <summary>As <see cref="Begin"/>, for a leader that serves, on its loop. It leads on if the successor is too slow.</summary>
    public void BeginNow(NodeId to, int waitMs) => Start(new Wish(to, replica.Env.RunningMs + waitMs, Must: false, Done: null));

    /// <summary>This replica was elected and does not serve yet: batches that come now wait for a while.</summary>
    public void HoldUntilServing() => _holdUntilMs = replica.Env.RunningMs + HoldMsMax;

    /// <summary>True while batches are to wait in the queue.</summary>
    public bool IsHolding()
    {
        if (_holdUntilMs is not { } untilMs)
        {
            return false;
        }

        bool isBeginning = replica.Core.IsLeader && !replica.HasServed;
        bool isSettled = _wish is null && replica.Core.Leader != NodeId.None && !isBeginning;
        if (isSettled || replica.Env.RunningMs >= untilMs || replica.Life != ReplicaLife.Running)
        {
            _holdUntilMs = null;
        }

        return _holdUntilMs is not null;
    }

    /// <summary>
    /// Resigns when the successor has everything, or when the time is over and this replica must. True when the hand-over has ended: who
    /// still leads then serves again.
    /// </summary>
    /// <param name="carryOut">Carries out what the core decided; the hand-over is still under way while it does.</param>
    public bool TryEnd(Action carryOut)
    {
        if (_wish is not { } wish)
        {
            return false;
        }

        bool hasAll = false;
        if (replica.Core.IsInOffice)
        {
            NodeId to = wish.To != NodeId.None ? wish.To : replica.Core.CaughtUpPeer;
            hasAll = to != NodeId.None && replica.Core.IsCaughtUp(to) && replica.Core.HighWatermark == replica.Core.End;
            if (!hasAll && replica.Env.RunningMs < wish.UntilMs)
            {
                return false;
            }

            if (hasAll || wish.Must)
            {
                replica.Core.Resign(hasAll ? to : NodeId.None);
                carryOut();
            }
        }

        End(hasAll);
        return true;
    }

    /// <summary>Ends what is under way, if anything is.</summary>
    public void End(bool isDone)
    {
        Wish? wish = _wish;
        _wish = null;
        wish?.Done?.TrySetResult(isDone);
    }

    private void Start(Wish wish)
    {
        _wish = wish;
        _holdUntilMs = wish.UntilMs + HoldMsMax;
        replica.Publish(replica.View with { Leader = NodeId.None, Serves = false, Detail = "its leadership is being handed over" });
    }
}
