using LogBroker.Protocol;

namespace LogBroker.Metadata;

/// <summary>The stage of an unreachable node's healing.</summary>
public enum HealingPhase
{
    /// <summary>Healing is switched off, leaves this node alone, or has nowhere to move its replicas.</summary>
    Idle,

    /// <summary>The node is not given up yet.</summary>
    Waiting,

    /// <summary>Partitions move, or wait for their turn.</summary>
    Moving,

    /// <summary>The partitions that are left cannot be moved.</summary>
    Blocked,

    /// <summary>The node has no replicas.</summary>
    Done,
}

/// <summary>What the controller does about an unreachable node. Immutable.</summary>
/// <param name="Node">The node.</param>
/// <param name="Phase">The stage.</param>
/// <param name="Text">When healing begins, how far it is, or why it cannot act. It continues a sentence that names the node.</param>
public sealed record HealingStatus(NodeId Node, HealingPhase Phase, string Text)
{
    private const int NamesMax = 3;

    /// <param name="view">The cluster.</param>
    /// <param name="node">An unreachable node that is not being removed.</param>
    /// <param name="leftMs">The time until it is given up; null for never.</param>
    /// <param name="plan">The latest plan.</param>
    /// <param name="mayName">True for a topic that the reader may see.</param>
    internal static HealingStatus Of(HealingView view, MapNode node, long? leftMs, HealingPlan plan, Func<string, bool> mayName)
    {
        NodeId id = node.Node;
        PartitionInfo[] held = [.. view.Map.Partitions.Where(p => p.Includes(id))];
        if (held.Length == 0)
        {
            return new(id, HealingPhase.Done, $"it has no replicas left: start it, or run `logbroker cluster remove-node {id}`");
        }

        if (leftMs is null || node.IsDraining)
        {
            string why = leftMs is null ? $"{DefaultKeys.ReplaceAfter} is -1" : "it is drained";
            return new(id, HealingPhase.Idle, $"its replicas are not replaced, because {why}");
        }

        if (view.GivenUp.Contains(id))
        {
            return InProgress(id, held.ToLookup(p => plan.States.GetValueOrDefault(p.Id, HealingState.Queued)), mayName);
        }

        MapNode[] candidates = [.. view.Candidates];
        bool canAct = held.Any(p => !p.IsMetadata && candidates.Any(c => !p.FinalNodes.Contains(c.Node)))
            || VoterHealing.Fit(view with { GivenUp = new HashSet<NodeId>(view.GivenUp) { id } }, mayGrow: false) is not null;
        return canAct
            ? new(id, HealingPhase.Waiting, $"healing of its {Partitions(held.Length)} begins in {RoundedUp(leftMs.Value)}")
            : new(id, HealingPhase.Idle, "its replicas cannot be replaced, because no other node can take them: start it, or add a node");
    }

    private static HealingStatus InProgress(NodeId node, ILookup<HealingState, PartitionInfo> held, Func<string, bool> mayName)
    {
        int moving = held[HealingState.Moving].Count();
        int left = moving + held[HealingState.Queued].Count();
        string now = moving == 0 ? "" : $", and is moving {moving}";
        List<string> parts = left == 0 ? [] : [$"healing has {Partitions(left)} left to move{now}"];
        foreach (IGrouping<HealingState, PartitionInfo> same in held.OrderBy(group => group.Key))
        {
            string? why = same.Key switch
            {
                HealingState.Stalled => "whose move makes no progress, as `logbroker cluster moves` explains",
                HealingState.NoLeader => "without a leader that the controller reaches",
                HealingState.NoNode => "for which no other node is available",
                HealingState.NoSpace => "for which no other node reports the disk space above Storage:DiskLowWatermark",
                _ => null,
            };
            if (why is not null)
            {
                parts.Add($"healing cannot move {Partitions(same.Count())} {why}{Names([.. same], mayName)}");
            }
        }

        return new(node, left == 0 ? HealingPhase.Blocked : HealingPhase.Moving, string.Join("; ", parts));
    }

    private static string Names(PartitionInfo[] partitions, Func<string, bool> mayName)
    {
        TopicPartition[] names =
            [.. partitions.Where(p => mayName(p.Topic.Name)).OrderBy(p => p.Topic.IsInternal).Take(NamesMax).Select(p => p.Name)];
        string more = names.Length < partitions.Length ? $" and {partitions.Length - names.Length} more" : "";
        return names.Length == 0 ? "" : $": {string.Join(", ", names)}{more}";
    }

    private static string Partitions(int count) => count == 1 ? "1 partition" : $"{count} partitions";

    private static string RoundedUp(long ms)
    {
        long unit = ms > TimeSpan.MillisecondsPerMinute ? TimeSpan.MillisecondsPerMinute : TimeSpan.MillisecondsPerSecond;
        return HumanUnits.OfMilliseconds(Math.Max(1, (ms + unit - 1) / unit) * unit);
    }
}
