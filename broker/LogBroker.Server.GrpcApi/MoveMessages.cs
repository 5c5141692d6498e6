using LogBroker.Metadata;
using LogBroker.Protocol;
using LogBroker.Protocol.V1;
using LogBroker.Server.Security;

namespace LogBroker.Server.GrpcApi;

/// <summary>Converts reassignment plans and reassignments (moves) to messages of the public API. Pure.</summary>
internal static class MoveMessages
{
    /// <summary>A plan, without the topics that the caller may not describe.</summary>
    public static MovePlanInfo ToInfo(MovePlan plan, Caller caller) => new()
    {
        Moves =
        {
            plan.Moves.Where(move => caller.MayList(move.Partition.Topic)).Select(move => new MovePlanInfo.Types.Move
            {
                Topic = move.Partition.Topic,
                Partition = move.Partition.Partition,
                FromNodeIds = { Ids(move.From) },
                ToNodeIds = { Ids(move.To) },
                SizeBytes = move.Bytes,
            }),
        },
        Nodes =
        {
            plan.Nodes.Select(node => new MovePlanInfo.Types.Share
            {
                NodeId = node.Node.Value,
                Rack = node.Rack,
                Before = ToInfo(node.Before),
                After = ToInfo(node.After),
            }),
        },
    };

    /// <summary>Converts a move. The API's state numbers are the broker's plus one.</summary>
    public static MoveInfo ToInfo(PartitionMove move) => new()
    {
        Topic = move.Partition.Topic,
        Partition = move.Partition.Partition,
        FromNodeIds = { Ids(move.From) },
        ToNodeIds = { Ids(move.To) },
        LeaderNodeId = move.Leader.Value,
        State = (MoveInfo.Types.State)(move.Progress.State + 1),
        Reason = move.Progress.Reason,
        StateMs = move.Progress.StateMs,
        BytesLeft = move.Progress.BytesLeft,
        BytesPerSecond = move.Progress.BytesPerSecond,
        TimeLeftMs = move.Progress.TimeLeftMs,
    };

    /// <summary>The requested target assignment of one partition.</summary>
    public static WantedNodes ToTarget(ReassignRequest.Types.Wanted wanted) =>
        new(new TopicPartition(wanted.Topic, wanted.Partition), [.. wanted.NodeIds.Select(id => new NodeId(id))]);

    private static MovePlanInfo.Types.Load ToInfo(NodeLoad load) =>
        new() { Replicas = load.Replicas, Leaders = load.Leaders, SizeBytes = load.Bytes };

    private static IEnumerable<int> Ids(IReadOnlyList<NodeId> nodes) => nodes.Select(node => node.Value);
}
