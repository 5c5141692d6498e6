using LogBroker.Protocol;
using LogBroker.Raft;

namespace LogBroker.Replication;

/// <summary>
/// Measures one voter's lag for the leader of one epoch, and decides whether the voter is in sync (R61). Used only from the partition's
/// loop. Rules: docs/internals/replication.md.
/// </summary>
internal sealed class VoterLag(ReplicaContext replica, Progress peer, RecentAppends appends)
{
    /// <summary>A voter with this lag or more is not in sync.</summary>
    public const long InSyncLagMs = 2_000;

    private DirectoryId _directory;
    private Offset? _endAtReturn; // the leader's log end when the voter last returned; null while it is away

    public NodeId Node => peer.Node;

    /// <summary>As of the last <see cref="Check"/>.</summary>
    public bool IsInSync { get; private set; }

    public bool LacksRecords => Reached < appends.End;

    /// <summary>The first offset that the voter lacks.</summary>
    private Offset Reached
    {
        get
        {
            if (peer.MatchOffset is { } match)
            {
                return Offset.Min(match, peer.Position.Offset); // with durability=memory, a restart may lose what it had matched
            }

            RaftCore core = replica.Core;
            if (peer.IsParked || peer.Position != default)
            {
                return Offset.Min(peer.Position.Offset, core.HighWatermark);
            }

            // No fetch has matched this leader's log, so all that is known is that the voter lacks this epoch's records.
            return core.Epochs.LastEpoch == core.Epoch ? core.Epochs.LastStart : core.End;
        }
    }

    /// <summary>Decides again whether the voter is in sync. Allocates nothing.</summary>
    public void Check()
    {
        // A new link unparks the fetch: what the voter reported over the previous one may come from a data directory that is gone.
        if (!peer.IsParked || !replica.Env.Peers.IsReachable(peer.Node))
        {
            _endAtReturn = null;
        }
        else if (_endAtReturn is null || _directory != peer.Directory)
        {
            _endAtReturn = appends.End;
            _directory = peer.Directory;
        }

        Offset reached = Reached;
        IsInSync = peer is { HasVotingRights: true, MatchOffset: not null }
            && reached >= _endAtReturn
            && (reached >= appends.End || replica.Self.MonotonicMs - appends.AppendedMsOf(reached) < InSyncLagMs);
    }

    public ReplicaProgress Describe()
    {
        Offset reached = Reached;
        long lagRecords = Math.Max(0, appends.End - reached);
        long lagMs = lagRecords == 0 ? 0 : Math.Max(1, AgeMsOf(reached));

        // A replica that has not made contact in this epoch is not known to be wiped.
        bool isWiped = peer.Directory != default && !peer.HasVotingRights;
        return new ReplicaProgress(peer.Node, IsInSync, lagRecords, lagMs, !isWiped);
    }

    /// <summary>An older record's age comes from the log's append times, which are coarser, but outlast leaders and restarts.</summary>
    private long AgeMsOf(Offset offset)
    {
        if (appends.AppendedMsOf(offset) is { } appendedMs)
        {
            return replica.Self.MonotonicMs - appendedMs;
        }

        long appendedClockMs = replica.Log.AppendedMsOf(offset, timestampMs: 0);
        return appendedClockMs == 0 ? 0 : replica.Self.WallClockMs - appendedClockMs;
    }
}

/// <summary>A replica's progress, as its leader sees it.</summary>
/// <param name="Node">The replica.</param>
/// <param name="IsInSync">True when it is reachable, may vote, has caught up since it returned, and lags by less than two seconds.</param>
/// <param name="LagRecords">Records of the leader that it has not reported as durable.</param>
/// <param name="LagMs">How long the leader has had the oldest of those records; 0 if there is none.</param>
/// <param name="HasVotingRights">False while it has no voting rights because it lost its data.</param>
public sealed record ReplicaProgress(NodeId Node, bool IsInSync, long LagRecords, long LagMs, bool HasVotingRights);
