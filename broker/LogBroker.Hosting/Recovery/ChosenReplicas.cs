using System.Runtime.CompilerServices;
using LogBroker.Protocol;
using LogBroker.Protocol.Peer.V1;
using LogBroker.Storage;

namespace LogBroker.Hosting;

/// <summary>
/// Prepares this node's replica for the recovery that the controller has chosen it for: verifies its records, stores the plan, and finds
/// what it will abort and empty (R58, R63 and R70 in docs/internals/replication.md). Thread-safe.
/// </summary>
public sealed class ChosenReplicas(RepairParts parts, RecoveryStore store, ChangeLock changes, LogScans scans)
{
    /// <summary>A scan may outlast its request. The repeated request then finds the result.</summary>
    private readonly ConditionalWeakTable<HostedPartition, Scan> _scans = [];

    private ReplicaEnvironment Env => parts.Env;

    /// <summary>Returns the fields to add to the replica's state, or null if it cannot be read now.</summary>
    public async Task<ReplicaState?> Prepare(PartitionId id, ChosenLog chosen)
    {
        Task<ReplicaState?> found = Task.FromResult<ReplicaState?>(null);
        await changes.Run(() =>
        {
            HostedTopics topics = parts.Cluster.HostedOrQuarantined;
            if (topics.Find(id) is { } hosted)
            {
                if (chosen is { Epoch: > 0, Empties: false })
                {
                    StoredChosenLog.Store(Env.Logs, id, chosen);
                }

                found = ScanOnce(hosted, new PartitionInfo(topics.Catalog.Find(id.Topic)!, id.Index), chosen);
            }

            return Task.CompletedTask;
        });
        await Env.Threads.UntilAll([found]);
        return await found;
    }

    private static ReplicaState StateOf(IEnumerable<OpenTransaction> toAbort) => new()
    {
        ToAbort = new TransactionsToAbort
        {
            Transactions =
            {
                toAbort.Select(open => new TransactionsToAbort.Types.Transaction
                {
                    ProducerId = open.Producer.Value,
                    ProducerEpoch = open.Epoch,
                    FirstOffset = open.First.Value,
                }),
            },
        },
    };

    private Task<ReplicaState?> ScanOnce(HostedPartition hosted, PartitionInfo partition, ChosenLog chosen)
    {
        if (!_scans.TryGetValue(hosted, out Scan? scan)
            || !scan.Chosen.Equals(chosen)
            || scan.Result is { IsCanceled: true } or { IsCompletedSuccessfully: true, Result: null or { ToAbort: null } })
        {
            scan = new Scan(
                chosen,
                chosen.Empties
                    ? TrySurvey(new QuarantinedReplica(partition.Id, hosted, Env.Self.MonotonicMs), partition, chosen)
                    : scans.Start(partition.Id, () => TryScan(partition, hosted.Replica?.Log, chosen)));
            _scans.AddOrUpdate(hosted, scan);
        }

        return scan.Result;
    }

    private async Task<ReplicaState?> TrySurvey(QuarantinedReplica replica, PartitionInfo partition, ChosenLog chosen)
    {
        try
        {
            return replica.Hosted is HostedPartition.Quarantined ? await Survey(replica, partition, chosen) : null;
        }
        catch (OperationCanceledException)
        {
            return null;
        }
        catch (IOException e) when (e is not DiskFailedException)
        {
            return new ReplicaState { Failure = e.Message };
        }
    }

    /// <summary>Finds what the damage costs. Before a recovery it takes all copies, because the others will set their logs aside.</summary>
    private async Task<ReplicaState?> Survey(QuarantinedReplica replica, PartitionInfo partition, ChosenLog chosen)
    {
        if (await parts.Files.Run(replica, () => parts.Logs.Of(partition).AsDamagedLog()) is not { } log)
        {
            return null;
        }

        var end = new Offset(chosen.End);
        var survey = new DamageSurvey(parts, store, replica, partition, [.. chosen.Sources.Select(node => new NodeId(node))]);
        SurveyedLog found = await survey.Run(log, end);

        // A transaction that has lost its first batches must not commit the rest.
        ChosenLog planned = chosen.Clone();
        planned.Lost = LostBatchesCodec.Write(found.Lost);
        planned.HasAllCommitted &= found.Lost.Transactions.Length == 0;
        if (chosen.Epoch > 0)
        {
            if (!await parts.Files.TryRunAlone(replica.Id, () => survey.TakeCopies(log, found.Lost, end)))
            {
                return null;
            }

            await parts.Files.Run(replica, () => StoredChosenLog.Store(Env.Logs, replica.Id, planned));
        }

        ReplicaState state = StateOf(planned.HasAllCommitted ? [] : found.Open);
        state.Lost = planned.Lost;
        return state;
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
    private ReplicaState? TryScan(PartitionInfo partition, PartitionLog? log, ChosenLog chosen)
    {
        try
        {
            if ((chosen.Epoch > 0 || chosen.SuspectsDamage) && log is not null && !IsIntact(log))
            {
                return null;
            }

            return StateOf(chosen.HasAllCommitted || chosen.Start == chosen.End ? [] : new ContinuedLog(Env.Self, Env.Logs)
                .FindOpenTransactions(partition.Id, parts.Logs.Of(partition).Directory, new Offset(chosen.Start), new Offset(chosen.End)));
        }
        catch (DiskException e)
        {
            HostingLog.NotHosted(Env.Self.Log, partition.Name.ToString(), e.Message);
            return null;
        }
    }

    private sealed record Scan(ChosenLog Chosen, Task<ReplicaState?> Result);
}
