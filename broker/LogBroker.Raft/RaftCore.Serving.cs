using LogBroker.Protocol;

namespace LogBroker.Raft;

/// <summary>
/// The leader's side of fetching: validation (R14, R15), leadership checks (R22), and readmission, which grants voting rights to a new
/// replica or one that lost its data (R24, R37). The rules are in docs/internals/replication.md.
/// </summary>
public sealed partial class RaftCore
{
    /// <summary>The other voters in order of preference, then learners. Empty on a replica that does not lead.</summary>
    public IReadOnlyList<Progress> Peers => IsLeader ? _followers.Peers : [];

    /// <summary>The latest leadership check of this epoch echoed by a majority, including the leader; 0 for none (R22).</summary>
    public long ConfirmedCheck => IsLeader ? _followers.ConfirmedCheck : 0;

    /// <summary>
    /// Starts a leadership check (Raft's ReadIndex). Once <see cref="ConfirmedCheck"/> reaches it, this replica was still the leader after
    /// the call (R22). Call only on a leader, which may be campaigning for its next epoch to change the voters (R33). Check numbers
    /// continue into that epoch.
    /// </summary>
    public long BeginLeadershipCheck()
    {
        Invariant.Require(HoldsLeadership);
        return _followers.BeginLeadershipCheck();
    }

    /// <summary>
    /// R38: true for a learner that may join a voter set. It has voting rights, was created for this reassignment or a later one, and lags
    /// by at most this many ticks. A lag above one election timeout never qualifies.
    /// </summary>
    public bool IsReady(NodeId node, long change, int ticksMax) =>
        FindPeer(node) is { HasVotingRights: true, IsParked: true, IsKeepingUp: true } learner
        && learner.ReassignmentId >= change
        && learner.Lag.Ticks <= ticksMax;

    /// <summary>The progress of a peer; null if it is unknown, or this replica does not lead.</summary>
    public Progress? FindPeer(NodeId node) => IsLeader ? _followers.Find(node) : null;

    /// <summary>
    /// True when a parked fetch has something to return: log entries, a high watermark (R13), a log start, a leadership check (R22), or the
    /// peer's readmission, unless that has to wait (R24).
    /// </summary>
    public bool IsResponseDue(Progress peer, bool mayGrantVotingRights = true)
    {
        if (!MayServe || !peer.IsParked)
        {
            return false;
        }

        if (_followers.LeadershipCheck > peer.SentCheck)
        {
            return true;
        }

        return !peer.IsInFlight
            && ((peer.WantsEntries && peer.Position < AppendedPosition)
                || peer.IsWatermarkDue(HighWatermark)
                || IsLogStartNew(peer)
                || (mayGrantVotingRights && MustSendVotingRights(peer)));
    }

    /// <summary>
    /// True when a majority of voters, this leader among them, have stored a log start at or after an offset. No later leader can then miss
    /// it, because none serves before a majority has fetched from it. False on a replica that does not lead.
    /// </summary>
    public bool IsLogStartOnMajority(Offset offset) => IsLeader && _followers.MajorityHasLogStart(offset, LogStart);

    /// <summary>
    /// The greatest log start that another voter has reported to this leader. Records before it were committed and are deleted there, so
    /// they may be deleted here too (R26). 0 on a replica that does not lead.
    /// </summary>
    public Offset PeersLogStart => IsLeader ? _followers.GreatestLogStart : Offset.Zero;

    /// <summary>True on a leader whose own log start, or <see cref="PeersLogStart"/>, covers every acknowledged deletion (R26).</summary>
    public bool KnowsDeletions => IsLeader && _followers.MajorityHasReportedLogStart;

    /// <summary>True when a peer may be readmitted and was not notified since its last fetch (R24).</summary>
    public bool MustSendVotingRights(Progress peer) =>
        MayServe && peer.IsParked && !peer.IsInFlight && !peer.HasSentVotingRights && AreVotingRightsDue(peer);

