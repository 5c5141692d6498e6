namespace LogBroker.Metadata;

/// <summary>
/// Moves replicas from heavy nodes to light ones, the largest that fit first. No move puts more replicas of a partition into one rack.
/// Terminates because each move narrows the gap between two nodes.
/// </summary>
internal static class ByteBalance
{
    /// <summary>Two nodes are balanced if they differ by at most the average load divided by this.</summary>
    private const int ToleranceDivisor = 10;

    public static void Balance(PlanDraft draft)
    {
        if (draft.Eligible.Count < 2)
        {
            return;
        }

        // Move towards the average first, so that no node receives data only to pass as much on.
        long average = draft.Eligible.Sum(n => n.Weight) / draft.Eligible.Count;
        long tolerance = average / ToleranceDivisor;
        ShiftUntilStable(draft, tolerance, (heavy, light) => Math.Min(heavy.Weight - average, average - light.Weight));

        // Racks and large partitions can keep nodes from the average.
        ShiftUntilStable(draft, tolerance, (heavy, light) => (heavy.Weight - light.Weight + 1) / 2);
    }

    private static void ShiftUntilStable(PlanDraft draft, long tolerance, Func<DraftNode, DraftNode, long> weightToMove)
    {
        for (bool hasMoved = true; hasMoved;)
        {
            hasMoved = false;
            foreach (DraftNode heavy in draft.Eligible.OrderByDescending(n => n.Weight).ToArray())
            {
                foreach (DraftNode light in draft.Eligible.OrderBy(n => n.Weight).ToArray())
                {
                    hasMoved |= heavy.Weight - light.Weight > tolerance && weightToMove(heavy, light) > 0
                        && Shift(draft, heavy, light, weightToMove);
                }
            }
        }
    }

    private static bool Shift(PlanDraft draft, DraftNode heavy, DraftNode light, Func<DraftNode, DraftNode, long> weightToMove)
    {
        bool hasMoved = false;
        foreach (DraftPartition partition in heavy.Movable.ToArray())
        {
            // Moving a replica nearly as large as the gap would only reverse the gap, and a small size change would move it back.
            bool helps = partition.Weight * 4 <= (heavy.Weight - light.Weight) * 3 && partition.Weight < 2 * weightToMove(heavy, light);
            bool keepsCoordinator = !partition.HasCoordinator || (partition.Nodes[0] != heavy && partition.Nodes[0].MayLead);
            hasMoved |= helps
                && keepsCoordinator
                && !partition.Nodes.Contains(light)
                && partition.RackMatesOf(light, leaving: heavy) <= partition.RackMatesOf(heavy)
                && draft.Move(partition, heavy, light);
        }

        return hasMoved;
    }
}
