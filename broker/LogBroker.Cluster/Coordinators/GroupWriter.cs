using System.Buffers;
using LogBroker.Protocol;

namespace LogBroker.Cluster;

/// <summary>
/// Writes group changes through the replica's produce path, and calls back when a majority has them. One batch is in flight at a time:
/// later changes go into the next batch, so a rejected batch leaves no gap. Owned by the partition's poll.
/// </summary>
/// <param name="env">Services shared by all replicas.</param>
/// <param name="replica">The partition's replica.</param>
/// <param name="groups">The groups.</param>
/// <param name="lost">Unloads the groups when the in-memory state is ahead of what is known to be committed.</param>
internal sealed class GroupWriter(ReplicaEnvironment env, PartitionReplica replica, ServedGroups groups, Action lost) : IProduceCallback
{
    private const int BatchBytesAim = 1024 * 1024;
    private const int RetryMs = 100;

    private readonly Queue<GroupChange> _waiting = new();
    private readonly List<GroupChange> _inFlight = [];
    private long _waitingBytes; // queued and in flight
    private long _retryAtMs;

    /// <summary>True while a batch is in flight.</summary>
    public bool IsWriting => _inFlight.Count > 0;

    /// <summary>In-flight and queued changes, in order.</summary>
    public IEnumerable<GroupChange> Uncommitted => _inFlight.Concat(_waiting);

    /// <summary>Handles the result of the in-flight batch. Runs in the partition's poll.</summary>
    public void Completed(ulong correlationId, in ProduceOutcome outcome)
    {
        GroupChange[] changes = [.. _inFlight];
        _inFlight.Clear();
        _waitingBytes -= changes.Sum(c => c.Bytes);
        switch (outcome.Error?.Code)
        {
            case null:
                Committed(changes);
                break;
            case ErrorCode.Busy or ErrorCode.DiskFull when groups.IsServing:
                TryAgain(changes);
                break;
            default:
                Lost(changes, outcome.Error!);
                break;
        }

        replica.Schedule();
    }

    /// <summary>Queues a change for the next batch. Returns an error if it is too large for a batch.</summary>
    public BrokerError? Write(GroupChange change)
    {
        Invariant.Require(groups.IsServing);
        long bytesMax = TopicConfigKeys.BatchBytesMaxOf(replica.Topic.Config) - BatchHeader.Bytes;
        if (change.Bytes > bytesMax)
        {
            return GroupErrors.TooLarge(change.Group.Id, change.Bytes, bytesMax);
        }

        change.Group.Pending.Enqueue(change);
        change.Group.Newest = change;
        _waiting.Enqueue(change);
        _waitingBytes += change.Bytes;
        groups.WakeAt(change.DeadlineMs);
        return null;
    }

    /// <summary>Returns a Busy error while the queue is full, else null.</summary>
    public BrokerError? BusyError(string group) => _waitingBytes >= env.Settings.Groups.WaitingBytesMax
        ? GroupErrors.Busy(group, _waitingBytes, env.Settings.Groups.WaitingBytesMax)
        : null;

    /// <summary>Submits the next batch if changes are queued and none is in flight.</summary>
    public void Append()
    {
        if (_inFlight.Count > 0 || _waiting.Count == 0 || env.RunningMs < _retryAtMs)
        {
            return;
        }

        int bytesMax = TopicConfigKeys.BatchBytesMaxOf(replica.Topic.Config);
        long bytes = BatchHeader.Bytes;
        long nowMs = env.WallClockMs;
        using var builder = new BatchBuilder(bytesMax);
        while (_waiting.TryPeek(out GroupChange? change)
            && (_inFlight.Count == 0 || bytes + change.Bytes <= Math.Min(bytesMax, BatchBytesAim)))
        {
            _waiting.Dequeue();
            _inFlight.Add(change);
            bytes += change.Bytes;
            foreach (RecordToWrite record in change.Records)
            {
                Invariant.Require(builder.TryAppend(nowMs, record.Key, record.Value));
            }
        }

        // No timeout: the outcome is known only once the batch commits or leadership is lost.
        var command = new ProduceCommand(replica.Name, 0, RequiredAcks.Quorum, int.MaxValue, groups.Epoch);
        var batch = BatchBuffer.CopyOf(new ReadOnlySequence<byte>(builder.Finish()));
        _ = replica.Produce(command, batch, this, isInternal: true);
    }

    private void Committed(GroupChange[] changes)
    {
        bool isOurs = groups.IsServing;
        foreach (GroupChange change in changes)
        {
            if (isOurs)
            {
                Invariant.Require(change.Group.Pending.Dequeue() == change);
                change.Apply?.Invoke();
            }

            change.Complete(null);
            change.Notifications.ForEach(notify => notify());
            if (isOurs)
            {
                groups.RemoveIfUnused(change.Group);
            }
        }

        groups.IsChanged = true;
    }

    /// <summary>Requeues a rejected batch. None of it was written, and nothing was submitted after it.</summary>
    private void TryAgain(GroupChange[] changes)
    {
        GroupChange[] later = [.. _waiting];
        _waiting.Clear();
        foreach (GroupChange change in changes.Concat(later))
        {
            _waiting.Enqueue(change);
        }

        _waitingBytes += changes.Sum(c => c.Bytes);

        _retryAtMs = env.RunningMs + RetryMs;
        groups.WakeAt(_retryAtMs);
    }

    /// <summary>Handles lost leadership: the groups are unloaded, and the next leader reloads them.</summary>
    private void Lost(GroupChange[] changes, BrokerError error)
    {
        foreach (GroupChange change in changes)
        {
            bool isUnknown = error.Code == ErrorCode.OutcomeUnknown;
            change.Complete(isUnknown
                ? GroupErrors.OutcomeUnknown(change.Group.Id, "the leadership was lost")
                : groups.RefusalBy(replica.View, change.Group.Id));
        }

        if (groups.Stage != CoordinatorStage.Unloaded)
        {
            lost();
        }
    }

    /// <summary>Fails all queued changes; nothing more is written.</summary>
    public void FailQueued()
    {
        foreach (GroupChange change in _waiting)
        {
            change.Complete(groups.WhyNotServed(change.Group.Id));
        }

        _waiting.Clear();
        _waitingBytes = _inFlight.Sum(c => c.Bytes);
    }

    /// <summary>Fails requests that timed out, and recomputes the next wake-up time.</summary>
    public void CheckTimers(long nowMs)
    {
        groups.WakeAtMs = nowMs < _retryAtMs ? _retryAtMs : long.MaxValue;
        foreach (GroupChange change in Uncommitted)
        {
            if (change.Callback is not null && nowMs >= change.DeadlineMs)
            {
                change.Complete(GroupErrors.OutcomeUnknown(change.Group.Id, "is not yet replicated to a majority"));
            }
            else if (change.Callback is not null)
            {
                groups.WakeAt(change.DeadlineMs);
            }
        }
    }
}
