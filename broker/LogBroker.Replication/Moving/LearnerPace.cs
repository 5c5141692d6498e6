using LogBroker.Raft;

namespace LogBroker.Replication;

/// <summary>
/// The learner's side of the reassignment throttle: after receiving entries it pauses fetching until its node's throttle allows more.
/// Several leaders may send to one node, so their throttles are not enough. Used only from the partition's loop.
/// </summary>
internal sealed class LearnerPace(ReplicaContext replica)
{
    private long _ticket;

    /// <summary>True while it is throttled.</summary>
    public bool IsWaiting { get; private set; }

    /// <summary>Records bytes of entries received from the leader.</summary>
    public void OnReceived(int bytes)
    {
        long rate = Rate();
        if (rate > 0)
        {
            _ticket = replica.Env.Learners.Fetched.Charge(bytes, rate, replica.Self.MonotonicMs);
            IsWaiting = true;
        }
    }

    /// <summary>Ends the wait when the throttle allows.</summary>
    public void Update()
    {
        if (IsWaiting)
        {
            long rate = Rate();
            IsWaiting = rate > 0 && !replica.Env.Learners.Fetched.IsPaid(_ticket, rate, replica.Self.MonotonicMs);
        }
    }

    /// <summary>
    /// The rate limit for this replica; 0 for a voter. A partly copied log does not show the current voters, so the metadata is consulted.
    /// A learner with voting rights may already be a voter in an epoch that its log has not reached, and producers would wait for it.
    /// </summary>
    private long Rate()
    {
        RaftCore core = replica.Core;
        if (replica.Topic.TargetOf(replica.Index) is null || replica.IsMetadata)
        {
            return 0;
        }

        bool mayBeVoter = (core.HasVotingRights && (core.IsVoter || core.Epochs.LastEpoch < core.Epoch))
            || replica.Topic.NodesOf(replica.Index).Contains(replica.Self.Id);
        return mayBeVoter ? 0 : replica.Env.MoveBytesPerSecond();
    }
}
