using LogBroker.Protocol;
using LogBroker.Storage;

namespace LogBroker.Replication;

/// <summary>A target of transactional writes: a partition, or a group coordinator. Called by the partition's loop.</summary>
public interface ITransactionParticipant
{
    void Receive(NodeId from, TransactionMessage message);
}

/// <summary>Attaches <see cref="PartitionTransactions"/> to the replicas of user topics, and drives their timers. Thread-safe.</summary>
/// <remarks>Rule numbers refer to docs/internals/transactions.md.</remarks>
public sealed class TransactionParticipants(
    LocalNode self,
    LogEnvironment logs,
    DataDirectory directory,
    ITransactionRouter router,
    Func<IEnumerable<PartitionReplica>> replicas,
    Func<bool> isFeatureInUse)
    : IReplicaPlugin
{
    private readonly TransactionUse _use = new(logs, directory, replicas);
    private readonly OrderedDictionary<PartitionTransactions, PartitionReplica> _ticking = [];

    public ITransactionRouter Router => router;

    /// <summary>False while no log of this node can have a transaction, so that none needs an index.</summary>
    internal bool MayHaveTransactions => _use.HasBegun;

    /// <summary>True once transactions may be written to the data directory.</summary>
    internal bool FormatHasTransactions => directory.Meta.FormatVersion >= MetaFile.TransactionsFormatVersion;

    public void Attach(PartitionReplica replica)
    {
        if (!replica.Topic.IsInternal)
        {
            if (isFeatureInUse() || replica.Log.RecoveredTransactions)
            {
                _use.Begin();
            }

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

    internal void StartTicking(PartitionTransactions transactions, PartitionReplica replica)
    {
        lock (_ticking)
        {
            _ticking[transactions] = replica;
        }
    }

    internal void StopTicking(PartitionTransactions transactions)
    {
        lock (_ticking)
        {
            _ticking.Remove(transactions);
        }
    }

    /// <summary>Call before anything transactional is stored (T25). Returns false if the disk is full.</summary>
    public bool TryRaiseFormat()
    {
        if (FormatHasTransactions)
        {
            return true;
        }

        _use.Begin();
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
