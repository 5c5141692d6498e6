using LogBroker.Protocol;

namespace LogBroker.Metadata;

/// <summary>
/// Transfers the leadership of this node's partitions: on request, when the node drains or stops, and back to preferred leaders. In each
/// case the replica stops appends, waits up to a timeout for the successor to catch up, and resigns (R18). R-numbers are rules in
/// docs/internals/replication.md. Its only state is the tick count; all but <see cref="Tick"/> may be called on any thread.
/// </summary>
public sealed class Leaderships(LocalNode self, PeerRouter peers, ClusterView cluster, Controller controller, TickWatches watches)
{
    /// <summary>How long a request waits for a leader to be elected, in milliseconds.</summary>
    public const int LeaderWaitMs = 3_000;

    private const int BalanceTicks = 20;
    private const int PreferredReachableMsMin = 5_000;
    private const int MovesPerPassMin = 32;

    /// <summary>A node with many replicas moves more leaderships at once: one for each so many.</summary>
    private const int ReplicasPerMove = 50;

    private const int TransferWaitMs = 1_500;
    private const int SuccessorWaitMs = 500;

    private long _ticks;

    /// <summary>Transfers all leaderships before the node stops. Does nothing in a single-node cluster.</summary>
    public async Task ResignAll(CancellationToken cancellation)
    {
        if (self.IsStandalone)
        {
            return;
        }

        long startedMs = self.MonotonicMs;
        peers.AnnounceShutdown();
        PartitionReplica[] led = [.. peers.All().Where(r => r.View.Leader == self.Id)];
        Task<bool>[] transfers = [.. led.Select(r => r.TransferLeadership(NodeId.None, TransferWaitMs, force: true))];
        await Waiting.All(transfers).WaitAsync(cancellation);

        // Wait until the new leaders are known, so that clients can be redirected to them.
        await watches.Until(() => led.All(r => r.View.Leader != NodeId.None), SuccessorWaitMs).WaitAsync(cancellation);
        if (transfers.Length > 0)
        {
            ControlLog.LeadershipsTransferred(self.Log, transfers.Length, self.MonotonicMs - startedMs, transfers.Count(l => !l.Result));
        }
    }

    /// <summary>Implements <c>IBroker.TransferLeader</c>.</summary>
    public async ValueTask<Result<NodeId>> Transfer(TopicPartition partition, NodeId to, CancellationToken cancellation)
    {
        if (cluster.Find(partition, out HostedPartition hosted) is { } error)
        {
            return error;
        }

        PartitionReplica replica = hosted.Replica!;
        ReplicaView view = replica.View;
        if (!view.Serves)
        {
            return PartitionErrors.NotLeader(partition, view, cluster.ClientAddressOf(view.Leader));
        }

        NodeId target = to == NodeId.None ? replica.Voters[0] : to;
        if (!replica.Voters.Contains(target))
        {
            string voters = string.Join(", ", replica.Voters);
            return new BrokerError(
                ErrorCode.InvalidArgument,
                $"node {target} holds no replica of partition {partition}; its replicas are on the nodes {voters}");
        }

        if (target == self.Id)
        {
            return target;
        }

        if (peers.Liveness?.IsLeaving(target) == true)
        {
            return new BrokerError(
                ErrorCode.Timeout, $"node {target} is stopping; node {self.Id} still leads partition {partition}");
        }

        if (peers.Liveness?.ConditionOf(target) == NodeCondition.Unhealthy)
        {
            return new BrokerError(
                ErrorCode.Timeout, $"the disk of node {target} is full or hangs; node {self.Id} still leads partition {partition}");
        }

        // Leadership can return to the preferred leader between two ticks, so checking the current leader is not enough.
        bool HasAnotherNodeLed() => replica.LastFollowed.Epoch > view.Epoch;

        // Pause producers only for a target that is in sync; otherwise they would wait in vain.
        if (!peers.IsReachable(target)
            || !await watches.Until(() => IsInSync(replica, target), TransferWaitMs).WaitAsync(cancellation)
            || !await replica.TransferLeadership(target, TransferWaitMs, force: false).WaitAsync(cancellation))
        {
            if (HasAnotherNodeLed())
            {
                ReplicaView followed = replica.LastFollowed;
                return PartitionErrors.NotLeader(partition, followed, cluster.ClientAddressOf(followed.Leader));
            }

            return new BrokerError(
                ErrorCode.Timeout, $"node {target} did not catch up on partition {partition} in time; node {self.Id} still leads it");
        }

        if (!await watches.Until(HasAnotherNodeLed, LeaderWaitMs).WaitAsync(cancellation))
        {
            return new BrokerError(
                ErrorCode.Timeout, $"node {self.Id} resigned partition {partition} to node {target}, but no other node took over in time");
        }

        return replica.LastFollowed.Leader;
    }

