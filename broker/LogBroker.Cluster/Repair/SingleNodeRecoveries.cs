using LogBroker.Protocol;
using LogBroker.Storage;

namespace LogBroker.Cluster;

/// <summary>
/// Recovers a partition of a node that runs alone: it loses its <see cref="DamagedBatches"/>, and keeps the rest at their offsets.
/// Stateless. Thread-safe.
/// </summary>
internal sealed class SingleNodeRecoveries(RepairParts parts, ChangeLock changes, TopicHosting hosting)
{
    private const string OfflineRepair = "is repaired while the node is stopped: see docs/operations/damaged-data.md";

    private LocalNode Self => parts.Env.Self;

    public async Task<Result<PartitionRecoveryPlan>> Recover(PartitionInfo partition, bool validateOnly)
    {
        if (TopicName.IsInternal(partition.Topic.Name))
        {
            return MoveErrors.Invalid($"{partition.Name} belongs to the broker, and {OfflineRepair}");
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
        catch (DiskException e) when (e is not DiskFailedException)
        {
            return new BrokerError(
                e is DiskFullException ? ErrorCode.DiskFull : ErrorCode.Busy, $"{partition.Name} is not recovered: {e.Message}");
        }
    }

    private async Task<Result<PartitionRecoveryPlan>> Recover(PartitionInfo partition, HostedPartition hosted, bool validateOnly)
    {
        bool empties = !validateOnly && hosted is HostedPartition.Quarantined;
        DamagedBatches? damaged = await parts.Files.Run(new QuarantinedReplica(partition.Id, hosted, Self.MonotonicMs), () =>
        {
            DamagedBatches? found = parts.Logs.Of(partition).AsOnlyCopy() is { } log ? new DamagedBatches(log) : null;
            if (empties)
            {
                found?.Empty(() => parts.Logs.ForgetViews(partition));
            }

            return found;
        });
        if (hosted is not HostedPartition.Quarantined && damaged?.First is null)
        {
            LogBounds? bounds = hosted.Replica?.Log.Bounds;
            Offset end = bounds?.End ?? Offset.Zero;
            return new PartitionRecoveryPlan(NodeId.None, bounds?.LogStart ?? Offset.Zero, end, end, IsComplete: true, []);
        }

        if (damaged is null)
        {
            return MoveErrors.Invalid($"{partition.Name} has lost its end or its checkpoint ({hosted.CloseReason}), and {OfflineRepair}");
        }

        if (!validateOnly && !empties)
        {
            // Only a scrub has found the damage so far. The log is read again once it is closed.
            return await Recover(partition, await Reopen(partition.Id, hosted, damaged.First), validateOnly: false);
        }

        TopicConfig config = partition.Topic.Config;
        PartitionRecoveryPlan plan = damaged.PlanOn(Self.Id, $"{hosted.CloseReason ?? damaged.First}") with
        {
            MayBeArchived = config.IsArchived || (config.IsCompacted && Self.Settings.HasArchive),
            IsCompacted = config.IsCompacted,
        };
        if (!empties)
        {
            return plan;
        }

        foreach (OffsetGap offsets in plan.Emptied)
        {
            RepairLog.Emptied(Self.Log, partition.Name.ToString(), offsets.From, offsets.Until - 1);
        }

        return await Reopen(partition.Id, hosted, damage: null) is HostedPartition.Quarantined still
            ? MoveErrors.Invalid($"{partition.Name} does not open ({still.Damage}), and {OfflineRepair}")
            : plan;
    }

    /// <exception cref="OperationCanceledException">The partition is no longer in that state.</exception>
    private async Task<HostedPartition> Reopen(PartitionId id, HostedPartition hosted, LogDamage? damage)
    {
        HostedPartition? reopened = null;
        await changes.Run(async () =>
        {
            HostedTopics topics = parts.Cluster.Hosted;
            if (topics.Find(id) == hosted)
            {
                var partition = new PartitionInfo(topics.Catalog.Find(id.Topic)!, id.Index);
                reopened = await hosting.Reopen(partition, "the partition is being recovered", damage);
            }
        });
        return reopened ?? throw new OperationCanceledException();
    }
}
