using LogBroker.Protocol;
using LogBroker.Storage;

namespace LogBroker.Views;

/// <summary>
/// Reads compacted topics by key from the materialized views of this node's replicas. Stateless; runs on the caller's thread. Waits at most
/// <see cref="CatchUpMax"/> for a view to become ready or for a leadership check.
/// </summary>
internal sealed class TableReader(LocalNode self, TableHost host, ChangeLock changes, ClusterView cluster)
{
    /// <summary>The timeout for a leadership check, and again for the view to catch up.</summary>
    private static readonly TimeSpan CatchUpMax = TimeSpan.FromSeconds(2);

    /// <summary>Implements <c>IBroker.GetTable</c>.</summary>
    public ValueTask<Result<TableGetResult>> Get(TableGet query, CancellationToken cancellation)
    {
        if (query.Keys.Count > Limits.TableKeysMax)
        {
            return ValueTask.FromResult<Result<TableGetResult>>(new BrokerError(
                ErrorCode.LimitExceeded, $"keys: {query.Keys.Count} in one call, at most {Limits.TableKeysMax}"));
        }

        BrokerError? error = Find(query.Partition, query.AllowsFollower && !query.Linearizable, out PartitionReplica replica);
        if (error is not null)
        {
            return ValueTask.FromResult<Result<TableGetResult>>(error);
        }

        return MustWait(replica, query.Linearizable)
            ? new ValueTask<Result<TableGetResult>>(GetLater(replica, query, cancellation))
            : ValueTask.FromResult(GetNow(replica, query));
    }

    /// <summary>Implements <c>IBroker.ScanTable</c>.</summary>
    public ValueTask<Result<TablePage>> Scan(TableScan query, CancellationToken cancellation)
    {
        if (query.EntriesMax < 1)
        {
            return ValueTask.FromResult<Result<TablePage>>(new BrokerError(
                ErrorCode.InvalidArgument, $"entries_max {query.EntriesMax} must be at least 1"));
        }

        BrokerError? error = Find(query.Partition, query.AllowsFollower && !query.Linearizable, out PartitionReplica replica);
        if (error is not null)
        {
            return ValueTask.FromResult<Result<TablePage>>(error);
        }

        return MustWait(replica, query.Linearizable)
            ? new ValueTask<Result<TablePage>>(ScanLater(replica, query, cancellation))
            : ValueTask.FromResult(ScanNow(replica, query));
    }

    private static bool MustWait(PartitionReplica replica, bool isLinearizable) => isLinearizable || !ReplicaTable.Of(replica).View.IsReady;

    private BrokerError? Find(TopicPartition name, bool allowsFollower, out PartitionReplica replica)
    {
        replica = null!;
        if (changes.IsStopping)
        {
            return PartitionErrors.ShuttingDown(name);
        }

        if (TopicName.IsInternal(name.Topic))
        {
            return PartitionErrors.Internal(name.Topic);
        }

        if (cluster.Find(name, out HostedPartition partition) is { } error)
        {
            return error;
        }

        replica = partition.Replica!;
        return ReplicaTable.Of(replica).Refusal(allowsFollower);
    }

    private async Task<Result<TableGetResult>> GetLater(PartitionReplica replica, TableGet query, CancellationToken cancellation) =>
        await WaitFor(replica, query.Linearizable, cancellation) is { } error ? error : GetNow(replica, query);

    private async Task<Result<TablePage>> ScanLater(PartitionReplica replica, TableScan query, CancellationToken cancellation) =>
        await WaitFor(replica, query.Linearizable, cancellation) is { } error ? error : ScanNow(replica, query);

    private async Task<BrokerError?> WaitFor(PartitionReplica replica, bool isLinearizable, CancellationToken cancellation)
    {
        cancellation.ThrowIfCancellationRequested();
        if (isLinearizable)
        {
            return await ReplicaTable.Of(replica).CatchUp(CatchUpMax);
        }

        Task<bool> ready = ReplicaTable.Of(replica).View.Reached(Offset.Zero);
        if (!ready.IsCompleted)
        {
            replica.Consistency.RequestWatermark();
        }

        return await Waiting.InTime(ready, CatchUpMax, self.Time) && ready.Result
            ? null
            : TableErrors.TableLagging(replica.Name, ReplicaTable.Of(replica).View);
    }

    private Result<TableGetResult> GetNow(PartitionReplica replica, TableGet query)
    {
        try
        {
            if (host.Store is not { } store)
            {
                return PartitionErrors.ShuttingDown(query.Partition);
            }

            TableView table = ReplicaTable.Of(replica).View;
            TableFreshness freshness = table.Freshness;
            var entries = new TableRecord[query.Keys.Count];
            long bytes = 0;
            for (int i = 0; i < entries.Length; i++)
            {
                entries[i] = table.Find(store, query.Keys[i]);
                bytes += entries[i].Value.Length + entries[i].Key.Length;
                if (bytes > Limits.TableGetBytesMax && i > 0)
                {
                    return new BrokerError(
                        ErrorCode.LimitExceeded,
                        $"keys: the first {i + 1} of {entries.Length} have {bytes} bytes, at most {Limits.TableGetBytesMax} per response");
                }
            }

            if (!table.IsReady)
            {
                return TableErrors.TableLagging(query.Partition, table); // the log was reset during the read
            }

            host.Metrics.TableGets.Add(entries.Length, replica.TopicTag);
            return new TableGetResult(entries, freshness);
        }
        catch (ObjectDisposedException)
        {
            return PartitionErrors.ShuttingDown(query.Partition);
        }
        catch (DiskException e)
        {
            return Unreadable(query.Partition, e);
        }
    }

    private Result<TablePage> ScanNow(PartitionReplica replica, TableScan query)
    {
        try
        {
            if (host.Store is not { } store)
            {
                return PartitionErrors.ShuttingDown(query.Partition);
            }

            TableView table = ReplicaTable.Of(replica).View;
            TablePage page = table.Scan(store, query.Prefix.Span, query.After, query.EntriesMax);
            if (!table.IsReady)
            {
                return TableErrors.TableLagging(query.Partition, table);
            }

            host.Metrics.TableScans.Add(1, replica.TopicTag);
            return page;
        }
        catch (ObjectDisposedException)
        {
            return PartitionErrors.ShuttingDown(query.Partition);
        }
        catch (DiskException e)
        {
            return Unreadable(query.Partition, e);
        }
    }

    private static BrokerError Unreadable(TopicPartition name, DiskException e) =>
        new(ErrorCode.Internal, $"the table of partition {name} cannot be read: {e.Message}");
}
