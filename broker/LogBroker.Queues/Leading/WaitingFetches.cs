using System.Runtime.InteropServices;
using LogBroker.Protocol;

namespace LogBroker.Queues;

/// <summary>
/// The fetches that wait at one partition of a queue, oldest first, and the acquisitions that wait for their commit. Used only from the
/// partition's loop.
/// </summary>
internal sealed class WaitingFetches(QueueNode node, PartitionReplica replica, long generation, DeliveryReader reader, Action onChanged)
{
    /// <summary>More separate reads than this would hold up the loop.</summary>
    private const int InlineRangesMax = 64;

    private readonly List<(PendingFetch Fetch, bool IsExamined)> _waiting = [];
    private readonly HashSet<Acquisition> _undelivered = [];
    private readonly List<Acquisition> _uncommitted = [];

    public bool IsEmpty => _waiting.Count == 0;

    /// <summary>Records delivered so far.</summary>
    public long Delivered { get; private set; }

    public void Add(PendingFetch fetch) => _waiting.Add((fetch, false));

    public void RemoveEnded() => _waiting.RemoveAll(static waiting => !waiting.Fetch.CanAcquire);

    /// <summary>Charges the bytes that a filter has passed over to the waiting fetches, in equal parts.</summary>
    public void OnFiltered(long bytes)
    {
        foreach ((PendingFetch fetch, _) in _waiting)
        {
            fetch.OnFiltered(bytes / _waiting.Count);
        }
    }

    /// <summary>True if fetches wait, and each of their workers holds as many records as it may.</summary>
    public bool AreAtLockLimit(QueueMachine machine) => !IsEmpty && _waiting.TrueForAll(w => machine.FreeLocksFor(w.Fetch.Holder) == 0);

    /// <summary>How many records the fetches could acquire together.</summary>
    public int Demand(QueueMachine machine)
    {
        long records = 0;
        foreach ((PendingFetch fetch, _) in _waiting)
        {
            records += Math.Min(fetch.Credit(reader.RecordBytes), machine.FreeLocksFor(fetch.Holder));
        }

        return (int)Math.Min(records, machine.FreeLocks);
    }

    /// <summary>
    /// Lets each fetch acquire records for the next write. Without a backlog, they share the ready records evenly (Q12), but each may take
    /// a quarter of its credit: large credit means short jobs, for which many small deliveries would cost more than they gain.
    /// </summary>
    public void Acquire(QueueMachine machine, bool hasBacklog)
    {
        int kept = 0;
        int wanting = _waiting.Count(waiting => waiting.Fetch.Credit(1) > 0 && machine.FreeLocksFor(waiting.Fetch.Holder) > 0);
        foreach ((PendingFetch fetch, bool isExamined) in CollectionsMarshal.AsSpan(_waiting))
        {
            int ready = machine.State.Entries.CountOf(QueueEntryState.Ready);
            int recordBytes = reader.RecordBytes;
            int share = hasBacklog || wanting <= 1 ? ready : Math.Max((ready + wanting - 1) / wanting, fetch.Credit(recordBytes) / 4);
            if (ready == 0 || fetch.Acquire(machine, share, recordBytes) is not ({ } ranges, var bytesMax))
            {
                _waiting[kept++] = (fetch, isExamined);
                continue;
            }

            wanting--;
            _uncommitted.Add(new Acquisition(fetch, ranges, bytesMax, recordBytes));
            _undelivered.Add(_uncommitted[^1]);
            if (!isExamined)
            {
                fetch.OnExamined();
            }
        }

        _waiting.RemoveRange(kept, _waiting.Count - kept);
    }

    /// <summary>Lets the fetches whose time is up complete, because this partition has nothing more for them now.</summary>
    public void MarkExamined()
    {
        foreach (ref (PendingFetch Fetch, bool IsExamined) waiting in CollectionsMarshal.AsSpan(_waiting))
        {
            if (!waiting.IsExamined)
            {
                waiting.IsExamined = true;
                waiting.Fetch.OnExamined();
            }
        }
    }

    /// <summary>Reads and delivers the acquired records. Call it only when their locks are committed (Q1).</summary>
    public void DeliverAcquired(QueueMachine machine)
    {
        foreach (Acquisition acquisition in _uncommitted)
        {
            AcquiredRanges ranges = acquisition.Ranges;
            bool isSlow = ranges.Span.Length > InlineRangesMax || reader.DecompressesMuch
                || replica.Log.IsProbablyCold(new Offset(ranges.First), reader.BytesOf(ranges.Records, acquisition.BytesMax));
            SliceReads.Run(
                replica, isSlow, () => reader.Read(ranges, acquisition.BytesMax), read => Deliver(machine, acquisition, read),
                ranges.First);
        }

        _uncommitted.Clear();
    }

    /// <summary>Drops all acquisitions, and returns every fetch that is still open, because the partition's state is dropped.</summary>
    public List<(PendingFetch Fetch, bool IsExamined)> TakeAll()
    {
        foreach (Acquisition acquisition in _undelivered.ToArray())
        {
            WaitAgain(acquisition);
        }

        List<(PendingFetch, bool)> all = [.. _waiting];
        _undelivered.Clear();
        _waiting.Clear();
        return all;
    }

    /// <summary>Continues with the fetches of the state that this partition had before a reset or a reload.</summary>
    public void TakeOver(WaitingFetches earlier) => _waiting.AddRange(earlier.TakeAll());

    private void WaitAgain(Acquisition acquisition)
    {
        acquisition.Fetch.OnNothingDelivered(acquisition.Ranges.Records, acquisition.RecordBytes);
        Add(acquisition.Fetch);
    }

    private void Deliver(QueueMachine machine, Acquisition acquisition, DeliveryRead read)
    {
        if (!_undelivered.Remove(acquisition))
        {
            read.Batches.Dispose();
            return;
        }

        long nowMs = machine.State.HasExpiries ? node.NowMs : 0;
        AcquiredRanges live = machine.WithoutExpired(read.Found, nowMs);
        var delivery = new QueueDelivery(replica.Name, null, [.. live.Span], read.Batches)
        {
            Generation = generation,
            LockMs = machine.Config.LockMs,
            ExpiresInMs = machine.ExpiresInMs(live, nowMs),
        };
        bool isDelivered = live.Records > 0 && acquisition.Fetch.TryDeliver(delivery);
        if (isDelivered)
        {
            machine.OnDelivered(live, replica.Self.MonotonicMs);
            Delivered += live.Records;
        }
        else
        {
            delivery.Dispose();
        }

        foreach (long offset in isDelivered && live.Records == acquisition.Ranges.Records ? [] : acquisition.Ranges.Offsets)
        {
            if (!isDelivered || live.Overlap(offset, offset + 1) == 0)
            {
                machine.OnNotDelivered(offset, isGone: read.Found.Overlap(offset, offset + 1) == 0 && offset < read.Next);
            }
        }

        if (live.Records == 0 && read.Error is null or { Code: ErrorCode.OffsetOutOfRange })
        {
            WaitAgain(acquisition);
        }
        else if (live.Records == 0 && read.Error is { } error)
        {
            acquisition.Fetch.OnNothingDelivered(acquisition.Ranges.Records, acquisition.RecordBytes);
            acquisition.Fetch.Fail(replica.Name, error, wasExamined: false); // the call above has made it unexamined again
        }

        onChanged();
    }

    private sealed record Acquisition(PendingFetch Fetch, AcquiredRanges Ranges, int BytesMax, int RecordBytes);
}
