using LogBroker.Protocol;

namespace LogBroker.Replication;

/// <summary>A transaction that has records in a partition and no committed marker.</summary>
public readonly record struct OpenTransaction(ProducerId Producer, short Epoch, Offset First);

/// <summary>
/// The open and aborted transactions of one log, as a function of its committed batches before <see cref="Covered"/> (T17). It can begin at
/// any log start, because no transaction is open there (T20). Pure; not thread-safe. Rules: docs/internals/transactions.md.
/// </summary>
public sealed class TransactionIndex(Offset covered)
{
    private readonly Dictionary<ProducerId, OpenTransaction> _byProducer = [];
    private readonly SortedDictionary<long, OpenTransaction> _byFirst = [];

    public Offset Covered { get; set; } = covered;

    /// <summary>The offset after the last batch that changed the index.</summary>
    internal Offset ChangedUpTo { get; private set; } = Offset.Zero;

    public AbortedTransactions Aborted { get; set; }

    /// <summary>Oldest first.</summary>
    public IReadOnlyCollection<OpenTransaction> Open => _byFirst.Values;

    internal bool IsOpen(ProducerId producer) => _byProducer.ContainsKey(producer);

    /// <summary>
    /// True if a stored index can be continued in a log. If compaction has passed a transaction that is stored as open, that has ended,
    /// and its marker may be gone.
    /// </summary>
    public bool Fits(Offset logStart, Offset logEnd, Offset cleanedUpto) =>
        Covered >= logStart && Covered <= logEnd && Open.All(open => open.First >= cleanedUpto);

    internal void Add(OpenTransaction transaction)
    {
        _byProducer.Add(transaction.Producer, transaction);
        _byFirst.Add(transaction.First.Value, transaction);
    }

    internal TransactionIndex Copy()
    {
        var copy = new TransactionIndex(Covered) { ChangedUpTo = ChangedUpTo, Aborted = Aborted };
        foreach (OpenTransaction transaction in Open)
        {
            copy.Add(transaction);
        }

        return copy;
    }

    /// <summary>Applies whole batches that end at <paramref name="next"/>.</summary>
    internal void Apply(ReadOnlySpan<byte> batches, Offset next)
    {
        while (!batches.IsEmpty)
        {
            var batch = new RecordBatch(batches);
            batches = batches[batch.TotalBytes..];
            if (TransactionMarker.Is(batch))
            {
                End(batch);
            }
            else if (batch.IsTransactional && !IsOpen(batch.ProducerId))
            {
                Add(new OpenTransaction(batch.ProducerId, batch.ProducerEpoch, batch.BaseOffset));
                ChangedUpTo = batch.NextOffset;
            }
        }

        Covered = next;
    }

    private void End(RecordBatch marker)
    {
        if (!_byProducer.Remove(marker.ProducerId, out OpenTransaction ended))
        {
            return;
        }

        _byFirst.Remove(ended.First.Value);
        ChangedUpTo = marker.NextOffset;
        if (!TransactionMarker.Commits(marker))
        {
            Offset stableAfter = _byFirst.Count > 0 ? Open.First().First : marker.NextOffset;
            Aborted = Aborted.Add(new AbortedTransaction(ended.Producer, ended.First, marker.BaseOffset, stableAfter));
        }
    }
}
