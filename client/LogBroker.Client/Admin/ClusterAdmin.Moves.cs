using LogBroker.Protocol;
using LogBroker.Protocol.V1;
using LogBroker.Rpc;

namespace LogBroker.Client;

/// <summary>
/// Adds, replaces and removes nodes, and reassigns replicas. A task completes when the controller has committed the target assignment. The
/// moves continue afterwards, and <see cref="ListMovesAsync"/> reports their progress. Every call is safe to retry.
/// </summary>
public sealed partial class ClusterAdmin
{
    /// <summary>Caps the estimate, because a very slow move can overflow a <see cref="TimeSpan"/>.</summary>
    private const long TimeLeftMsMax = long.MaxValue / TimeSpan.TicksPerMillisecond;

    /// <summary>
    /// Adds a node to the cluster, so that it can join with an empty data directory. No partitions move to it automatically.
    /// </summary>
    /// <param name="nodeId">The node's id.</param>
    /// <param name="peerAddress">Where the other nodes will reach it, as <c>host:port</c>.</param>
    /// <param name="cancellationToken">Ends the wait; the change may still be made.</param>
    public Task AddNodeAsync(int nodeId, string peerAddress, CancellationToken cancellationToken = default)
    {
        Check.Range(nodeId, 1, int.MaxValue, nameof(nodeId));
        ArgumentNullException.ThrowIfNull(peerAddress);
        var request = new AddNodeRequest { NodeId = nodeId, PeerAddress = peerAddress };
        return _calls.CallAsync(ClusterMethods.AddNode, request, ControllerRules(isChange: true), cancellationToken);
    }

    /// <summary>Removes a node permanently, as soon as it has no replicas.</summary>
    /// <param name="nodeId">The node.</param>
    /// <param name="moveReplicas">
    /// True spreads its replicas over the other nodes. If false, a node with replicas fails with <see cref="ErrorCode.NodeHasReplicas"/>.
    /// </param>
    /// <param name="validateOnly">True for a dry run.</param>
    /// <param name="cancellationToken">Ends the wait; the change may still be made.</param>
    public Task<MovePlan> RemoveNodeAsync(
        int nodeId, bool moveReplicas = false, bool validateOnly = false, CancellationToken cancellationToken = default)
    {
        Check.Range(nodeId, 1, int.MaxValue, nameof(nodeId));
        var request = new RemoveNodeRequest { NodeId = nodeId, MoveReplicas = moveReplicas, ValidateOnly = validateOnly };
        return RetireAsync(ClusterMethods.RemoveNode, request, isChange: !validateOnly, cancellationToken);
    }

    /// <summary>Moves all replicas of a node to another node, then removes the emptied node.</summary>
    /// <param name="nodeId">The node that leaves; it may be dead.</param>
    /// <param name="byNodeId">The replacement node; it must have been added.</param>
    /// <param name="validateOnly">True for a dry run.</param>
    /// <param name="cancellationToken">Ends the wait; the change may still be made.</param>
    public Task<MovePlan> ReplaceNodeAsync(
        int nodeId, int byNodeId, bool validateOnly = false, CancellationToken cancellationToken = default)
    {
        Check.Range(nodeId, 1, int.MaxValue, nameof(nodeId));
        Check.Range(byNodeId, 1, int.MaxValue, nameof(byNodeId));
        var request = new ReplaceNodeRequest { NodeId = nodeId, ByNodeId = byNodeId, ValidateOnly = validateOnly };
        return RetireAsync(ClusterMethods.ReplaceNode, request, isChange: !validateOnly, cancellationToken);
    }

    /// <summary>Plans the fewest moves that balance racks, bytes and leaders. Changes nothing.</summary>
    /// <param name="topics">The topics that may move; null or empty for all.</param>
    /// <param name="replicas">The target replication factor; 0 keeps the current one.</param>
    /// <param name="cancellationToken">Ends the wait.</param>
    public Task<MovePlan> PlanMovesAsync(
        IReadOnlyCollection<string>? topics = null, int replicas = 0, CancellationToken cancellationToken = default)
    {
        Check.Range(replicas, 0, int.MaxValue, nameof(replicas));
        var request = new PlanMovesRequest { Topics = { topics ?? [] }, Replicas = replicas };
        return PlanOfAsync(ClusterMethods.PlanMoves, request, isChange: false, cancellationToken);
    }

