using LogBroker.Protocol;

namespace LogBroker.Raft;

/// <summary>Handles ticks, and reports about which nodes are alive (R28). Rules: docs/internals/replication.md.</summary>
public sealed partial class RaftCore
{
    /// <summary>Ticks between the campaigns of a partition's candidates after its leader died, to avoid a split vote.</summary>
    private const int StaggerTicks = 6;

    private bool _isLeaderReachable;
    private Epoch _endedEpoch = new(-1); // the last epoch whose leader resigned
    private NodeId _goneLeader; // the current epoch's leader, if it is gone; other replicas may still name it as leader

    /// <summary>
    /// False when ticks may be skipped while the leader and a majority are reachable. A leader announces its epoch on ticks only until its
    /// marker is committed; <see cref="RepairLosses"/> does so for a voter that is away.
    /// </summary>
    public bool NeedsTick
    {
        get
        {
            if (IsLeader)
            {
                return VoterConfig.IsJoint
                    || !IsMarkerCommitted
                    || _leader.NeedsTick
                    || _followers.NeedsTick(AppendedPosition, HighWatermark);
            }

            bool isIdle = Leader != NodeId.None && _isLeaderReachable && !_timer.IsRunning && !_isPreVoting;
            return _retry.Ticks > 0 || _flushWaitTicks > 0 || (!isIdle && (Leader != NodeId.None || IsVoter));
        }
    }

    /// <summary>Advances a sole voter by one tick.</summary>
    public void Tick() => Tick(new RaftTick(IsLeaderReachable: false, VotersReachable: 1));

    /// <summary>
    /// Advances one tick. A follower whose leader is unreachable counts toward its election timeout (R4, R5); a leader without a majority
    /// resigns (R7). A sole voter without a leader campaigns immediately. In a joint configuration, a candidate that has won the old voter
    /// set rolls the change back if the new set is unreachable or does not respond in time (R34).
    /// </summary>
    public void Tick(in RaftTick tick)
    {
        if (IsLeader)
        {
            TickLeader(tick);
            return;
        }

        TickRetry();
        _isLeaderReachable = Leader != NodeId.None && tick.IsLeaderReachable;
        if (_isLeaderReachable)
        {
            _timer.Stop();
            _isPreVoting = false;
        }
        else if (VoterConfig.IsOnly(_config.Self))
        {
            if (MayCampaign && Role == RaftRole.Follower)
            {
                Campaign(Epoch.Next);
            }
        }
        else if (Role == RaftRole.Candidate && _ballot.IsWonByOldSet)
        {
            if (!tick.ReachesNewMajority(VoterConfig) || _timer.Tick())
            {
                BecomeLeader();
            }
        }
        else if (IsVoter && !IsLogChanging && _timer.Tick())
        {
            OnElectionTimeout();
        }
    }

    /// <summary>
    /// The process of a node ended, or the node certainly does not lead this partition any more (R28). If it led, replicas campaign soon,
    /// one after the other in order of preference.
    /// </summary>
    public void LeaderGone(NodeId node)
    {
        if (IsLeader || Leader != node || node == NodeId.None)
        {
            return;
        }

        BecomeFollower(NodeId.None);
        _goneLeader = node;
        CampaignStaggered(VoterConfig.All, except: node);
    }

    /// <summary>
    /// Campaigns soon, without waiting for a timeout, because there never was a leader. Replicas campaign in order of preference. Does
    /// nothing when there is an epoch already.
    /// </summary>
    public void CampaignSoon()
    {
        if (Role == RaftRole.Follower && Epoch == Epoch.None && Leader == NodeId.None)
        {
            CampaignStaggered(VoterConfig.All, except: NodeId.None);
        }
    }

    /// <summary>
    /// Handles a node's claim to lead this epoch, learned from its heartbeats (R28). Acts like <see cref="BeginEpoch"/>, but arrives
    /// periodically. The claim is accepted regardless of the local voter sets (R35).
    /// </summary>
    public void OnLeaderClaim(NodeId leader, Epoch epoch)
    {
        if (leader == _config.Self || leader == NodeId.None || IsImplausible(epoch))
        {
            return;
        }

        if (epoch > Epoch)
        {
            AdoptEpoch(epoch);
        }

        if (epoch == Epoch)
        {
            FollowSender(leader);
        }
        else
        {
            Send(leader, new VoteResult(Epoch, epoch, false, false, KnownLeader, default)); // R1: its epoch is over
        }
    }

    private void TickLeader(in RaftTick tick)
    {
        _followers.Tick(AppendedPosition, HighWatermark, _config.ElectionTicksMin);
        switch (_leader.Tick(tick, VoterConfig, _followers, mayRollBack: Epochs.LastEpoch == Epoch && MayRollBack))
        {
            case LeaderAction.RollBack when MayRollBackIn(Epoch.Next):
                Campaign(Epoch.Next, VoterConfig with { Next = [] });
                break;
            case LeaderAction.RollBack or LeaderAction.Resign:
                Resign(); // a voter of the old set rolls the change back
                break;
            case LeaderAction.BumpEpoch:
                Campaign(_leader.HigherEpoch.Next);
                break;
            case LeaderAction.Stay when _leader.TickAnnouncement():
                SendBeginEpoch(toLearners: false);
                break;
        }
    }

    /// <summary>Campaigns after a number of ticks that depends on this replica's place in the order.</summary>
    private void CampaignStaggered(IEnumerable<NodeId> order, NodeId except)
    {
        int candidatesAhead = order.TakeWhile(node => node != _config.Self).Count(node => node != except);
        _mayRetrySoon = true;
        _timer.Set(1 + (candidatesAhead * StaggerTicks));
    }
}
