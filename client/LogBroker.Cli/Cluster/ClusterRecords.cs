using LogBroker.Client;

namespace LogBroker.Cli;

/// <summary>Converts cluster state to output records. Field names match the proto where it has one.</summary>
internal static class ClusterRecords
{
    /// <summary>The output of <c>cluster status</c>.</summary>
    public static OutputRecord Status(SurveyView view, ClusterHealth health)
    {
        PartitionView[] userPartitions = [.. view.Partitions.Where(p => !p.IsInternal)];
        long logBytes = view.Nodes.Sum(n => n.Status?.LogBytes ?? 0);
        return new OutputRecord
        {
            { "summary", health.Summary },
            { "healthy", health.IsHealthy, health.IsHealthy ? "yes" : "NO" },
            { "severity", SeverityName(health.Worst) },
            { "clusterId", view.ClusterId, view.IsBootstrapped ? null : "(not formed)" },
            { "clusterFormed", view.IsBootstrapped, view.IsBootstrapped ? "yes" : "NO", false },
            { "controllerNodeId", view.ControllerNodeId, view.ControllerNodeId == 0 ? "none" : null },
            { "nodesAnswering", view.NodesResponding, $"{view.NodesResponding} of {view.Nodes.Count}" },
            { "topics", userPartitions.Select(p => p.Topic).Distinct().Count() },
            { "partitions", userPartitions.Length },
            { "partitionsLeaderless", view.Partitions.Count(p => p.IsLeaderless) },
            { "partitionsUnderReplicated", view.Partitions.Count(p => p.IsUnderReplicated) },
            { "partitionsQuarantined", view.Partitions.Count(p => p.QuarantinedOn.Count > 0) },
            { "logBytes", logBytes, HumanSize.Bytes(logBytes) },
            { "damagedReplicas", DamagedReplicas(view) },
            { "scrubCycleAgeMs", (long?)view.ScrubCycleAge?.TotalMilliseconds, ScrubCycleAgeText(view) },
            { "nodes", view.Nodes.Select(NodeOfStatus).ToArray() },
            { "problems", health.Findings.Select(Finding).ToArray() },
            { "damage", DamageRecords(view) },
            { "openPorts", OpenPortRecords(view) },
        };
    }

    /// <summary>The output of <c>cluster health</c>.</summary>
    public static OutputRecord Health(SurveyView view, ClusterHealth health) => new()
    {
        { "healthy", health.IsHealthy, health.IsHealthy ? "yes" : "NO" },
        { "severity", SeverityName(health.Worst) },
        { "summary", health.Summary },
        { "damagedReplicas", DamagedReplicas(view) },
        { "scrubCycleAgeMs", (long?)view.ScrubCycleAge?.TotalMilliseconds, ScrubCycleAgeText(view) },
        { "problems", health.Findings.Select(Finding).ToArray() },
        { "openPorts", OpenPortRecords(view) },
    };

    public static OutputRecord Damage(int nodeId, ScrubDamage damage) => new()
    {
        { "nodeId", nodeId },
        { "topic", damage.Topic },
        { "partition", damage.Partition },
        { "quarantined", damage.IsQuarantined, damage.IsQuarantined ? "yes" : "no" },
        { "detail", damage.Detail },
    };

    /// <summary>Describes the ports that other machines can reach without encryption or authentication. Health ignores them.</summary>
    public static IEnumerable<(int NodeId, string Sentence)> OpenPorts(SurveyView view) =>
        view.Nodes.SelectMany(node => (node.Status?.OpenPorts ?? []).Select(sentence => (node.NodeId, sentence)));

    /// <summary>A line of <c>cluster nodes</c>.</summary>
    public static OutputRecord Node(NodeView node) => new()
    {
        { "nodeId", node.NodeId },
        { "state", StateOf(node) },
        { "role", node.IsController ? "controller" : "" },
        { "draining", node.Description.IsDraining, node.Description.IsDraining ? "yes" : "" },
        { "leads", node.LeaderCount },
        { "replicas", node.Replicas },
        { "grpcAddress", node.Description.Address },
        { "peerAddress", node.Description.PeerAddress },
        { "rack", node.Description.Rack },
        { "version", node.Description.Version },
        { "silentMs", LastContactMs(node), LastContactText(node) },
        { "beingRemoved", node.Description.IsBeingRemoved, null, false },
        { "unheardByNodeIds", node.UnreachableFrom, null, false },
        { "directoryId", node.Description.DirectoryId, null, false },
        { "uptimeMs", (long?)node.Status?.Uptime.TotalMilliseconds, null, false },
        { "diskFreeBytes", node.Status?.DiskFreeBytes, null, false },
        { "diskTotalBytes", node.Status?.DiskTotalBytes, null, false },
        { "logBytes", node.Status?.LogBytes, null, false },
        { "damagedReplicas", node.Status?.Scrub?.DamagedReplicas, null, false },
        { "scrubCycleAgeMs", (long?)node.Status?.Scrub?.CycleAge.TotalMilliseconds, null, false },
        { "scrubPeriodMs", (long?)node.Status?.Scrub?.Period.TotalMilliseconds, null, false },
        { "detail", DetailOf(node) },
    };

