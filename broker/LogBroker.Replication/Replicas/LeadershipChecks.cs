namespace LogBroker.Replication;

/// <summary>
/// Leadership checks (Raft's ReadIndex). Each check has a number, its round, and starts after the request. Once a majority has echoed that
/// number, no other leader had been elected by then (R22). A new leader fails them until it knows the high watermark (R29), so that a
/// confirmed leader has everything that was committed. Requests may come from any thread; the rest runs on the partition's loop.
/// Rule numbers refer to docs/internals/replication.md.
/// </summary>
public sealed class LeadershipChecks(ReplicaContext replica)
{
    /// <summary>How long a reader waits for a check (R29).</summary>
    public static readonly TimeSpan TimeMax = TimeSpan.FromSeconds(1);

    private readonly List<(long Round, Action<bool> Done)> _waiting = [];

    /// <summary>Returns true once leadership is confirmed, false if this replica is not the leader or steps down.</summary>
    internal Task<bool> Request()
    {
        var done = new TaskCompletionSource<bool>(TaskCreationOptions.RunContinuationsAsynchronously);
        replica.Scheduler.Post(() => Request(done.SetResult));
        return done.Task;
    }

    /// <summary>Starts a check and reports its result to a callback, which may be called immediately. Partition loop only.</summary>
    internal void Request(Action<bool> done)
    {
        bool leads = replica.Core.KnowsHighWatermark || (replica.Core.HoldsLeadership && replica.HasServed); // R33: also between epochs
        if (replica.Lifecycle == ReplicaLifecycle.Stopped || !leads)
        {
            done(false);
        }
        else if (replica.Voters.Count == 1)
        {
            done(true);
        }
        else
        {
            _waiting.Add((replica.Core.BeginLeadershipCheck(), done));
        }
    }

    /// <summary>Completes the checks whose result is known.</summary>
    internal void CompleteReady()
    {
        for (int i = 0; i < _waiting.Count; i++)
        {
            (long round, Action<bool> done) = _waiting[i];
            bool isStillLeader = replica.Core.HoldsLeadership && replica.Lifecycle != ReplicaLifecycle.Stopped;
            if (!isStillLeader || replica.Core.ConfirmedCheck >= round)
            {
                done(isStillLeader);
                _waiting.RemoveAt(i--);
            }
        }
    }
}
