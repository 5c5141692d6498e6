using LogBroker.Protocol;

namespace LogBroker.Raft;

/// <summary>
/// Repairs messages that were silently lost, and stops that once a partition is idle (R55). A follower repeats its fetch until the leader
/// confirms that nothing is missing. From then on it is quiet, and the leader must notice what does not arrive.
/// Rules: docs/internals/replication.md.
/// </summary>
public sealed partial class RaftCore
{
    private long _repetitions;
    private bool _isRepetitionDue;
    private long _awaitedRepetition; // of the last fetch; 0 if that was no repetition
    private bool _isConfirmed;

    /// <summary>True when <see cref="RepairLosses"/> would send nothing, now or at a later call, so it may be skipped.</summary>
    public bool IsQuiet
    {
        get
        {
            if (!IsLeader)
            {
                return _isConfirmed || Leader == NodeId.None;
            }

            for (int i = 0; i < Peers.Count; i++)
            {
                if (MayNeedReminder(Peers[i]))
                {
                    return false;
                }
            }

            return true;
        }
    }

    /// <summary>
    /// Call every few seconds. A follower that is not quiet repeats its fetch. A leader reminds each voter that would not do so by
    /// itself, lacks something, and has not fetched since the last call.
    /// </summary>
    public void RepairLosses()
    {
        if (IsQuiet)
        {
            return;
        }

        if (!IsLeader)
        {
            _isRepetitionDue = !_isAppendRefused; // after a refusal the entries are known to be gone
            Refetch();
            return;
        }

        foreach (Progress peer in Peers)
        {
            if (!peer.HasFetchedRecently && MayNeedReminder(peer) && MayServe)
            {
                Send(peer.Node, new BeginEpoch(Epoch));
            }

            peer.HasFetchedRecently = false;
        }
    }

    /// <summary>Numbers the next fetch if it is a repetition, else returns 0. Any fetch makes earlier confirmations obsolete.</summary>
    private long NumberNextFetch()
    {
        _awaitedRepetition = _isRepetitionDue ? ++_repetitions : 0;
        _isRepetitionDue = false;
        _isConfirmed = false;
        return _awaitedRepetition;
    }

    private void ReceiveConfirmation(FetchResult result) =>
        _isConfirmed |= _awaitedRepetition != 0 && result.ConfirmedRepetition == _awaitedRepetition;

    private void ConfirmIfNothingIsMissing(Progress peer, FetchRequest fetch)
    {
        if (fetch.Repetition == 0 || !LacksNothing(peer))
        {
            return;
        }

        peer.MayBeQuiet = true;
        peer.HasFetchedRecently = false; // the next repair may be hours away
        FetchResult result = Result(FetchOutcome.Entries, peer.Position, peer.Directory, default, grantsVotingRights: false);
        Send(peer.Node, result with { ConfirmedRepetition = fetch.Repetition });
    }

    private bool MayNeedReminder(Progress peer) => peer.IsVoter && (peer.MayBeQuiet || !peer.HasFetched) && !LacksNothing(peer);

    /// <summary>Judges by what the voter has reported, never by what was sent to it, because that may have been lost.</summary>
    private bool LacksNothing(Progress peer) => IsMarkerCommitted
        && peer is { IsVoter: true, HasVotingRights: true, IsParked: true, WantsEntries: true }
        && peer.Position == AppendedPosition
        && peer.MatchOffset == End
        && peer.HighWatermark == End
        && peer.LogStart >= LogStart
        && peer.EchoedCheck == _followers.LeadershipCheck;
}
