using LogBroker.Protocol;
using LogBroker.Raft;

namespace LogBroker.Replication;

/// <summary>
/// Tracks the replication progress of a partition, for operators, metrics and the choice of a successor. The leader updates it
/// periodically, not per message, and not while all replicas are in sync and idle. Used only from the partition's loop; any thread may read
/// the result.
/// </summary>
internal sealed class ProgressWatch(ReplicaContext replica)
{
    /// <summary>A follower always lags a little under load; up to this many records it counts as in sync.</summary>
    public const long InSyncLagRecords = 10_000;

    /// <summary>A follower with a larger lag still counts as in sync for this long.</summary>
    private const long InSyncLagMs = 2_000;

    private readonly Dictionary<NodeId, long> _laggingSinceMs = [];
    private volatile IReadOnlyList<ReplicaProgress> _replicas = [];
    private volatile IReadOnlyList<NodeId> _lagging = [];
    private volatile bool _isUpdateDue;
    private Epoch _updatedEpoch;

    /// <summary>False while an update would change nothing: every voter is in sync and has all records.</summary>
    public bool IsUpdateDue => _isUpdateDue;

    /// <summary>Progress of the voters as of the last update; empty unless this replica leads.</summary>
    public IReadOnlyList<ReplicaProgress> Replicas => _replicas;

    /// <summary>The voters that are not in sync, as of the last update; empty unless this one leads.</summary>
    public IReadOnlyList<NodeId> Lagging => _lagging;

    /// <summary>The leadership was lost.</summary>
    public void Forget()
    {
        _laggingSinceMs.Clear();
        _replicas = [];
        _lagging = [];
        _updatedEpoch = Epoch.None;
    }

    /// <summary>Called at the end of each poll, which may have changed anything.</summary>
    public void OnPollEnded()
    {
        if (!_isUpdateDue && replica.Core.HoldsLeadership && (replica.Core.Epoch != _updatedEpoch || !AreAllCaughtUp()))
        {
            _isUpdateDue = true;
        }
    }

    public void Update()
    {
        RaftCore core = replica.Core;
        NodeId self = replica.Self.Id;
        if (!core.HoldsLeadership)
        {
            _replicas = [];
            return;
        }

        if (core.IsRenewingEpoch)
        {
            return;
        }

        long nowMs = replica.Self.MonotonicMs;
        var progress = new List<ReplicaProgress>(replica.Voters.Count) { new(self, true, 0, 0, core.HasVotingRights) };
        foreach (Progress peer in core.Peers.Where(p => p.IsVoter))
        {
            progress.Add(ProgressOf(peer, nowMs));
        }

        _replicas = progress;
        NodeId[] lagging = [.. progress.Where(p => !p.IsInSync).Select(p => p.Node)];
        if (!_lagging.SequenceEqual(lagging))
        {
            _lagging = lagging;
            replica.Env.Peers.OnLeaderStateChanged(replica.Id); // sent to the other nodes with the next heartbeat
        }

        _updatedEpoch = core.Epoch;
        _isUpdateDue = lagging.Length > 0 || !AreAllCaughtUp();
    }

    private bool AreAllCaughtUp()
    {
        RaftCore core = replica.Core;
        IReadOnlyList<Progress> peers = core.Peers;
        for (int i = 0; i < peers.Count; i++)
        {
            Progress peer = peers[i];
            if (peer.IsVoter && !(peer.MatchOffset == core.End && peer.HasVotingRights && replica.Env.Peers.IsReachable(peer.Node)))
            {
                return false;
            }
        }

        return true;
    }

    private ReplicaProgress ProgressOf(Progress peer, long nowMs)
    {
        RaftCore core = replica.Core;

        // If a replica has not fetched from this leader, all that is known is that it lacks this epoch's records.
        Offset epochStart = core.Epochs.LastEpoch == core.Epoch ? core.Epochs.LastStart : core.End;
        Offset reached = peer.MatchOffset
            ?? (peer.Directory == default ? epochStart : Offset.Min(peer.Position.Offset, core.HighWatermark));
        long lag = Math.Max(0, core.End - reached);
        bool lags = lag > 0 || peer.MatchOffset is null;
        if (!lags)
        {
            _ = _laggingSinceMs.Remove(peer.Node);
        }
        else
        {
            _ = _laggingSinceMs.TryAdd(peer.Node, nowMs);
        }

        long lagMs = lags ? Math.Max(1, nowMs - _laggingSinceMs[peer.Node]) : 0;
        bool isLagSmall = core.End - (peer.MatchOffset ?? Offset.Zero) <= InSyncLagRecords;
        bool isInSync = replica.Env.Peers.IsReachable(peer.Node) && peer.HasVotingRights && peer.MatchOffset is not null
            && (isLagSmall || lagMs < InSyncLagMs)
            && !(lags && replica.Env.Peers.Liveness?.ConditionOf(peer.Node) == NodeCondition.Unhealthy);

        // A replica that has not made contact in this epoch is not known to be wiped.
        bool isWiped = peer.Directory != default && !peer.HasVotingRights;
        return new ReplicaProgress(peer.Node, isInSync, lag, lagMs, !isWiped);
    }
}

/// <summary>A replica's progress, as its leader sees it.</summary>
/// <param name="Node">The replica.</param>
/// <param name="IsInSync">True when it is reachable, may vote, and lags by at most 10,000 records or less than two seconds.</param>
/// <param name="LagRecords">Records of the leader that it has not reported as durable.</param>
/// <param name="LagMs">Milliseconds since it was last caught up with the leader; 0 when it is caught up.</param>
/// <param name="IsReadmitted">False while it has no voting rights because it lost its data.</param>
public sealed record ReplicaProgress(NodeId Node, bool IsInSync, long LagRecords, long LagMs, bool IsReadmitted);
