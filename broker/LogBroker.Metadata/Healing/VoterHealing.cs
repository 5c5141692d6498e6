using LogBroker.Protocol;

namespace LogBroker.Metadata;

/// <summary>Fits the voters of the metadata log to the nodes that are not given up (R74 in docs/internals/replication.md). Pure.</summary>
internal static class VoterHealing
{
    /// <summary>Fewer voters would leave the metadata on one node's disk.</summary>
    private const int VotersMin = 3;

    /// <summary>False if no <see cref="Fit"/> can add voters. It costs almost nothing.</summary>
    public static bool MayGrow(PartitionInfo metadata, int members, int votersMax) =>
        metadata is { Target: null, Nodes.Count: >= VotersMin and var voters } && voters + 2 <= Math.Min(members, votersMax);

    /// <summary>The metadata's new target, or null if it stays as it is.</summary>
    public static WantedNodes? Fit(HealingView view, bool mayGrow)
    {
        ClusterMap map = view.Map;
        var metadata = new PartitionInfo(map.Topics.Find(MetadataPartition.TopicId)!, 0);
        IReadOnlyList<NodeId> voters = metadata.FinalNodes;
        if (voters.Count < VotersMin || view.HasMoveThatCanFinish(metadata))
        {
            return null;
        }

        // As the preferred leader, the controller stays in its place. Another one would start every outage again.
        NodeId[] kept = [.. voters.Where(n => !view.GivenUp.Contains(n)).OrderBy(n => n != view.Controller)];
        ClusterMap remaining = map with
        {
            Nodes = [.. map.Nodes.Where(n => kept.Contains(n.Node)).Union(view.Candidates)],
            MetadataVoters = Math.Max(VotersMin, map.MetadataVoters),
        };
        if (InternalReplicas.Fit(remaining, [metadata.Topic], _ => kept) is not [{ Nodes.Count: >= VotersMin } fit])
        {
            return null;
        }

        return kept.Length < voters.Count || (mayGrow && fit.Nodes.Count > voters.Count) ? fit : null;
    }
}
