using LogBroker.Client;
using LogBroker.Protocol;

namespace LogBroker.Inspection;

/// <summary>The severity of a finding.</summary>
internal enum Severity
{
    /// <summary>Worth knowing; nothing is wrong.</summary>
    Note,

    /// <summary>Everything works, but would not after the next failure.</summary>
    Warning,

    /// <summary>Something does not work.</summary>
    Critical,
}

/// <summary>A health finding: its severity, its message, and a command that shows details.</summary>
internal sealed record ClusterFinding(Severity Severity, string Sentence, string Command)
{
    /// <summary>True for a finding that a rolling restart causes, or that does not make its next step unsafe.</summary>
    internal bool AllowsRollingRestart { get; init; }

    /// <summary>True if it says what healing does about a node. The summary has it also beside a worse finding.</summary>
    internal bool DescribesHealing { get; init; }
}

/// <summary>The health of a cluster: one sentence, and the findings it is based on. Immutable.</summary>
/// <param name="Findings">Most severe first.</param>
/// <param name="Summary">A human-readable sentence.</param>
internal sealed record ClusterHealth(IReadOnlyList<ClusterFinding> Findings, string Summary)
{
    private const int NamesMax = 3;
    private const string NodesCommand = "logbroker cluster nodes";

    /// <summary>True when nothing needs attention.</summary>
    public bool IsHealthy => Worst == Severity.Note;

    /// <summary>True when the next node of a rolling restart need not wait for anything.</summary>
    public bool AllowsRollingRestart => Findings.All(f => f.Severity == Severity.Note || f.AllowsRollingRestart);

    /// <summary>The severity of the worst finding.</summary>
    public Severity Worst => Findings.Count == 0 ? Severity.Note : Findings.Max(f => f.Severity);

    /// <summary>The exit code of <c>cluster health</c>.</summary>
    public ExitCode Exit => Worst switch
    {
        Severity.Critical => ExitCode.CheckCritical,
        Severity.Warning => ExitCode.CheckWarning,
        _ => ExitCode.Ok,
    };

    /// <summary>Evaluates the health of a cluster.</summary>
    public static ClusterHealth Of(SurveyView view)
    {
        ClusterFinding[] findings =
        [
            .. ForeignNodes(view).Concat(OfflinePartitions.Findings(view))
                .Concat(view.IsBootstrapped ? BootstrappedFindings(view) : NotBootstrapped(view))
                .Concat(Disks(view)).Concat(Drains(view)).Concat(Removals(view)).Concat(EvenReplicas(view)).Concat(DifferingSettings(view))
                .Concat(RetentionWaits(view)).Concat(FullPrefixes(view)).Concat(SharedRacks(view)).OrderByDescending(f => f.Severity),
        ];
        return new ClusterHealth(findings, SummaryOf(view, findings));
    }

    /// <summary><c>orders/0, orders/1, orders/2 and 4 more</c>.</summary>
    internal static string Names(IReadOnlyCollection<string> names) =>
        names.Count <= NamesMax ? string.Join(", ", names)
            : $"{string.Join(", ", names.Take(NamesMax))} and {HumanSize.Count(names.Count - NamesMax)} more";

    private static string SummaryOf(SurveyView view, ClusterFinding[] findings)
    {
        ClusterFinding[] problems = [.. findings.Where(f => f.Severity != Severity.Note)];
        if (problems.Length > 0)
        {
            string[] shown = [.. problems.Where((problem, i) => i == 0 || problem.DescribesHealing).Select(problem => problem.Sentence)];
            int others = problems.Length - shown.Length;
            string more = others > 0 ? $" (and {HumanSize.Counted(others, "more problem")})" : "";
            return $"{string.Join("; ", shown)}{more}; see: {problems[0].Command}";
        }

        PartitionView[] userPartitions = [.. view.Partitions.Where(p => !p.IsInternal)];
        string what = $"healthy: {HumanSize.Counted(view.Nodes.Count, "node")}, "
            + $"{HumanSize.Counted(userPartitions.Select(p => p.Topic).Distinct().Count(), "topic")}, "
            + $"{HumanSize.Counted(userPartitions.Length, "partition")}, "
            + (view.Nodes.Count == 1 ? "all online" : "all with a leader and in sync");
        return string.Join("; ", findings.Select(f => f.Sentence).Prepend(what));
    }

    private static IEnumerable<ClusterFinding> ForeignNodes(SurveyView view) => view.ForeignNodes.Select(s => new ClusterFinding(
        Severity.Critical,
        $"{s.Server} belongs to another cluster: {s.Nodes.ClusterId}, not {view.ClusterId}",
        $"logbroker cluster status -s {s.Server}"));

