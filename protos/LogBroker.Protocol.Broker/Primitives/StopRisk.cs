namespace LogBroker.Protocol;

/// <summary>Decides whether stopping a node would cost one partition its majority. The broker's probe and the CLI share it.</summary>
/// <param name="Replicas">The nodes that have the partition.</param>
/// <param name="InSync">The replicas that its leader reports as in sync; null without such a report.</param>
/// <param name="MovingTo">The target of its reassignment; empty without one.</param>
public sealed record StopRisk(IReadOnlyList<int> Replicas, IReadOnlyList<int>? InSync, IReadOnlyList<int> MovingTo)
{
    /// <summary>A partition with fewer replicas needs all of them, so waiting would not help it.</summary>
    public const int ReplicasMin = 3;

    /// <summary>Returns why the node should keep running, as text to print after the partition's name; null if it may stop.</summary>
    /// <param name="node">The node to stop.</param>
    /// <param name="running">The nodes that are reachable.</param>
    public string? Of(int node, IReadOnlySet<int> running)
    {
        int majority = (Replicas.Count / 2) + 1;
        bool isLostAlready = Replicas.Count(running.Contains) < majority;
        if (isLostAlready || !running.Contains(node) || !(Replicas.Contains(node) || MovingTo.Contains(node)))
        {
            return null;
        }

        int others = Replicas.Count(replica => replica != node && running.Contains(replica) && InSync?.Contains(replica) == true);
        if (MovingTo.Count > 0)
        {
            return "is being reassigned";
        }

        if (Replicas.Count < ReplicasMin)
        {
            return null;
        }

        if (InSync is null)
        {
            return "has no leader that reports which replicas are in sync";
        }

        return others < majority ? $"would have {others} of {Replicas.Count} replicas in sync, and needs {majority}" : null;
    }
}