    /// <summary>Implements <c>IBroker.SetDraining</c>.</summary>
    public async ValueTask<BrokerError?> SetDraining(NodeId node, bool isDraining, CancellationToken cancellation)
    {
        if (self.IsStandalone && !isDraining && node == self.Id)
        {
            return null; // a single node is never draining
        }

        if (self.IsStandalone)
        {
            string why = isDraining
                ? "a single-node cluster cannot be drained: no other node could lead"
                : $"node {node} is not part of this single-node cluster";
            return new BrokerError(ErrorCode.InvalidArgument, why);
        }

        Result<bool> done = await controller.Run<bool>(cancellation, async () =>
        {
            if (cluster.Metadata.State.Node(node) is null)
            {
                string nodes = string.Join(", ", cluster.Metadata.State.Nodes.Select(n => n.Node));
                return new BrokerError(ErrorCode.InvalidArgument, $"node {node} is not registered; the cluster has the nodes {nodes}");
            }

            if (cluster.Metadata.State.Draining.Contains(node) == isDraining)
            {
                return true;
            }

            if (await controller.Commit(new MetadataRecord.NodeDraining(node, isDraining)) is { } error)
            {
                return error;
            }

            cluster.PublishNodes();
            return true;
        });
        return done.IsOk ? null : done.Error;
    }

    /// <summary>Moves a few leaderships off a draining node, or back to stable preferred leaders. On the tick thread.</summary>
    public void Tick()
    {
        if (++_ticks % BalanceTicks != 0 || peers.Liveness is not { } liveness || liveness.IsLeaving(self.Id))
        {
            return;
        }

        bool isDraining = cluster.IsDraining(self.Id);
        PartitionReplica[] all = peers.All();
        int movesMax = Math.Max(MovesPerPassMin, all.Length / ReplicasPerMove);
        int moves = 0;
        foreach (PartitionReplica replica in all)
        {
            if (!replica.View.Serves || moves >= movesMax)
            {
                continue;
            }

            NodeId successor = isDraining ? SuccessorOfDraining(replica) : PreferredIfDue(replica, liveness);
            if (successor != NodeId.None)
            {
                moves++;
                _ = replica.TransferLeadership(successor, TransferWaitMs, force: false);
            }
        }
    }

    /// <summary>
    /// Picks a successor that will keep the leadership, or none. A draining node would transfer it back, and so would a node that a
    /// reassignment removes while this node stays (R42).
    /// </summary>
    private NodeId SuccessorOfDraining(PartitionReplica replica)
    {
        if (replica.VoterConfig.IsJoint)
        {
            return NodeId.None;
        }

        IReadOnlyList<NodeId> wanted = replica.Topic.TargetOf(replica.Index)?.Nodes ?? replica.Voters;
        IEnumerable<NodeId> successors = wanted.Contains(self.Id)
            ? replica.Voters.Intersect(wanted)
            : replica.Voters.OrderBy(v => !wanted.Contains(v));
        return successors.FirstOrDefault(v => !cluster.IsDraining(v) && MayLead(replica, v), NodeId.None);
    }

    /// <summary>The preferred leader if it should take over now, else none. During a reassignment, the move picks the leader.</summary>
    private NodeId PreferredIfDue(PartitionReplica replica, NodeLiveness liveness)
    {
        NodeId preferred = replica.Voters[0];
        bool isDue = preferred != self.Id
            && !replica.IsMoving
            && !cluster.IsDraining(preferred)
            && liveness.ConditionOf(preferred) == NodeCondition.Healthy
            && liveness.ReachableForMs(preferred) >= PreferredReachableMsMin
            && MayLead(replica, preferred);
        return isDue ? preferred : NodeId.None;
    }

    private static bool IsInSync(PartitionReplica replica, NodeId node) => replica.Progress.Any(p => p.Node == node && p.IsInSync);

    private bool MayLead(PartitionReplica replica, NodeId node) =>
        peers.IsReachable(node)
        && !peers.Liveness!.IsLeaving(node)
        && peers.Liveness.ConditionOf(node) != NodeCondition.Unhealthy
        && IsInSync(replica, node);
}
