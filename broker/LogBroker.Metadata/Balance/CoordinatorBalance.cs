namespace LogBroker.Metadata;

/// <summary>
/// Spreads the preferred leaders of each coordinators' topic over the nodes. Their work follows the number of groups, transactions and
/// queues, so neither their bytes nor the cluster's total of leaders would. No move puts more replicas of a partition into one rack.
/// </summary>
internal static class CoordinatorBalance
{
    public static void Balance(PlanDraft draft)
    {
        foreach (IGrouping<string, DraftPartition> topic in draft.Movable.Where(p => p.HasCoordinator).GroupBy(p => p.Name.Topic))
        {
            Dictionary<DraftNode, List<DraftPartition>> led =
                draft.Eligible.Where(n => n.MayLead).ToDictionary(n => n, n => topic.Where(p => p.Nodes[0] == n).ToList());
            foreach (DraftPartition partition in topic.Where(p => !p.Nodes[0].MayLead))
            {
                if (partition.Nodes.Where(n => n.MayLead).MinBy(n => led[n].Count) is { } least && draft.PreferLeader(partition, least))
                {
                    led[least].Add(partition);
                }
            }

            Spread(draft, led);
        }
    }

    private static void Spread(PlanDraft draft, Dictionary<DraftNode, List<DraftPartition>> led)
    {
        while (led.Count > 1)
        {
            DraftNode most = led.Keys.MaxBy(n => (led[n].Count, n.Leaders))!;
            DraftNode least = led.Keys.MinBy(n => (led[n].Count, n.Leaders))!;
            if (led[most].Count - led[least].Count <= 1)
            {
                return;
            }

            DraftPartition partition = led[most].MinBy(p => (!p.Nodes.Contains(least), p.Weight))!;
            bool hasReplica = partition.Nodes.Contains(least) || draft.Move(partition, ReplacedBy(partition, least), least);
            if (!hasReplica || !draft.PreferLeader(partition, least))
            {
                return;
            }

            led[most].Remove(partition);
            led[least].Add(partition);
        }
    }

    /// <summary>There always is one: a replica in the same rack, or else any.</summary>
    private static DraftNode ReplacedBy(DraftPartition partition, DraftNode to) => partition.Nodes
        .Where(n => partition.RackMatesOf(to, leaving: n) <= partition.RackMatesOf(n))
        .MaxBy(n => (!n.AcceptsReplicas, n.Weight))!;
}
