using LogBroker.Protocol;
using LogBroker.Raft;
using LogBroker.Storage;

namespace LogBroker.Cluster;

/// <summary>
/// Plans the recovery of one offline partition on the controller, and commits it (R58 in docs/internals/replication.md). The replicas then
/// apply it by themselves. Stateless. Thread-safe.
/// </summary>
internal sealed class PartitionRecoveries(
    LocalNode self, PeerRouter peers, ClusterView cluster, Controller controller, ClusterFeatures features, ReplicaStates states)
{
    /// <summary>Old replicas must find the new epoch implausible, even if they have held elections of which no survivor knows.</summary>
    private const int EpochGap = RaftCore.EpochJumpMax + 100_000;

    public async Task<Result<PartitionRecoveryPlan>> Recover(RecoverPartitionCommand command, CancellationToken cancellation)
    {
        Result<PartitionInfo> found = await controller.RunReconciled(cancellation, () => Task.FromResult(Find(command)));
        if (!found.IsOk)
        {
            return found.Error;
        }

        // Without the lock, which the responses need. If no replica is reachable, the partition restarts empty on this node.
        PartitionInfo partition = found.Value;
        NodeId[] nodes = [.. cluster.Members.Select(member => member.Node).Where(partition.Includes)];
        NodeId[] asked = [.. nodes.Where(peers.IsReachable).DefaultIfEmpty(self.Id)];
        ReportedReplica[] replicas = [.. (await states.Query(asked, [partition.Id], cluster.AppliedOffset))[partition.Id]];
        if (asked.Except(replicas.Select(replica => replica.Node)).ToArray() is [var silent, ..])
        {
            return new BrokerError(
                ErrorCode.Busy, $"node {silent} has not reported its replica of {partition.Name} yet; nothing was changed: try again");
        }

        bool isComplete = HaveAllCommitted(partition, replicas);
        ReportedReplica best = replicas.Where(replica => replica.CanVote || !isComplete)
            .MaxBy(replica => (replica.State.EndEpoch, replica.State.End, -replica.State.Start, !replica.IsDamaged))!;
        PartitionRecoveryPlan plan = PlanOf(partition, best, replicas, isComplete);
        if (HaveMajority(replicas) || replicas.Any(replica => replica.State.IsConfirmedLeader))
        {
            return plan with { Source = NodeId.None };
        }

        if (nodes.Except(asked).Except(command.Lost).ToArray() is [_, ..] unreachable)
        {
            string list = string.Join(',', unreachable);
            return MoveErrors.Invalid(
                $"{partition.Name} has a replica on the unreachable node {list}, which may have more records. Start it, or give its "
                + $"records up with --lost {list}");
        }

        return command.ValidateOnly
            ? plan
            : await controller.RunReconciled<PartitionRecoveryPlan>(
                cancellation, async () => (Find(command).Error ?? await Commit(partition, best, replicas)) is { } error ? error : plan);
    }

    /// <summary>True if the replicas that can vote are a majority by the most advanced of their logs, and so elect a leader.</summary>
    private static bool HaveMajority(ReportedReplica[] replicas)
    {
        ReportedReplica[] voters = [.. replicas.Where(replica => replica.CanVote)];
        return voters.MaxBy(voter => (voter.State.EndEpoch, voter.State.End)) is { State: var newest }
            && OfflineRecovery.AreMajority([.. voters.Select(voter => voter.Node.Value)], newest.Voters, newest.NextVoters);
    }

    /// <summary>True if every majority includes a replica that can vote, as one of two does.</summary>
    private static bool HaveAllCommitted(PartitionInfo partition, ReportedReplica[] replicas) => partition.Target is null
        && replicas.Count(replica => replica.CanVote) > partition.Nodes.Count - Quorum.Majority(partition.Nodes.Count);

    private Result<PartitionInfo> Find(RecoverPartitionCommand command)
    {
        TopicPartition name = command.Partition;
        if (self.IsStandalone)
        {
            return MoveErrors.Invalid($"node {self.Id} runs alone, and is repaired offline: see docs/operations/damaged-data.md");
        }

        TopicInfo? topic = cluster.Hosted.Find(name.Topic)?.Info;
        if (topic is null || (uint)name.Partition >= (uint)topic.PartitionCount)
        {
            return PartitionErrors.Unknown(name, isTopicKnown: topic is not null);
        }

        if (topic.Id == MetadataPartition.TopicId)
        {
            return MoveErrors.Invalid($"{name} records such decisions, so it is recovered offline, with: logbroker storage recover");
        }

        foreach (NodeId node in command.Lost.Where(node => !cluster.MemberList.Has(node) || peers.IsReachable(node)))
        {
            return MoveErrors.Invalid($"node {node} is named as lost, but is {(peers.IsReachable(node) ? "running" : "no member")}");
        }

        return features.Refusal(ClusterFeature.PartitionRecovery) is { } refusal ? refusal : new PartitionInfo(topic, name.Partition);
    }

    private PartitionRecoveryPlan PlanOf(PartitionInfo partition, ReportedReplica best, ReportedReplica[] replicas, bool isComplete)
    {
        TopicConfig config = partition.Topic.Config;
        IEnumerable<SurvivingReplica> surviving = replicas.Where(replica => partition.Includes(replica.Node))
            .Select(r => new SurvivingReplica(r.Node, new Offset(r.State.Start), r.End.Offset, r.CanVote, r.State.Damage));
        var committedEnd = new Offset(replicas.Max(replica => replica.State.HighWatermark));
        isComplete &= config.Durability != TopicDurability.Memory;
        return new PartitionRecoveryPlan(best.Node, new Offset(best.State.Start), best.End.Offset, committedEnd, isComplete, [.. surviving])
        {
            MayBeArchived = config.IsArchived || (config.IsCompacted && self.Settings.HasArchive),
        };
    }

    private async Task<BrokerError?> Commit(PartitionInfo partition, ReportedReplica best, ReportedReplica[] replicas)
    {
        if (cluster.Metadata.State.Find(partition.Id) is not { } current || current.Assignments != partition.Assignments)
        {
            return new BrokerError(ErrorCode.Busy, $"{partition.Name} has changed meanwhile; nothing was recovered: try again");
        }

        int known = replicas.Select(replica => Math.Max(replica.State.Epoch, replica.State.EndEpoch))
            .Append(ReplicaRecovery.RecordedEpochOf(peers, partition.Topic, partition.Index).Value)
            .Max();
        if (known > int.MaxValue / 2)
        {
            return new BrokerError(
                ErrorCode.LimitExceeded,
                $"{partition.Name} is in epoch {known}, and can be recovered up to {int.MaxValue / 2}; use: logbroker storage recover");
        }

        BrokerError? error = await features.CommitUnderLock(ClusterFeature.Membership)
            ?? await features.CommitUnderLock(ClusterFeature.PartitionRecovery);
        if (error is not null)
        {
            return error;
        }

        var source = new RecoverySource(
            new FormedVoter(best.Node, best.Directory), new Offset(best.State.Start), best.End.Epoch, cluster.Metadata.Applied.Value);
        var at = new LogPosition(new Epoch(known + EpochGap), best.End.Offset);
        List<MetadataRecord> records = [new MetadataRecord.ReplicaChosen(partition.Id, at, source)];
        if (!VoterSets.AreSame(partition.FinalNodes, [best.Node]))
        {
            records.Add(new MetadataRecord.TargetAssigned(partition.Id, partition.FinalNodes));
        }

        return await controller.CommitAndHost(records);
    }
}
