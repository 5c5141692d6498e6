using LogBroker.Protocol;

namespace LogBroker.Metadata;

/// <summary>
/// Validates requests with <see cref="NodeChanges"/> and <see cref="PartitionChanges"/> and commits the resulting records, on the
/// controller and under its lock. Stateless. Thread-safe.
/// Invariant: a rejected or no-op request writes no record, because from the first one on the metadata has the peers' addresses (rule
/// R44 in docs/internals/replication.md).
/// </summary>
public sealed class BrokerMoves(
    LocalNode self, PeerRouter peers, ClusterView cluster, Controller controller, ClusterFeatures features, LeaderLoads loads,
    MoveReports reports, NodeOutages outages)
    : IMoves
{
    public long BytesPerSecond => cluster.MoveBytesPerSecond;

    public Task<BrokerError?> AddNode(NodeId node, string peerAddress, CancellationToken cancellation) =>
        Change(map => self.IsStandalone ? MoveErrors.SingleNode(self.Id) : NodeChanges.Add(map, node, peerAddress), cancellation);

    public Task<Result<MovePlan>> RemoveNode(NodeId node, bool moveReplicas, bool validateOnly, CancellationToken cancellation) =>
        Move((map, layout) => NodeChanges.Remove(map, layout, node, moveReplicas), validateOnly, cancellation);

    public Task<Result<MovePlan>> ReplaceNode(NodeId node, NodeId by, bool validateOnly, CancellationToken cancellation) =>
        Move((map, layout) => NodeChanges.Replace(map, layout, node, by), validateOnly, cancellation);

    public Task<Result<MovePlan>> Reassign(IReadOnlyList<WantedNodes> wanted, bool validateOnly, CancellationToken cancellation) =>
        Move((map, _) => PartitionChanges.Reassign(map, wanted), validateOnly, cancellation);

    public Task<Result<MovePlan>> Cancel(IReadOnlyList<TopicPartition>? partitions, CancellationToken cancellation) =>
        Move((map, _) => Cancelled(map, partitions), validateOnly: false, cancellation);

    public Task<BrokerError?> Throttle(long bytesPerSecond, CancellationToken cancellation) =>
        Change(_ => Throttled(bytesPerSecond), cancellation);

    public Task<Result<MovesReport>> List(CancellationToken cancellation) => reports.List(cancellation);

    public async Task<Result<MovePlan>> Plan(PlanRequest request, CancellationToken cancellation)
    {
        if (cluster.NotReady is { } notReady)
        {
            return notReady;
        }

        LoadResponses responses = await loads.Query(onlyMoving: false, cancellation);
        ClusterMap map = ClusterMap.Of(self, peers, cluster);
        ClusterLayout layout = map.Layout(loads.SizesFrom(responses));
        Result<MoveDecision> decided = WithinLimits(map, PartitionChanges.Plan(map, layout, request));
        return decided.IsOk ? MovePlanner.Describe(layout, decided.Value.Targets) : decided.Error;
    }

    private Result<MoveDecision> WithinLimits(ClusterMap map, Result<MoveDecision> decided)
    {
        BrokerError? violation = (decided.IsOk ? decided.Value.Targets : [])
            .Select(target => cluster.TopicLimits.CheckTarget(map.Find(target.Partition).Value, target.Nodes.Count))
            .FirstOrDefault(error => error is not null);
        return violation ?? decided;
    }

    /// <summary>Healing must not start again at once what an operator has cancelled (R72).</summary>
    private Result<MoveDecision> Cancelled(ClusterMap map, IReadOnlyList<TopicPartition>? partitions)
    {
        Result<MoveDecision> decided = PartitionChanges.Cancel(map, partitions);
        if (decided.IsOk)
        {
            outages.Restart();
        }

        return decided;
    }

    private Result<MoveDecision> Throttled(long bytesPerSecond) => bytesPerSecond < 0
        ? MoveErrors.Invalid($"the throttle of {bytesPerSecond} bytes a second is below 0; use 0 for no limit")
        : new MoveDecision(bytesPerSecond == cluster.MoveBytesPerSecond ? [] : [new MetadataRecord.MovesThrottled(bytesPerSecond)], []);

    /// <summary>Decides a change under the controller's lock and commits it, for a caller that needs no plan.</summary>
    internal async Task<BrokerError?> Change(Func<ClusterMap, Result<MoveDecision>> decide, CancellationToken cancellation)
    {
        Result<bool> changed = await controller.RunReconciled<bool>(cancellation, async () =>
        {
            ClusterMap map = ClusterMap.Of(self, peers, cluster);
            return await Commit(map, decide(map), validateOnly: false) is { } error ? error : true;
        });
        return changed.Error;
    }

    /// <summary>Runs a change and returns its plan. Sizes are fetched first, to avoid waiting for peers under the lock.</summary>
    private async Task<Result<MovePlan>> Move(
        Func<ClusterMap, ClusterLayout, Result<MoveDecision>> decide, bool validateOnly, CancellationToken cancellation)
    {
        LoadResponses responses = cluster.IsController ? await loads.Query(onlyMoving: false, cancellation) : new LoadResponses([], []);
        return await controller.RunReconciled<MovePlan>(cancellation, async () =>
        {
            ClusterMap map = ClusterMap.Of(self, peers, cluster);
            ClusterLayout layout = map.Layout(loads.SizesFrom(responses));
            Result<MoveDecision> decided = WithinLimits(map, decide(map, layout));
            return await Commit(map, decided, validateOnly) is { } error ? error : MovePlanner.Describe(layout, decided.Value.Targets);
        });
    }

    private async Task<BrokerError?> Commit(ClusterMap map, Result<MoveDecision> decided, bool validateOnly)
    {
        if (!decided.IsOk || decided.Value.Records(map) is not { Count: > 0 } records)
        {
            return decided.Error;
        }

        BrokerError? error = self.IsStandalone ? MoveErrors.SingleNode(self.Id) : cluster.Metadata.CheckSize(records);
        if (error is not null || validateOnly)
        {
            return error;
        }

        error = await features.CommitUnderLock(ClusterFeature.Membership) ?? await controller.CommitAndHost(records);
        if (error is null)
        {
            MoveLog.Committed(self.Log, cluster.Metadata.State, records);
        }

        return error;
    }
}
