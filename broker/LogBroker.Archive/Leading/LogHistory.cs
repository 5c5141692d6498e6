using LogBroker.Protocol;
using LogBroker.Storage;

namespace LogBroker.Archive;

/// <summary>
/// Decides whether objects were made from a leader's log, or from another history with the same offsets (A7 in
/// docs/internals/archive.md). One for each leadership, which must be confirmed after the objects were listed. Reads the disk. Any thread.
/// </summary>
public sealed class LogHistory(PartitionReplica replica)
{
    /// <summary>No earlier leader of this log can have uploaded more.</summary>
    private readonly Offset _inheritedEnd = replica.Log.Bounds.HighWatermark;

    /// <summary>True once a listing has fitted, after which this leader uploads too.</summary>
    private volatile bool _hasFitted;

    /// <summary>Returns why the objects are of another history, or null. Those of a restore's source do not count.</summary>
    internal string? FindMismatch(ObjectChain chain)
    {
        // One equal batch proves all before it. Compaction may have changed the last ones, so the search goes back until it can compare.
        foreach (ArchiveObject stored in chain.Ranges.Select(range => range.Object).Where(stored => !stored.IsInherited).Reverse())
        {
            bool? isOwn = IsOwn(stored);
            if (isOwn == false)
            {
                Offset end = replica.Log.Bounds.HighWatermark;
                return stored.Name.Next > end
                    ? $"they reach offset {stored.Name.Next}, but the log ends at {end}"
                    : $"the last batch of {stored.Key} is not the log's at offset {stored.Name.Next - 1}";
            }

            if (isOwn == true || _hasFitted || stored.Name.Next <= replica.Log.Bounds.LogStart)
            {
                break;
            }
        }

        return null;
    }

    /// <summary>Called when the leader has accepted a listing, and may upload.</summary>
    internal void OnFitted() => _hasFitted = true;

    /// <summary>Compares an object's last batch with the log's. Null if the log no longer has that batch as it was appended.</summary>
    internal bool? IsOwn(ArchiveObject stored)
    {
        var last = BatchId.Of(stored.Name);
        LogBounds bounds = replica.Log.Bounds;
        if (last.Next > bounds.HighWatermark)
        {
            return false;
        }

        bool? isSame = null;
        if (last.Next > bounds.LogStart)
        {
            var local = BatchId.At(replica.Log, last.Next - 1);
            isSame = local.Epoch == last.Epoch && WasLoadedByRecovery(last) ? true : local.IsSameAs(last);
        }

        bool hasNoOtherUploader = !_hasFitted && last.Next > _inheritedEnd;
        return isSame is null && hasNoOtherUploader ? false : isSame;
    }

    /// <summary>True if a recovery continued after this batch. It loads backups without producers, so checksums differ (A21).</summary>
    internal bool WasLoadedByRecovery(BatchId last) => replica.Topic.RecoveredEnds.GetValueOrDefault(replica.Index) is { } recoveries
        && !replica.Topic.Config.IsArchived
        && recoveries.Any(recovery => recovery.Position.Offset == last.Next && recovery.Position.Epoch > last.Epoch);
}
