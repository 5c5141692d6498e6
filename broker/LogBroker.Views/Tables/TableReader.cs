using LogBroker.Protocol;
using LogBroker.Storage;

namespace LogBroker.Views;

/// <summary>
/// Reads compacted topics by key from the materialized views of this node's replicas. Stateless; runs on the caller's thread.
/// </summary>
public sealed class TableReader(TableHost host, ChangeLock changes, ClusterView cluster)
{
    /// <summary>Implements <c>IBroker.GetTable</c>.</summary>
    public ValueTask<Result<TableGetResult>> Get(TableGet query, CancellationToken cancellation)
    {
        if (query.Keys.Count > Limits.TableKeysMax)
        {
            return ValueTask.FromResult<Result<TableGetResult>>(new BrokerError(
                ErrorCode.LimitExceeded, $"keys: {query.Keys.Count} in one call, at most {Limits.TableKeysMax}"));
        }

        BrokerError? error = Find(query, out PartitionReplica replica);
        if (error is not null)
        {
            return ValueTask.FromResult<Result<TableGetResult>>(error);
        }

        return GetOnceCaughtUp(replica, query, cancellation);
    }

    /// <summary>Implements <c>IBroker.ScanTable</c>.</summary>
    public ValueTask<Result<TablePage>> Scan(TableScan query, CancellationToken cancellation)
    {
        if (query.EntriesMax < 1)
        {
            return ValueTask.FromResult<Result<TablePage>>(new BrokerError(
                ErrorCode.InvalidArgument, $"entries_max {query.EntriesMax} must be at least 1"));
        }

        BrokerError? error = Find(query, out PartitionReplica replica);
        if (error is not null)
        {
            return ValueTask.FromResult<Result<TablePage>>(error);
        }

        ValueTask<Result<TablePage>> page = ScanOnceCaughtUp(replica, query, cancellation);
        if (query.After is null)
        {
            BuildNextView(query.Partition);
        }

        return page;
    }

    /// <summary>Clients scan one partition after another, so the next that this node leads is built while they read this one.</summary>
    private void BuildNextView(TopicPartition scanned)
    {
        PartitionReplica? next = cluster.Hosted.Find(scanned.Topic)?.Partitions
            .Skip(scanned.Partition + 1)
            .Select(partition => partition.Replica)
            .FirstOrDefault(replica => replica is { View.Serves: true });
        if (next is not null)
        {
            _ = ReplicaTable.Of(next).View;
        }
    }

    private BrokerError? Find(TableQuery query, out PartitionReplica replica)
    {
        TopicPartition name = query.Partition;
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
        return ReplicaTable.Of(replica).Refusal(query.AllowsFollower && !query.Linearizable);
    }

    private async ValueTask<Result<TableGetResult>> GetOnceCaughtUp(PartitionReplica replica, TableGet query, CancellationToken cancel)
    {
        cancel.ThrowIfCancellationRequested();
        return await ReplicaTable.Of(replica).CatchUp(query) is { } error ? error : GetNow(replica, query);
    }

    private async ValueTask<Result<TablePage>> ScanOnceCaughtUp(PartitionReplica replica, TableScan query, CancellationToken cancel)
    {
        cancel.ThrowIfCancellationRequested();
        return await ReplicaTable.Of(replica).CatchUp(query) is { } error ? error : ScanNow(replica, query);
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
            return new TableGetResult(entries, freshness, replica.LatestTopic.PartitionCount);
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
