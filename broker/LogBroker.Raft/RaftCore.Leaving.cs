using LogBroker.Protocol;

namespace LogBroker.Raft;

/// <summary>Giving up leadership: at a shutdown, for a leadership transfer, or without a majority (R18).</summary>
/// <remarks>Rule numbers refer to docs/internals/replication.md.</remarks>
public sealed partial class RaftCore
{
    private EndEpoch? _resignation;

    /// <summary>A voter with voting rights that has this leader's whole log on disk, and so can take over at once (R18); or none.</summary>
    public NodeId CaughtUpPeer => Peers.FirstOrDefault(IsCaughtUp)?.Node ?? NodeId.None;

    /// <summary>True when this voter has this leader's whole log on disk (R18).</summary>
    public bool IsCaughtUp(NodeId node) => FindPeer(node) is { } peer && IsCaughtUp(peer);

    /// <summary>
    /// Gives up the leadership. Appends stop, waiting producers get an unknown outcome, and the voters receive a list of successors. This
    /// replica leads again only in a higher epoch (R6, R18). Does nothing unless it is leading, or is a leader campaigning for its next
    /// epoch.
    /// </summary>
    public void Resign() => Resign(NodeId.None);

    /// <summary>As <see cref="Resign()"/>, with a preferred successor.</summary>
    public void Resign(NodeId successor)
    {
        if (!HoldsLeadership)
        {
            return;
        }

        _resignation = new EndEpoch(Epoch, _followers.Successors(successor)) { HighWatermark = IsLeader ? HighWatermark : Offset.Zero };
        SendToVoters(_resignation);
        _endedEpoch = Epoch;
        BecomeFollower(NodeId.None);
    }

    private bool IsCaughtUp(Progress peer) => peer.IsVoter && peer.HasVotingRights && peer.MatchOffset == End;

    /// <summary>R18: the first successor campaigns at once, without a pre-vote; the others follow in turn.</summary>
    private void ReceiveEndEpoch(NodeId from, EndEpoch end)
    {
        if (Leader != NodeId.None && Leader != from)
        {
            Violations++;
            return;
        }

        if (_endedEpoch == Epoch)
        {
            return; // a duplicate
        }

        if (Epochs.LastEpoch == Epoch && !IsLogChanging)
        {
            RaiseHighWatermark(Offset.Min(end.HighWatermark, End)); // R13: with this epoch's marker, the log is a prefix of the leader's
        }

        _endedEpoch = Epoch;
        BecomeFollower(NodeId.None);
        if (end.Successors.Count > 0 && end.Successors[0] == _config.Self && MayCampaign)
        {
            Campaign(Epoch.Next);
        }
        else
        {
            CampaignStaggered(end.Successors.Count > 0 ? end.Successors : VoterConfig.All, except: from);
        }
    }
}
