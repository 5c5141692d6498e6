using LogBroker.Protocol;
using LogBroker.Raft;
using LogBroker.Storage;
using ChosenLog = LogBroker.Protocol.Peer.V1.ChosenLog;
using ReplicaState = LogBroker.Protocol.Peer.V1.ReplicaState;

namespace LogBroker.Hosting;

/// <summary>
/// Plans the recovery of one offline partition on the controller, and commits it (R58 in docs/internals/replication.md). The replicas then
/// apply it by themselves. Stateless. Thread-safe.
/// </summary>
public sealed class PartitionRecoveries(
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

        (int[] withVote, ReplicaState newest) = NewestOf(replicas.Where(replica => replica.CanVote));
        ReportedReplica[]? complete = WithAllCommitted(replicas, replica => replica.CanVote)
            ?? WithAllCommitted(replicas, replica => replica.CanVote || replica.State.KeepsEnd);
        ReportedReplica best = (complete ?? replicas).MaxBy(replica => (replica.End, -replica.State.Start, !replica.IsDamaged))!;
        int recovered = partition.Topic.LastRecoveryOf(partition.Index)?.Position.Epoch.Value ?? 0;
        int known = replicas.Select(replica => replica.Epoch)
            .Append(ReplicaRecovery.RecordedEpochOf(peers, partition.Topic, partition.Index).Value)
            .Max();
        long deletedBefore = RecoveryRules.DeletedBefore(
            replicas.Select(replica => new ReportedDeletion(replica.Epoch, replica.State.DeletedBefore, replica.State.Unapplied)),
            recovered);
        IEnumerable<ReportedReplica> sources = replicas.Where(
            replica => replica != best && partition.Includes(replica.Node) && replica.Epoch >= recovered && replica.End != default);
        var chosen = new ChosenLog
        {
            Epoch = command.ValidateOnly ? 0 : unchecked(known + EpochGap),
            Start = Math.Max(best.State.Start, deletedBefore),
            End = Math.Max(best.End.Offset.Value, deletedBefore),
            DeletedBefore = deletedBefore,
            HasAllCommitted = complete is not null,
            SuspectsDamage = replicas.Any(replica => replica.IsDamaged),
            Empties = best.State.HasKeptEnd,
            Sources = { best.State.HasKeptEnd ? sources.Select(replica => replica.Node.Value) : [] },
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

        Result<PartitionRecoveryPlan> prepared = await Prepare(partition, chosen, plan);
        if (!prepared.IsOk)
        {
            return prepared;
        }

        plan = prepared.Value;
        return command.ValidateOnly
            ? plan
            : await controller.RunReconciled<PartitionRecoveryPlan>(
                cancellation, async () => (Find(command).Error ?? await Commit(partition, best, chosen)) is { } error ? error : plan);
    }

    private static (int[] Nodes, ReplicaState Newest) NewestOf(IEnumerable<ReportedReplica> replicas) =>
        ([.. replicas.Select(replica => replica.Node.Value)], replicas.MaxBy(replica => replica.End)?.State ?? new ReplicaState());

    /// <summary>The replicas that have lost no end, if the most advanced of them has every committed record; else null.</summary>
    private static ReportedReplica[]? WithAllCommitted(ReportedReplica[] replicas, Func<ReportedReplica, bool> hasItsEnd)
    {
        (int[] nodes, ReplicaState newest) = NewestOf(replicas.Where(hasItsEnd));
        return RecoveryRules.HaveAllCommitted(nodes, newest.Voters, newest.NextVoters) ? [.. replicas.Where(hasItsEnd)] : null;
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
            IsCompacted = config.IsCompacted,
            KeepsEnd = isComplete,
        };
    }

    /// <summary>Sends the plan to the chosen replica, and adds what that will abort and empty (R63, R70).</summary>
    private async Task<Result<PartitionRecoveryPlan>> Prepare(PartitionInfo partition, ChosenLog chosen, PartitionRecoveryPlan plan)
    {
        ReplicaState? prepared = (await states.Query([plan.Source], [partition.Id], chosen: chosen))[partition.Id].SingleOrDefault()?.State;
        if (prepared?.ToAbort is not { } toAbort)
        {
            string why = prepared is { Failure.Length: > 0 } ? $" ({prepared.Failure})" : "";
            return new BrokerError(
                ErrorCode.Busy,
                $"node {plan.Source} has not finished reading its replica of {partition.Name}{why}; nothing was changed: try again");
        }

        IEnumerable<OpenTransaction> aborted = toAbort.Transactions
            .Select(open => new OpenTransaction(new ProducerId(open.ProducerId), (short)open.ProducerEpoch, new Offset(open.FirstOffset)));
        plan = plan with { AbortedTransactions = [.. aborted] };
        return prepared.Lost is { } lost ? plan.With(LostBatchesCodec.Read(lost)) : plan;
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

        Epoch last = chosen.Empties ? Epoch.None : best.End.Epoch; // no other log is a prefix of one with emptied batches
        var source = new RecoverySource(
            new BootstrapVoter(best.Node, best.Directory), new Offset(chosen.Start), last, cluster.Metadata.Applied.Value);
        var at = new LogPosition(new Epoch(chosen.Epoch), new Offset(chosen.End));
        List<MetadataRecord> records = [new MetadataRecord.ReplicaChosen(partition.Id, at, source)];
        if (!VoterSetRules.AreSame(partition.FinalNodes, [best.Node]))
        {
            records.Add(new MetadataRecord.TargetAssigned(partition.Id, partition.FinalNodes));
        }

        return await controller.CommitAndHost(records);
    }
}
