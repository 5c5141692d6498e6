using LogBroker.Raft;

namespace LogBroker.Cluster;

/// <summary>
/// The throttle at a learner: after items it asks for no more until its node's throttle allows it. Several leaders may send to one node,
/// so their own throttles are not enough. Owned by the partition's loop.
/// </summary>
internal sealed class LearnerPace(ReplicaContext replica)
{
    private long _ticket;

    /// <summary>True while it waits for time to pass.</summary>
    public bool IsWaiting { get; private set; }

    /// <summary>So many bytes of items came from the leader.</summary>
    public void NoteTaken(int bytes)
    {
        long rate = Rate();
        if (rate > 0)
        {
            _ticket = replica.Env.Learners.Fetched.Charge(bytes, rate, replica.Env.RunningMs);
            IsWaiting = true;
        }
    }

    /// <summary>Ends the wait when the throttle allows.</summary>
    public void Look()
    {
        if (IsWaiting)
        {
            long rate = Rate();
            IsWaiting = rate > 0 && !replica.Env.Learners.Fetched.IsPaid(_ticket, rate, replica.Env.RunningMs);
        }
    }

    /// <summary>
    /// The limit that holds for this replica; 0 for a voter. A log that is being copied says nothing of who votes now, so the metadata is
    /// asked. A learner with a vote that lacks the row of the present epoch may be a voter by that row, and producers would wait for it.
    /// </summary>
    private long Rate()
    {
        RaftCore core = replica.Core;
        if (replica.Topic.WishOf(replica.Index) is null || replica.IsMetadata)
        {
            return 0;
        }

        bool mayBeVoter = (core.IsReadmitted && (core.IsVoter || core.Table.LastEpoch < core.Epoch))
            || replica.Topic.NodesOf(replica.Index).Contains(replica.Env.Node);
        return mayBeVoter ? 0 : replica.Env.MoveBytesPerSecond();
    }
}
