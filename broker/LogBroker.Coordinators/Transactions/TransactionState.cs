using System.Collections.Immutable;
using LogBroker.Protocol;

namespace LogBroker.Coordinators;

/// <summary>The cause of a transaction's end. The numbers are stored on disk.</summary>
internal enum EndedBy
{
    Producer = 0,
    Timeout = 1,
    NewProducer = 2,
    Operator = 3,
}

/// <summary>A transaction whose outcome is decided.</summary>
/// <param name="Producer">Its producer id.</param>
/// <param name="Name">The producer epoch, and the transaction's number within that epoch.</param>
/// <param name="Marker">Its outcome.</param>
/// <param name="By">What ended it.</param>
/// <param name="Successor">The producer id and epoch for the next transaction.</param>
/// <param name="AwaitingMarker">The partitions that may lack its marker.</param>
internal sealed record EndedTransaction(
    ProducerId Producer, TransactionName Name, Marker Marker, EndedBy By, ProducerIdentity Successor,
    ImmutableHashSet<PartitionId> AwaitingMarker);

/// <summary>The persistent state of a transactional id: one record in its coordinator's partition. Immutable.</summary>
/// <param name="Producer">Its producer id.</param>
/// <param name="Name">The producer epoch, and the number within it of the open transaction or of the next one.</param>
/// <param name="TimeoutMs">How long a transaction may stay open.</param>
internal sealed record TransactionState(ProducerId Producer, TransactionName Name, int TimeoutMs)
{
    /// <summary>The highest epoch that a producer gets. The one above it is reserved for markers.</summary>
    public const short EpochMax = short.MaxValue - 1;

    public ProducerIdentity Identity => new(Producer, Name.Epoch);

    /// <summary>True if this epoch holds one transaction at most, so that a partition can tell it from any other by the epoch.</summary>
    public bool HasEpochPerTransaction { get; init; }

    /// <summary>The partitions of the open transaction; empty if none is open.</summary>
    public ImmutableHashSet<PartitionId> OpenPartitions { get; init; } = [];

    /// <summary>When the open or last transaction began, in milliseconds since 1970-01-01; -1 before the first.</summary>
    public long StartMs { get; init; } = -1;

    public long UpdatedMs { get; init; }

    public EndedTransaction? Last { get; init; }

    /// <summary>The previous producer id and epoch, kept while the producer may not have learned the new ones (KIP-360).</summary>
    public ProducerIdentity? Previous { get; init; }

    public bool AreMarkersDone => Last is null || Last.AwaitingMarker.IsEmpty;

    /// <summary>
    /// True if the open transaction is that of <see cref="Previous"/>: it is aborted, and its decision is stored once the last
    /// transaction has all its markers (T27).
    /// </summary>
    public bool IsAborting => Previous is not null && !OpenPartitions.IsEmpty && !AreMarkersDone;

    public TransactionPhase Phase => this switch
    {
        { IsAborting: true } => TransactionPhase.PrepareAbort,
        { OpenPartitions.IsEmpty: false } => TransactionPhase.Ongoing,
        { AreMarkersDone: false } => Last!.Marker.Commits ? TransactionPhase.PrepareCommit : TransactionPhase.PrepareAbort,
        { Last: null } or { StartMs: < 0 } => TransactionPhase.Empty,
        _ => Last.Marker.Commits ? TransactionPhase.CompleteCommit : TransactionPhase.CompleteAbort,
    };

    public TransactionState WithMarkerDone(PartitionId partition) =>
        this with { Last = Last! with { AwaitingMarker = Last.AwaitingMarker.Remove(partition) } };

    /// <summary>Stores the decision for which <see cref="IsAborting"/> has waited.</summary>
    public TransactionState WithAbortDecided()
    {
        ProducerIdentity aborted = Previous!.Value;
        var name = new TransactionName(aborted.Epoch, 0);
        var marker = new Marker(Commits: false, name.NextEpoch);
        return this with
        {
            OpenPartitions = [],
            Last = new EndedTransaction(aborted.Id, name, marker, EndedBy.Timeout, Identity, OpenPartitions),
        };
    }

    public TransactionState WithNextEpoch(Func<ProducerId> newProducerId) => Name.Epoch < EpochMax
        ? this with { Name = Name.NextEpoch }
        : this with { Producer = newProducerId(), Name = default };
}