    /// <summary>Starts reassigning partitions, all or none. A partition's new target assignment replaces an earlier one.</summary>
    /// <param name="wanted">The partitions with their new nodes, for example <see cref="MovePlan.Wanted"/>.</param>
    /// <param name="validateOnly">True for a dry run.</param>
    /// <param name="cancellationToken">Ends the wait; the moves may still begin.</param>
    public Task<MovePlan> ReassignAsync(
        IEnumerable<WantedNodes> wanted, bool validateOnly = false, CancellationToken cancellationToken = default)
    {
        ArgumentNullException.ThrowIfNull(wanted);
        var request = new ReassignRequest { ValidateOnly = validateOnly };
        request.Partitions.Add(
            wanted.Select(w => new ReassignRequest.Types.Wanted { Topic = w.Topic, Partition = w.Partition, NodeIds = { w.NodeIds } }));
        return PlanOfAsync(ClusterMethods.Reassign, request, isChange: !validateOnly, cancellationToken);
    }

    /// <summary>Reverts moving partitions to their original nodes, even if the new nodes are down. Returns the cancelled moves.</summary>
    /// <param name="partitions">The partitions; null for all. Those that are not moving are skipped.</param>
    /// <param name="cancellationToken">Ends the wait; the change may still be made.</param>
    public Task<MovePlan> CancelMovesAsync(IEnumerable<TopicPartition>? partitions = null, CancellationToken cancellationToken = default)
    {
        var request = new CancelMovesRequest { All = partitions is null };
        request.Partitions.Add(
            (partitions ?? []).Select(p => new CancelMovesRequest.Types.Named { Topic = p.Topic, Partition = p.Partition }));
        return PlanOfAsync(ClusterMethods.CancelMoves, request, isChange: true, cancellationToken);
    }

    /// <summary>Limits the copy rate on each node: both what it sends to new replicas, and what its own new replicas fetch.</summary>
    /// <param name="bytesPerSecond">The rate; 0 for no limit.</param>
    /// <param name="cancellationToken">Ends the wait; the change may still be made.</param>
    public Task ThrottleMovesAsync(long bytesPerSecond, CancellationToken cancellationToken = default)
    {
        Check.Range(bytesPerSecond, 0, long.MaxValue, nameof(bytesPerSecond));
        var request = new ThrottleMovesRequest { BytesPerSecond = bytesPerSecond };
        return _calls.CallAsync(ClusterMethods.ThrottleMoves, request, ControllerRules(isChange: true), cancellationToken);
    }

    /// <summary>
    /// Lets a partition that cannot elect a leader continue from its best replica. Acknowledged records that this replica lacks are lost,
    /// and new records get their offsets. A partition that has its majority is left as it is. A single node loses only its damaged batches,
    /// and keeps all other records at their offsets.
    /// </summary>
    /// <param name="topic">The topic.</param>
    /// <param name="partition">The partition.</param>
    /// <param name="validateOnly">True to return the plan and change nothing.</param>
    /// <param name="lostNodeIds">The unreachable nodes whose replicas are given up. A replica on any other fails the call.</param>
    /// <param name="cancellationToken">Ends the wait; the change may still be made.</param>
    public async Task<PartitionRecovery> RecoverPartitionAsync(
        string topic, int partition, bool validateOnly, IEnumerable<int>? lostNodeIds = null, CancellationToken cancellationToken = default)
    {
        ArgumentException.ThrowIfNullOrEmpty(topic);
        Check.Range(partition, 0, int.MaxValue, nameof(partition));
        var request = new RecoverPartitionRequest { Topic = topic, Partition = partition, ValidateOnly = validateOnly };
        request.LostNodeIds.Add(lostNodeIds ?? []);
        (RecoverPartitionResponse plan, _) = await _calls
            .CallAsync(ClusterMethods.RecoverPartition, request, ControllerRules(isChange: !validateOnly), cancellationToken)
            .ConfigureAwait(false);
        IEnumerable<PartitionRecoveryReplica> replicas = plan.Replicas.Select(
            r => new PartitionRecoveryReplica(r.NodeId, r.StartOffset, r.EndOffset, r.CanVote, r.Damage)
            {
                DeletedBeforeOffset = r.DeletedBeforeOffset,
            });
        return new PartitionRecovery(
            plan.SourceNodeId,
            plan.StartOffset,
            plan.EndOffset,
            plan.CommittedEndOffset,
            plan.Complete,
            plan.MayBeArchived,
            [.. replicas])
        {
            AbortedTransactions = [.. plan.AbortedTransactions.Select(Describe)],
            Emptied = [.. plan.Emptied.Select(offsets => new OffsetGap(offsets.FromOffset, offsets.UntilOffset))],
            KeepsEnd = plan.KeepsEnd,
            EmptiedTransactions = [.. plan.EmptiedTransactions.Select(Describe)],
            IsCompacted = plan.Compacted,
        };

        static PartitionRecoveryTransaction Describe(RecoverPartitionResponse.Types.Transaction transaction) =>
            new(transaction.ProducerId, transaction.ProducerEpoch, transaction.FirstOffset);
    }

