using System.Runtime.CompilerServices;
using LogBroker.Protocol;
using LogBroker.Protocol.Peer.V1;
using LogBroker.Storage;

namespace LogBroker.Cluster;

/// <summary>
/// Prepares this node's replica for the recovery that the controller has chosen it for: verifies its records, stores the plan, and finds
/// the transactions that it will abort (R58 and R63 in docs/internals/replication.md). Thread-safe.
/// </summary>
internal sealed class ChosenReplicas(
    ReplicaEnvironment env, IBrokerThreads threads, ChangeLock changes, ClusterView cluster, ReplicaLogs logs, LogScans scans)
{
    /// <summary>A scan may outlast its request. The repeated request then finds the result.</summary>
    private readonly ConditionalWeakTable<HostedPartition, Scan> _scans = [];

    /// <summary>Returns null if the replica cannot be read now.</summary>
    public async Task<TransactionsToAbort?> Prepare(PartitionId id, ChosenLog chosen)
    {
        Task<TransactionsToAbort?> found = Task.FromResult<TransactionsToAbort?>(null);
        await changes.Run(() =>
        {
            HostedTopics topics = cluster.HostedOrQuarantined;
            if (topics.Find(id) is { } hosted)
            {
                if (chosen.Epoch > 0)
                {
                    StoredChosenLog.Store(env.Logs, id, chosen);
                }

                found = ScanOnce(hosted, new PartitionInfo(topics.Catalog.Find(id.Topic)!, id.Index), chosen);
            }

            return Task.CompletedTask;
        });
        await threads.UntilAll([found]);
        return await found;
    }

    private Task<TransactionsToAbort?> ScanOnce(HostedPartition hosted, PartitionInfo partition, ChosenLog chosen)
    {
        if (!_scans.TryGetValue(hosted, out Scan? scan)
            || !scan.Chosen.Equals(chosen)
            || scan.Result is { IsCanceled: true } or { IsCompletedSuccessfully: true, Result: null })
        {
            scan = new Scan(chosen, scans.Start(partition.Id, () => TryScan(partition, hosted.Replica?.Log, chosen)));
            _scans.AddOrUpdate(hosted, scan);
        }

        return scan.Result;
    }

    /// <summary>The other replicas set their logs aside for this one, so damage in it must be found first. That quarantines it.</summary>
    private static bool IsIntact(PartitionLog log)
    {
        Offset end = log.Bounds.Flushed;
        for (SegmentScrub? scrub = log.Scrub(Offset.Zero, end); scrub is not null; scrub = log.Scrub(scrub.Next, end))
        {
            while (!scrub.IsComplete && scrub.Wanted is null)
            {
                _ = scrub.Advance();
            }

            if (scrub.Damage is not null)
            {
                scrub.Quarantine();
                return false;
            }
        }

        return !log.IsClosed;
    }

    /// <summary>A quarantined replica has no open log; the scan for its report has verified its records.</summary>
    private TransactionsToAbort? TryScan(PartitionInfo partition, PartitionLog? log, ChosenLog chosen)
    {
        try
        {
            if (chosen.Epoch > 0 && log is not null && !IsIntact(log))
            {
                return null;
            }

            var found = new TransactionsToAbort();
            if (chosen.HasAllCommitted || chosen.Start == chosen.End)
            {
                return found;
            }

            foreach (OpenTransaction open in new ContinuedLog(env.Self, env.Logs)
                .FindOpenTransactions(partition.Id, logs.Of(partition).Directory, new Offset(chosen.Start), new Offset(chosen.End)))
            {
                found.Transactions.Add(new TransactionsToAbort.Types.Transaction
                {
                    ProducerId = open.Producer.Value,
                    ProducerEpoch = open.Epoch,
                    FirstOffset = open.First.Value,
                });
            }

            return found;
        }
        catch (DiskException e)
        {
            ControlLog.NotHosted(env.Self.Log, partition.Name.ToString(), e.Message);
            return null;
        }
    }

    private sealed record Scan(ChosenLog Chosen, Task<TransactionsToAbort?> Result);
}
