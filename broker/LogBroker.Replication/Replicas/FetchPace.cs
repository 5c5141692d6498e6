using LogBroker.Protocol;
using LogBroker.Raft;

namespace LogBroker.Replication;

/// <summary>
/// Pauses a replica's fetching while the reassignment throttle applies, or while it catches up faster than its disk syncs. A larger
/// backlog would reach the disk unpaced, and delay the acknowledgements of all partitions. One chunk is fetched while the previous one is
/// synced. Used only from the partition's loop.
/// </summary>
internal sealed class FetchPace(ReplicaContext replica, LearnerPace throttle)
{
    private LogPosition _chunkEnd; // of the previous chunk
    private long _chunkBytes; // received since then

    /// <summary>Records bytes of log entries received from a leader with the given high watermark.</summary>
    public void OnReceived(int bytes, Offset committed)
    {
        throttle.OnReceived(bytes);
        _chunkBytes = replica.Core.End < committed && !replica.Core.CommitsBeforeFsync ? _chunkBytes + bytes : 0;
        Update();
    }

    /// <summary>Pauses or resumes fetching.</summary>
    public void Update()
    {
        throttle.Update();
        replica.Core.PauseFetching(IsAheadOfDisk() || throttle.IsWaiting);
    }

    private bool IsAheadOfDisk()
    {
        if (_chunkBytes == 0 || _chunkBytes < replica.Self.Settings.Cluster!.FetchBytesMax)
        {
            return false;
        }

        // A truncation may have removed the end of the previous chunk.
        RaftCore core = replica.Core;
        if (core.Durable < _chunkEnd && core.Durable < core.AppendedPosition)
        {
            return true;
        }

        _chunkEnd = core.AppendedPosition;
        _chunkBytes = 0;
        return false;
    }
}
