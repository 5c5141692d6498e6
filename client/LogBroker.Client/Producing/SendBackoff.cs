namespace LogBroker.Client;

/// <summary>The last error of a partition and its backoff. Guarded by the lock of <see cref="PartitionQueue"/>.</summary>
internal sealed class SendBackoff(ProducerCore core)
{
    private long _throttledUntil;
    private int _failures;
    private long _notBefore;

    /// <summary>The last error; cleared by an acknowledgement.</summary>
    public LogBrokerException? LastError { get; set; }

    /// <summary>True when the cached leader may be stale.</summary>
    public bool LeaderMayBeStale { get; set; }

    /// <summary>The remaining backoff.</summary>
    public double WaitMs => core.Milliseconds(_notBefore - core.Now());

    /// <summary>True while the partition is in backoff.</summary>
    public bool IsWaiting(long now) => _notBefore != 0 && now < _notBefore;

    /// <summary>
    /// Starts a backoff that grows each time and is at least as long as the server requests. Batches that were in flight together and are
    /// rejected together count as one attempt.
    /// </summary>
    public void Delay(TimeSpan? retryAfter)
    {
        long now = core.Now();
        if (!IsWaiting(now))
        {
            _failures++;
        }

        _notBefore = Math.Max(_notBefore, now + core.Ticks(core.Retry.Wait(_failures, retryAfter)));
        core.Sweeper.Arm();
    }

    /// <summary>Resets the backoff after an acknowledgement or a leader change.</summary>
    public void Reset()
    {
        _failures = 0;
        _notBefore = 0;
        LeaderMayBeStale = false;
    }

    /// <summary>When the delivery timeout of a batch starts: at its oldest record, or after the last quota throttle.</summary>
    public long TimeoutStart(OutgoingBatch batch) => Math.Max(batch.SubmittedAt, Volatile.Read(ref _throttledUntil));

    /// <summary>
    /// Restarts the delivery timeout while a quota throttles the sender that the partition waits for. A server that rejects the
    /// partition's batches does not count: they would never expire while other partitions use up the quota.
    /// </summary>
    public void ObserveThrottle(NodeSender? sender)
    {
        if (sender is { ThrottledUntil: var until } && until > _throttledUntil
            && (LastError is null or ServerUnreachableException || LastError.Endpoint != sender.Server))
        {
            Volatile.Write(ref _throttledUntil, until);
        }
    }
}
