using LogBroker.Protocol;

namespace LogBroker.Coordinators;

/// <summary>A request that waits for markers.</summary>
/// <param name="DeadlineMs">When it stops waiting, in monotonic time.</param>
/// <param name="Resume">Called with null to continue, or with an error if the wait failed.</param>
internal readonly record struct MarkerWaiter(long DeadlineMs, Action<BrokerError?> Resume);

/// <summary>
/// A transactional id at its coordinator. All times are monotonic. T-numbers are rules in docs/internals/transactions.md. Used only from
/// the partition's loop.
/// </summary>
internal sealed class TransactionalId(string id, TransactionState state) : CoordinatedEntity(id)
{
    /// <summary>The newest state. It may be uncommitted, and may include marker acknowledgements that are in no record yet.</summary>
    public TransactionState State { get; set; } = state;

    /// <summary>The state of the newest record, which may be uncommitted.</summary>
    public TransactionState Written { get; set; } = state;

    /// <summary>The highest connection number on which a request was accepted. Requests on older connections are rejected (T8).</summary>
    public long Connection { get; set; }

    /// <summary>When the open transaction times out.</summary>
    public long TimeoutAtMs { get; set; } = long.MaxValue;

    /// <summary>When markers are sent again; never while the decision is uncommitted, or after the last marker is done.</summary>
    public long ResendAtMs { get; set; } = long.MaxValue;

    /// <summary>True once the markers of the last transaction had to be sent again.</summary>
    public bool AreMarkersResent { get; set; }

    /// <summary>True if a partition has not appended the last marker, or has not committed it before it was resent (T27).</summary>
    public bool IsMarkerOverdue => !State.AreMarkersDone && (AwaitingMarkerAppend.Count > 0 || AreMarkersResent);

    /// <summary>When to record that all markers are committed, unless another write of the state does that first.</summary>
    public long StoreAtMs { get; set; } = long.MaxValue;

    /// <summary>The partitions that have not reported that they appended the marker.</summary>
    public HashSet<PartitionId> AwaitingMarkerAppend { get; set; } = [];

    /// <summary>Commit and abort requests whose response waits until all partitions have appended the marker (T4).</summary>
    public List<MarkerWaiter> MarkerAppendWaiters { get; set; } = [];

    /// <summary>Requests that wait until all partitions have committed the marker (T5).</summary>
    public List<MarkerWaiter> MarkerCommitWaiters { get; set; } = [];

    /// <summary>The earliest timer; <see cref="long.MaxValue"/> for an idle id.</summary>
    public long WakeAtMs => Math.Min(
        Math.Min(TimeoutAtMs, Math.Min(ResendAtMs, StoreAtMs)),
        Math.Min(MarkerAppendWaiters is [var end, ..] ? end.DeadlineMs : long.MaxValue,
            MarkerCommitWaiters is [var next, ..] ? next.DeadlineMs : long.MaxValue));
}
