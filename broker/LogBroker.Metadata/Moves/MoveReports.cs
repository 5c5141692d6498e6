using LogBroker.Protocol;

namespace LogBroker.Metadata;

/// <summary>
/// Lists the reassignments that this node knows of. Leaders report their progress; without a report, this node explains what blocks the
/// reassignment. Works without a controller. Stateless. Thread-safe.
/// </summary>
public sealed class MoveReports(LocalNode self, PeerRouter peers, ClusterView cluster, LeaderLoads loads, TickWatches watches)
{
    /// <summary>For how long a move is listed after it has ended: ten minutes.</summary>
    private const long EndedMsMax = 600_000;

    private const int ViewWaitMs = 3_000;

    /// <summary>See <see cref="IMoves.List"/>.</summary>
    internal async Task<Result<MovesReport>> List(CancellationToken cancellation)
    {
        if (await UntilCurrent(cancellation) is { } notYet)
        {
            return notYet;
        }

        bool isMoving = cluster.Hosted.Catalog.Topics.SelectMany(PartitionInfo.MovingOf).Any();
        LoadResponses responses = isMoving ? await loads.Query(onlyMoving: true, cancellation) : new LoadResponses([], []);
        ClusterMap map = ClusterMap.Of(self, peers, cluster);
        long nowMs = self.WallClockMs;
        PartitionMove[] moves =
        [
            .. map.Topics.Topics.SelectMany(t => t.Assignments.Keys.Order().Select(i => new PartitionInfo(t, i)))
                .Where(p => p.Target is not null || nowMs - p.Assignments.ChangedMs <= EndedMsMax)
                .Select(p => MoveOf(map, p, responses, Math.Max(0, nowMs - p.Assignments.ChangedMs))),
        ];
        return new MovesReport(moves, map.Members.Leaving, cluster.MoveBytesPerSecond);
    }

    /// <summary>Null when this node may respond. The controller is authoritative, so it must first apply all committed records.</summary>
    private async Task<BrokerError?> UntilCurrent(CancellationToken cancellation)
    {
        if (cluster.MetadataIfBootstrapped is null || cluster.Members.Count == 0)
        {
            return cluster.NotReady ?? new BrokerError(ErrorCode.Busy, "the metadata of the cluster is being read; try again");
        }

        bool IsFollower() => self.IsStandalone || cluster.Controller != self.Id;
        bool serves = await watches.Until(() => IsFollower() || cluster.IsController, ViewWaitMs).WaitAsync(cancellation);
        Offset committed = cluster.Metadata.Replica.Log.Bounds.HighWatermark;
        return serves
            && await watches.Until(() => IsFollower() || cluster.AppliedOffset >= committed, ViewWaitMs).WaitAsync(cancellation)
            ? null
            : new BrokerError(ErrorCode.Busy, "the controller has not applied all metadata changes yet; try again");
    }

    private PartitionMove MoveOf(ClusterMap map, PartitionInfo partition, LoadResponses responses, long sinceMs)
    {
        HostedPartition? hosted = cluster.Hosted.Find(partition);
        NodeId leader = hosted?.Leader ?? NodeId.None;
        if (leader != NodeId.None && !peers.IsReachable(leader))
        {
            leader = NodeId.None;
        }

        if (partition.Target is not { } target)
        {
            IReadOnlyList<NodeId> before = partition.Assignments.Before;
            bool isCancelled = before.SequenceEqual(partition.Nodes);
            string reason = $"it {(isCancelled ? "stays" : "is")} on {FormatNodes(partition.Nodes)}";
            var ended = new MoveProgress(isCancelled ? MoveState.Cancelled : MoveState.Done, reason, sinceMs, 0, 0, 0);
            return new PartitionMove(partition.Name, before, partition.Nodes, leader, ended);
        }

        MoveProgress? fromLeader = responses.Partitions.GetValueOrDefault(partition.Id)?.Move;
        MoveProgress progress = fromLeader switch
        {
            null => new MoveProgress(MoveState.Waiting, WhyUnreported(map, partition, leader, responses), sinceMs, 0, 0, -1),
            { State: MoveState.Waiting } when WhyNodeNeverJoined(map, target) is { } why => fromLeader with { Reason = why },
            { State: MoveState.Changing } when !HasController =>
                fromLeader with { Reason = $"{fromLeader.Reason}; no controller is available" },
            _ => fromLeader,
        };
        return new PartitionMove(partition.Name, partition.Nodes, target.Nodes, leader, progress);
    }

    private bool HasController => cluster.Metadata.Replica.HasLeader;

    /// <summary>Explains why no leader has reported a reassignment's progress.</summary>
    private string WhyUnreported(ClusterMap map, PartitionInfo partition, NodeId leader, LoadResponses responses)
    {
        if (leader == NodeId.None)
        {
            NodeId[] unreachable = [.. partition.Nodes.Union(partition.FinalNodes).Where(n => !peers.IsReachable(n))];
            return unreachable.Length == 0
                ? "the partition has no leader: one is being elected"
                : $"the partition has no leader, and {FormatNodes(unreachable)} {(unreachable.Length == 1 ? "is" : "are")} unreachable";
        }

        if (!responses.Responded.Contains(leader))
        {
            return $"its leader, node {leader}, has not reported its progress";
        }

        if (!HasController)
        {
            return $"its leader, node {leader}, has not received the reassignment, and no controller is available";
        }

        return WhyNodeNeverJoined(map, partition.Target!)
            ?? $"its leader, node {leader}, has just taken over or has not read the reassignment yet";
    }

    private static string? WhyNodeNeverJoined(ClusterMap map, ReplicaAssignment target)
    {
        if (target.Nodes.Select(n => map.Find(n)).FirstOrDefault(n => n is { Registered: null, IsReachable: false }) is not { } node)
        {
            return null;
        }

        string joinAddress = map.Nodes.FirstOrDefault(n => n is { IsReachable: true, IsLeaving: false })?.PeerAddress ?? "HOST:PORT";
        return $"node {node.Node} has never joined; start it with: logbrokerd --node-id {node.Node} --join {joinAddress}";
    }

    private static string FormatNodes(IReadOnlyList<NodeId> nodes) =>
        $"{(nodes.Count == 1 ? "node" : "the nodes")} {string.Join(", ", nodes)}";
}
