using LogBroker.Protocol;
using LogBroker.Storage;

namespace LogBroker.Replication;

/// <summary>
/// Keeps one replica's <see cref="TransactionIndex"/> up to date with its committed log, and stores it (T17). It reads the log only where
/// transactional batches may be, so other partitions pay nothing. Used only from the partition's loop.
/// Rule numbers refer to docs/internals/transactions.md.
/// </summary>
internal sealed class ReplicaTransactionIndex
{
    private readonly ReplicaContext _replica;
    private readonly Func<bool> _formatHasTransactions;
    private Offset _readUntil; // no transactional batch is at or after it
    private Offset _storedUpTo;

    /// <param name="replica">The replica, just opened.</param>
    /// <param name="hasFormat">False while the data directory's format has no transactions.</param>
    public ReplicaTransactionIndex(ReplicaContext replica, Func<bool> hasFormat)
    {
        bool mayHaveTransactions = hasFormat();
        LogBounds bounds = replica.Log.Bounds;
        (_replica, _formatHasTransactions, _readUntil) = (replica, hasFormat, mayHaveTransactions ? bounds.End : Offset.Zero);
        TransactionIndex? stored = mayHaveTransactions ? StoredTransactionIndex.Load(replica.Env.Logs.State, replica.Id) : null;
        Index = stored ?? new TransactionIndex(mayHaveTransactions ? bounds.LogStart : bounds.HighWatermark);
        _storedUpTo = stored?.Covered ?? Offset.None;
        if (stored is not null && (stored.Covered > bounds.End || stored.Covered < bounds.LogStart))
        {
            Restart();
        }
    }

    public TransactionIndex Index { get; private set; }

    /// <summary>The offset from which the log may have transactional batches that the index lacks; unlimited if there are none.</summary>
    public Offset UnindexedFrom => Index.Covered < _readUntil ? Index.Covered : StableLog.Unlimited;

    /// <summary>True while committed batches wait to be read.</summary>
    public bool IsBehind => UnindexedFrom < _replica.Log.Bounds.HighWatermark;

    /// <summary>Called before a transactional batch that ends at this offset is appended.</summary>
    public void Expect(Offset next) => _readUntil = Offset.Max(_readUntil, next);

    /// <summary>Reads one slice towards the high watermark. Returns false if it read nothing.</summary>
    public bool Advance()
    {
        LogBounds bounds = _replica.Log.Bounds;
        bool hasRead = false;
        if (IsBehind)
        {
            if (Index.Covered < bounds.LogStart)
            {
                Restart(); // the markers of open transactions may have been deleted unread
            }

            hasRead = TryRead(bounds.HighWatermark) || Index.Covered >= bounds.HighWatermark;
        }

        if (Index.Covered >= _readUntil)
        {
            Index.Covered = Offset.Max(Index.Covered, bounds.HighWatermark);
        }

        return hasRead;
    }

    /// <summary>Forgets everything and reads again from the log start, because the log has lost records that the index covers.</summary>
    public void Restart()
    {
        if (_formatHasTransactions())
        {
            var batch = new StateBatch().Delete(StateKey.Of(_replica.Id, StateKind.OpenTransactions));
            StoredTransactionIndex.DeleteAborted(batch, _replica.Id, Index.Aborted.All);
            _replica.WriteState(batch, sync: true);
        }

        (Index, _storedUpTo) = (new TransactionIndex(_replica.Log.Bounds.LogStart), Offset.None);
    }

    /// <summary>
    /// Stores the index as far as the log is durable, and drops the aborts whose records were deleted or compacted. Returns false if it
    /// must be called again after a flush.
    /// </summary>
    public bool TryStore()
    {
        LogBounds bounds = _replica.Log.Bounds;
        if (Index.ChangedUpTo > bounds.Flushed)
        {
            return false;
        }

        var batch = new StateBatch();
        Offset upTo = Offset.Min(Index.Covered, bounds.Flushed);
        if (upTo > _storedUpTo)
        {
            StoredTransactionIndex.PutOpen(batch, _replica.Id, upTo, Index.Open);
            StoredTransactionIndex.PutAborted(batch, _replica.Id, Index.Aborted.From(_storedUpTo));
            _storedUpTo = upTo;
        }

        AbortedTransactions kept = Index.Aborted.WithoutThoseBefore(Offset.Max(bounds.LogStart, _replica.Log.CleanedUpto));
        StoredTransactionIndex.DeleteAborted(batch, _replica.Id, Index.Aborted.All[..^kept.All.Length]);
        Index.Aborted = kept;
        if (batch.Count > 0)
        {
            _replica.WriteState(batch, sync: false);
        }

        return true;
    }

    /// <summary>A damaged log is quarantined and reopened; after other errors the next poll tries again.</summary>
    private bool TryRead(Offset limit)
    {
        try
        {
            Result<int> bytes = LogReplayer.Step(_replica.Log, Index.Covered, limit, (batches, _, next) =>
            {
                Index.Apply(batches.Span, next);
                return null;
            });
            return bytes is { IsOk: true, Value: > 0 };
        }
        catch (IOException)
        {
            return false;
        }
    }
}
