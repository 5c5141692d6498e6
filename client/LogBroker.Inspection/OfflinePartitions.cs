namespace LogBroker.Inspection;

/// <summary>Finds the partitions that only an operator can bring back, and names the command for that. Pure.</summary>
internal static class OfflinePartitions
{
    private const string Command = "logbroker cluster recover-partition";

    /// <summary>The partitions that have no majority without these nodes. The metadata's own is recovered offline.</summary>
    public static PartitionView[] Without(SurveyView view, IReadOnlyCollection<int> lost) =>
        [.. view.Partitions.Where(p => p.Topic != SurveyView.MetadataTopic && p.LacksMajorityWithout(lost))];

    public static IEnumerable<ClusterFinding> Findings(SurveyView view)
    {
        if (view.Nodes is [{ Description.PeerAddress: "" }])
        {
            yield break; // a node that runs alone is repaired while it is stopped
        }

        if (view.Partitions.Any(p => p.Topic == SurveyView.MetadataTopic && p.LacksMajorityWithout([])))
        {
            yield return new ClusterFinding(
                Severity.Critical, "too many replicas of the metadata are damaged or cannot vote", "logbroker storage recover --help");
            yield break;
        }

        PartitionView[] offline = Without(view, []);
        if (offline.Length > 0)
        {
            yield return new ClusterFinding(
                Severity.Critical,
                $"offline until recovered, because too many replicas are damaged or cannot vote: {NamesOf(offline)}",
                CommandFor(offline));
        }

        int[] silent = [.. view.Nodes.Where(node => node.Presence == NodeContact.Silent).Select(node => node.NodeId)];
        PartitionView[] waiting = [.. Without(view, silent).Except(offline)];
        if (waiting.Length > 0 && view.ControllerNodeId != 0)
        {
            string nodes = string.Join(',', silent);
            yield return new ClusterFinding(
                Severity.Note,
                $"offline until node {nodes} returns, or is given up: {NamesOf(waiting)}",
                $"{CommandFor(waiting)} --lost {nodes}");
        }
    }

    private static string NamesOf(PartitionView[] partitions) => ClusterHealth.Names([.. partitions.Select(p => p.Name)]);

    private static string CommandFor(PartitionView[] partitions) => $"{Command} {(partitions is [var only] ? only.Name : "--all")}";
}
