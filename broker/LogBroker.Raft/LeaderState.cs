using LogBroker.Protocol;

namespace LogBroker.Raft;

/// <summary>The action that a leader must take after a tick.</summary>
internal enum LeaderAction
{
    /// <summary>Keep leading.</summary>
    Stay,

    /// <summary>Resign, because it has lost its majority (R7).</summary>
    Resign,

    /// <summary>Roll back a change of voters, because the old voter set is available and the new one is not (R34).</summary>
    RollBack,

    /// <summary>Raise the epoch, because a non-voter is in a higher epoch (R41).</summary>
    BumpEpoch,
}

/// <summary>A leader's per-epoch state and timeouts. Owned by one <see cref="RaftCore"/>. Rules: docs/internals/replication.md.</summary>
internal sealed class LeaderState(RaftConfig config)
{
    /// <summary>Ticks between two <see cref="BeginEpoch"/> to a voter that has not fetched.</summary>
    private const int BeginEpochTicks = 4;

    /// <summary>Election timeouts that a joint configuration may last. Limited, because a reachable node may have a full disk.</summary>
    private const int JointTimeoutsMax = 5;

    private int _noQuorumTicks;
    private long _quorumCheck;
    private int _beginTicks;
    private int _jointTicks;
    private int _bumpWaitTicks;

    /// <summary>R30, R40: the leader is or was the only voter, so it serves nothing before its epoch marker is durable.</summary>
    public bool MustFlushFirst { get; init; }

    /// <summary>R33: this leader knew the high watermark in the previous epoch, and no other leader has committed since.</summary>
    public bool KnewHighWatermark { get; set; }

    /// <summary>The highest epoch that a non-voter has reported, if it is above the leader's (R41).</summary>
    public Epoch HigherEpoch { get; private set; }

    /// <summary>True while a timeout is running or an epoch bump is pending.</summary>
    public bool NeedsTick => _noQuorumTicks > 0 || _bumpWaitTicks > 0 || HigherEpoch != Epoch.None;

    /// <summary>Continues from the same leader's previous epoch (R33).</summary>
    public void ContinueFrom(LeaderState previous)
    {
        KnewHighWatermark = previous.KnewHighWatermark;
        _bumpWaitTicks = previous._bumpWaitTicks;
    }

    /// <summary>Records that a non-voter cannot follow because it is in this higher epoch (R41).</summary>
    public void OnHigherEpoch(Epoch epoch)
    {
        if (epoch > HigherEpoch)
        {
            HigherEpoch = epoch;
        }
    }

    /// <summary>Counts a tick; true when the epoch is to be announced again.</summary>
    public bool TickAnnouncement()
    {
        _beginTicks = (_beginTicks + 1) % BeginEpochTicks;
        return _beginTicks == 0;
    }

    public LeaderAction Tick(in RaftTick tick, VoterSets voterSets, Followers followers, bool mayRollBack)
    {
        _bumpWaitTicks = Math.Max(0, _bumpWaitTicks - 1);
        if ((tick.ReachesOldMajority(voterSets) && tick.ReachesNewMajority(voterSets))
            || (_quorumCheck > 0 && followers.ConfirmedCheck >= _quorumCheck))
        {
            _noQuorumTicks = 0;
            _quorumCheck = 0;
        }
        else
        {
            // R7: so that an old echo proves nothing.
            if (_quorumCheck <= 0)
            {
                _quorumCheck = followers.BeginLeadershipCheck();
            }

            if (++_noQuorumTicks >= config.ElectionTicksMin)
            {
                return mayRollBack && tick.ReachesOldMajority(voterSets) ? LeaderAction.RollBack : LeaderAction.Resign;
            }
        }

        if (voterSets.IsJoint)
        {
            bool isStalled = ++_jointTicks >= JointTimeoutsMax * config.ElectionTicksMin;
            return isStalled && mayRollBack && followers.OldSetHasMarker ? LeaderAction.RollBack : LeaderAction.Stay;
        }

        if (HigherEpoch == Epoch.None || _bumpWaitTicks > 0 || followers.QuorumOffset is null)
        {
            return LeaderAction.Stay;
        }

        _bumpWaitTicks = config.EpochBumpTicks;
        return LeaderAction.BumpEpoch;
    }
}
