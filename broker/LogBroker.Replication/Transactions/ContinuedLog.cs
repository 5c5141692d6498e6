using LogBroker.Protocol;
using LogBroker.Storage;

namespace LogBroker.Replication;

/// <summary>
/// Keeps deleted records deleted and aborted ones hidden in the log from which a recovery continues (R63 in docs/internals/replication.md).
/// It changes the log before any replica runs on it, so every later leader has the result. Each step is safe to repeat after a crash.
/// Stateless. Throws the disk's failures.
/// </summary>
public sealed class ContinuedLog(LocalNode self, LogEnvironment logs)
{
    /// <summary>
    /// The transactions without a marker in a range of a log, oldest first. The log may be open or damaged, and is read only after its
    /// stored index.
    /// </summary>
    public IReadOnlyCollection<OpenTransaction> FindOpenTransactions(PartitionId id, string directory, Offset start, Offset end)
    {
        if (!TransactionUse.HasBegunIn(logs.State))
        {
            return [];
        }

        var files = new LogFiles(logs, id, directory);
        TransactionIndex? stored = new StoredTransactionIndex(logs.State, id).Load();
        TransactionIndex index = stored?.Fits(start, end, files.CleanedUpto) == true ? stored : new TransactionIndex(start);
        foreach (ReadOnlyMemory<byte> batch in files.Batches(index.Covered, end))
        {
            index.Apply(batch.Span, new RecordBatch(batch.Span).NextOffset);
        }

        return index.Open;
    }

    /// <summary>
    /// Deletes the records that another replica has deleted; a log that ends before them continues there, empty. Call it before the
    /// recovery's epoch marker is appended.
    /// </summary>
    public void DeleteBefore(PartitionLog log, Offset start)
    {
        DeleteIndexOfLostRecords(log);
        if (start > log.Bounds.End)
        {
            RestoredLog.Begin(logs, log, new LogPosition(new Epoch(Math.Max(1, log.Epochs.Last.Value)), start));
        }
        else if (start > log.Bounds.LogStart)
        {
            log.RaiseHighWatermark(start);
            log.AdvanceLogStart(start);
        }
    }

    /// <summary>
    /// Appends an abort marker for each open transaction, after the recovery's epoch marker. They are durable once the log is closed.
    /// </summary>
    public BrokerError? AbortOpenTransactions(PartitionLog log, TopicPartition name)
    {
        IReadOnlyCollection<OpenTransaction> open = FindOpenTransactions(log.Id, log.Directory, log.Bounds.LogStart, log.Bounds.End);
        if (open.Count == 0)
        {
            return null;
        }

        (ProducerId, short)[] toFence =
            [.. PendingFences.Load(logs.State, log.Id).Union(open.Select(each => (each.Producer, each.Epoch)))];
        logs.StoreState(PendingFences.Put(new StateBatch(), log.Id, toFence), "producers to fence");
        foreach (OpenTransaction transaction in open)
        {
            var marker = new byte[TransactionMarker.Bytes];
            TransactionName next = new TransactionName(transaction.Epoch, 0).NextEpoch;
            TransactionMarker.Write(marker, transaction.Producer, next.Epoch, next.Number, commits: false, self.WallClockMs);
            if (log.Append([marker], log.Epochs.Last, self.WallClockMs).Error is { } error)
            {
                return error;
            }

            ReplicationLog.AbortedByRecovery(self.Log, transaction.Producer.Value, name.ToString(), transaction.First.Value);
        }

        return null;
    }

    /// <summary>Such an index would seem to fit again once the log has grown.</summary>
    private void DeleteIndexOfLostRecords(PartitionLog log)
    {
        var store = new StoredTransactionIndex(logs.State, log.Id);
        if (store.Load()?.Covered > log.Bounds.End)
        {
            var batch = new StateBatch();
            store.Delete(batch);
            logs.StoreState(batch, "transaction index of lost records");
        }
    }
}
