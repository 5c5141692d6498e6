using LogBroker.Protocol;
using LogBroker.Storage;

namespace LogBroker.Replication;

/// <summary>A target of transactional writes: a partition, or a group coordinator. Called by the partition's loop.</summary>
internal interface ITransactionParticipant
{
    void Receive(NodeId from, TransactionMessage message);
}

/// <summary>Attaches <see cref="PartitionTransactions"/> to the replicas of user topics, and drives their timers. Thread-safe.</summary>
/// <remarks>Rule numbers refer to docs/internals/transactions.md.</remarks>
internal sealed class TransactionParticipants(
    LocalNode self, LogEnvironment logs, DataDirectory directory, ITransactionRouter router, Func<IEnumerable<PartitionReplica>> replicas)
    : IReplicaPlugin
{
    private readonly Lock _formatLock = new();
    private readonly OrderedDictionary<PartitionTransactions, PartitionReplica> _ticking = [];

    public ITransactionRouter Router => router;

    /// <summary>True once the data directory may hold transactions.</summary>
    public bool FormatHasTransactions => directory.Meta.FormatVersion >= MetaFile.TransactionsFormatVersion;

    public void Attach(PartitionReplica replica)
    {
        if (!replica.Topic.IsInternal)
        {
            var transactions = new PartitionTransactions(replica, this);
            replica.Hooks.Add(transactions);
            replica.Hooks.AddCheck(transactions);
            replica.Hooks.Gate = transactions;
        }
    }

    public void Tick()
    {
        long nowMs = self.MonotonicMs;
        lock (_ticking)
        {
            foreach ((PartitionTransactions transactions, PartitionReplica replica) in _ticking)
            {
                if (nowMs >= transactions.WakeAtMs)
                {
                    replica.Schedule();
                }
            }
        }
    }

    public void StartTicking(PartitionTransactions transactions, PartitionReplica replica)
    {
        lock (_ticking)
        {
            _ticking.Add(transactions, replica);
        }
    }

    public void StopTicking(PartitionTransactions transactions)
    {
        lock (_ticking)
        {
            _ticking.Remove(transactions);
        }
    }

    /// <summary>
    /// Call before anything transactional is stored (T25). The first call also stores an empty index for every log, so that no log must be
    /// scanned after a crash. Returns false if the disk is full.
    /// </summary>
    public bool TryRaiseFormat()
    {
        if (FormatHasTransactions)
        {
            return true;
        }

        lock (_formatLock)
        {
            return FormatHasTransactions || TryRaiseFormatNow();
        }
    }

    private bool TryRaiseFormatNow()
    {
        var batch = new StateBatch();
        foreach (PartitionReplica replica in replicas().Where(static r => !r.Topic.IsInternal && !r.IsStopped))
        {
            LogBounds bounds = replica.Log.Bounds;
            Offset covered = Offset.Min(bounds.HighWatermark, bounds.Flushed);
            if (covered > bounds.LogStart)
            {
                StoredTransactionIndex.PutEmpty(batch, replica.Id, covered);
            }
        }

        logs.StoreState(batch, "empty transaction indexes");
        try
        {
            directory.RaiseFormatTo(MetaFile.TransactionsFormatVersion);
            return true;
        }
        catch (DiskException e) when (e is DiskFullException or DiskBusyException)
        {
            return false;
        }
        catch (DiskException e)
        {
            logs.Fatal.Fail("format version of the data directory", e);
            throw;
        }
    }
}
