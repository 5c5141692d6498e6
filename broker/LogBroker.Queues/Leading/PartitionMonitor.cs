using LogBroker.Protocol;
using LogBroker.Protocol.Peer.V1;
using static LogBroker.Queues.QueueEntryState;
using QueueCounts = LogBroker.Protocol.Peer.V1.QueuePeerResponse.Types.Counts;

namespace LogBroker.Queues;

/// <summary>
/// Reports the counters of one partition of a queue, and why it does not deliver, without walking its entries. It also feeds the metrics
/// and the log. Used only from the partition's loop, except for <see cref="Published"/>.
/// </summary>
public sealed class PartitionMonitor(QueueNode node, QueuePartition partition)
{
    private const int PublishIntervalMs = 1_000;
    private const int LogIntervalMs = 60_000;

    private readonly KeyValuePair<string, object?> _tag = new("queue", partition.Key.Queue);
    private readonly AppendTimeLookup _oldestReady = new(partition.Replica, partition.Reader);
    private readonly AppendTimeLookup _oldestUnfinished = new(partition.Replica, partition.Reader);
    private (QueueHead Head, long Failures, long Delivered) _counted = (new QueueHead(), 0, 0);
    private (long Dropped, long Expired, long NextMs) _logged;
    private long _publishedInterval = -1;

    /// <summary>The status as of the last second, for gauges. Any thread.</summary>
    public QueuePartitionStatus? Published { get => Volatile.Read(ref field); private set => Volatile.Write(ref field, value); }

    /// <summary>As of the last second; null unless retention keeps records for the queue beyond the time limit. Any thread.</summary>
    internal RetentionWait? RetentionWait { get => Volatile.Read(ref field); private set => Volatile.Write(ref field, value); }

    private PartitionReplica Replica => partition.Replica;

    /// <summary>Adds the blocker that a partition cannot see by itself.</summary>
    internal static QueuePartitionStatus WithWorkers(QueuePartitionStatus status, int workers) =>
        workers == 0 && status is { Blocker: QueueBlocker.None, Counts: { Ready: > 0, Held: 0 } }
            ? status with { Blocker = QueueBlocker.NoWorker, Detail = "no worker is connected; start one" }
            : status;

    internal void OnLoaded(QueueHead head)
    {
        _counted.Head = head;
        _logged.Expired = head.Expired;
        OnCommitted(head); // creates the series, so that an alert sees their first increase
    }

    internal void OnCommitted(QueueHead head)
    {
        node.Counters.Finished.Add(head.Accepted - _counted.Head.Accepted, _tag, new("outcome", "accepted"));
        node.Counters.Finished.Add(head.Dead - _counted.Head.Dead, _tag, new("outcome", "dead"));
        node.Counters.Finished.Add(head.Expired - _counted.Head.Expired, _tag, new("outcome", "expired"));
        if (head.Filtered > 0 || partition.Machine?.Config.Filter.Length > 0)
        {
            node.Counters.Finished.Add(head.Filtered - _counted.Head.Filtered, _tag, new("outcome", "filtered"));
        }

        if (head.Cancelled > 0)
        {
            node.Counters.Finished.Add(head.Cancelled - _counted.Head.Cancelled, _tag, new("outcome", "cancelled"));
        }

        node.Counters.InvalidSchedules.Add(head.InvalidSchedules - _counted.Head.InvalidSchedules, _tag);
        _counted.Head = head;
    }

    /// <summary>Publishes the status, unless it has done so in this second. Returns true if it has published.</summary>
    internal bool Poll(long nowMs)
    {
        if (nowMs / PublishIntervalMs == _publishedInterval)
        {
            return false;
        }

        Published = Describe();
        _publishedInterval = nowMs / PublishIntervalMs;
        if (partition.Machine is { } machine)
        {
            RetentionWait = FindRetentionWait(machine, Published.Counts!);
            node.Counters.Failures.Add(machine.Failures - _counted.Failures, _tag);
            node.Counters.Deliveries.Add(partition.Fetches.Delivered - _counted.Delivered, _tag);
            _counted.Failures = machine.Failures;
            _counted.Delivered = partition.Fetches.Delivered;
            LogLosses(machine.Dropped - _logged.Dropped, machine.State.Head.Expired - _logged.Expired, nowMs);
        }

        return true;
    }

    internal QueuePartitionStatus Describe()
    {
        QueueCounts? counts = partition.Machine is { } machine ? CountsOf(machine.State, machine.Config) : null;
        (QueueBlocker blocker, string detail) = partition switch
        {
            { LoadProblem: { } problem } => (QueueBlocker.Coordinator, problem),
            { Coordinator.Problem: { } problem } => (QueueBlocker.Coordinator, $"the queue's coordinator is not available: {problem}"),
            { Scanner.Problem: { } problem } => (QueueBlocker.Leader, problem),
            { Archived.Problem: { } problem } => (QueueBlocker.Leader, problem),
            { DeadLetters.Problem: { } problem } => (QueueBlocker.DeadLetterTopic, problem),
            { Machine: { } loaded } => BlockerOf(loaded, counts!),
            _ => (QueueBlocker.None, ""),
        };
        return new QueuePartitionStatus(Replica.Name, node.Self.Id, blocker, detail, counts);
    }

