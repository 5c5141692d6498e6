using LogBroker.Client;

namespace LogBroker.Inspection;

/// <summary>Says which replicas a reassignment removes, and which nodes it waits for.</summary>
internal static class MoveWarnings
{
    public static bool RemovesReplicas(PlannedMove move) => move.ToNodeIds.Count < move.FromNodeIds.Count;

    public static async Task<List<string>> DescribeAsync(LogBrokerClient client, MovePlan plan, CancellationToken ct) =>
        plan.Moves.Count == 0 ? [] : Of(plan.Moves, await NodeConditions.FetchAsync(new PlanLookups(client, ct)));

    public static List<string> Of(IReadOnlyList<PlannedMove> moves, NodeConditions nodes)
    {
        List<string> warnings =
        [
            .. moves.Where(RemovesReplicas).CountBy(move => (From: move.FromNodeIds.Count, To: move.ToNodeIds.Count))
                .Select(same => FewerReplicas(same.Value, same.Key.From, same.Key.To)),
            .. nodes.Unknown,
            .. NodeConditions.Sentences(nodes.Down, moves, move => move.ToNodeIds.Except(move.FromNodeIds), (node, some) =>
                $"node {node} is down, so moving {some} to it waits until it is back"),
            .. NodeConditions.Sentences(nodes.Down, moves, move => move.ToNodeIds.Intersect(move.FromNodeIds), (node, some) =>
                $"node {node} is down, and stays a replica of {some}"),
            .. NodeConditions.Sentences(nodes.Down, moves, move => move.FromNodeIds.Except(move.ToNodeIds), (node, some) =>
                $"node {node} is down, so its copies of {some} are deleted only when it is back"),
            .. NodeConditions.Sentences(nodes.Drained, moves, move => move.ToNodeIds, (node, some) =>
                $"node {node} is drained, and has replicas of {some}; until it is undrained, it leads only where no other replica can"),
        ];
        int waiting = moves.Count(move => !nodes.HasMajority(move.FromNodeIds) || !nodes.HasMajority(move.ToNodeIds));
        if (waiting > 0)
        {
            warnings.Add($"moving {HumanSize.Counted(waiting, "partition")} waits until a majority of the old replicas is up, "
                + "and a majority of the new ones");
        }

        return warnings;
    }

    private static string FewerReplicas(int partitions, int from, int to)
    {
        string effect = to switch
        {
            1 => "a partition is then offline while its node is down, and its records are lost with that node's disk",
            2 => "a partition is then offline while either of its nodes is down",
            _ => $"a partition then stays available with at most {HumanSize.Counted((to - 1) / 2, "node")} down",
        };
        string some = HumanSize.Counted(partitions, "partition");
        return $"this cuts {some} from {from} replicas to {to}, and deletes the other copies; {effect}";
    }
}
