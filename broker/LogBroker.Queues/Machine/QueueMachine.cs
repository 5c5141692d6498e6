namespace LogBroker.Queues;

/// <summary>
/// The life of a record in a queue: a worker acquires it and settles it; a failed attempt is retried, and the last one is dead-lettered.
/// Pure: the caller supplies the time, and must commit each change before a worker learns of it (Q1). Rule numbers refer to
/// docs/internals/queues.md.
/// </summary>
internal sealed class QueueMachine(QueueState state, QueueConfig config)
{
    /// <summary>The default of max.poll.records in Kafka's clients.</summary>
    private const int KafkaShareMin = 500;

    private static readonly FailureReason LockExpired =
        new("LockExpired", "the worker did not settle the record before its lock expired", "");
    private static readonly FailureReason SessionEnded = new("SessionEnded", "the worker's session ended while it held the record", "");
    private static readonly FailureReason Released = new("Released", "the worker released the record on its last attempt", "");
    private static readonly FailureReason Rejected = new("Rejected", "the worker rejected the record", "");

    private long _monotonicMs;

    public QueueState State => state;

    public QueueCursor Cursor { get; } = new(state);

    public QueueConfig Config { get; set; } = config;

    /// <summary>The time of the last <see cref="AdvanceTime"/>, in Unix milliseconds.</summary>
    public long NowMs { get; private set; }

    /// <summary>Failed attempts since the state was loaded.</summary>
    public long Failures { get; private set; }

    /// <summary>Records that were dropped for lack of a dead-letter topic, since the state was loaded.</summary>
    public long Dropped { get; private set; }

    /// <summary>Records that expired when they would have been acquired, since the state was loaded.</summary>
    public long ExpiredRecords { get; private set; }

    /// <summary>How many more records all workers together may acquire.</summary>
    public int FreeLocks => state.IsDeadLetteringFull ? 0 : Math.Max(0, Config.LocksMax - state.Locks.Count);

    /// <summary>How many more records a worker may acquire. It holds at most half of the locks that the others leave free (Q12).</summary>
    public int FreeLocksFor(Holder holder)
    {
        int held = state.Locks.CountOf(holder).Held;
        int share = Math.Max((FreeLocks + held + 1) / 2, holder.IsKafka ? KafkaShareMin : 0);
        return Math.Clamp(share - held, 0, FreeLocks);
    }

    /// <summary>Expires locks, and offers the entries that are due.</summary>
    public void AdvanceTime(long monotonicMs, long nowMs)
    {
        _monotonicMs = monotonicMs;
        NowMs = nowMs;
        long[] expired = monotonicMs >= state.Locks.NextCheckMs && !state.IsWriteFull ? state.Locks.Expired(monotonicMs) : [];
        for (int i = 0; i < expired.Length && !state.IsWriteFull; i++)
        {
            if (state.Locks[expired[i]].IsOrphaned)
            {
                GiveBack(expired[i]);
            }
            else
            {
                Fail(expired[i], LockExpired, delayMs: null, isUnreported: true);
            }
        }

        state.Order.Wake(nowMs);
    }

    /// <summary>
    /// Locks the lowest ready records for a worker, and dead-letters those that have expired (Q27). The locks run from
    /// <see cref="OnDelivered"/>. Null if there is none.
    /// </summary>
    public AcquiredRanges? Acquire(Holder holder, int recordsMax, bool roundsUpToBatch)
    {
        AcquiredRanges? acquired = null;
        bool takesSuspect = state.Locks.CountOf(holder).Suspects == 0;
        int free = FreeLocksFor(holder);
        while (free > 0 && !state.IsWriteFull && state.Order.Peek(takesSuspect) is { } offset)
        {
            ref QueueEntry entry = ref state.Entries[offset];
            if (acquired?.Records >= recordsMax && !(roundsUpToBatch && entry.ContinuesBatch && offset == acquired.Last + 1))
            {
                break;
            }

            if (offset < acquired?.Last)
            {
                break; // it has waited for an expired record of its key, and the ranges of a delivery ascend
            }

            state.Order.Take(ref entry);
            state.Entries.MarkChanged(offset);
            if (HasExpired(offset, NowMs))
            {
                Expire(offset);
                free = Math.Min(free, FreeLocks);
                continue;
            }

            free--;
            state.Locks.Add(offset, new RecordLock(holder, entry.IsSuspect));
            takesSuspect &= !entry.IsSuspect;
            (acquired ??= new AcquiredRanges()).Add(offset, offset, entry.Failures + 1);
        }

        return acquired;
    }

