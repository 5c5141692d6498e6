using LogBroker.Protocol;

namespace LogBroker.Raft;

/// <summary>The leader role: starts its epoch with a marker (Raft's no-op entry), appends, and advances the high watermark.</summary>
/// <remarks>Rule numbers refer to docs/internals/replication.md.</remarks>
public sealed partial class RaftCore
{
    private Followers _followers; // of the last epoch that it led
    private LeaderState _leader;

    /// <summary>True when this replica leads its epoch.</summary>
    public bool IsLeader => Role == RaftRole.Leader;

    /// <summary>True when it leads, or is a leader campaigning for its next epoch (R33).</summary>
    public bool HoldsLeadership => IsLeader || IsRenewingEpoch;

    /// <summary>The newest epoch whose marker this replica has committed as its leader, since it was started.</summary>
    public Epoch CommittedEpoch { get; private set; }

    /// <summary>True when it leads, and a majority of each voter set has its marker. Only then may it change the voters (R33).</summary>
    public bool IsMarkerCommitted => IsLeader && CommittedEpoch == Epoch;

    /// <summary>
    /// True when the leader may accept appends and serve fetches: its epoch marker is in the log (R8). A sole voter's marker must also be
    /// durable, or an epoch that clients or peers have seen could be reused after a loss of the state store (R30, R40, S28, S44).
    /// </summary>
    public bool MayServe => IsLeader && Epochs.LastEpoch == Epoch && (!_leader.MustFlushFirst || Durable.Epoch == Epoch);

    /// <summary>
    /// True when the high watermark has reached the start of the leader's epoch. Before that it may be below what an earlier leader showed,
    /// so requests for "latest" and for offsets beyond it are not served (R29). A leader that moves straight to its own next epoch still
    /// knows the high watermark (R33).
    /// </summary>
    public bool KnowsHighWatermark => MayServe && (HighWatermark >= Epochs.LastStart || _leader.KnewHighWatermark);

    /// <summary>The epoch marker of a <see cref="RaftReady"/> is in the log (R8).</summary>
    public void MarkerAppended(EpochMarker marker)
    {
        Invariant.Require(IsLeader && marker.Epoch == Epoch && marker.Start == End);
        Invariant.Require(_persisted.Epoch >= marker.Epoch); // R2: an epoch is stored before its marker is written
        Epochs.Append(marker);
        UpdateVoters();
        CountSelf();
        StartServing();
    }

    /// <summary>Records up to <paramref name="end"/> were appended, stamped with <see cref="Epoch"/> (R10).</summary>
    public void Appended(Offset end)
    {
        Invariant.Require(MayServe);
        Invariant.RequireAtMost(End, end);
        End = end;
        CountSelf();
    }

    private void BecomeLeader()
    {
        VoterSets? markerVoters = _ballot.MarkerVoters(Epochs.LastVoters);
        VoterSets voterSets = markerVoters ?? VoterConfig;
        var followers = new Followers(_config.Self, voterSets); // R8, S15: match offsets are reset at each election
        var state = new LeaderState(_config) { MustFlushFirst = VoterConfig.IsOnly(_config.Self) || voterSets.IsOnly(_config.Self) };
        if (_ballot.IsRenewal)
        {
            followers.ContinueFrom(_followers);
            state.ContinueFrom(_leader);
        }

        _followers = followers;
        _leader = state;
        Role = RaftRole.Leader;
        Leader = _config.Self;
        _timer.Stop();
        _markerNext = new EpochMarker(Epoch, End) { VoterSets = markerVoters }; // R8: at most one marker per epoch, by R2 and R6
    }

    /// <summary>Announces the epoch, and handles the fetches that arrived before this leader could serve.</summary>
    private void StartServing()
    {
        SendBeginEpoch(toLearners: true);
        ValidateWaiting();
    }

    /// <summary>R8: announces the epoch to replicas that have not fetched in it, once the marker is in the log (R30: durable).</summary>
    private void SendBeginEpoch(bool toLearners)
    {
        for (int i = 0; i < Peers.Count && MayServe; i++)
        {
            if ((Peers[i].IsVoter || toLearners) && !Peers[i].HasFetched)
            {
                Send(Peers[i].Node, new BeginEpoch(Epoch));
            }
        }
    }

    /// <summary>
    /// R12: the leader counts toward the quorum with its durable offset, never with its log end, and only once the marker of this epoch is
    /// durable. Topics with durability=memory count the end, but need the durable marker too.
    /// </summary>
    private void CountSelf()
    {
        if (!IsLeader || Durable.Epoch != Epoch)
        {
            return;
        }

        _followers.Self.RaiseMatchOffset(CommitsBeforeFsync ? End : Durable.Offset);
        AdvanceHighWatermark();
    }

    /// <summary>
    /// R11: a voter counts by its durable offset, provided that this epoch's marker is durable there. An offset alone proves nothing,
    /// because a marker occupies no offset (S2, S3, S4). For a learner, the same position measures its lag (R38).
    /// </summary>
    private void UpdatePeerProgress(Progress peer, FetchRequest fetch)
    {
        Epoch durableEpoch = fetch.Durable.Epoch;
        Offset count = CommitsBeforeFsync ? fetch.Appended.Offset : fetch.Durable.Offset;
        if (!peer.IsVoter)
        {
            peer.Lag.Report(new LogPosition(durableEpoch, count), AppendedPosition);
        }
        else if (peer.HasVotingRights && fetch.HasVotingRights && durableEpoch == Epoch)
        {
            peer.RaiseMatchOffset(count);
            AdvanceHighWatermark();
        }
    }

    /// <summary>R12: raises the high watermark. It may pass the leader's own durable offset, when a majority of others is ahead.</summary>
    private void AdvanceHighWatermark()
    {
        if (_followers.QuorumOffset is not { } reached)
        {
            return;
        }

        RaiseHighWatermark(reached);
        if (CommittedEpoch != Epoch)
        {
            CommittedEpoch = Epoch;
            ValidateWaiting(); // R36: learners are served only once the marker is committed
        }
    }
}
