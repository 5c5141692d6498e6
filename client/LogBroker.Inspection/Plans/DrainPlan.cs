namespace LogBroker.Inspection;

/// <summary>The effects of draining a node.</summary>
/// <param name="Moving">The partitions whose leadership another replica can take now; null if that is unknown.</param>
/// <param name="Warnings">The leaderships that stay or wait, and what stopping the node would then take offline.</param>
internal sealed record DrainPlan(int? Moving, IReadOnlyList<string> Warnings)
{
    /// <param name="lookups">Its client has short timeouts, because it queries every node.</param>
    /// <param name="node">The node to drain.</param>
    public static async Task<DrainPlan> OfAsync(PlanLookups lookups, int node)
    {
        Lookup<SurveyView> found = await lookups.RunAsync(ct => NodeSurvey.RunAsync(lookups.Client, lookups.Client, topic: null, ct));
        return found.Value is { } view
            ? Of(view, node)
            : new DrainPlan(null, [$"which partitions node {node} leads is unknown: {found.Failure}"]);
    }

    public static DrainPlan Of(SurveyView view, int node)
    {
        NodeView[] others = [.. view.Nodes.Where(other => other.NodeId != node)];
        int[] down = [.. others.Where(other => other.Status is null).Select(other => other.NodeId)];
        int[] drained = [.. others.Where(other => other.Description.IsDraining).Select(other => other.NodeId).Except(down)];
        int[] unfit = [node, .. down, .. drained];
        bool HasSuccessor(PartitionView partition) => partition.ReplicaNodeIds.Except(unfit)
            .Any(other => !partition.Progress.Any(replica => replica.NodeId == other && !replica.IsInSync));

        PartitionView[] hosted = [.. view.Partitions.Where(p => p.ReplicaNodeIds.Contains(node))];
        PartitionView[] shared = [.. hosted.Where(p => p.ReplicaNodeIds.Count > 1)];
        PartitionView[] led = [.. shared.Where(p => p.LeaderNodeId == node)];
        PartitionView[] waiting = [.. led.Where(p => !HasSuccessor(p))];
        PartitionView[] alone = [.. hosted.Where(p => p.ReplicaNodeIds.Count == 1)];
        PartitionView[] needing = [.. shared.Where(p => p.LacksMajorityWithout([node, .. down]))];
        List<string> warnings =
        [
            .. NodeConditions.Sentences(down, shared, p => p.ReplicaNodeIds, (other, some) =>
                $"node {other} is down, and shares {some} with node {node}"),
            .. NodeConditions.Sentences(drained, shared, p => p.ReplicaNodeIds, (other, some) =>
                $"node {other} is drained too, and shares {some} with node {node}"),
        ];
        if (waiting.Length > 0)
        {
            warnings.Add($"node {node} keeps leading {Names(waiting)} until another replica is up, in sync and not drained");
        }

        if (alone.Length > 0)
        {
            warnings.Add($"node {node} has the only replica of {Names(alone)}; it keeps leading there, and stopping it takes that offline");
        }

        if (needing.Length > 0)
        {
            warnings.Add($"do not stop node {node} yet: without it, no majority is left for {Names(needing)}");
        }

        return new DrainPlan(led.Length - waiting.Length, warnings);
    }

    private static string Names(PartitionView[] partitions) =>
        $"{HumanSize.Counted(partitions.Length, "partition")} ({ClusterHealth.Names([.. partitions.Select(p => p.Name)])})";
}
