using LogBroker.Protocol;
using LogBroker.Raft;

namespace LogBroker.Replication;

/// <summary>
/// Decides whether the change from a single voter set to a target assignment may start (R38). Once the change starts, producers
/// wait for a majority of the target nodes, so all new nodes must have caught up, and must form a majority with the voters that stay. Used
/// only from the partition's loop. Rules: docs/internals/replication.md.
/// </summary>
/// <param name="replica">The leader.</param>
/// <param name="copies">The leader's copies to its learners.</param>
/// <param name="voters">The progress of the leader's voters.</param>
/// <param name="voterSets">The current voter set.</param>
/// <param name="target">The target assignment.</param>
internal sealed class TargetReadiness(
    ReplicaContext replica, LearnerCopies copies, ProgressWatch voters, VoterSets voterSets, ReplicaAssignment target)
{
    /// <summary>How long a change waits for its learners to be almost fully caught up, because producers wait for the remainder.</summary>
    private const int CatchUpWaitMs = 1_000;

    private readonly NodeId[] _learners = [.. target.Nodes.Except(voterSets.Voters)];
    private long? _readySinceMs;

    /// <summary>True if this instance was created for the given voter set and target.</summary>
    public bool Matches(VoterSets otherSets, ReplicaAssignment otherTarget) =>
        ReferenceEquals(voterSets, otherSets) && target.ReassignmentId == otherTarget.ReassignmentId;

    /// <summary>Updates the copies to learners. Returns null if the change may start, else the obstacle and its node.</summary>
    public (MoveCause Cause, NodeId Node)? FindObstacle(long nowMs)
    {
        copies.Update(_learners, target.ReassignmentId, nowMs);
        (MoveCause Cause, NodeId Node)? obstacle = null;
        foreach (NodeId learner in _learners)
        {
            // MoveCause lists the longest-lasting causes first, so report the lowest.
            if (ObstacleOfLearner(learner) is { } cause && (obstacle is null || cause < obstacle.Value.Cause))
            {
                obstacle = (cause, learner);
            }
        }

        return obstacle ?? ObstacleOfVoters() ?? ObstacleOfLag(nowMs);
    }

    public bool IsInSync(NodeId voter) => voter == replica.Self.Id || voters.IsInSync(voter);

    /// <summary>A learner of the metadata partition is never deleted, so its reassignment id does not matter.</summary>
    private bool IsReady(NodeId learner, int ticksMax) =>
        replica.Core.IsReady(learner, replica.IsMetadata ? VoterSets.NoReassignment : target.ReassignmentId, ticksMax);

    private MoveCause? ObstacleOfLearner(NodeId learner)
    {
        if (!replica.Env.Peers.IsReachable(learner))
        {
            return MoveCause.LearnerUnreachable;
        }

        return replica.Core.FindPeer(learner) switch
        {
            null or { HasFetched: false } => MoveCause.LearnerMissing,
            { IsKeepingUp: true } => IsReady(learner, int.MaxValue) ? null : MoveCause.LearnerNotReady,
            _ when copies.IsStalled(learner) => MoveCause.LearnerStalled,
            _ => copies.HasSlot || replica.IsMetadata ? MoveCause.Copying : MoveCause.NoCopySlot,
        };
    }

    private (MoveCause, NodeId)? ObstacleOfVoters()
    {
        if (!VoterSetRules.HasMajority(voterSets.Voters, IsInSync))
        {
            return (MoveCause.NoMajority, NodeId.None);
        }

        bool Counts(NodeId node) => _learners.Contains(node) || IsInSync(node);
        return VoterSetRules.HasMajority(target.Nodes, Counts) ? null : (MoveCause.VoterOutOfSync, target.Nodes.First(n => !Counts(n)));
    }

    private (MoveCause, NodeId)? ObstacleOfLag(long nowMs)
    {
        _readySinceMs ??= nowMs;
        NodeId late = _learners.FirstOrDefault(l => !IsReady(l, ticksMax: 1), NodeId.None);
        return late == NodeId.None || nowMs - _readySinceMs >= CatchUpWaitMs ? null : (MoveCause.LearnerNotReady, late);
    }
}
