using LogBroker.Protocol;
using LogBroker.Storage;

namespace LogBroker.Hosting;

/// <summary>
/// Recovers a partition of a node that runs alone: it loses its damaged batches, and keeps the rest at their offsets (R70 in
/// docs/internals/replication.md). Stateless. Thread-safe.
/// </summary>
public sealed class SingleNodeRecoveries(RepairParts parts, RecoveryStore store, TopicHosting hosting)
{
    private LocalNode Self => parts.Env.Self;

    internal async Task<Result<PartitionRecoveryPlan>> Recover(PartitionInfo partition, bool validateOnly)
    {
        if (TopicName.IsInternal(partition.Topic.Name))
        {
            return MoveErrors.Invalid($"{partition.Name} belongs to the broker, and {OfflineRepair(partition)}");
        }

        try
        {
            HostedPartition hosted = parts.Cluster.Hosted.Find(partition.Id) ?? throw new OperationCanceledException();
            if (hosted is HostedPartition.Open { CloseReason: LogDamage found })
            {
                hosted = await Reopen(partition.Id, hosted, found); // that stores its checkpoint
            }

            return await Recover(partition, hosted, validateOnly);
        }
        catch (OperationCanceledException)
        {
            return new BrokerError(ErrorCode.Busy, $"{partition.Name} has changed meanwhile: try again");
        }
        catch (IOException e) when (e is not DiskFailedException)
        {
            return new BrokerError(
                e is DiskFullException ? ErrorCode.DiskFull : ErrorCode.Busy, $"{partition.Name} is not recovered: {e.Message}");
        }
    }

    private static string OfflineRepair(PartitionInfo partition) =>
        $"is repaired while the node is stopped: logbroker storage cut DIR {partition.Name}";

    private async Task<Result<PartitionRecoveryPlan>> Recover(PartitionInfo partition, HostedPartition hosted, bool validateOnly)
    {
        var replica = new QuarantinedReplica(partition.Id, hosted, Self.MonotonicMs);
        var survey = new DamageSurvey(parts, store, replica, partition, sources: []);
        DamagedLog? log = await parts.Files.Run(replica, () => parts.Logs.Of(partition).AsDamagedLog());
        SurveyedLog? found = log is null ? null : await survey.Run(log, StableLog.Unlimited);
        if (hosted is not HostedPartition.Quarantined && found?.FirstDamage is null)
        {
            LogBounds? bounds = hosted.Replica?.Log.Bounds;
            Offset end = bounds?.End ?? Offset.Zero;
            return new PartitionRecoveryPlan(NodeId.None, bounds?.LogStart ?? Offset.Zero, end, end, IsComplete: true, []);
        }

        if (log is null || found is null)
        {
            return MoveErrors.Invalid(
                $"{partition.Name} has lost its end or its checkpoint ({hosted.CloseReason}), and {OfflineRepair(partition)}");
        }

        if (validateOnly)
        {
            return PlanOf(partition, hosted, log, found);
        }

        if (hosted is not HostedPartition.Quarantined)
        {
            // Only a scrub has found the damage so far. The log is read again once it is closed.
            return await Recover(partition, await Reopen(partition.Id, hosted, found.FirstDamage), validateOnly: false);
        }

        if (!await parts.Files.TryRunAlone(partition.Id, () => Empty(partition, replica, survey, log, found.Lost)))
        {
            throw new OperationCanceledException();
        }

        return await Reopen(partition.Id, hosted, damage: null) is HostedPartition.Quarantined still
            ? MoveErrors.Invalid($"{partition.Name} does not open ({still.Damage}), and {OfflineRepair(partition)}")
            : PlanOf(partition, hosted, log, found);
    }

    /// <summary>The transaction index goes last, so that the next plan after a crash still knows the outcomes.</summary>
    private async Task Empty(PartitionInfo partition, QuarantinedReplica replica, DamageSurvey survey, DamagedLog log, LostBatches lost)
    {
        await survey.TakeCopies(log, lost, StableLog.Unlimited);
        await parts.Files.Run(replica, () => log.Empty(lost, StableLog.Unlimited, isLast =>
        {
            StateBatch batch = parts.Logs.ForgetTable(partition);
            if (lost.Transactions.Length > 0)
            {
                parts.Logs.AssumeLostEnd(partition.Id, batch); // a transaction that has lost its first batches must not commit the rest
            }

            return isLast ? parts.Logs.ForgetTransactions(partition.Id, batch) : batch;
        }));
        HostingLog.Emptied(Self.Log, partition.Name, lost);
    }

    private PartitionRecoveryPlan PlanOf(PartitionInfo partition, HostedPartition hosted, DamagedLog log, SurveyedLog found)
    {
        TopicConfig config = partition.Topic.Config;
        Offset end = hosted.Replica?.Log.Bounds.End ?? found.End!.Position.Offset;
        bool keepsEnd = hosted is HostedPartition.Open || found.End!.IsWhole;
        var replica = new SurvivingReplica(Self.Id, log.Start, end, CanVote: false, $"{hosted.CloseReason ?? found.FirstDamage}");
        return new PartitionRecoveryPlan(Self.Id, log.Start, end, end, IsComplete: keepsEnd, [replica])
        {
            MayBeArchived = config.IsArchived || (config.IsCompacted && Self.Settings.HasArchive),
            IsCompacted = config.IsCompacted,
            KeepsEnd = keepsEnd,
            AbortedTransactions = found.Lost.Transactions.Length > 0 ? found.Open : [],
        }.With(found.Lost);
    }

    /// <exception cref="OperationCanceledException">The partition is no longer in that state.</exception>
    private async Task<HostedPartition> Reopen(PartitionId id, HostedPartition hosted, LogDamage? damage) =>
        await hosting.TryReopen(id, hosted, "the partition is being recovered", damage) ?? throw new OperationCanceledException();
}
