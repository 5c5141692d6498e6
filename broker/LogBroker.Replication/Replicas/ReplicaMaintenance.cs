using LogBroker.Storage;

namespace LogBroker.Replication;

/// <summary>A replica's periodic maintenance: retention, expiry, snapshots and hints. Runs in the replica's polls.</summary>
internal sealed class ReplicaMaintenance(ReplicaContext replica, ReplicaProducers producers, ReplicaLogStart logStart)
{
    private readonly ReplicaRetention _retention = new(replica, producers, logStart);
    private bool _isRequested;

    /// <summary>Schedules the maintenance, unless it is waiting to run. Any thread.</summary>
    public void Request()
    {
        if (!Interlocked.Exchange(ref _isRequested, true))
        {
            replica.Scheduler.PostMaintenance(Maintain);
        }
    }

    /// <summary>Schedules the deletion of segments that are left before the log start, if there are any. Any thread.</summary>
    public void RequestDeletion()
    {
        if (replica.Log.HasSegmentsBeforeLogStart)
        {
            replica.Scheduler.PostMaintenance(DeleteSegments);
        }
    }

    /// <summary>Schedules a roll of the active segment if it is larger, followed by the maintenance. Any thread.</summary>
    public void RequestRollIfLarger(long bytes)
    {
        if (replica.Log.ActiveSegmentBytes <= bytes)
        {
            return;
        }

        replica.Scheduler.PostMaintenance(() =>
        {
            if (replica.IsHealthy && replica.Log.ActiveSegmentBytes > bytes && replica.Log.TryRoll())
            {
                Request();
            }
        });
    }

    /// <summary>Continues the maintenance that has waited for appends to be committed and durable.</summary>
    public void OnPoll()
    {
        producers.StoreSnapshot();
        _retention.OnPoll();
    }

    /// <summary>Stores the high watermark, a hint for the next start.</summary>
    public void StoreHighWatermark()
    {
        if (replica.Lifecycle != ReplicaLifecycle.Stopped)
        {
            var batch = new StateBatch();
            HardStateStore.PutHighWatermark(batch, replica.Id, replica.Core.HighWatermark);
            replica.WriteState(batch, sync: false);
        }
    }

    private void Maintain()
    {
        Interlocked.Exchange(ref _isRequested, false);
        if (!replica.IsHealthy)
        {
            return;
        }

        replica.Log.SetUnknownAppendTimes(replica.Self.AppendTime);
        producers.Expire();
        _retention.Check();
        DeleteSegments();
        producers.SnapshotIfDue();
        replica.Hooks.Each(static hook => hook.Maintain());

        // A topic with durability=memory is flushed only for retention, which deletes nothing that is not durable.
        if (replica.Core.CommitsBeforeFsync && replica.Log.IsDirty)
        {
            replica.RequestFlush();
        }
    }

    private void DeleteSegments()
    {
        if (replica.IsHealthy && replica.Log.DeleteSegmentsBeforeLogStart())
        {
            logStart.SyncLogStart();
        }
    }
}
