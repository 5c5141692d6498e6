using LogBroker.Protocol;
using LogBroker.Protocol.V1;
using LogBroker.Rpc;

namespace LogBroker.Client;

/// <summary>The calls that change the nodes of a cluster and move replicas, in the client's own types. Thread-safe.</summary>
internal sealed class MoveCalls(BrokerCalls calls)
{
    /// <summary>Caps the estimate, because a very slow move can overflow a <see cref="TimeSpan"/>.</summary>
    private const long TimeLeftMsMax = long.MaxValue / TimeSpan.TicksPerMillisecond;

    private static readonly Method<AddNodeRequest, AddNodeResponse> AddNode =
        Method.Create(MethodType.Unary, ServiceNames.Cluster, nameof(AddNode), AddNodeRequest.Parser, AddNodeResponse.Parser);

    private static readonly Method<RemoveNodeRequest, MovePlanInfo> RemoveNode =
        Method.Create(MethodType.Unary, ServiceNames.Cluster, nameof(RemoveNode), RemoveNodeRequest.Parser, MovePlanInfo.Parser);

    private static readonly Method<ReplaceNodeRequest, MovePlanInfo> ReplaceNode =
        Method.Create(MethodType.Unary, ServiceNames.Cluster, nameof(ReplaceNode), ReplaceNodeRequest.Parser, MovePlanInfo.Parser);

    private static readonly Method<PlanMovesRequest, MovePlanInfo> PlanMoves =
        Method.Create(MethodType.Unary, ServiceNames.Cluster, nameof(PlanMoves), PlanMovesRequest.Parser, MovePlanInfo.Parser);

    private static readonly Method<ReassignRequest, MovePlanInfo> Reassign =
        Method.Create(MethodType.Unary, ServiceNames.Cluster, nameof(Reassign), ReassignRequest.Parser, MovePlanInfo.Parser);

    private static readonly Method<CancelMovesRequest, MovePlanInfo> CancelMoves =
        Method.Create(MethodType.Unary, ServiceNames.Cluster, nameof(CancelMoves), CancelMovesRequest.Parser, MovePlanInfo.Parser);

    private static readonly Method<ThrottleMovesRequest, ThrottleMovesResponse> ThrottleMoves = Method.Create(
        MethodType.Unary, ServiceNames.Cluster, nameof(ThrottleMoves), ThrottleMovesRequest.Parser, ThrottleMovesResponse.Parser);

    private static readonly Method<ListMovesRequest, ListMovesResponse> ListMoves =
        Method.Create(MethodType.Unary, ServiceNames.Cluster, nameof(ListMoves), ListMovesRequest.Parser, ListMovesResponse.Parser);

    public Task AddNodeAsync(int nodeId, string peerAddress, CancellationToken cancellation) =>
        calls.CallAsync(AddNode, new AddNodeRequest { NodeId = nodeId, PeerAddress = peerAddress }, ControllerRules(true), cancellation);

    public Task<MovePlan> RemoveNodeAsync(int nodeId, bool moveReplicas, bool validateOnly, CancellationToken cancellation) => RetireAsync(
        RemoveNode,
        new RemoveNodeRequest { NodeId = nodeId, MoveReplicas = moveReplicas, ValidateOnly = validateOnly },
        isChange: !validateOnly,
        cancellation);

    public Task<MovePlan> ReplaceNodeAsync(int nodeId, int byNodeId, bool validateOnly, CancellationToken cancellation) => RetireAsync(
        ReplaceNode,
        new ReplaceNodeRequest { NodeId = nodeId, ByNodeId = byNodeId, ValidateOnly = validateOnly },
        isChange: !validateOnly,
        cancellation);

    public Task<MovePlan> PlanAsync(IReadOnlyCollection<string> topics, int replicas, CancellationToken cancellation) =>
        PlanOfAsync(PlanMoves, new PlanMovesRequest { Topics = { topics }, Replicas = replicas }, isChange: false, cancellation);