    private QueueCounts CountsOf(QueueState state, QueueConfig config)
    {
        long end = Replica.Log.Bounds.HighWatermark.Value;
        long start = state.Start;
        long cursor = state.Head.Cursor;
        long unscanned = Replica.Topic.GapsOf(Replica.Index).RecordsBetween(cursor, end) - state.Cancelled.CountBetween(cursor, end);
        long firstUnscanned = unscanned > 0 ? cursor : end;
        return new QueueCounts
        {
            Start = start,
            Cursor = cursor,
            End = end,
            Ready = state.Entries.CountOf(Ready) + unscanned,
            Unexamined = config.Filter.Length > 0 ? unscanned : 0,
            Held = state.Locks.Count,
            Waiting = state.Entries.CountOf(Scheduled) + state.Entries.CountOf(BackingOff),
            BlockedByKey = state.Entries.CountOf(BlockedByKey) + state.Parked.Values.Sum(parked => Math.Max(0, parked.Records)),
            DeadLettering = state.DeadLettering.Count,
            Accepted = state.Head.Accepted,
            Dead = state.Head.Dead,
            Expired = state.Head.Expired,
            Filtered = state.Head.Filtered,
            Cancelled = state.Head.Cancelled,
            InvalidSchedules = state.Head.InvalidSchedules,
            OldestReadyAgeMs = OldestReadyAgeMs(state, firstUnscanned, end),
            OldestUnfinishedAgeMs = AgeOf(_oldestUnfinished.AppendedMsOf(start < cursor ? start : firstUnscanned, end)),
        };
    }

    private RetentionWait? FindRetentionWait(QueueMachine machine, QueueCounts counts)
    {
        if (Replica.Topic.Config is not { HasDeletePolicy: true, RetentionMs: >= 0 and long limitMs }
            || counts.Start >= counts.End || counts.OldestUnfinishedAgeMs <= limitMs
            || !QueueRetention.WaitsFor(Replica.Topic, machine.Config))
        {
            return null;
        }

        bool isScheduled = machine.State.Entries.Contains(counts.Start) && machine.State.Entries[counts.Start].State == Scheduled
            && counts.OldestReadyAgeMs <= limitMs;
        return new RetentionWait(partition.Key.Queue, Replica.Name, counts.Start, counts.OldestUnfinishedAgeMs, isScheduled);
    }

    private (QueueBlocker, string) BlockerOf(QueueMachine machine, QueueCounts counts)
    {
        bool needsScan = counts.Cursor < counts.End && machine.State.Entries.CountOf(Ready) == 0;
        if (counts.Ready > 0 && (counts.Held >= machine.Config.LocksMax || partition.Fetches.AreAtLockLimit(machine)))
        {
            return (QueueBlocker.LockLimit, $"workers hold {counts.Held} records and may take no more; settle them, or raise "
                + $"share.partition.max.record.locks from {machine.Config.LocksMax}");
        }

        if (needsScan && node.IsMemoryFull(machine.State.MemoryBytes))
        {
            return (QueueBlocker.Memory, $"{machine.State.Entries.Count} unfinished records have used up this partition's share of "
                + $"Queues:MemoryMax ({HumanUnits.OfBytes(node.Settings.MemoryBytesMax)}); raise it, or wait until some are finished");
        }

        if (needsScan && counts.Cursor >= RecordScan.EndOf(Replica, machine.Config))
        {
            return (QueueBlocker.OpenTransaction, $"the records from offset {counts.Cursor} on wait until an open transaction ends");
        }

        return counts is { Ready: 0, BlockedByKey: > 0 }
            ? (QueueBlocker.Key, $"{counts.BlockedByKey} records wait for earlier records of their keys, which are held or will be retried")
            : (QueueBlocker.None, "");
    }

    private long OldestReadyAgeMs(QueueState state, long firstUnscanned, long end)
    {
        long? ready = state.Order.Peek(includesSuspects: true);
        long appendedMs = _oldestReady.AppendedMsOf(ready ?? firstUnscanned, end);
        return appendedMs == 0 ? 0 : AgeOf(Math.Max(appendedMs, ready is null ? 0 : state.Entries[ready.Value].DueMs));
    }

    private long AgeOf(long timeMs) => timeMs == 0 ? 0 : Math.Max(0, node.NowMs - timeMs);

    private void LogLosses(long dropped, long expired, long nowMs)
    {
        if (nowMs < _logged.NextMs || dropped + expired == 0)
        {
            return;
        }

        _logged = (_logged.Dropped + dropped, _logged.Expired + expired, nowMs + LogIntervalMs);
        if (dropped > 0)
        {
            QueueLog.Dropped(node.Self.Log, ShownValue.Of(partition.Key.Queue), dropped, Replica.Name.ToString());
        }

        if (expired > 0)
        {
            QueueLog.Expired(node.Self.Log, expired, Replica.Name.ToString(), ShownValue.Of(partition.Key.Queue));
        }
    }
}
