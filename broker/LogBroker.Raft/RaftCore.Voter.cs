using LogBroker.Protocol;

namespace LogBroker.Raft;

/// <summary>The voter: votes once per epoch, for a candidate whose log has everything that its own log has.</summary>
/// <remarks>Rule numbers refer to docs/internals/replication.md.</remarks>
public sealed partial class RaftCore
{
    private Epoch _epochInDoubt;

    /// <summary>R68: true while it may lack entries that it has acknowledged.</summary>
    public bool IsInDoubt => _epochInDoubt != Epoch.None;

    private void ReceiveVoteRequest(in RaftSender from, VoteRequest request)
    {
        if (request.IsPreVote && request.Epoch > Epoch && from.Node == Leader)
        {
            LeaderGone(from.Node); // R6: a leader that pre-votes has stepped down
        }

        bool isGranted = request.IsPreVote ? WouldGrant(request) : Grants(from, request);
        if (isGranted && !request.IsPreVote && HardState.VotedFor == NodeId.None)
        {
            HardState = HardState with { VotedFor = from.Node, VotedForDirectory = from.Directory };
            _persistNext = HardState; // R2: the reply is held until then
            _isPreVoting = false;
            _timer.RestartAfterVote();
        }
        else if (!isGranted && !IsUpToDate(request.Appended) && KnownLeader == NodeId.None && MayCampaign && !IsRenewingEpoch)
        {
            _timer.Shorten(1); // R4: this log is longer, so this replica should campaign
        }

        Send(from.Node, new VoteResult(Epoch, request.Epoch, isGranted, request.IsPreVote, KnownLeader, from.Directory)
        {
            IsInDoubt = isGranted && IsInDoubtAbout(request.Appended),
        });
    }

    /// <summary>R68: a candidate with a later epoch marker has what this replica may have lost.</summary>
    private bool IsInDoubtAbout(LogPosition candidate) => Votes.IsInDoubt(_epochInDoubt, candidate.Epoch);

    /// <summary>R68: a later epoch marker comes from a leader that had every committed entry, and so does the log before it.</summary>
    private void EndDoubtIfCaughtUp()
    {
        if (!Votes.IsInDoubt(_epochInDoubt, Durable.Epoch))
        {
            _epochInDoubt = Epoch.None;
        }
    }

    /// <summary>R23: a wiped replica neither votes nor agrees to a pre-vote.</summary>
    private bool MayVote => HasVotingRights;

    /// <summary>R3: true when a candidate with this position has everything that this log has.</summary>
    private bool IsUpToDate(LogPosition candidate) => candidate >= AppendedPosition;

    /// <summary>
    /// R3. The last epoch marker counts even when no record follows it (S5, S6). The local voter sets are ignored: this log may lack the
    /// marker that made the candidate, or this replica, a voter (R35, S35, S36).
    /// </summary>
    private bool Grants(in RaftSender from, VoteRequest request)
    {
        if (!MayVote || !request.HasVotingRights || request.Epoch != Epoch || Leader != NodeId.None)
        {
            return false;
        }

        bool isVoteAvailable = HardState.VotedFor == NodeId.None
            || (HardState.VotedFor == from.Node && HardState.VotedForDirectory == from.Directory);
        return isVoteAvailable && IsUpToDate(request.Appended);
    }

    /// <summary>R5: the pre-vote. Same log comparison, but a leader refuses, and so does a replica with a reachable leader.</summary>
    private bool WouldGrant(VoteRequest request) =>
        MayVote && request.HasVotingRights && request.Epoch > Epoch && IsUpToDate(request.Appended)
        && KnownLeader == NodeId.None && !IsRenewingEpoch;
}
