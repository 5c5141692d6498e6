using LogBroker.Protocol;
using LogBroker.Raft;

namespace LogBroker.Cluster;

/// <summary>
/// Says when a replica asks for no more items: while the throttle of a move holds it, or while it catches up faster than its disk syncs.
/// All partitions of a disk share each flush turn, so a backlog in one turn would delay the acknowledgements of all. One portion is
/// fetched while the one before is synced. Owned by the partition's loop.
/// </summary>
internal sealed class FetchPace(ReplicaContext replica, LearnerPace throttle)
{
    private LogPosition _portionEnd; // of the portion before
    private long _portionBytes; // taken since

    /// <summary>So many bytes of items came from a leader with this high watermark.</summary>
    public void NoteTaken(int bytes, Offset committed)
    {
        throttle.NoteTaken(bytes);
        _portionBytes = replica.Core.End < committed && !replica.Core.CountsAppended ? _portionBytes + bytes : 0;
        Look();
    }

    /// <summary>Holds the replica back, or lets it fetch again.</summary>
    public void Look()
    {
        throttle.Look();
        replica.Core.HoldBack(IsAheadOfDisk() || throttle.IsWaiting);
    }

    private bool IsAheadOfDisk()
    {
        if (_portionBytes == 0 || _portionBytes < replica.Env.Settings.Cluster!.FetchBytesMax)
        {
            return false;
        }

        // A cut may have taken the end of the portion before.
        RaftCore core = replica.Core;
        if (core.Durable < _portionEnd && core.Durable < core.AppendedPosition)
        {
            return true;
        }

        (_portionEnd, _portionBytes) = (core.AppendedPosition, 0);
        return false;
    }
}
