namespace LogBroker.Cluster;

/// <summary>Evens out the preferred leaders by changing the order of a partition's nodes. That copies nothing.</summary>
internal static class LeaderBalance
{
    /// <summary>Takes the lead from nodes that may not lead, and from those that lead two more than another replica's node.</summary>
    public static void Even(PlanDraft draft, IEnumerable<DraftPartition> partitions)
    {
        // Those that move anyway come first: they make the plan no longer.
        DraftPartition[] inOrder = [.. partitions.OrderBy(p => p.IsChanged ? 0 : 1)];
        for (bool hasChanged = true; hasChanged;)
        {
            hasChanged = false;
            foreach (DraftPartition partition in inOrder)
            {
                DraftNode leader = partition.Nodes[0];
                hasChanged |= partition.Nodes.Where(n => n.MayLead).MinBy(n => n.Leaders) is { } least
                    && (!leader.MayLead || leader.Leaders - least.Leaders > 1)
                    && draft.Prefer(partition, least);
            }
        }
    }
}