    public Task<MovePlan> ReassignAsync(IEnumerable<WantedNodes> wanted, bool validateOnly, CancellationToken cancellation)
    {
        var request = new ReassignRequest { ValidateOnly = validateOnly };
        request.Partitions.Add(
            wanted.Select(w => new ReassignRequest.Types.Wanted { Topic = w.Topic, Partition = w.Partition, NodeIds = { w.NodeIds } }));
        return PlanOfAsync(Reassign, request, isChange: !validateOnly, cancellation);
    }

    public Task<MovePlan> CancelAsync(IEnumerable<TopicPartition>? partitions, CancellationToken cancellation)
    {
        var request = new CancelMovesRequest { All = partitions is null };
        request.Partitions.Add(
            (partitions ?? []).Select(p => new CancelMovesRequest.Types.Named { Topic = p.Topic, Partition = p.Partition }));
        return PlanOfAsync(CancelMoves, request, isChange: true, cancellation);
    }

    public Task ThrottleAsync(long bytesPerSecond, CancellationToken cancellation) =>
        calls.CallAsync(ThrottleMoves, new ThrottleMovesRequest { BytesPerSecond = bytesPerSecond }, ControllerRules(true), cancellation);

    public async Task<MovesReport> ListAsync(CancellationToken cancellation)
    {
        var rules = new CallRules(null, IsRepeatable: true, AttemptTimeout: CallRules.WorkTimeout);
        (ListMovesResponse response, string server) =
            await calls.CallAsync(ListMoves, new ListMovesRequest(), rules, cancellation).ConfigureAwait(false);
        if (response.ControllerNodeId == 0)
        {
            // The node may be isolated or removed, so the next request goes to another one.
            calls.Servers.Suspect(server);
        }
        else if (response.ControllerNodeId != response.NodeId)
        {
            response = await ListAtControllerAsync(response, cancellation).ConfigureAwait(false) ?? response;
        }

        if (response.RemovingNodeIds.Count > 0)
        {
            await NodeRefresh.RefreshNodesAsync(calls, cancellation).ConfigureAwait(false);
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
        calls.Servers.Learn(other.ControllerNodeId, other.ControllerAddress);
        if (calls.Servers.AddressOf(other.ControllerNodeId) is not { } controller || calls.Servers.IsInBackoff(controller))
        {
            return null;
        }

        try
        {
            ListMovesResponse response = await calls.OnceAsync(
                controller, ListMoves, new ListMovesRequest(), CallRules.WorkTimeout, cancellation).ConfigureAwait(false);
            calls.Servers.OnResponse(controller);
            return response;
        }
        catch (RpcException)
        {
            cancellation.ThrowIfCancellationRequested();
            calls.Servers.MarkUnreachable(controller);
            return null;
        }
    }

    /// <summary>Removes or replaces a node. It may be the only one that this client knows, so the others are discovered first.</summary>
    private async Task<MovePlan> RetireAsync<TRequest>(
        Method<TRequest, MovePlanInfo> method, TRequest request, bool isChange, CancellationToken cancellation)
    {
        await new ClusterCalls(calls).GetMetadataAsync([], cancellation).ConfigureAwait(false);
        return await PlanOfAsync(method, request, isChange, cancellation).ConfigureAwait(false);
    }

    private async Task<MovePlan> PlanOfAsync<TRequest>(
        Method<TRequest, MovePlanInfo> method, TRequest request, bool isChange, CancellationToken cancellation)
    {
        (MovePlanInfo plan, _) = await calls.CallAsync(method, request, ControllerRules(isChange), cancellation).ConfigureAwait(false);
        return new MovePlan(
            [.. plan.Moves.Select(m => new PlannedMove(m.Topic, m.Partition, [.. m.FromNodeIds], [.. m.ToNodeIds], m.SizeBytes))],
            [.. plan.Nodes.Select(n => new NodeShare(n.NodeId, n.Rack, Describe(n.Before), Describe(n.After)))]);
    }

    private static CallRules ControllerRules(bool isChange) =>
        new(null, IsRepeatable: true, NeedsController: true, AttemptTimeout: CallRules.WorkTimeout, IsChange: isChange);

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
