namespace LogBroker.Client;

/// <summary>
/// What keeps a partition from sending: the last error, and the wait after it. Guarded by the lock of <see cref="PartitionQueue"/>.
/// </summary>
internal sealed class SendingTrouble(ProducerCore core)
{
    private long _throttledUntil;
    private int _failures;
    private long _notBefore;

    /// <summary>The last error; null since an acknowledgement.</summary>
    public LogBrokerException? LastError { get; set; }

    /// <summary>True when what is known about the leader may be wrong.</summary>
    public bool DoubtsLeader { get; set; }

    /// <summary>How long the partition still waits.</summary>
    public double WaitMs => core.Milliseconds(_notBefore - core.Now());

    /// <summary>True while nothing is to be sent.</summary>
    public bool IsWaiting(long now) => _notBefore != 0 && now < _notBefore;

    /// <summary>
    /// Waits before the next attempt: longer each time, and at least as long as the server asks for. Batches that were in flight together
    /// and are refused together count as one attempt.
    /// </summary>
    public void Delay(TimeSpan? serverAsks)
    {
        long now = core.Now();
        _failures += IsWaiting(now) ? 0 : 1;
        _notBefore = Math.Max(_notBefore, now + core.Ticks(core.Retry.Wait(_failures, serverAsks)));
        core.Sweeper.Arm();
    }

    /// <summary>Ends the wait, because there is a leader that has refused nothing yet.</summary>
    public void BeginAgain()
    {
        _failures = 0;
        _notBefore = 0;
        DoubtsLeader = false;
    }

    /// <summary>When the delivery timeout of a batch starts: at its oldest record, or after the last wait for a quota.</summary>
    public long TimeoutStart(ProducerBatch batch) => Math.Max(batch.HandedAt, Volatile.Read(ref _throttledUntil));

    /// <summary>
    /// Restarts the delivery timeout while a quota holds back the sender that the partition waits for. A server that refuses the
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
