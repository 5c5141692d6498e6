namespace LogBroker.Client;

/// <summary>
/// Decides when a work stream sends a heartbeat, and what the responses prove. An idle stream sends few, because they are most of what an
/// idle queue costs its broker. All times are the worker's monotonic time. Not thread-safe.
/// </summary>
internal sealed class WorkHeartbeats(TimeSpan startedAt)
{
    private static readonly TimeSpan Interval = TimeSpan.FromSeconds(1);

    /// <summary>Shorter than the silence after which the connection sends a ping of its own.</summary>
    private static readonly TimeSpan IdleInterval = TimeSpan.FromSeconds(9);

    /// <summary>A stream is idle after this time without records. So long, too, lagging nodes are asked for changed metadata.</summary>
    private static readonly TimeSpan QuietAfter = TimeSpan.FromSeconds(15);

    private TimeSpan _sentAt = startedAt;
    private TimeSpan _respondedAt = startedAt;
    private TimeSpan _busyAt = startedAt;
    private TimeSpan _changedAt = startedAt;

    /// <summary>True if the server reports each change of the queue and its topics, and there has been none for some time.</summary>
    public bool IsMetadataCurrent => IsIdle && _respondedAt - _changedAt >= QuietAfter;

    private bool IsIdle => _respondedAt - _busyAt >= QuietAfter;

    public bool IsDue(TimeSpan now) => now - _sentAt >= Interval && (!IsIdle || now - _respondedAt >= IdleInterval);

    /// <summary>For how long the server has owed a response; negative before the next heartbeat is due.</summary>
    public TimeSpan Overdue(TimeSpan now) => now - _respondedAt - (IsIdle ? IdleInterval : Interval);

    public void OnSent(TimeSpan now) => _sentAt = now;

    /// <summary>Called while the worker holds records, whose locks a late change of leader would cost.</summary>
    public void OnBusy(TimeSpan now) => _busyAt = now;

    /// <summary>Called for a delivery or an outcome.</summary>
    public void OnWorkResponse(TimeSpan now)
    {
        _respondedAt = now;
        _busyAt = now;
    }

    public void OnHeartbeatResponse(TimeSpan now, bool isMetadataUnchanged)
    {
        _respondedAt = now;
        if (!isMetadataUnchanged)
        {
            _changedAt = now;
        }
    }
}