    private static IEnumerable<ClusterFinding> NotBootstrapped(SurveyView view)
    {
        string[] missing = [.. view.Nodes.Where(n => n.Status is null).Select(n => $"node {n.NodeId}")];
        string[] unreachable = [.. view.FailedServers.Select(s => $"{s.Server} does not respond ({s.Reason})")];
        string why = missing.Length == 0 ? "its nodes have not agreed yet"
            : "no response from " + Names(missing) + (unreachable.Length == 0 ? "" : "; " + string.Join(", ", unreachable));
        yield return new ClusterFinding(Severity.Critical, "the cluster is not formed: " + why, NodesCommand);
    }

    private static IEnumerable<ClusterFinding> BootstrappedFindings(SurveyView view)
    {
        // In a large cluster, only some nodes are voters of the metadata log.
        IReadOnlyList<int> voters = view.Partitions.FirstOrDefault(p => p.Topic == SurveyView.MetadataTopic)?.ReplicaNodeIds
            ?? [.. view.Nodes.Select(n => n.NodeId)];
        int unreachable = view.Nodes.Count(n => n.Presence == NodeContact.Silent && voters.Contains(n.NodeId));
        if (view.ControllerNodeId == 0)
        {
            yield return new ClusterFinding(
                Severity.Critical,
                "the cluster has no controller: topics cannot be changed"
                    + (2 * unreachable < voters.Count ? ""
                        : $"; {unreachable} of {voters.Count} nodes are unreachable, so there is no majority"),
                NodesCommand);
        }

        PartitionView[] leaderless =
            [.. view.Partitions.Where(p => p.IsLeaderless && !p.IsInternal && p.State != PartitionState.Quarantined)];
        if (leaderless.Length > 0)
        {
            yield return new ClusterFinding(
                Severity.Critical,
                $"{Counted(leaderless.Length, "has", "have")} no leader: {Names([.. leaderless.Select(p => p.Name)])}",
                "logbroker cluster partitions --leaderless");
        }

        PartitionView[] damaged = [.. view.Partitions.Where(p => p.QuarantinedOn.Count > 0)];
        if (damaged.Length > 0)
        {
            yield return new ClusterFinding(
                damaged.Any(p => p.State == PartitionState.Quarantined) ? Severity.Critical : Severity.Warning,
                $"{Counted(damaged.Length, "is", "are")} damaged and quarantined: "
                    + Names([.. damaged.Select(p => $"{p.Name} on node {string.Join(" and ", p.QuarantinedOn)}")]),
                "logbroker cluster partitions");
        }

        var problems = NodeProblems(view).Concat(UnderReplicated(view)).Concat(Unreported(view)).Concat(LeaderConflicts(view));
        foreach (ClusterFinding finding in problems)
        {
            yield return finding;
        }
    }

    private static string Counted(int partitions, string one, string many) =>
        $"{HumanSize.Counted(partitions, "partition")} {(partitions == 1 ? one : many)}";

    private static IEnumerable<ClusterFinding> NodeProblems(SurveyView view)
    {
        IReadOnlyDictionary<int, string>? healing = view.Nodes.FirstOrDefault(n => n.IsController)?.Status?.Healing;
        foreach (NodeView node in view.Nodes)
        {
            string why = node.Failure is null ? "" : $" ({node.Description.Address}: {node.Failure})";
            string? sentence = node.Presence switch
            {
                NodeContact.Admitted =>
                    $"node {node.NodeId} was admitted and has never been reachable at {node.Description.PeerAddress}: "
                        + "start it, or remove it",
                NodeContact.Silent when node.Description.Silence is { } silence && silence > TimeSpan.Zero =>
                    $"node {node.NodeId} has been unreachable for {HumanSize.Duration(silence)}{why}",
                NodeContact.Silent when node.Description.Silence is null => $"node {node.NodeId} has never been reachable{why}",
                NodeContact.Silent => $"node {node.NodeId} does not respond{why}",
                NodeContact.Unreachable => $"node {node.NodeId} is unreachable from this client, but other nodes reach it{why}",
                NodeContact.Partial =>
                    $"node {node.NodeId} is unreachable from node {string.Join(" and ", node.UnreachableFrom)}: "
                        + "check the network between them",
                _ when !node.HasJoined => $"node {node.NodeId} responds, but has not joined the cluster",
                _ => null,
            };
            if (sentence is not null)
            {
                // The sentence about a node that never started already says what to do.
                string? next = node.Presence == NodeContact.Admitted ? null : healing?.GetValueOrDefault(node.NodeId);
                yield return new ClusterFinding(Severity.Warning, next is null ? sentence : $"{sentence}; {next}", NodesCommand)
                {
                    DescribesHealing = next is not null,
                };
            }
        }
    }

