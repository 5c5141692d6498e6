using System.Buffers;
using LogBroker.Protocol;

namespace LogBroker.Coordinators;

/// <summary>
/// Writes a coordinator's changes through the replica's produce path, and calls back when a majority has them. One batch is in flight
/// at a time: later changes go into the next batch, so a rejected batch leaves no gap. Used only from the partition's loop.
/// </summary>
public sealed class CoordinatorWriter(CoordinatorRuntime runtime, PartitionReplica replica, long waitingBytesMax) : IProduceCallback
{
    private const int BatchBytesTarget = 1024 * 1024;
    private const int RetryMs = 100;

    private readonly Queue<CoordinatorWrite> _waiting = new();
    private readonly List<CoordinatorWrite> _inFlight = [];
    private long _waitingBytes; // queued and in flight
    private long _retryAtMs;

    /// <summary>True while a batch is in flight.</summary>
    internal bool IsWriting => _inFlight.Count > 0;

    /// <summary>In-flight and queued changes, in order.</summary>
    internal IEnumerable<CoordinatorWrite> Uncommitted => _inFlight.Concat(_waiting);

    /// <summary>Handles the result of the in-flight batch. Runs on the partition's loop.</summary>
    public void Completed(ulong correlationId, in ProduceOutcome outcome)
    {
        CoordinatorWrite[] changes = [.. _inFlight];
        _inFlight.Clear();
        _waitingBytes -= changes.Sum(c => c.Bytes);
        switch (outcome.Error?.Code)
        {
            case null:
                OnCommitted(changes);
                break;
            case ErrorCode.Busy or ErrorCode.DiskFull when runtime.IsServing:
                Requeue(changes);
                break;
            default:
                OnLeadershipLost(changes, outcome.Error!);
                break;
        }

        replica.Schedule();
    }

    /// <summary>Queues a change for the next batch. Returns an error if it is too large for a batch.</summary>
    public BrokerError? Write(CoordinatorWrite change)
    {
        Invariant.Require(runtime.IsServing);
        long bytesMax = replica.Topic.Config.AppendBytesMax - BatchHeader.Bytes;
        if (change.Bytes > bytesMax)
        {
            return runtime.Kind.TooLarge(change.Entity.Id, change.Bytes, bytesMax);
        }

        change.Entity.Pending.Enqueue(change);
        change.Entity.Newest = change;
        _waiting.Enqueue(change);
        _waitingBytes += change.Bytes;
        runtime.WakeAt(change.DeadlineMs);
        return null;
    }

    /// <summary>Returns a Busy error while the queue is full, else null.</summary>
    public BrokerError? BusyError(string id) =>
        _waitingBytes >= waitingBytesMax ? runtime.Kind.Busy(id, _waitingBytes, waitingBytesMax) : null;

    /// <summary>Submits the next batch if changes are queued and none is in flight.</summary>
    internal void Append()
    {
        if (_inFlight.Count > 0 || _waiting.Count == 0 || replica.Self.MonotonicMs < _retryAtMs)
        {
            return;
        }

        int bytesMax = replica.Topic.Config.AppendBytesMax;
        long bytes = BatchHeader.Bytes;
        long nowMs = replica.Self.WallClockMs;
        using var builder = new BatchBuilder(bytesMax);
        while (_waiting.TryPeek(out CoordinatorWrite? change)
            && (_inFlight.Count == 0 || bytes + change.Bytes <= Math.Min(bytesMax, BatchBytesTarget)))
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
        var command = new ProduceCommand(replica.Name, 0, RequiredAcks.Quorum, int.MaxValue, runtime.Epoch);
        var batch = BatchBuffer.CopyOf(new ReadOnlySequence<byte>(builder.Finish()));
        _ = replica.Produce(command, batch, this, isInternal: true);
    }

    private void OnCommitted(CoordinatorWrite[] changes)
    {
        bool isServing = runtime.IsServing;
        foreach (CoordinatorWrite change in changes)
        {
            if (isServing)
            {
                Invariant.Require(change.Entity.Pending.Dequeue() == change);
                change.Apply?.Invoke();
            }

            change.Complete(null);
            foreach (var notify in change.Notifications)
            {
                notify();
            }

            if (isServing)
            {
                runtime.Coordinator.OnCommitted(change.Entity);
            }
        }

        runtime.HasUnpublishedChanges = true;
    }

    /// <summary>Requeues a rejected batch. None of it was written, and nothing was submitted after it.</summary>
    private void Requeue(CoordinatorWrite[] changes)
    {
        CoordinatorWrite[] later = [.. _waiting];
        _waiting.Clear();
        foreach (CoordinatorWrite change in changes.Concat(later))
        {
            _waiting.Enqueue(change);
        }

        _waitingBytes += changes.Sum(c => c.Bytes);

        _retryAtMs = replica.Self.MonotonicMs + RetryMs;
        runtime.WakeAt(_retryAtMs);
    }

    /// <summary>Handles lost leadership by unloading the coordinator, whose state includes changes that may never commit.</summary>
    private void OnLeadershipLost(CoordinatorWrite[] changes, BrokerError error)
    {
        foreach (CoordinatorWrite change in changes)
        {
            bool isUnknown = error.Code == ErrorCode.OutcomeUnknown;
            change.Complete(isUnknown
                ? runtime.Kind.OutcomeUnknown(change.Entity.Id, "the leadership was lost")
                : runtime.Redirect(change.Entity.Id));
        }

        if (runtime.Stage != CoordinatorStage.Unloaded)
        {
            runtime.Unload();
        }
    }

    /// <summary>Fails all queued changes; nothing more is written.</summary>
    internal void FailQueued()
    {
        foreach (CoordinatorWrite change in _waiting)
        {
            change.Complete(runtime.WhyNotServed(change.Entity.Id));
        }

        _waiting.Clear();
        _waitingBytes = _inFlight.Sum(c => c.Bytes);
    }

    /// <summary>Releases the memory that a burst of changes has left, such as the expiry of many offsets.</summary>
    internal void TrimExcess()
    {
        _waiting.TrimExcess();
        _inFlight.TrimExcess();
    }

    /// <summary>Fails requests that timed out, and recomputes the next wake-up time.</summary>
    internal void CheckTimers(long nowMs)
    {
        runtime.WakeAtMs = nowMs < _retryAtMs ? _retryAtMs : long.MaxValue;
        foreach (CoordinatorWrite change in Uncommitted)
        {
            if (change.Callback is not null && nowMs >= change.DeadlineMs)
            {
                change.Complete(runtime.Kind.OutcomeUnknown(change.Entity.Id, "is not yet replicated to a majority"));
            }
            else if (change.Callback is not null)
            {
                runtime.WakeAt(change.DeadlineMs);
            }
        }
    }
}
