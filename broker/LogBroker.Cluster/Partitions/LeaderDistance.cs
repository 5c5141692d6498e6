using LogBroker.Protocol;

namespace LogBroker.Cluster;

/// <summary>
/// How far a replica is behind its leader, in time: for readers that say how fresh their answers are, and for those that must know that
/// they miss nothing. Written by the partition's loop, read by any thread.
/// </summary>
internal sealed class LeaderDistance(ReplicaContext replica)
{
    private bool _hasReachedEnd;
    private bool _isAtEnd;
    private long _atEndMs;
    private long _firstCommittedEnd = -1;

    /// <summary>The high watermark when this replica first had everything that was ever committed (R29); null until then.</summary>
    public Offset? FirstCommittedEnd => Volatile.Read(ref _firstCommittedEnd) is >= 0 and var end ? new Offset(end) : null;

    /// <summary>True when this replica once had all that a leader knew to be committed, since its log was last emptied.</summary>
    public bool HasReachedEnd => Volatile.Read(ref _hasReachedEnd);

    /// <summary>
    /// Milliseconds since this replica last knew that it had all that its leader knew to be committed; 0 when it does. A leader may have
    /// been replaced without knowing it: it counts from when a majority was last known to hear it (R7).
    /// </summary>
    public long BehindMs => replica.View.Leader == replica.Env.Node
        ? MajoritySilentMs(replica.Lists, replica.Env.RunningMs)
        : Volatile.Read(ref _isAtEnd) && replica.HasLeader ? 0
        : Math.Max(1, replica.Env.RunningMs - Volatile.Read(ref _atEndMs));

    /// <summary>A leader's answer said how far it knows the log to be committed.</summary>
    public void NoteAnswer(Offset highWatermark)
    {
        if (replica.Core.HasAllCommitted)
        {
            OnAllCommitted();
        }

        bool isThere = replica.Core.End >= highWatermark;
        Volatile.Write(ref _isAtEnd, isThere);
        if (isThere)
        {
            Volatile.Write(ref _hasReachedEnd, true);
            Volatile.Write(ref _atEndMs, replica.Env.RunningMs);
        }
    }

    /// <summary>This replica has everything that was ever committed, as leader or as follower.</summary>
    public void OnAllCommitted()
    {
        if (_firstCommittedEnd < 0)
        {
            Volatile.Write(ref _firstCommittedEnd, replica.Core.HighWatermark.Value);
        }
    }

    /// <summary>Time has passed: a leader that is heard and has nothing new sends no answer.</summary>
    public void NoteSilence()
    {
        if (_isAtEnd && replica.HasLeader)
        {
            Volatile.Write(ref _atEndMs, replica.Env.RunningMs);
        }
    }

    /// <summary>
    /// This replica served until now: it has all that it knew to be committed, and has to hear from the next leader whether there is more.
    /// </summary>
    public void NoteLeadershipLost()
    {
        Volatile.Write(ref _isAtEnd, false);
        Volatile.Write(ref _hasReachedEnd, true);
        Volatile.Write(ref _atEndMs, replica.Env.RunningMs);
    }

    /// <summary>The log was emptied.</summary>
    public void Forget()
    {
        Volatile.Write(ref _isAtEnd, false);
        Volatile.Write(ref _hasReachedEnd, false);
    }

    private long MajoritySilentMs(VoterLists lists, long nowMs) => Math.Max(
        replica.Env.Peers.MajoritySilentMs(lists.Voters, nowMs), lists.IsJoint ? replica.Env.Peers.MajoritySilentMs(lists.Next, nowMs) : 0);
}
