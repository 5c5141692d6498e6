using LogBroker.Protocol;

namespace LogBroker.Storage;

/// <summary>The outcomes of a log's transactions, for compaction (T21 in docs/internals/transactions.md). Immutable.</summary>
public interface ITransactionOutcomes
{
    /// <summary>The outcome of every transaction before this offset is known. Compaction ends here.</summary>
    Offset StableLimit { get; }

    /// <summary>True if a batch before <see cref="StableLimit"/> belongs to an aborted transaction; needs only the header.</summary>
    bool IsAborted(RecordBatch batch);
}
