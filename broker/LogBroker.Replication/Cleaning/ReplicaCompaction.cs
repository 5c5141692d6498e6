using LogBroker.Protocol;
using LogBroker.Storage;

namespace LogBroker.Replication;

/// <summary>
/// Compacts one replica's log: planned and installed on the partition's loop, executed on the cleaner thread. It needs the producer state,
/// because each producer's last batches must be kept. Public members may be used on any thread.
/// </summary>
public sealed class ReplicaCompaction(PartitionReplica replica, Cleaning cleaning) : IReplicaHook
{
    /// <summary>Initial backoff after a compaction that produced no result; doubled for each further one.</summary>
    private const int PauseMsMin = 60_000;

    private const int PauseMsMax = 16 * PauseMsMin;

    private PublishedDirtyStats _dirtyStats = PublishedDirtyStats.None;
    private bool _isRunning;
    private int _pauseMs;
    private long _retryAtMs; // monotonic time

    private sealed record PublishedDirtyStats(DirtyStats Dirt, bool MayBegin)
    {
        public static readonly PublishedDirtyStats None = new(default, MayBegin: false);
    }

    /// <summary>The uncompacted part of the log as of the last check. It stays due until a compaction has succeeded.</summary>
    public DirtyStats DirtyStats => replica.Topic.Config.IsCompacted ? Volatile.Read(ref _dirtyStats).Dirt : default;

    /// <summary>True if a compaction is due, has not begun, and does not back off after a failed one.</summary>
    internal bool MayBegin => Volatile.Read(ref _dirtyStats).MayBegin;

    public static ReplicaCompaction Of(PartitionReplica replica) => replica.Hooks.Find<ReplicaCompaction>()!;

    /// <summary>Schedules a check of the uncompacted part, and notifies the cleaner if compaction is due.</summary>
    internal void Check() => replica.Post(PublishDirtyStats);

    /// <summary>Compacts the log, and notifies the cleaner when it has finished.</summary>
    internal void Begin() => replica.Post(() =>
    {
        Volatile.Write(ref _dirtyStats, _dirtyStats with { MayBegin = false }); // anything left over is checked again at the next interval
        if (Plan() is not { } plan)
        {
            cleaning.OnFinished();
            return;
        }

        _isRunning = true;
        cleaning.Run(plan, result => replica.Post(() =>
        {
            _isRunning = false;
            Finish(result);
            cleaning.OnFinished();
        }));
    });

    /// <summary>A compaction stores when its tombstones expire, so it needs the time.</summary>
    private bool CanCompact => replica.Context.IsHealthy && replica.Self.Clock.Estimate.IsKnown && !replica.Topic.Config.IsCompactionPaused;

    private CompactionPlan? Plan()
    {
        if (!CanCompact || !replica.Producers.TryRecover())
        {
            return null;
        }

        Offset end = Offset.Min(replica.Log.Bounds.HighWatermark, replica.Log.Bounds.Flushed);

        // Hooks.Applied protects tombstones that a materialized table has not read; without them it would keep their keys forever.
        return replica.Log.PlanCompaction(
            replica.Self.DeletionClockMs, replica.Producers.Table.KeptBefore(end), replica.Hooks.Applied, replica.Context.Stable,
            latestMs: replica.Self.WallClockMs);
    }

    private void Finish(CompactionResult? result)
    {
        if (result is null)
        {
            BackOff();
            return;
        }

        if (!replica.Log.FinishCompaction(result))
        {
            return;
        }

        _pauseMs = 0;
        replica.LogStart.SyncLogStart();
        ReplicationLog.Compacted(
            replica.Self.Log, replica.Name.ToString(),
            result.CleanedUpto.Value, result.BytesBefore, result.BytesAfter, result.RecordsAfter);
        PublishDirtyStats();
    }

    /// <summary>Backs off, because each failed attempt (on a full disk, for example) wastes a lot of I/O.</summary>
    private void BackOff()
    {
        if (!CanCompact)
        {
            return;
        }

        _pauseMs = Math.Clamp(2 * _pauseMs, PauseMsMin, PauseMsMax);
        _retryAtMs = replica.Self.MonotonicMs + _pauseMs;
        ReplicationLog.CompactionAborted(replica.Self.Log, replica.Name.ToString(), _pauseMs / 1000);
    }

    private void PublishDirtyStats()
    {
        if (_isRunning)
        {
            return;
        }

        if (!CanCompact)
        {
            Volatile.Write(ref _dirtyStats, PublishedDirtyStats.None);
            return;
        }

        replica.Log.SetUnknownAppendTimes(replica.Self.AppendTime);
        int segments = replica.Log.SegmentCount;
        DirtyStats stats = replica.Log.MeasureDirty(replica.Self.WallClockMs);
        if (replica.Log.SegmentCount > segments)
        {
            replica.Context.RequestFlush(); // a closed segment must be flushed before compaction, and an idle log requests no flush
        }

        bool isPaused = replica.Self.MonotonicMs < _retryAtMs;
        Volatile.Write(ref _dirtyStats, new PublishedDirtyStats(stats, MayBegin: stats.IsDue && !isPaused));
        if (MayBegin)
        {
            cleaning.MarkDue();
        }
    }
}
