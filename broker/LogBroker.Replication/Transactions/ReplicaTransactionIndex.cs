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
    private readonly Func<bool> _isInUse;
    private readonly StoredTransactionIndex _store;
    private Offset _readUntil; // no transactional batch is at or after it
    private Offset _storedUpTo;

    /// <summary>Waits for a flush, because the index itself may change again before each flush.</summary>
    private TransactionIndex? _copyToStore;

    /// <param name="replica">The replica, just opened.</param>
    /// <param name="isInUse">False while no log of this node can have a transaction.</param>
    public ReplicaTransactionIndex(ReplicaContext replica, Func<bool> isInUse)
    {
        bool mayHaveTransactions = isInUse();
        LogBounds bounds = replica.Log.Bounds;
        _replica = replica;
        _isInUse = isInUse;
        _readUntil = mayHaveTransactions ? bounds.End : Offset.Zero;
        _store = new StoredTransactionIndex(replica.Env.Logs.State, replica.Id);
        TransactionIndex? stored = mayHaveTransactions ? _store.Load() : null;
        Index = stored ?? new TransactionIndex(mayHaveTransactions ? bounds.LogStart : bounds.HighWatermark);
        _storedUpTo = stored?.Covered ?? Offset.None;
        if (stored?.Fits(bounds.LogStart, bounds.End, replica.Log.CleanedUpto) == false)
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
        if (_isInUse())
        {
            var batch = new StateBatch();
            _store.Delete(batch);
            _replica.WriteState(batch, sync: true);
        }

        Index = new TransactionIndex(_replica.Log.Bounds.LogStart);
        _storedUpTo = Offset.None;
        _copyToStore = null;
    }

    /// <summary>
    /// Stores the index as far as the log is durable, and drops the aborts whose records were deleted or compacted. Returns false if it
    /// must be called again after a flush.
    /// </summary>
    public bool TryStore()
    {
        LogBounds bounds = _replica.Log.Bounds;
        TransactionIndex durable = Index.ChangedUpTo <= bounds.Flushed ? Index : _copyToStore ??= Index.Copy();
        if (durable.ChangedUpTo > bounds.Flushed)
        {
            return false;
        }

        _copyToStore = null;
        Offset firstKept = Offset.Max(bounds.LogStart, _replica.Log.CleanedUpto);
        Index.Aborted = Index.Aborted.WithoutThoseBefore(firstKept);
        durable.Aborted = durable.Aborted.WithoutThoseBefore(firstKept);
        Offset upTo = Offset.Max(_storedUpTo, Offset.Min(durable.Covered, bounds.Flushed));
        if (upTo > _storedUpTo || !_store.Has(durable.Aborted))
        {
            var batch = new StateBatch();
            _store.Put(batch, durable, upTo);
            _storedUpTo = upTo;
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
