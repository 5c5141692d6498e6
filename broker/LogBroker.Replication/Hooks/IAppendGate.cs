using LogBroker.Protocol;

namespace LogBroker.Replication;

/// <summary>
/// Intercepts transactional batches before they are appended. On the leader it may hold them back without delaying other producers. Called
/// by the partition's loop. Rules: docs/internals/transactions.md.
/// </summary>
internal interface IAppendGate
{
    /// <summary>Returns true to hold an entry back. Otherwise the entry is validated next, with any changes made to it here.</summary>
    bool TryHold(ref ProduceEntry entry);

    /// <summary>Adds entries that must be appended before those in the queue, as one group.</summary>
    void TakeReady(List<ProduceEntry> into);

    /// <summary>Called on a follower with the leader's entries, not validated yet. False if it cannot append them now.</summary>
    bool TryBeginReplicating(ReadOnlySpan<byte> entries);

    /// <summary>Called after every truncation. In a restored cluster, that may remove records that were committed.</summary>
    void OnTruncated(Offset end);

    /// <summary>True while a producer has an open transaction, so that its sequence numbers must be kept (T16).</summary>
    bool IsInTransaction(ProducerId producer);
}