    /// <summary>A line of <c>cluster partitions</c>.</summary>
    public static OutputRecord Partition(PartitionView partition)
    {
        int[] inSync = [.. partition.Progress.Where(r => r.IsInSync).Select(r => r.NodeId)];
        bool isKnown = partition.Progress.Count > 0;
        long? lagRecords = isKnown ? partition.Progress.Max(r => r.LagRecords) : null;
        TimeSpan lag = isKnown ? partition.Progress.Max(r => r.Lag) : TimeSpan.Zero;
        return new OutputRecord
        {
            { "topic", partition.Topic },
            { "partition", partition.Partition },
            { "leaderNodeId", partition.LeaderNodeId, partition.IsLeaderless ? "none" : null },
            { "leaderEpoch", partition.LeaderEpoch },
            { "replicaNodeIds", partition.ReplicaNodeIds },
            { "inSyncNodeIds", inSync, isKnown ? null : "?" },
            { "lagRecords", lagRecords, lagRecords is { } records ? HumanSize.Count(records) : "?" },
            { "lagMs", isKnown ? (long)lag.TotalMilliseconds : null, isKnown ? LagText(lag) : "?" },
            { "state", partition.State.ToString().ToLowerInvariant() },
            { "detail", DetailOf(partition) },
            { "replicas", partition.Progress.Select(Replica).ToArray() },
        };
    }

    private static int DamagedReplicas(SurveyView view) => view.Nodes.Sum(node => node.Status?.Scrub?.DamagedReplicas ?? 0);

    private static string ScrubCycleAgeText(SurveyView view) => view.ScrubCycleAge is { } age ? HumanSize.Duration(age) : "no cycle";

    private static OutputRecord[] DamageRecords(SurveyView view) =>
        [.. view.Nodes.SelectMany(node => (node.Status?.Scrub?.Damage ?? []).Select(damage => Damage(node.NodeId, damage)))];

    private static OutputRecord[] OpenPortRecords(SurveyView view) =>
        [.. OpenPorts(view).Select(port => new OutputRecord { { "nodeId", port.NodeId }, { "sentence", port.Sentence } })];

    private static OutputRecord NodeOfStatus(NodeView node)
    {
        ClusterStatus? status = node.Status;
        return new OutputRecord
        {
            { "nodeId", node.NodeId },
            { "state", StateOf(node) },
            { "role", node.IsController ? "controller" : "" },
            { "draining", node.Description.IsDraining, node.Description.IsDraining ? "yes" : "" },
            { "leads", node.LeaderCount },
            { "grpcAddress", node.Description.Address },
            { "version", node.Description.Version },
            { "uptimeMs", (long?)status?.Uptime.TotalMilliseconds, status is null ? "" : HumanSize.Duration(status.Uptime) },
            { "logBytes", status?.LogBytes, status is null ? "" : HumanSize.Bytes(status.LogBytes) },
            { "diskFreeBytes", status?.DiskFreeBytes, status is null ? "" : HumanSize.Bytes(status.DiskFreeBytes) },
            { "diskTotalBytes", status?.DiskTotalBytes, status is null ? "" : HumanSize.Bytes(status.DiskTotalBytes) },
        };
    }

    private static OutputRecord Replica(ReplicaProgress replica) => new()
    {
        { "nodeId", replica.NodeId },
        { "inSync", replica.IsInSync },
        { "lagRecords", replica.LagRecords },
        { "lagMs", (long)replica.Lag.TotalMilliseconds },
        { "readmitted", replica.IsReadmitted },
    };

    private static OutputRecord Finding(ClusterFinding finding) => new()
    {
        { "severity", SeverityName(finding.Severity) },
        { "sentence", finding.Sentence },
        { "command", finding.Command },
    };

    private static string SeverityName(Severity severity) => severity switch
    {
        Severity.Critical => "critical",
        Severity.Warning => "warning",
        _ => "ok",
    };

    /// <summary>The state of a node in one word.</summary>
    public static string StateOf(NodeView node) => node.HasJoined ? node.Presence.ToString().ToLowerInvariant() : "joining";

    private static long LastContactMs(NodeView node) =>
        node.Description.Silence is { } silence ? (long)silence.TotalMilliseconds : -1;

    private static string LastContactText(NodeView node) => node.Description.Silence switch
    {
        null => "never heard",
        { Ticks: 0 } => "",
        { } silence => HumanSize.Duration(silence),
    };

    private static string LagText(TimeSpan lag) => lag == TimeSpan.Zero ? "0" : HumanSize.Duration(lag);

    private static string DetailOf(NodeView node) => node.Presence == NodeContact.Partial
        ? $"unreachable from node {string.Join(" and ", node.UnreachableFrom)}"
        : node.Failure ?? (node.Description.IsBeingRemoved ? "being removed" : "");

    private static string DetailOf(PartitionView partition) => string.Join("; ", new[]
    {
        partition.Detail,
        partition.QuarantinedOn.Count > 0 ? $"damaged on node {string.Join(" and ", partition.QuarantinedOn)}" : "",
        partition.Claims.Count > 1
            ? "led by " + string.Join(" and ", partition.Claims.Select(c => $"node {c.NodeId} in epoch {c.Epoch}"))
            : "",
    }.Where(d => d.Length > 0));
}
