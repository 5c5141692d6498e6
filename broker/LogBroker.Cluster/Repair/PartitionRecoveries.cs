using LogBroker.Protocol;
using LogBroker.Raft;
using LogBroker.Storage;
using ChosenLog = LogBroker.Protocol.Peer.V1.ChosenLog;
using ReplicaState = LogBroker.Protocol.Peer.V1.ReplicaState;

namespace LogBroker.Cluster;

/// <summary>
/// Plans the recovery of one offline partition on the controller, and commits it (R58 in docs/internals/replication.md). The replicas then
/// apply it by themselves. Stateless. Thread-safe.
/// </summary>
internal sealed class PartitionRecoveries(
    LocalNode self, PeerRouter peers, ClusterView cluster, Controller controller, ClusterFeatures features, ReplicaStates states,
    SingleNodeRecoveries singleNode)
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

        if (self.IsStandalone)
        {
            return await singleNode.Recover(found.Value, command.ValidateOnly);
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

        int[] withVote = [.. replicas.Where(replica => replica.CanVote).Select(replica => replica.Node.Value)];
        ReplicaState newest = replicas.Where(replica => replica.CanVote).MaxBy(replica => replica.End)?.State ?? new ReplicaState();
        bool isComplete = RecoveryRules.HaveAllCommitted(withVote, newest.Voters, newest.NextVoters);
        ReportedReplica best = replicas.Where(replica => replica.CanVote || !isComplete)
            .MaxBy(replica => (replica.State.EndEpoch, replica.State.End, -replica.State.Start, !replica.IsDamaged))!;
        int known = replicas.Select(replica => replica.Epoch)
            .Append(ReplicaRecovery.RecordedEpochOf(peers, partition.Topic, partition.Index).Value)
            .Max();
        long deletedBefore = RecoveryRules.DeletedBefore(
            replicas.Select(replica => new ReportedDeletion(replica.Epoch, replica.State.DeletedBefore, replica.State.Unapplied)),
            partition.Topic.LastRecoveryOf(partition.Index)?.Position.Epoch.Value ?? 0);
        var chosen = new ChosenLog
        {
            Epoch = command.ValidateOnly ? 0 : unchecked(known + EpochGap),
            Start = Math.Max(best.State.Start, deletedBefore),
            End = Math.Max(best.State.End, deletedBefore),
            DeletedBefore = deletedBefore,
            HasAllCommitted = isComplete,
        };
        PartitionRecoveryPlan plan = PlanOf(partition, best.Node, chosen, replicas);
        if (OfflineRecovery.AreMajority(withVote, newest.Voters, newest.NextVoters) || replicas.Any(each => each.State.IsConfirmedLeader))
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

        if (Array.Find(replicas, replica => replica.State.IsRepairing) is { } repairing)
        {
            return new BrokerError(
                ErrorCode.Busy,
                $"node {repairing.Node} is repairing its replica of {partition.Name}, which may make a recovery needless; nothing was "
                + "changed: try again");
        }

        if (known > int.MaxValue / 2)
        {
            return new BrokerError(
                ErrorCode.LimitExceeded,
                $"{partition.Name} is in epoch {known}, and can be recovered up to {int.MaxValue / 2}; use: logbroker storage recover");
        }

        Result<OpenTransaction[]> aborted = await Prepare(partition, best, chosen);
        if (!aborted.IsOk)
        {
            return aborted.Error;
        }

        plan = plan with { AbortedTransactions = aborted.Value };
        return command.ValidateOnly
            ? plan
            : await controller.RunReconciled<PartitionRecoveryPlan>(
                cancellation, async () => (Find(command).Error ?? await Commit(partition, best, chosen)) is { } error ? error : plan);
    }

    private Result<PartitionInfo> Find(RecoverPartitionCommand command)
    {
        TopicPartition name = command.Partition;
        TopicInfo? topic = cluster.Hosted.Find(name.Topic)?.Info;
        if (topic is null || (uint)name.Partition >= (uint)topic.PartitionCount)
        {
            return PartitionErrors.Unknown(name, isTopicKnown: topic is not null);
        }

        if (topic.Id == MetadataPartition.TopicId && !self.IsStandalone)
        {
            return MoveErrors.Invalid($"{name} records such decisions, so it is recovered offline, with: logbroker storage recover");
        }

        foreach (NodeId node in command.Lost.Where(node => !cluster.MemberList.Has(node) || peers.IsReachable(node)))
        {
            return MoveErrors.Invalid($"node {node} is named as lost, but is {(peers.IsReachable(node) ? "running" : "no member")}");
        }

        return new PartitionInfo(topic, name.Partition);
    }

    private PartitionRecoveryPlan PlanOf(PartitionInfo partition, NodeId source, ChosenLog chosen, ReportedReplica[] replicas)
    {
        TopicConfig config = partition.Topic.Config;
        IEnumerable<SurvivingReplica> surviving = replicas.Where(replica => partition.Includes(replica.Node))
            .Select(r => new SurvivingReplica(r.Node, new Offset(r.State.Start), r.End.Offset, r.CanVote, r.State.Damage)
            {
                DeletedBefore = new Offset(r.State.DeletedBefore),
            });
        var committedEnd = new Offset(replicas.Max(replica => replica.State.HighWatermark));
        bool isComplete = chosen.HasAllCommitted && config.Durability != TopicDurability.Memory; // its markers are fsynced even so
        return new PartitionRecoveryPlan(source, new Offset(chosen.Start), new Offset(chosen.End), committedEnd, isComplete, [.. surviving])
        {
            MayBeArchived = config.IsArchived || (config.IsCompacted && self.Settings.HasArchive),
        };
    }

    /// <summary>Sends the plan to the chosen replica, and returns the transactions that it will abort (R63).</summary>
    private async Task<Result<OpenTransaction[]>> Prepare(PartitionInfo partition, ReportedReplica best, ChosenLog chosen)
    {
        ReportedReplica? prepared = (await states.Query([best.Node], [partition.Id], chosen: chosen))[partition.Id].SingleOrDefault();
        if (prepared?.State.ToAbort is not { } toAbort)
        {
            return new BrokerError(
                ErrorCode.Busy,
                $"node {best.Node} has not finished reading its replica of {partition.Name}; nothing was changed: try again");
        }

        return toAbort.Transactions
            .Select(open => new OpenTransaction(new ProducerId(open.ProducerId), (short)open.ProducerEpoch, new Offset(open.FirstOffset)))
            .ToArray();
    }

    private async Task<BrokerError?> Commit(PartitionInfo partition, ReportedReplica best, ChosenLog chosen)
    {
        if (cluster.Metadata.State.Find(partition.Id) is not { } current || current.Assignments != partition.Assignments)
        {
            return new BrokerError(ErrorCode.Busy, $"{partition.Name} has changed meanwhile; nothing was recovered: try again");
        }

        BrokerError? error = await features.CommitUnderLock(ClusterFeature.Membership);
        if (error is not null)
        {
            return error;
        }

        var source = new RecoverySource(
            new FormedVoter(best.Node, best.Directory), new Offset(chosen.Start), best.End.Epoch, cluster.Metadata.Applied.Value);
        var at = new LogPosition(new Epoch(chosen.Epoch), new Offset(chosen.End));
        List<MetadataRecord> records = [new MetadataRecord.ReplicaChosen(partition.Id, at, source)];
        if (!VoterSets.AreSame(partition.FinalNodes, [best.Node]))
        {
            records.Add(new MetadataRecord.TargetAssigned(partition.Id, partition.FinalNodes));
        }

        return await controller.CommitAndHost(records);
    }
}
