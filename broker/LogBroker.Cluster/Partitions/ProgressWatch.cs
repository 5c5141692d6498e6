using LogBroker.Protocol;
using LogBroker.Raft;

namespace LogBroker.Cluster;

/// <summary>
/// How far the replicas of a partition are, for people, metrics and whoever looks for a successor. A leader updates it at
/// intervals, not for each message, and not while all are in sync and nothing is written. Owned by the partition's loop; the result may be
/// read by any thread.
/// </summary>
internal sealed class ProgressWatch(ReplicaContext replica)
{
    /// <summary>Under load a follower is always a little behind: one that misses no more than this is in sync.</summary>
    public const long InSyncLagRecords = 10_000;

    /// <summary>A follower that misses more than that is in sync for this long.</summary>
    private const long InSyncLagMs = 2_000;

    private readonly Dictionary<NodeId, long> _laggingSinceMs = [];
    private volatile IReadOnlyList<ReplicaProgress> _replicas = [];
    private volatile IReadOnlyList<NodeId> _lagging = [];
    private volatile bool _isLookDue;
    private Epoch _lookedEpoch;

    /// <summary>False while a look would find what the last one found: every voter in sync, and nothing missing.</summary>
    public bool IsLookDue => _isLookDue;

    /// <summary>How far the voters are, as of the last look; empty unless this one leads.</summary>
    public IReadOnlyList<ReplicaProgress> Replicas => _replicas;

    /// <summary>The voters that are not in sync, as of the last look; empty unless this one leads.</summary>
    public IReadOnlyList<NodeId> Lagging => _lagging;

    /// <summary>The leadership was lost.</summary>
    public void Forget()
    {
        _laggingSinceMs.Clear();
        _replicas = [];
        _lagging = [];
        _lookedEpoch = Epoch.None;
    }

    /// <summary>A poll ends, in which anything may have changed.</summary>
    public void NoteChanges()
    {
        if (!_isLookDue && replica.Core.IsInOffice && (replica.Core.Epoch != _lookedEpoch || !HaveAllEverything()))
        {
            _isLookDue = true;
        }
    }

    public void Look()
    {
        RaftCore core = replica.Core;
        NodeId self = replica.Env.Node;
        if (!core.IsInOffice)
        {
            _replicas = [];
            return;
        }

        if (core.IsRenewing)
        {
            return;
        }

        long nowMs = replica.Env.RunningMs;
        var progress = new List<ReplicaProgress>(replica.Voters.Count) { new(self, true, 0, 0, core.IsReadmitted) };
        foreach (Progress peer in core.Peers.Where(p => p.IsVoter))
        {
            progress.Add(Of(peer, nowMs));
        }

        _replicas = progress;
        NodeId[] lagging = [.. progress.Where(p => !p.IsInSync).Select(p => p.Node)];
        if (!_lagging.SequenceEqual(lagging))
        {
            _lagging = lagging;
            replica.Env.Peers.NoteView(); // the others hear of it with the next heartbeat
        }

        _lookedEpoch = core.Epoch;
        _isLookDue = lagging.Length > 0 || !HaveAllEverything();
    }

    private bool HaveAllEverything()
    {
        RaftCore core = replica.Core;
        IReadOnlyList<Progress> peers = core.Peers;
        for (int i = 0; i < peers.Count; i++)
        {
            Progress peer = peers[i];
            if (peer.IsVoter && !(peer.Counted == core.End && peer.IsReadmitted && replica.Env.Peers.IsHeard(peer.Voter)))
            {
                return false;
            }
        }

        return true;
    }

    private ReplicaProgress Of(Progress peer, long nowMs)
    {
        RaftCore core = replica.Core;

        // Of a replica that has not fetched from this leader it is only known that it lacks the records of this epoch.
        Offset epochStart = core.Table.LastEpoch == core.Epoch ? core.Table.LastStart : core.End;
        Offset has = peer.Counted ?? (peer.Directory == default ? epochStart : Offset.Min(peer.Position.Offset, core.HighWatermark));
        long lag = Math.Max(0, core.End - has);
        bool lags = lag > 0 || peer.Counted is null;
        if (!lags)
        {
            _ = _laggingSinceMs.Remove(peer.Voter);
        }
        else
        {
            _ = _laggingSinceMs.TryAdd(peer.Voter, nowMs);
        }

        long lagMs = lags ? Math.Max(1, nowMs - _laggingSinceMs[peer.Voter]) : 0;
        bool isLittle = core.End - (peer.Counted ?? Offset.Zero) <= InSyncLagRecords;
        bool isInSync = replica.Env.Peers.IsHeard(peer.Voter) && peer.IsReadmitted && peer.Counted is not null
            && (isLittle || lagMs < InSyncLagMs)
            && !(lags && replica.Env.Peers.Liveness?.ConditionOf(peer.Voter) == NodeCondition.Sick);

        // One that was not heard in this epoch is not known to be wiped.
        bool isWiped = peer.Directory != default && !peer.IsReadmitted;
        return new ReplicaProgress(peer.Voter, isInSync, lag, lagMs, !isWiped);
    }
}