    /// <summary>Leaves out the acquired records that have expired while they were committed and read.</summary>
    public AcquiredRanges WithoutExpired(AcquiredRanges acquired, long nowMs)
    {
        if (!state.HasExpiries)
        {
            return acquired;
        }

        var unexpired = new AcquiredRanges();
        foreach (long offset in acquired.Offsets.Where(offset => !HasExpired(offset, nowMs)))
        {
            acquired.Overlap(offset, offset + 1, addTo: unexpired);
        }

        return unexpired;
    }

    /// <summary>See <see cref="QueueDelivery.ExpiresInMs"/>.</summary>
    public long[] ExpiresInMs(AcquiredRanges unexpired, long nowMs) =>
        state.HasExpiries && unexpired.Offsets.Any(offset => state.ExpiresMsOf(offset) != 0)
            ? [.. unexpired.Offsets.Select(state.ExpiresMsOf).Select(expiresMs => expiresMs == 0 ? 0 : expiresMs - nowMs)]
            : [];

    /// <summary>Starts the locks of acquired records.</summary>
    public void OnDelivered(AcquiredRanges delivered, long monotonicMs)
    {
        foreach (long offset in delivered.Offsets.Where(state.Entries.Contains))
        {
            state.Locks.SetEnd(offset, monotonicMs + Config.LockMs);
        }
    }

    /// <summary>Ends the lock of an acquired record that was not delivered. If the log no longer has it, it is finished.</summary>
    public void OnNotDelivered(long offset, bool isGone)
    {
        if (state.Entries.Contains(offset) && isGone)
        {
            Finish(offset);
        }
        else if (state.Entries.Contains(offset))
        {
            GiveBack(offset);
        }
    }

    /// <summary>Returns what <see cref="Settle"/> would, and changes nothing (Q8).</summary>
    public SettleOutcome Check(Holder holder, long offset, int attempt)
    {
        bool isHolder = state.Locks.TryGet(offset, out RecordLock held) && held.Holder == holder && held.IsStarted;
        if (isHolder && (attempt == 0 || attempt == state.Entries[offset].Failures + 1))
        {
            return SettleOutcome.Done;
        }

        if (offset >= state.Head.Cursor)
        {
            return SettleOutcome.NeverDelivered;
        }

        bool isUnfinished = state.Entries.Contains(offset) && !state.DeadLettering.ContainsKey(offset);
        return isUnfinished ? SettleOutcome.LockLost : SettleOutcome.AlreadyFinished;
    }

    /// <summary>Applies a settlement to one offset, if the worker holds it.</summary>
    public SettleOutcome Settle(Holder holder, long offset, in Settlement settlement)
    {
        SettleOutcome refusal = Check(holder, offset, settlement.Attempt);
        if (refusal != SettleOutcome.Done)
        {
            return refusal;
        }

        switch (settlement.Action)
        {
            case SettleAction.Accept:
                state.Head.Accepted++;
                Finish(offset);
                break;
            case SettleAction.Release:
                Fail(offset, settlement.Failure ?? Released, settlement.DelayMs, isUnreported: false);
                break;
            case SettleAction.Reject:
                CountFailure(offset);
                DeadLetter(offset, settlement.Failure ?? Rejected);
                break;
            case SettleAction.GiveBack:
                GiveBack(offset);
                break;
            case SettleAction.Renew:
                state.Locks.SetEnd(offset, _monotonicMs + Config.LockMs);
                break;
        }

        return SettleOutcome.Done;
    }