    /// <summary>
    /// Builds the response header for the peer's position. A response with entries consumes the fetch. After one without entries, the
    /// fetch stays parked, and the follower still accepts entries sent later for that position (R16). If the log start has passed the
    /// position, the response is a reset (the follower deletes its log and restarts at the log start) and must carry no entries.
    /// </summary>
    public FetchResult Respond(Progress peer, bool withEntries, bool mayGrantVotingRights = true)
    {
        Invariant.Require(MayServe && peer.IsParked);
        FetchOutcome outcome = Validate(peer.Position, out LogPosition target);
        bool grantsVotingRights = mayGrantVotingRights && outcome == FetchOutcome.Entries && AreVotingRightsDue(peer);
        if (outcome == FetchOutcome.Entries)
        {
            peer.OnResponseSent(withEntries, HighWatermark, LogStart, _followers.LeadershipCheck, grantsVotingRights);
        }

        FetchResult result = Result(outcome, peer.Position, peer.Directory, target, grantsVotingRights);
        if (outcome != FetchOutcome.Entries)
        {
            peer.Unpark();
        }

        return result;
    }

    /// <summary>The connection to a node was lost: forgets what is in flight to it. Its next fetch restores its state.</summary>
    public void PeerLost(NodeId node) => _followers.OnDisconnected(node);

    /// <summary>True when a peer should be sent the log start. An idle follower keeps deleted records until then.</summary>
    private bool IsLogStartNew(Progress peer) => LogStart > peer.SentLogStart;

    private void ReceiveFetch(in RaftSender from, FetchRequest fetch)
    {
        bool isAddressedHere = IsLeader && fetch.Epoch == Epoch;
        if (!isAddressedHere)
        {
            Send(from.Node, NotLeader(from, fetch)); // R14: only fetches of the same epoch are served
            return;
        }

        if (fetch.Durable > fetch.Appended || fetch.SeenLeadershipCheck > _followers.LeadershipCheck
            || fetch.LogStart > fetch.Durable.Offset)
        {
            Violations++;
            return;
        }

        if (_followers.SenderOf(from, fetch, HighWatermark) is { } peer)
        {
            peer.OnFetch(fetch);
            ValidateFetch(peer);
        }
    }

    /// <summary>Handles the fetches that arrived before this leader could serve them.</summary>
    private void ValidateWaiting()
    {
        for (int i = 0; i < Peers.Count && MayServe; i++)
        {
            ValidateFetch(Peers[i]);
        }
    }

    private void ValidateFetch(Progress peer)
    {
        // R36: a learner served before this epoch's marker is committed could hold the longest log, and deny every candidate its vote.
        bool mayValidate = peer.IsVoter || IsMarkerCommitted;
        if (!MayServe || !mayValidate || peer.Unvalidated is not { } fetch)
        {
            return;
        }

        peer.Unvalidated = null;
        FetchOutcome outcome = Validate(fetch.Appended, out LogPosition target);
        if (outcome == FetchOutcome.Entries)
        {
            peer.Park(fetch);
            UpdatePeerProgress(peer, fetch);
            ConfirmIfNothingIsMissing(peer, fetch);
            return;
        }

        // R11: a follower that has this epoch's marker (Raft's no-op entry) on disk cannot diverge, so this is a protocol violation.
        if (outcome == FetchOutcome.Diverging && fetch.Durable.Epoch == Epoch)
        {
            Violations++;
        }

        peer.Unpark();
        Send(peer.Node, Result(outcome, fetch.Appended, peer.Directory, target, grantsVotingRights: false));
    }

    private FetchOutcome Validate(LogPosition position, out LogPosition target) => Epochs.Validate(position, _batchStart, End, out target);

    /// <summary>The log start moved: peers whose parked fetch is before it are reset (R15 d).</summary>
    private void ResetPeersLeftBehind()
    {
        for (int i = 0; i < Peers.Count && MayServe; i++)
        {
            Progress peer = Peers[i];
            if (peer.IsParked && !peer.IsInFlight && Validate(peer.Position, out _) != FetchOutcome.Entries)
            {
                Send(peer.Node, Respond(peer, withEntries: false));
            }
        }
    }

    private bool AreVotingRightsDue(Progress peer) => _followers.AreVotingRightsDue(peer, Epoch, HighWatermark, CommitsBeforeFsync);

    private FetchResult NotLeader(in RaftSender to, FetchRequest fetch) => new(
        Epoch, FetchOutcome.NotLeader, fetch.Appended, to.Directory, default, 0, default, default, false, KnownLeader);

    private FetchResult Result(
        FetchOutcome outcome, LogPosition echoed, DirectoryId requester, LogPosition target, bool grantsVotingRights) => new(
            Epoch, outcome, echoed, requester, target, _followers.LeadershipCheck, HighWatermark, LogStart, grantsVotingRights, Leader)
        {
            TargetVoters = outcome == FetchOutcome.Reset ? Epochs.VotersOf(target.Epoch) : null, // R31
        };
}
