using LogBroker.Protocol;

namespace LogBroker.Replication;

/// <summary>
/// Tracks from which offset a replica of a compacted topic is consistent. While it catches up, it may lack a key's older record, which the
/// leader has compacted away, before the newer one has arrived.
/// Thread-safe, except <see cref="OnEntries"/> and <see cref="OnCaughtUp"/>, which run on the partition's loop.
/// </summary>
public sealed class ReplicaConsistency(ReplicaContext replica)
{
    private long _consistentFrom = long.MaxValue;

    /// <summary>
    /// The offset from which a materialized table is consistent. Before it, compaction may have removed records in favor of a newer one
    /// that this replica lacks or does not know to be committed. Greater than any offset until the replica has all committed records.
    /// </summary>
    public Offset From => Offset.Max(
        new Offset(Volatile.Read(ref _consistentFrom)), Offset.Min(replica.Log.SupersededUpto, replica.Log.Bounds.End));

    /// <summary>Requests the leader's high watermark if this follower does not know that it has all committed records.</summary>
    public void RequestWatermark() => replica.Scheduler.Post(() =>
    {
        if (replica.Lifecycle == ReplicaLifecycle.Running && !replica.Core.IsLeader && _consistentFrom == long.MaxValue)
        {
            replica.Core.RequestWatermark();
        }
    });

    /// <summary>Handles entries from the leader (none if caught up). Compacted entries may lack earlier records.</summary>
    internal void OnEntries(ReadOnlySpan<byte> entries)
    {
        if (!replica.Topic.Config.IsCompacted)
        {
            return;
        }

        if (HasCompactedBatch(entries))
        {
            Volatile.Write(ref _consistentFrom, long.MaxValue);
        }

        // The others keep no tombstones for a removed replica (T22), which may fetch before its node learns of the removal.
        if (replica.Core.HasAllCommitted && _consistentFrom == long.MaxValue && !replica.Core.IsRemoved)
        {
            OnCaughtUp();
        }
    }

    /// <summary>Records that this replica has all committed records, up to its known high watermark.</summary>
    internal void OnCaughtUp()
    {
        Volatile.Write(ref _consistentFrom, replica.Core.HighWatermark.Value);
        replica.Hooks.Each(static hook => hook.OnCaughtUp());
    }

    internal static bool HasCompactedBatch(ReadOnlySpan<byte> entries)
    {
        while (!entries.IsEmpty && RecordBatch.TryParse(entries, Limits.BatchBytesMax, out RecordBatch batch) == BatchFault.None)
        {
            if (batch.IsCompacted)
            {
                return true;
            }

            entries = entries[batch.TotalBytes..];
        }

        return false;
    }
}