    /// <summary>Fails the records of a Kafka session that has ended (Q9). Returns false if it needs another write.</summary>
    public bool TryEndSession(Holder holder)
    {
        foreach (long offset in state.Locks.DeliveredTo(holder).Where(offset => !state.Locks[offset].IsOrphaned))
        {
            if (state.IsWriteFull)
            {
                return false;
            }

            Fail(offset, SessionEnded, delayMs: null, isUnreported: true);
        }

        return true;
    }

    /// <summary>Finishes a record whose dead letter is written, or that has no dead-letter topic.</summary>
    public void FinishDead(long offset, bool isDropped)
    {
        state.Remove(offset);
        state.Head.Dead++;
        if (isDropped)
        {
            Dropped++;
        }
    }

    private bool HasExpired(long offset, long nowMs) => state.ExpiresMsOf(offset) is not 0 and long expiresMs && expiresMs <= nowMs;

    private void Expire(long offset)
    {
        DateTime time = DateTimeOffset.FromUnixTimeMilliseconds(state.ExpiresMsOf(offset)).UtcDateTime;
        ExpiredRecords++;
        DeadLetter(offset, new FailureReason("Expired", $"the job expired at {time:O}", ""));
    }

    private void Finish(long offset)
    {
        ulong key = state.Entries[offset].Key;
        state.Remove(offset);
        state.Order.OnActiveEnded(key);
    }

    private void GiveBack(long offset)
    {
        state.Locks.Remove(offset);
        state.Entries.MarkChanged(offset);
        state.Order.Offer(offset);
    }

    private ref QueueEntry CountFailure(long offset)
    {
        state.Locks.Remove(offset);
        state.Entries.MarkChanged(offset);
        Failures++;
        ref QueueEntry entry = ref state.Entries[offset];
        entry.Failures = (short)Math.Min(entry.Failures + 1, short.MaxValue);
        return ref entry;
    }

    private void Fail(long offset, FailureReason reason, long? delayMs, bool isUnreported)
    {
        ref QueueEntry entry = ref CountFailure(offset);
        if (Config.AttemptsMax > 0 && entry.Failures >= Config.AttemptsMax)
        {
            DeadLetter(offset, reason);
            return;
        }

        entry.Failures = Math.Min(entry.Failures, (short)(short.MaxValue - 1)); // Kafka's delivery count has 16 bits
        entry.IsSuspect = isUnreported && entry.Failures == Config.AttemptsMax - 1;
        entry.DueMs = NowMs + (delayMs ?? BackoffMs(offset, entry.Failures));
        if (entry.DueMs > NowMs)
        {
            state.Entries.SetState(ref entry, QueueEntryState.BackingOff);
            state.Order.Delay(offset, entry.DueMs);
        }
        else
        {
            state.Order.Offer(offset);
        }
    }

    /// <summary>Doubles with each failure, less up to half by a hash, so that records which failed together are retried apart.</summary>
    private long BackoffMs(long offset, int failures)
    {
        long fullMs = (long)Math.Min(Math.ScaleB(Config.BackoffMs, failures - 1), Math.Max(Config.BackoffMs, Config.BackoffMsMax));
        long jitter = (long)(unchecked((ulong)(offset + failures) * 0x9E3779B97F4A7C15) >> 54); // below 1,024
        return fullMs - (fullMs * jitter / 2_048);
    }

    private void DeadLetter(long offset, FailureReason reason)
    {
        ref QueueEntry entry = ref state.Entries[offset];
        state.Entries.SetState(ref entry, QueueEntryState.DeadLettering);
        state.Order.OnActiveEnded(entry.Key);
        if (Config.DeadLetterTopic.Length == 0)
        {
            FinishDead(offset, isDropped: true);
            return;
        }

        state.AddFailure(offset, reason);
    }
}
