using LogBroker.Client;

namespace LogBroker.Cli;

/// <summary>Converts reassignment plans and moves to output records. Machine formats use the proto's names; tables shorter ones.</summary>
internal static class MoveRecords
{
    /// <summary>A plan: its moves, and each node before and after.</summary>
    public static OutputRecord Plan(MovePlan plan, bool isApplied, OutputFormat format) => new()
    {
        { "applied", isApplied, isApplied ? "yes" : "no" },
        { "partitions", plan.Moves.Count, HumanSize.Count(plan.Moves.Count) },
        { "bytesToCopy", plan.BytesToCopy, HumanSize.Bytes(plan.BytesToCopy) },
        { "moves", plan.Moves.Select(move => format == OutputFormat.Table ? ForTable(move) : ForMachine(move)).ToArray() },
        { "nodes", plan.Nodes.Select(node => format == OutputFormat.Table ? ForTable(node) : ForMachine(node)).ToArray() },
    };

    /// <summary>The whole <c>cluster moves</c> report as one document.</summary>
    public static OutputRecord Report(MovesReport report) => new()
    {
        { "summary", MoveText.Summary(report) },
        { "atRest", report.IsAtRest },
        { "throttleBytesPerSecond", report.ThrottleBytesPerSecond },
        { "removingNodeIds", report.RemovingNodeIds },
        { "moves", report.Moves.Select(ForMachine).ToArray() },
    };

    /// <summary>A line of <c>cluster moves</c>.</summary>
    public static OutputRecord Move(PartitionMove move, OutputFormat format) =>
        format == OutputFormat.Table ? ForTable(move) : ForMachine(move);

    private static OutputRecord ForMachine(PartitionMove move) => new()
    {
        { "topic", move.Topic },
        { "partition", move.Partition },
        { "fromNodeIds", move.FromNodeIds },
        { "toNodeIds", move.ToNodeIds },
        { "leaderNodeId", move.LeaderNodeId },
        { "state", Word(move.State) },
        { "stateMs", (long)move.TimeInState.TotalMilliseconds },
        { "bytesLeft", move.BytesLeft },
        { "bytesPerSecond", move.BytesPerSecond },
        { "timeLeftMs", (long?)move.TimeLeft?.TotalMilliseconds },
        { "reason", move.Reason },
    };

    private static OutputRecord ForTable(PartitionMove move)
    {
        bool isCopying = move.State == MoveState.Copying;
        return new OutputRecord
        {
            { "partition", $"{move.Topic}/{move.Partition}" },
            { "from", move.FromNodeIds },
            { "to", move.ToNodeIds },
            { "state", Word(move.State) },
            { "since", HumanSize.Duration(move.TimeInState) },
            { "left", move.BytesLeft, isCopying || move.BytesLeft > 0 ? HumanSize.Bytes(move.BytesLeft) : "" },
            { "rate", move.BytesPerSecond, isCopying ? MoveText.Rate(move.BytesPerSecond) : "" },
            { "timeLeft", !isCopying ? "" : move.TimeLeft is { } left ? HumanSize.Duration(left) : "?" },
            { "reason", move.Reason },
        };
    }

    private static OutputRecord ForMachine(PlannedMove move) => new()
    {
        { "topic", move.Topic },
        { "partition", move.Partition },
        { "fromNodeIds", move.FromNodeIds },
        { "toNodeIds", move.ToNodeIds },
        { "sizeBytes", move.SizeBytes },
        { "bytesToCopy", move.BytesToCopy },
    };

    private static OutputRecord ForTable(PlannedMove move) => new()
    {
        { "partition", $"{move.Topic}/{move.Partition}" },
        { "from", move.FromNodeIds },
        { "to", move.ToNodeIds },
        { "toCopy", move.BytesToCopy, HumanSize.Bytes(move.BytesToCopy) },
    };

    private static OutputRecord ForMachine(NodeShare node) => new()
    {
        { "nodeId", node.NodeId },
        { "rack", node.Rack },
        { "replicasBefore", node.Before.Replicas },
        { "replicasAfter", node.After.Replicas },
        { "leadersBefore", node.Before.Leaders },
        { "leadersAfter", node.After.Leaders },
        { "sizeBytesBefore", node.Before.SizeBytes },
        { "sizeBytesAfter", node.After.SizeBytes },
    };

    private static OutputRecord ForTable(NodeShare node) => new()
    {
        { "node", node.NodeId },
        { "rack", node.Rack },
        { "replicas", Change(HumanSize.Count(node.Before.Replicas), HumanSize.Count(node.After.Replicas)) },
        { "leaders", Change(HumanSize.Count(node.Before.Leaders), HumanSize.Count(node.After.Leaders)) },
        { "size", Change(HumanSize.Bytes(node.Before.SizeBytes), HumanSize.Bytes(node.After.SizeBytes)) },
    };

    private static string Change(string before, string after) => before == after ? before : $"{before} -> {after}";

    private static string Word(MoveState state) => state.ToString().ToLowerInvariant();
}
