namespace LogBroker.Simulator.Tests;

/// <summary>A record of the <see cref="QueueModel"/>.</summary>
internal sealed class ModelRecord(ScannedRecord scanned)
{
    public ScannedRecord Scanned => scanned;

    public long Offset => scanned.Offset;

    public long DueMs { get; set; } = scanned.DueMs;

    public int Failures { get; set; }

    /// <summary>True if its lock has expired and one attempt is left. It may crash its worker, so a worker holds one at most.</summary>
    public bool IsSuspect { get; set; }

    public bool IsFinished { get; set; }

    public bool IsCancelled { get; set; }

    public (Holder Holder, long EndMs)? Lock { get; set; }

    public bool IsHeldBy(Holder holder) => Lock?.Holder == holder;
}

/// <summary>A naive queue that keeps every record in a list, and has no pages, heaps or parked keys.</summary>
internal sealed class QueueModel(QueueConfig config)
{
    public List<ModelRecord> Records { get; } = [];

    public long NowMs { get; set; } = 1;

    public long? FirstUnfinished => Records.Find(record => !record.IsFinished)?.Offset;

    public void Append(IEnumerable<ScannedRecord> records) => Records.AddRange(records.Select(record => new ModelRecord(record)));

    public AcquiredRanges Acquire(Holder holder, int wanted)
    {
        var acquired = new AcquiredRanges();
        foreach (ModelRecord record in Records)
        {
            if (acquired.Records < wanted && IsReady(record) && !(record.IsSuspect && HoldsSuspect(holder)))
            {
                Lock(record, holder);
                acquired.Add(record.Offset, record.Offset, record.Failures + 1);
            }
        }

        return acquired;
    }

    /// <summary>Returns false if the worker does not hold the record.</summary>
    public bool TrySettle(Holder holder, ModelRecord record, Settlement settlement)
    {
        if (!record.IsHeldBy(holder))
        {
            return false;
        }

        switch (settlement.Action)
        {
            case SettleAction.Release:
                Fail(record, settlement.DelayMs!.Value, hasLockExpired: false);
                break;
            case SettleAction.Renew:
                Lock(record, holder);
                break;
            case SettleAction.Accept or SettleAction.Reject:
                record.Lock = null;
                record.IsFinished = true;
                break;
            default:
                record.Lock = null; // the attempt does not count
                break;
        }

        return true;
    }

    /// <summary>Returns false unless the record is finished and was not cancelled.</summary>
    public bool TryRedrive(ModelRecord record)
    {
        if (!record.IsFinished || record.IsCancelled)
        {
            return false;
        }

        Records[Records.IndexOf(record)] = new ModelRecord(record.Scanned);
        return true;
    }

    public static CancelOutcome Cancel(ModelRecord record)
    {
        if (record.IsFinished && !record.IsCancelled)
        {
            return CancelOutcome.Finished;
        }

        if (record.Lock is not null)
        {
            return CancelOutcome.Held;
        }

        record.IsCancelled = true;
        record.IsFinished = true;
        return CancelOutcome.Cancelled;
    }

    public void TrimBefore(long start) => Records.RemoveAll(record => record.Offset < start);

    public void ExpireLocks()
    {
        foreach (ModelRecord record in Records.Where(record => record.Lock?.EndMs <= NowMs))
        {
            Fail(record, delayMs: 0, hasLockExpired: true);
        }
    }

    /// <summary>A new leader gives every lock its full time again.</summary>
    public void RenewAllLocks()
    {
        foreach (ModelRecord record in Records)
        {
            if (record.Lock is { } held)
            {
                Lock(record, held.Holder);
            }
        }
    }

    private void Lock(ModelRecord record, Holder holder) => record.Lock = (holder, NowMs + config.LockMs);

    private bool HoldsSuspect(Holder holder) => Records.Exists(record => record.IsSuspect && record.IsHeldBy(holder));

    private bool IsReady(ModelRecord record)
    {
        if (record.IsFinished || record.Lock is not null || record.DueMs > NowMs)
        {
            return false;
        }

        bool hasKey = record.Scanned.Key != 0;
        bool ownsKey = record.Failures > 0;
        return !hasKey || ownsKey || !Records.Exists(other => Blocks(other, record));
    }

    /// <summary>A record owns its key from its first attempt until it is finished. Otherwise the oldest due record goes first.</summary>
    private bool Blocks(ModelRecord other, ModelRecord record)
    {
        if (other.IsFinished || other.Scanned.Key != record.Scanned.Key)
        {
            return false;
        }

        bool ownsKey = other.Lock is not null || other.Failures > 0;
        return ownsKey || (other.DueMs <= NowMs && other.Offset < record.Offset);
    }

    private void Fail(ModelRecord record, long delayMs, bool hasLockExpired)
    {
        record.Lock = null;
        record.DueMs = NowMs + delayMs;
        record.Failures++;
        record.IsFinished = record.Failures == config.AttemptsMax;
        record.IsSuspect = hasLockExpired && record.Failures == config.AttemptsMax - 1;
    }
}