    private static IEnumerable<ClusterFinding> UnderReplicated(SurveyView view)
    {
        PartitionView[] lagging = [.. view.Partitions.Where(p => p.IsUnderReplicated)];
        if (lagging.Length == 0)
        {
            yield break;
        }

        string[] nodes =
        [
            .. lagging.SelectMany(p => p.Progress).Where(r => !r.IsInSync).GroupBy(r => r.NodeId).OrderBy(g => g.Key)
                .Select(g => $"node {g.Key}" + (IsRegainingVotingRights(view, g) ? " (being readmitted after its disk was wiped)" : "")),
        ];
        yield return new ClusterFinding(
            Severity.Warning,
            $"{Counted(lagging.Length, "is", "are")} under-replicated, lagging on {string.Join(", ", nodes)}: "
                + Names([.. lagging.Select(p => p.Name)]),
            "logbroker cluster partitions --under-replicated");
    }

    /// <summary>The partitions that cannot be called in sync for lack of a report, unless another finding gives the reason.</summary>
    private static IEnumerable<ClusterFinding> Unreported(SurveyView view)
    {
        HashSet<int> responding = [.. view.Nodes.Where(n => n.Status is not null).Select(n => n.NodeId)];
        bool HasOtherFinding(PartitionView partition) => partition switch
        {
            { State: PartitionState.Quarantined } => true,
            { IsLeaderless: true } => !partition.IsInternal || view.ControllerNodeId == 0,
            _ => !responding.Contains(partition.LeaderNodeId),
        };
        string[] names = [.. view.Partitions.Where(p => p.Progress.Count == 0 && !HasOtherFinding(p)).Select(p => p.Name)];
        if (names.Length > 0)
        {
            yield return new ClusterFinding(
                Severity.Warning,
                $"{Counted(names.Length, "has", "have")} no leader that reports which replicas are in sync: {Names(names)}",
                "logbroker cluster partitions");
        }
    }

    /// <summary>
    /// True when a responding node has replicas that lost their voting rights with its disk, and have not regained them yet.
    /// </summary>
    private static bool IsRegainingVotingRights(SurveyView view, IGrouping<int, ReplicaProgress> replicas) =>
        replicas.Any(r => !r.IsReadmitted) && view.Nodes.Any(n => n.NodeId == replicas.Key && n.Status is not null);

    private static IEnumerable<ClusterFinding> LeaderConflicts(SurveyView view) => view.Partitions
        .Where(p => p.Claims.Count > 1)
        .GroupBy(p => string.Join(" and ", p.Claims.Select(c => c.NodeId).Order()))
        .Select(g => new ClusterFinding(
            Severity.Warning,
            $"nodes {g.Key} both claim to lead {Names([.. g.Select(p => p.Name)])}: "
                + $"node {g.First().LeaderNodeId} does, the other has not noticed yet",
            "logbroker cluster partitions"));

    private static IEnumerable<ClusterFinding> Disks(SurveyView view) => view.Nodes
        .Where(n => n.Status is not null)
        .SelectMany(n => n.Status!.Problems.Where(p => p.IsOfNode).Select(p => new ClusterFinding(
            p.IsCritical ? Severity.Critical : Severity.Warning,
            view.Nodes.Count == 1 ? p.Sentence : $"node {n.NodeId}: {p.Sentence}",
            p.Command)));

    /// <summary>The controller's status if it has responded, because the metadata of other nodes may be older.</summary>
    private static ClusterStatus? NewestStatus(SurveyView view) =>
        view.Nodes.Where(n => n.Status is not null).MaxBy(n => n.NodeId == view.ControllerNodeId)?.Status;

    private static IEnumerable<ClusterFinding> FullPrefixes(SurveyView view) => (NewestStatus(view)?.LimitWarnings ?? [])
        .Select(sentence => new ClusterFinding(Severity.Warning, sentence, "logbroker limit list") { AllowsRollingRestart = true });

    private static IEnumerable<ClusterFinding> DifferingSettings(SurveyView view)
    {
        foreach (string sentence in NewestStatus(view)?.DifferingSettings ?? [])
        {
            yield return new ClusterFinding(Severity.Warning, sentence, "logbroker config list") { AllowsRollingRestart = true };
        }
    }

