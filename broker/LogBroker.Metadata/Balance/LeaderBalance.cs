namespace LogBroker.Metadata;

/// <summary>Evens out the preferred leaders by changing the order of a partition's nodes. That copies nothing.</summary>
internal static class LeaderBalance
{
    /// <summary>Moves leadership off nodes that may not lead, or that lead at least two more partitions than another replica.</summary>
    public static void Balance(PlanDraft draft, IEnumerable<DraftPartition> partitions)
    {
        // Partitions that move anyway come first, because they add no step to the plan.
        DraftPartition[] inOrder = [.. partitions.OrderBy(p => p.IsChanged ? 0 : 1)];
        for (bool hasChanged = true; hasChanged;)
        {
            hasChanged = false;
            foreach (DraftPartition partition in inOrder)
            {
                DraftNode leader = partition.Nodes[0];
                hasChanged |= partition.Nodes.Where(n => n.MayLead).MinBy(n => n.Leaders) is { } least
                    && (!leader.MayLead || leader.Leaders - least.Leaders > 1)
                    && draft.PreferLeader(partition, least);
            }
        }
    }
}
