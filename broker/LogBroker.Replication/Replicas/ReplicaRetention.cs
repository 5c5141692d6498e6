using LogBroker.Protocol;

namespace LogBroker.Replication;

/// <summary>
/// Applies a topic's retention on its leader. Each check chooses a log start. The segments that a stored producer snapshot covers are
/// deleted at once, and the others as soon as one does, so a partition that is never idle is trimmed too. Runs in the replica's polls.
/// </summary>
internal sealed class ReplicaRetention(ReplicaContext replica, ReplicaProducers producers, ReplicaLogStart logStart)
{
    /// <summary>The log start that the last check has chosen.</summary>
    private Offset _target = Offset.Zero;

    /// <summary>A topic with durability=memory is flushed only at a check, which is repeated once the log is durable this far.</summary>
    private Offset? _repeatAt;

    private bool _isPosted;

    private bool MayDelete => replica.IsHealthy && replica.View.Serves;

    /// <summary>Call in a poll on the maintenance loop.</summary>
    public void Check()
    {
        if (!MayDelete)
        {
            return;
        }

        Offset earlier = _target;
        Apply(limit: StableLog.Unlimited);
        if (Offset.Min(earlier, _target) > replica.Core.LogStart)
        {
            ReplicationLog.RetentionWaits(replica.Self.Log, replica.Name.ToString(), _target.Value);
        }

        if (replica.Core.CommitsBeforeFsync && replica.Core.Durable.Offset < replica.Core.HighWatermark)
        {
            _repeatAt = replica.Core.HighWatermark;
        }
    }

    /// <summary>Continues the last check if what it waits for has happened.</summary>
    public void OnPoll()
    {
        if (_isPosted || (_repeatAt is null && _target <= replica.Core.LogStart))
        {
            return;
        }

        if (!MayDelete)
        {
            _repeatAt = null;
            _target = Offset.Zero;
        }
        else if (replica.Core.Durable.Offset >= _repeatAt)
        {
            _repeatAt = null;
            PostApply(limit: StableLog.Unlimited);
        }
        else if (_target > replica.Core.LogStart && logStart.MayAdvanceTo(_target))
        {
            PostApply(limit: _target);
        }
    }

    private void PostApply(Offset limit)
    {
        _isPosted = true;
        replica.Scheduler.PostMaintenance(() =>
        {
            _isPosted = false;
            if (MayDelete)
            {
                Apply(limit);
            }
        });
    }

    /// <summary>Recomputes the start each time, because the topic's settings may have changed since the check.</summary>
    private void Apply(Offset limit)
    {
        _target = Offset.Min(ChooseStart(), limit);
        if (_target <= replica.Core.LogStart || logStart.TryAdvance(_target))
        {
            return;
        }

        Offset covered = replica.Log.SegmentStartOf(Offset.Min(_target, producers.StoredUpTo));
        if (covered > replica.Core.LogStart)
        {
            _ = logStart.TryAdvance(covered);
        }
    }

    private Offset ChooseStart()
    {
        Offset start = replica.Log.RetentionStart(replica.Self.DeletionClockMs);
        start = Offset.Min(replica.Archive?.RetentionStart(start, replica.Topic.Config.RetentionMs) ?? start, replica.Stable.StableLimit);
        start = replica.Hooks.LimitRetention(start, StartBySize());
        return Offset.Min(replica.Archive?.LocalStartFor(start) ?? start, replica.Stable.StableLimit);
    }

    private Offset StartBySize()
    {
        if (replica.Topic.Config is not { HasDeletePolicy: true, RetentionBytes: >= 0 and long bytes })
        {
            return Offset.Zero;
        }

        Offset start = replica.Log.RetentionStart(replica.Self.DeletionClockMs, retentionMs: -1, bytes, replica.Log.Bounds.End);
        return replica.Archive?.RetentionStart(start, retentionMs: -1) ?? start;
    }
}
