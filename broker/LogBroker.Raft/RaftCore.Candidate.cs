using LogBroker.Protocol;

namespace LogBroker.Raft;

/// <summary>The candidate role: runs a pre-vote, durably votes for itself, and becomes leader with a majority.</summary>
/// <remarks>Rule numbers refer to docs/internals/replication.md.</remarks>
public sealed partial class RaftCore
{
    /// <summary>Ticks after which a pre-vote is repeated: the first may come before the others know that the leader is gone.</summary>
    private const int RetryTicks = 3;

    private bool _isPreVoting;
    private bool _mayRetrySoon;
    private Ballot _ballot;

    /// <summary>True while a leader campaigns for its next epoch. It is a candidate, but has not lost its leadership (R33).</summary>
    public bool IsRenewingEpoch => Role == RaftRole.Candidate && _ballot.IsRenewal;

    /// <summary>R34: true when the configuration is joint, and the old voter set alone may elect a leader for the next epoch.</summary>
    public bool MayRollBack => VoterConfig.IsJoint && (CommittedEpoch == Epochs.LastEpoch || Epochs.MayRollBack(HighWatermark));

    // R4, R23, R35, R47: this voter has voting rights, and its log is neither being changed nor older than a recovery
    private bool MayCampaign => IsVoter && HasVotingRights && !IsLogChanging && Epochs.LastEpoch >= _config.RecoveryEpoch;

    /// <summary>
    /// R33: a leader whose epoch marker (Raft's no-op entry) is committed campaigns for the next epoch, to start that epoch with different
    /// voter sets. They must include the leader. It keeps leading unless it fails to win exactly that epoch.
    /// </summary>
    public void RenewEpoch(VoterSets voterSets)
    {
        Invariant.Require(IsMarkerCommitted); // S29, S33
        Invariant.Require(VoterSetRules.MayFollow(VoterConfig, voterSets) && voterSets.ReassignmentId >= VoterConfig.ReassignmentId); // S30
        Invariant.Require(voterSets.Contains(_config.Self)); // S38
        Campaign(Epoch.Next, voterSets);
    }

    /// <summary>
    /// R4, R5: handles the election timeout. A wiped replica requests a pre-vote too. The request marks it as wiped, so no voter grants it
    /// (R3, R23), but the responses name the leader.
    /// </summary>
    private void OnElectionTimeout()
    {
        if (Role == RaftRole.Candidate)
        {
            BecomeFollower(NodeId.None); // R6: this epoch is given up
        }

        _isPreVoting = HasVotingRights;
        _ballot = new Ballot(_config.Self, VoterConfig, MayRollBackIn(Epoch.Next));
        if (_mayRetrySoon)
        {
            _mayRetrySoon = false;
            _timer.Set(RetryTicks);
        }
        else
        {
            _timer.Restart();
        }

        SendToVoters(new VoteRequest(Epoch.Next, AppendedPosition, IsPreVote: true, HasVotingRights));
        CountPreVote(_config.Self, Epoch.Next, IsInDoubtAbout(AppendedPosition));
    }

    /// <summary>
    /// R4, R6: campaigns in an epoch above the stored one, even if the stored vote is for itself. The request waits until the vote is
    /// durable (R2); the log need not be flushed first.
    /// </summary>
    private void Campaign(Epoch next, VoterSets? plan = null)
    {
        Invariant.Require(MayCampaign);
        _leader.KnewHighWatermark = KnowsHighWatermark;
        _ballot = new Ballot(_config.Self, VoterConfig, MayRollBackIn(next)) { IsRenewal = IsLeader, Plan = plan };
        EnterEpoch(new HardState(next, _config.Self, _config.SelfDirectory));
        Role = RaftRole.Candidate;
        Leader = NodeId.None;
        _timer.RestartAfterVote();
        SendToVoters(new VoteRequest(Epoch, AppendedPosition, IsPreVote: false, HasVotingRights: true));
    }

    /// <summary>R34, S47: in a later epoch another leader may have completed the change already.</summary>
    private bool MayRollBackIn(Epoch epoch) => epoch == Epochs.LastEpoch.Next && MayRollBack && VoterConfig.Voters.Contains(_config.Self);

    /// <summary>R2: the candidate's own vote counts once it is durable.</summary>
    private void CountVote(NodeId voter, bool isInDoubt)
    {
        _ballot.Grant(voter, isInDoubt);
        if (_ballot.IsWon)
        {
            BecomeLeader();
        }
    }

    private void ReceiveVoteResult(in RaftSender from, VoteResult result)
    {
        bool isAddressedHere = result.CandidateDirectory == _config.SelfDirectory;
        if (!isAddressedHere)
        {
            return; // R4, S26: the response is for a lost data directory
        }

        if (result.IsGranted && result.IsPreVote)
        {
            CountPreVote(from.Node, result.RequestedEpoch, result.IsInDoubt);
        }
        else if (result.IsGranted)
        {
            if (Role == RaftRole.Candidate && result.RequestedEpoch == Epoch)
            {
                CountVote(from.Node, result.IsInDoubt); // R4: for the present epoch only
            }
        }
        else if (result.Epoch == Epoch && result.Leader == from.Node)
        {
            FollowSender(from.Node);
        }
        else if (result.Epoch == Epoch)
        {
            FollowIfLeaderless(result.Leader);
        }
        else if (result.Leader == from.Node)
        {
            // The sender leads an epoch that this voter cannot return to. This response makes it resign, so a new leader is elected.
            Send(from.Node, new VoteResult(Epoch, result.Epoch, false, false, KnownLeader, from.Directory));
        }
    }

    private void CountPreVote(NodeId voter, Epoch requested, bool isInDoubt)
    {
        if (!_isPreVoting || requested != Epoch.Next)
        {
            return;
        }

        _ballot.Grant(voter, isInDoubt);
        if ((_ballot.IsWon || _ballot.IsWonByOldSet) && MayCampaign && KnownLeader == NodeId.None)
        {
            Campaign(Epoch.Next);
        }
    }
}
