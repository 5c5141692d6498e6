using LogBroker.Protocol;
using LogBroker.Raft;

namespace LogBroker.Cluster;

/// <summary>
/// Whether a change from one list to the nodes of a wish may begin (R38). From its first row on producers wait for a majority of those
/// nodes: so all new ones are ready, and with those that stay they are a majority. Owned by the partition's loop.
/// </summary>
/// <param name="replica">The leader.</param>
/// <param name="copies">What it sends to learners.</param>
/// <param name="lists">The list in force.</param>
/// <param name="wish">The wish.</param>
internal sealed class WantedReadiness(ReplicaContext replica, LearnerCopies copies, VoterLists lists, VoterWish wish)
{
    /// <summary>For so long a change waits for a moment at which its learners lack next to nothing: producers wait for the rest.</summary>
    private const int CloseWaitMs = 1_000;

    /// <summary>A voter that stays is fit when it has what was committed at most so long ago.</summary>
    private const int GoalMs = 500;

    private readonly NodeId[] _learners = [.. wish.Nodes.Except(lists.Voters)];
    private long? _readySinceMs;
    private Offset _goal;
    private long _goalUntilMs;

    /// <summary>True when it was made for these.</summary>
    public bool IsAbout(VoterLists otherLists, VoterWish otherWish) =>
        ReferenceEquals(lists, otherLists) && wish.Change == otherWish.Change;

    /// <summary>Has the learners served. Null when the change may begin; else what it waits for, and for which node.</summary>
    public (MoveCause Cause, NodeId Node)? Look(long nowMs)
    {
        copies.Look(_learners, wish.Change, nowMs);
        (MoveCause Cause, NodeId Node)? obstacle = null;
        foreach (NodeId learner in _learners)
        {
            // The causes are in order: the first is the one that lasts longest.
            if (CauseAt(learner) is { } cause && (obstacle is null || cause < obstacle.Value.Cause))
            {
                obstacle = (cause, learner);
            }
        }

        return obstacle ?? ObstacleOfVoters(nowMs) ?? ObstacleOfLag(nowMs);
    }

    /// <summary>True for a voter that is heard, has its vote and is in sync.</summary>
    public bool IsFit(NodeId voter) => voter == replica.Env.Node
        || (replica.Env.Peers.IsHeard(voter) && replica.Core.FindPeer(voter) is { IsReadmitted: true } peer && peer.Counted >= _goal);

    /// <summary>A learner of the metadata partition is never deleted, so it does not matter what it was made for.</summary>
    private bool IsReady(NodeId learner, int ticksMax) =>
        replica.Core.IsReady(learner, replica.IsMetadata ? VoterLists.NoChange : wish.Change, ticksMax);

    private MoveCause? CauseAt(NodeId learner)
    {
        if (!replica.Env.Peers.IsHeard(learner))
        {
            return MoveCause.LearnerUnheard;
        }

        return replica.Core.FindPeer(learner) switch
        {
            null or { HasFetched: false } => MoveCause.LearnerMissing,
            { IsNear: true } => IsReady(learner, int.MaxValue) ? null : MoveCause.LearnerNotReady,
            _ when copies.IsStalled(learner) => MoveCause.LearnerStalled,
            _ => copies.HasTurn || replica.IsMetadata ? MoveCause.Copying : MoveCause.NoTurn,
        };
    }

    private (MoveCause, NodeId)? ObstacleOfVoters(long nowMs)
    {
        if (nowMs >= _goalUntilMs)
        {
            (_goal, _goalUntilMs) = (replica.Core.HighWatermark, nowMs + GoalMs);
        }

        if (!VoterSets.HasMajority(lists.Voters, IsFit))
        {
            return (MoveCause.NoMajority, NodeId.None);
        }

        bool Counts(NodeId node) => _learners.Contains(node) || IsFit(node);
        return VoterSets.HasMajority(wish.Nodes, Counts) ? null : (MoveCause.StayerUnfit, wish.Nodes.First(n => !Counts(n)));
    }

    private (MoveCause, NodeId)? ObstacleOfLag(long nowMs)
    {
        _readySinceMs ??= nowMs;
        NodeId late = _learners.FirstOrDefault(l => !IsReady(l, ticksMax: 1), NodeId.None);
        return late == NodeId.None || nowMs - _readySinceMs >= CloseWaitMs ? null : (MoveCause.LearnerNotReady, late);
    }
}