    /// <summary>Names the oldest job of the queues that can fill a disk: one finding if overdue, and one if scheduled.</summary>
    private static IEnumerable<ClusterFinding> RetentionWaits(SurveyView view)
    {
        IEnumerable<QueueRetentionWait> oldest = view.Nodes.SelectMany(n => n.Status?.RetentionWaits ?? [])
            .OrderBy(wait => wait.IsScheduled).ThenByDescending(wait => wait.Age).DistinctBy(wait => wait.Queue);
        foreach (IGrouping<bool, QueueRetentionWait> waits in oldest.GroupBy(wait => wait.IsScheduled))
        {
            QueueRetentionWait first = waits.First();
            string[] others = [.. waits.Skip(1).Select(wait => ShownValue.Of(wait.Queue))];
            string sentence = $"retention waits for queue {ShownValue.Of(first.Queue)}, whose oldest job, offset {first.Offset} of "
                + $"{first.Partition}, is {HumanSize.Duration(first.Age)} old"
                + (first.IsScheduled ? " and not due yet" : ": the disk fills until you run its jobs, or reset or delete it")
                + (others.Length == 0 ? "" : $"; it also waits for {Names(others)}");
            yield return new ClusterFinding(first.IsScheduled ? Severity.Note : Severity.Warning, sentence, "logbroker queue list")
            {
                AllowsRollingRestart = true,
            };
        }
    }

    /// <summary>One finding for each even number of replicas among the partitions of user topics.</summary>
    private static IEnumerable<ClusterFinding> EvenReplicas(SurveyView view) => view.Partitions
        .Where(p => !p.IsInternal && p.ReplicaNodeIds.Count > 0 && p.ReplicaNodeIds.Count % 2 == 0)
        .GroupBy(p => p.ReplicaNodeIds.Count)
        .OrderBy(g => g.Key)
        .Select(g => new ClusterFinding(
            Severity.Note, $"{DescribeFaultTolerance(g.Key)}: {Names([.. g.Select(p => p.Name)])}", "logbroker cluster partitions"));

    /// <summary>Describes how many node failures an even number of replicas survives, which is fewer than Kafka users expect.</summary>
    internal static string DescribeFaultTolerance(int replicas) => replicas == 2
        ? "a partition with 2 replicas is unavailable when either node fails"
        : $"a partition with {replicas} replicas survives the failure of only {HumanSize.Counted((replicas - 1) / 2, "node")}";

    /// <summary>The partitions that have several replicas in one rack, although a member's rack has none of them.</summary>
    private static IEnumerable<ClusterFinding> SharedRacks(SurveyView view)
    {
        Dictionary<int, string> rackOf =
            view.Nodes.Where(n => n.Description.Rack.Length > 0).ToDictionary(n => n.NodeId, n => n.Description.Rack);
        int racks = rackOf.Values.Distinct().Count();
        bool SharesRack(PartitionView partition)
        {
            string[] used = [.. partition.ReplicaNodeIds.Select(id => rackOf.GetValueOrDefault(id)).OfType<string>()];
            return used.Distinct().Count() < Math.Min(used.Length, racks);
        }

        IEnumerable<PartitionView> sharing = view.Partitions.Where(p => p.Topic != SurveyView.MetadataTopic && SharesRack(p));
        string[] names = [.. sharing.OrderBy(p => p.IsInternal).Select(p => p.Name)];
        if (names.Length > 0)
        {
            yield return new ClusterFinding(
                Severity.Note,
                $"{Counted(names.Length, "has", "have")} several replicas in one rack, and none in another: {Names(names)}",
                "logbroker cluster reassign");
        }
    }

    private static IEnumerable<ClusterFinding> Removals(SurveyView view) => view.Nodes
        .Where(n => n.Description.IsBeingRemoved)
        .Select(n => new ClusterFinding(
            Severity.Note,
            $"node {n.NodeId} is being removed and still has {HumanSize.Counted(n.Replicas, "replica")}",
            "logbroker cluster moves"));

    private static IEnumerable<ClusterFinding> Drains(SurveyView view) => view.Nodes
        .Where(n => n.Description.IsDraining)
        .Select(n => new ClusterFinding(
            Severity.Note,
            $"node {n.NodeId} is draining and leads " + (n.LeaderCount == 0 ? "nothing" : HumanSize.Counted(n.LeaderCount, "partition")),
            $"logbroker cluster undrain {n.NodeId}"));
}
