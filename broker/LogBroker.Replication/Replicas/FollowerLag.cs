using LogBroker.Protocol;

namespace LogBroker.Replication;

/// <summary>
/// Tracks how far a replica lags its leader in time, for readers that report staleness or must know that they miss nothing. Written by the
/// partition's loop, read by any thread. Rules: docs/internals/replication.md.
/// </summary>
public sealed class FollowerLag(ReplicaContext replica)
{
    private bool _hasReachedEnd;
    private bool _isAtEnd;
    private long _lastAtEndMs;
    private long _firstCommittedEnd = -1;

    /// <summary>The high watermark when this replica first had everything that was ever committed (R29); null until then.</summary>
    public Offset? FirstCommittedEnd
    {
        get
        {
            long end = Volatile.Read(ref _firstCommittedEnd);
            return end >= 0 ? new Offset(end) : null;
        }
    }

    /// <summary>True if this replica has reached a leader's high watermark at least once since its log was last reset.</summary>
    public bool HasReachedEnd => Volatile.Read(ref _hasReachedEnd);

    /// <summary>
    /// Milliseconds since this replica last knew that it had reached its leader's high watermark; 0 while it has. A leader may have been
    /// deposed without knowing it, so it counts from its last confirmed contact with a majority (R7).
    /// </summary>
    public long BehindMs
    {
        get
        {
            if (replica.View.Leader == replica.Self.Id)
            {
                return MajorityContactAgeMs(replica.VoterConfig, replica.Self.MonotonicMs);
            }

            bool isCaughtUp = Volatile.Read(ref _isAtEnd) && replica.HasLeader;
            return isCaughtUp ? 0 : Math.Max(1, replica.Self.MonotonicMs - Volatile.Read(ref _lastAtEndMs));
        }
    }

    /// <summary>Records the high watermark of a fetch response.</summary>
    internal void OnResponse(Offset highWatermark)
    {
        if (replica.Core.HasAllCommitted)
        {
            OnAllCommitted();
        }

        bool isAtEnd = replica.Core.End >= highWatermark;
        Volatile.Write(ref _isAtEnd, isAtEnd);
        if (isAtEnd)
        {
            Volatile.Write(ref _hasReachedEnd, true);
            Volatile.Write(ref _lastAtEndMs, replica.Self.MonotonicMs);
        }
    }

    /// <summary>This replica has everything that was ever committed, as leader or as follower.</summary>
    internal void OnAllCommitted()
    {
        if (_firstCommittedEnd < 0)
        {
            Volatile.Write(ref _firstCommittedEnd, replica.Core.HighWatermark.Value);
        }
    }

    /// <summary>Records idle time: a reachable leader with no new records sends no response. Any thread.</summary>
    public void OnIdle()
    {
        if (Volatile.Read(ref _isAtEnd) && replica.HasLeader)
        {
            Volatile.Write(ref _lastAtEndMs, replica.Self.MonotonicMs);
        }
    }

    /// <summary>A former leader has all that it knew to be committed, and must learn from the next one if there is more.</summary>
    internal void OnLeadershipLost()
    {
        Volatile.Write(ref _isAtEnd, false);
        Volatile.Write(ref _hasReachedEnd, true);
        Volatile.Write(ref _lastAtEndMs, replica.Self.MonotonicMs);
    }

    /// <summary>Called after the log was reset.</summary>
    internal void Forget()
    {
        Volatile.Write(ref _isAtEnd, false);
        Volatile.Write(ref _hasReachedEnd, false);
    }

    private long MajorityContactAgeMs(VoterSets sets, long nowMs) => Math.Max(
        replica.Env.Peers.MajorityContactAgeMs(sets.Voters, nowMs),
        sets.IsJoint ? replica.Env.Peers.MajorityContactAgeMs(sets.Next, nowMs) : 0);
}
