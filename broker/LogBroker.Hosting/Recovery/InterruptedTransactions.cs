using LogBroker.Protocol;
using LogBroker.Storage;

namespace LogBroker.Hosting;

/// <summary>
/// Decides what becomes of the transactions that are open at lost offsets, where their markers may have been (R70 in
/// docs/internals/replication.md). Every batch that stays must get its own outcome from its producer's next marker. It takes a log's
/// batches and lost offsets in order. Pure; not thread-safe.
/// </summary>
/// <param name="stored">The log's stored index, which has the outcomes before the offset that it covers; or null.</param>
internal sealed class InterruptedTransactions(TransactionIndex? stored)
{
    private readonly Dictionary<ProducerId, Offset> _storedOpen = stored?.Open.ToDictionary(open => open.Producer, o => o.First) ?? [];
    private readonly Dictionary<ProducerId, Run> _runs = [];
    private readonly HashSet<Offset> _taken = [];

    private enum Outcome
    {
        NotStored,
        Committed,
        Aborted,
    }

    /// <summary>The transactions that lose their batches before lost offsets.</summary>
    public List<LostTransaction> Lost { get; } = [];

    public List<LostMarker> Markers { get; } = [];

    public void OnBatch(RecordBatch batch)
    {
        if (!batch.IsTransactional)
        {
            return;
        }

        bool isMarker = TransactionMarker.Is(batch);
        Outcome outcome = isMarker ? OutcomeOfMarker(batch) : StoredOutcomeOf(batch);
        if (_runs.GetValueOrDefault(batch.ProducerId) is { } run && run.Outcome != outcome && run.HasEnded)
        {
            ReplaceMarker(run);
        }

        if (isMarker)
        {
            _runs.Remove(batch.ProducerId);
        }
        else if (_runs.TryGetValue(batch.ProducerId, out Run? continued))
        {
            continued.LostSince.Clear();
        }
        else
        {
            _runs.Add(batch.ProducerId, new Run(new OpenTransaction(batch.ProducerId, batch.ProducerEpoch, batch.BaseOffset), outcome));
        }
    }

    public void OnLost(OffsetGap offsets)
    {
        bool isCovered = offsets.Until <= stored?.Covered.Value;
        foreach (Run run in _runs.Values.OrderBy(run => run.Transaction.First))
        {
            run.LostSince.Add(offsets);
            if (run.Outcome == Outcome.NotStored && !isCovered)
            {
                Drop(run, offsets);
            }
        }
    }

    /// <summary>Call it at the log's end. Returns the transactions that are open there, oldest first.</summary>
    public OpenTransaction[] End()
    {
        foreach (Run run in _runs.Values.Where(run => run.HasEnded).OrderBy(run => run.Transaction.First))
        {
            ReplaceMarker(run);
        }

        return [.. _runs.Values.Select(run => run.Transaction).OrderBy(open => open.First)];
    }

    private static Outcome OutcomeOfMarker(RecordBatch marker) => TransactionMarker.Commits(marker) ? Outcome.Committed : Outcome.Aborted;

    private Outcome StoredOutcomeOf(RecordBatch batch)
    {
        if (stored is null || batch.BaseOffset >= _storedOpen.GetValueOrDefault(batch.ProducerId, stored.Covered))
        {
            return Outcome.NotStored;
        }

        return stored.Aborted.Include(batch) ? Outcome.Aborted : Outcome.Committed;
    }

    /// <summary>Any lost offset after its last batch will do. If others have taken them all, the transaction is lost.</summary>
    private void ReplaceMarker(Run run)
    {
        foreach (OffsetGap offsets in run.LostSince)
        {
            for (var offset = new Offset(offsets.From); offset.Value < offsets.Until; offset += 1)
            {
                if (_taken.Add(offset))
                {
                    Markers.Add(new LostMarker(run.Transaction.Producer, run.Transaction.Epoch, offset, run.Outcome == Outcome.Committed));
                    _runs.Remove(run.Transaction.Producer);
                    return;
                }
            }
        }

        Drop(run, run.LostSince[0]);
    }

    private void Drop(Run run, OffsetGap before)
    {
        (ProducerId producer, short epoch, Offset first) = run.Transaction;
        Lost.Add(new LostTransaction(producer, epoch, first, new Offset(before.From)));
        _runs.Remove(producer);
    }

    /// <summary>A producer's batches since its last marker. They have one outcome, even if a marker between them is lost.</summary>
    private sealed record Run(OpenTransaction Transaction, Outcome Outcome)
    {
        /// <summary>The lost offsets after its last batch.</summary>
        public List<OffsetGap> LostSince { get; } = [];

        /// <summary>True if it has a marker, which may be among those offsets.</summary>
        public bool HasEnded => Outcome != Outcome.NotStored && LostSince.Count > 0;
    }
}
