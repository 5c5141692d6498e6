namespace LogBroker.Inspection;

/// <summary>Finds the partitions that only an operator can bring back, and names the command for that. Pure.</summary>
/// <remarks>
/// A replica in doubt is reported like one without voting rights, although its vote counts when every voter votes. So the sentences do
/// not claim that a recovery is needed while an election or a returning node may still end the outage.
/// </remarks>
internal static class OfflinePartitions
{
    private const string Command = "logbroker cluster recover-partition";
    private const string Cause = "too many replicas are damaged or lack full voting rights";

    /// <summary>The partitions that have no majority without these nodes. The metadata's own is recovered offline.</summary>
    public static PartitionView[] Without(SurveyView view, IReadOnlyCollection<int> lost) =>
        [.. view.Partitions.Where(p => p.Topic != SurveyView.MetadataTopic && p.LacksMajorityWithout(lost))];

    public static IEnumerable<ClusterFinding> Findings(SurveyView view)
    {
        if (view.Nodes is [{ Description.PeerAddress: "" }])
        {
            // The broker's own topics are repaired while the node is stopped.
            if (view.Partitions.Where(p => p.QuarantinedOn.Count > 0 && !p.IsInternal).ToArray() is [_, ..] damaged)
            {
                yield return new ClusterFinding(
                    Severity.Critical, $"offline until recovered, because it is damaged: {NamesOf(damaged)}", CommandFor(damaged));
            }

            yield break;
        }

        int[] silent = [.. view.Nodes.Where(node => node.Presence == NodeContact.Silent).Select(node => node.NodeId)];
        if (MetadataFinding(view, silent) is { } metadata)
        {
            yield return metadata;
            yield break;
        }

        string nodes = string.Join(',', silent);
        PartitionView[] all = Without(view, silent);
        PartitionView[] awaitingVoter = [.. all.Where(p => AwaitsVoter(p, silent))];
        PartitionView[] offline = [.. Without(view, []).Except(awaitingVoter)];
        if (offline.Length > 0)
        {
            string until = offline.Any(p => p.WithoutVoteOn.Count > 0) ? "an election or a recovery" : "recovered";
            yield return new ClusterFinding(
                Severity.Critical, $"offline until {until}, because {Cause}: {NamesOf(offline)}", CommandFor(offline));
        }

        if (awaitingVoter.Length > 0)
        {
            yield return new ClusterFinding(
                Severity.Critical,
                $"offline while node {nodes} is away, because another replica lacks full voting rights: {NamesOf(awaitingVoter)}; "
                    + "start that node, or give it up",
                $"{CommandFor(awaitingVoter)} --lost {nodes}");
        }

        PartitionView[] waiting = [.. all.Except(offline).Except(awaitingVoter)];
        if (waiting.Length > 0 && view.ControllerNodeId != 0)
        {
            yield return new ClusterFinding(
                Severity.Note,
                $"offline until node {nodes} returns, or is given up: {NamesOf(waiting)}",
                $"{CommandFor(waiting)} --lost {nodes}");
        }
    }

    /// <summary>True if a voter is away, and the others would be a majority if all had full voting rights.</summary>
    private static bool AwaitsVoter(PartitionView partition, int[] silent) =>
        partition.ReplicaNodeIds.Intersect(silent).Any()
        && partition.LacksMajorityWithout(silent)
        && !(partition with { WithoutVoteOn = [] }).LacksMajorityWithout(silent);

    private static ClusterFinding? MetadataFinding(SurveyView view, int[] silent)
    {
        const string OfflineCommand = "logbroker storage recover --help";
        if (view.Partitions.FirstOrDefault(p => p.Topic == SurveyView.MetadataTopic) is not { } metadata)
        {
            return null;
        }

        if (AwaitsVoter(metadata, silent))
        {
            return new ClusterFinding(
                Severity.Critical,
                $"the metadata has no majority while node {string.Join(',', silent)} is away, "
                    + "because another replica lacks full voting rights; start that node, or give it up",
                OfflineCommand);
        }

        return metadata.LacksMajorityWithout([])
            ? new ClusterFinding(Severity.Critical, $"the metadata has no majority, because {Cause}", OfflineCommand)
            : null;
    }

    private static string NamesOf(PartitionView[] partitions) => ClusterHealth.Names([.. partitions.Select(p => p.Name)]);

    private static string CommandFor(PartitionView[] partitions) => $"{Command} {(partitions is [var only] ? only.Name : "--all")}";
}