    /// <summary>Lists running and recently finished moves. The controller responds, or another node if it is unavailable.</summary>
    public async Task<MovesReport> ListMovesAsync(CancellationToken cancellationToken = default)
    {
        CallRules rules = CallRules.SlowQuery(null);
        (ListMovesResponse response, string server) =
            await _calls.CallAsync(ClusterMethods.ListMoves, new ListMovesRequest(), rules, cancellationToken).ConfigureAwait(false);
        if (response.ControllerNodeId == 0)
        {
            // The node may be isolated or removed, so the next request goes to another one.
            _calls.Servers.Suspect(server);
        }
        else if (response.ControllerNodeId != response.NodeId)
        {
            response = await ListAtControllerAsync(response, cancellationToken).ConfigureAwait(false) ?? response;
        }

        if (response.RemovingNodeIds.Count > 0)
        {
            await NodeRefresh.RefreshNodesAsync(_calls, cancellationToken).ConfigureAwait(false);
        }

        return new MovesReport(
            [.. response.Moves.Select(Describe)],
            [.. response.RemovingNodeIds],
            response.ThrottleBytesPerSecond,
            IsFromController: response.ControllerNodeId == response.NodeId);
    }

    /// <summary>Queries the controller that another node named, once; null if it does not respond.</summary>
    private async Task<ListMovesResponse?> ListAtControllerAsync(ListMovesResponse other, CancellationToken cancellation)
    {
        _calls.Servers.Learn(other.ControllerNodeId, other.ControllerAddress);
        if (_calls.Servers.AddressOf(other.ControllerNodeId) is not { } controller || _calls.Servers.IsInBackoff(controller))
        {
            return null;
        }

        try
        {
            ListMovesResponse response = await _calls.OnceAsync(
                controller, ClusterMethods.ListMoves, new ListMovesRequest(), CallRules.WorkTimeout, cancellation).ConfigureAwait(false);
            _calls.Servers.OnResponse(controller);
            return response;
        }
        catch (RpcException)
        {
            cancellation.ThrowIfCancellationRequested();
            _calls.Servers.MarkUnreachable(controller);
            return null;
        }
    }

    /// <summary>Removes or replaces a node. It may be the only one that this client knows, so the others are discovered first.</summary>
    private async Task<MovePlan> RetireAsync<TRequest>(
        Method<TRequest, MovePlanInfo> method, TRequest request, bool isChange, CancellationToken cancellation)
    {
        await _calls.GetMetadataAsync([], cancellation).ConfigureAwait(false);
        return await PlanOfAsync(method, request, isChange, cancellation).ConfigureAwait(false);
    }

    private async Task<MovePlan> PlanOfAsync<TRequest>(
        Method<TRequest, MovePlanInfo> method, TRequest request, bool isChange, CancellationToken cancellation)
    {
        (MovePlanInfo plan, _) = await _calls.CallAsync(method, request, ControllerRules(isChange), cancellation).ConfigureAwait(false);
        return new MovePlan(
            [.. plan.Moves.Select(m => new PlannedMove(m.Topic, m.Partition, [.. m.FromNodeIds], [.. m.ToNodeIds], m.SizeBytes))],
            [.. plan.Nodes.Select(n => new NodeShare(n.NodeId, n.Rack, Describe(n.Before), Describe(n.After)))]);
    }

    private static CallRules ControllerRules(bool isChange) =>
        new(null, IsRepeatable: true, NeedsController: true, AttemptTimeout: CallRules.WorkTimeout, IsChange: isChange, IsRead: !isChange);

    private static NodeLoad Describe(MovePlanInfo.Types.Load? load) =>
        load is null ? default : new NodeLoad(load.Replicas, load.Leaders, load.SizeBytes);

    private static PartitionMove Describe(MoveInfo move) => new()
    {
        Topic = move.Topic,
        Partition = move.Partition,
        FromNodeIds = [.. move.FromNodeIds],
        ToNodeIds = [.. move.ToNodeIds],
        LeaderNodeId = move.LeaderNodeId,
        State = (MoveState)move.State,
        Reason = move.Reason,
        TimeInState = TimeSpan.FromMilliseconds(move.StateMs),
        BytesLeft = move.BytesLeft,
        BytesPerSecond = move.BytesPerSecond,
        TimeLeft = move.TimeLeftMs < 0 ? null : TimeSpan.FromMilliseconds(Math.Min(move.TimeLeftMs, TimeLeftMsMax)),
    };
}
