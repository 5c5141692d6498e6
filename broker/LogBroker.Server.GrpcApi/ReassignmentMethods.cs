using Grpc.Core;
using LogBroker.Cluster;
using LogBroker.Metadata;
using LogBroker.Protocol;
using LogBroker.Protocol.V1;
using LogBroker.Server.Security;

namespace LogBroker.Server.GrpcApi;

/// <summary>The methods of logbroker.v1.Cluster that add or remove nodes and move replicas. Only translates to broker calls.</summary>
internal sealed class ReassignmentMethods(IBroker broker, ClusterDescriptionCache recent)
{
    public void AddTo(ServiceTable table)
    {
        table.Unary(ClusterMethods.AddNode, AddNode);
        table.Unary(ClusterMethods.RemoveNode, RemoveNode);
        table.Unary(ClusterMethods.ReplaceNode, ReplaceNode);
        table.Unary(ClusterMethods.PlanMoves, PlanMoves);
        table.Unary(ClusterMethods.Reassign, Reassign);
        table.Unary(ClusterMethods.CancelMoves, CancelMoves);
        table.Unary(ClusterMethods.ThrottleMoves, ThrottleMoves);
        table.Unary(ClusterMethods.ListMoves, ListMoves);
    }

    private static MovePlanInfo Respond(ServerCallContext context, Result<MovePlan> plan) =>
        plan.IsOk ? MoveMessages.ToInfo(plan.Value, context.Caller) : context.Refuse<MovePlanInfo>(plan.Error);

    private static BrokerError? CheckId(string field, int id) => RequestErrors.OutOfRange(field, id, 1, int.MaxValue);

    private AuditedMoves MovesOf(ServerCallContext context) => new(broker.Moves, context.Caller, context.CancellationToken);

    private async Task<AddNodeResponse> AddNode(AddNodeRequest request, ServerCallContext context)
    {
        var error = CheckId("node_id", request.NodeId) ?? await MovesOf(context).AddNode(new NodeId(request.NodeId), request.PeerAddress);
        return error is null ? new AddNodeResponse() : context.Refuse<AddNodeResponse>(error);
    }

    private async Task<MovePlanInfo> RemoveNode(RemoveNodeRequest request, ServerCallContext context) =>
        CheckId("node_id", request.NodeId) is { } error
            ? Respond(context, error)
            : Respond(context, await MovesOf(context).RemoveNode(new NodeId(request.NodeId), request.MoveReplicas, request.ValidateOnly));

    private async Task<MovePlanInfo> ReplaceNode(ReplaceNodeRequest request, ServerCallContext context) =>
        (CheckId("node_id", request.NodeId) ?? CheckId("by_node_id", request.ByNodeId)) is { } error
            ? Respond(context, error)
            : Respond(
                context,
                await MovesOf(context).ReplaceNode(new NodeId(request.NodeId), new NodeId(request.ByNodeId), request.ValidateOnly));

    private async Task<MovePlanInfo> PlanMoves(PlanMovesRequest request, ServerCallContext context)
    {
        // A plan is executed as shown, and one that omitted topics would not be balanced.
        var error = RequestErrors.OutOfRange("replicas", request.Replicas, 0, int.MaxValue)
            ?? (request.Topics.Count > 0 ? null : context.Caller.CheckAllTopics(broker.Topics));
        return error is not null
            ? Respond(context, error)
            : Respond(context, await broker.Moves.Plan(new PlanRequest([.. request.Topics], request.Replicas), context.CancellationToken));
    }

    private async Task<MovePlanInfo> Reassign(ReassignRequest request, ServerCallContext context) =>
        Respond(context, await MovesOf(context).Reassign([.. request.Partitions.Select(MoveMessages.ToTarget)], request.ValidateOnly));

    private async Task<MovePlanInfo> CancelMoves(CancelMovesRequest request, ServerCallContext context)
    {
        if (request.All && request.Partitions.Count > 0)
        {
            return Respond(
                context, RequestErrors.Invalid("all", "true", "contradicts the partitions that are named; leave one of them out"));
        }

        TopicPartition[]? named = request.All ? null : [.. request.Partitions.Select(p => new TopicPartition(p.Topic, p.Partition))];
        return Respond(context, await MovesOf(context).Cancel(named));
    }

    private async Task<ThrottleMovesResponse> ThrottleMoves(ThrottleMovesRequest request, ServerCallContext context)
    {
        var error = RequestErrors.OutOfRange("bytes_per_second", request.BytesPerSecond, 0, long.MaxValue)
            ?? await MovesOf(context).Throttle(request.BytesPerSecond);
        return error is null ? new ThrottleMovesResponse() : context.Refuse<ThrottleMovesResponse>(error);
    }

    private async Task<ListMovesResponse> ListMoves(ListMovesRequest request, ServerCallContext context)
    {
        // Read first: a node that becomes the controller meanwhile must not present its earlier state as the controller's.
        NodeId controller = broker.Controller;
        Result<MovesReport> report = await broker.Moves.List(context.CancellationToken);
        if (!report.IsOk)
        {
            return context.Refuse<ListMovesResponse>(report.Error);
        }

        Caller caller = context.Caller;
        return new ListMovesResponse
        {
            Moves = { report.Value.Moves.Where(move => caller.MayList(move.Partition.Topic)).Select(MoveMessages.ToInfo) },
            RemovingNodeIds = { report.Value.Removing.Select(node => node.Value) },
            ThrottleBytesPerSecond = report.Value.BytesPerSecond,
            NodeId = broker.NodeId.Value,
            ControllerNodeId = controller.Value,
            ControllerAddress = context.Addresses.Of(recent.Get().Nodes.FirstOrDefault(node => node.Node == controller)?.Registered),
        };
    }
}
