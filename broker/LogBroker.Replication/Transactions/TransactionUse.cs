using LogBroker.Protocol;
using LogBroker.Storage;

namespace LogBroker.Replication;

/// <summary>
/// Records whether this node's logs may hold transactions (T25 in docs/internals/transactions.md). The format version alone cannot rule
/// that out, because <c>meta.json</c> may be older than the logs. So the fact is also in the state store, beside the checkpoints that keep
/// recovery from reading the logs. Thread-safe.
/// </summary>
public sealed class TransactionUse
{
    private static readonly byte[] Key = StateKey.OfNode("transactions"u8);

    private readonly Lock _lock = new();
    private readonly LogEnvironment _logs;
    private readonly Func<IEnumerable<PartitionReplica>> _replicas;
    private volatile bool _hasBegun;

    /// <summary>Call before any replica is opened.</summary>
    internal TransactionUse(LogEnvironment logs, DataDirectory directory, Func<IEnumerable<PartitionReplica>> replicas)
    {
        _logs = logs;
        _replicas = replicas;
        _hasBegun = HasBegunIn(logs.State);
        MetaFile meta = directory.Meta;
        if (_hasBegun || meta.FormatVersion < MetaFile.TransactionsFormatVersion)
        {
            return;
        }

        var batch = new StateBatch();
        if (meta.BootstrapVoters is [var founder] && founder.Node == meta.NodeId)
        {
            // When a single node became a cluster, releases up to 0.3.0 replaced its indexes by empty ones.
            StoredTransactionIndex.DeleteAll(logs.State, batch);
        }

        Store(batch);
    }

    internal bool HasBegun => _hasBegun;

    public static bool HasBegunIn(IStateStore state) => state.Get(Key) is not null;

    /// <summary>
    /// Call at the first sign of a transaction. The replicas that are open by then have none, and get an empty index, so that their logs
    /// need not be read after a crash.
    /// </summary>
    internal void Begin()
    {
        lock (_lock)
        {
            if (_hasBegun)
            {
                return;
            }

            var batch = new StateBatch();
            foreach (PartitionReplica replica in _replicas().Where(static r => !r.Topic.IsInternal && !r.IsStopped))
            {
                LogBounds bounds = replica.Log.Bounds;
                Offset covered = Offset.Min(bounds.HighWatermark, bounds.Flushed);
                if (covered > bounds.LogStart)
                {
                    StoredTransactionIndex.PutEmpty(batch, replica.Id, covered);
                }
            }

            Store(batch);
        }
    }

    private void Store(StateBatch batch)
    {
        _logs.StoreState(batch.Put(Key, [1]), "first use of transactions");
        _hasBegun = true;
    }
}
