using LogBroker.Client;

namespace LogBroker.Inspection;

/// <summary>
/// Merges the responses of all nodes; a pure function. The leader is authoritative for a partition, and each node for itself. A node that
/// does not respond is <c>Silent</c> only if no other node reports it as reachable (<c>NodeState.Heard</c>).
/// </summary>
internal static class ClusterMerge
{
    /// <summary>Builds the cluster's state from the responses, of which there must be at least one.</summary>
    public static SurveyView Merge(IReadOnlyList<NodeReport> responses, IReadOnlyList<QueryFailure> failures)
    {
        // Use the most common cluster id, on a tie that of the first node queried. Responses from other clusters are not merged.
        string clusterId = responses.Where(r => r.Nodes.ClusterId.Length > 0).GroupBy(r => r.Nodes.ClusterId)
            .OrderByDescending(g => g.Count()).FirstOrDefault()?.Key ?? "";
        NodeReport[] ours =
        [
            .. responses.Where(r => r.Nodes.ClusterId.Length == 0 || r.Nodes.ClusterId == clusterId).DistinctBy(r => r.NodeId)
                .OrderBy(r => r.NodeId),
        ];
        HashSet<int> removed = Removed(ours);
        if (!ours.All(r => removed.Contains(r.NodeId)))
        {
            ours = [.. ours.Where(r => !removed.Contains(r.NodeId))];
        }

        NodeReport[] members = [.. ours.Where(r => r.Nodes.ClusterId == clusterId)];
        PartitionView[] partitions = Partitions(members);
        int controller = Controller(members, partitions);
        NodeView[] nodes = [.. Nodes(ours, failures, clusterId, controller, partitions).Where(n => !removed.Contains(n.NodeId))];
        var addresses = nodes.Select(n => n.Description.Address).ToHashSet(StringComparer.OrdinalIgnoreCase);
        return new SurveyView
        {
            ClusterId = clusterId,
            ControllerNodeId = controller,
            Nodes = nodes,
            Partitions = partitions,
            ForeignNodes = [.. responses.Where(r => r.Nodes.ClusterId.Length > 0 && r.Nodes.ClusterId != clusterId)],
            FailedServers = [.. failures.Where(s => !addresses.Contains(s.Server))],
        };
    }

    /// <summary>
    /// Returns the removed nodes as the controller reports them, or as any node does if the controller did not respond. A removed node may
    /// still respond or be listed.
    /// </summary>
    private static HashSet<int> Removed(NodeReport[] responses) =>
        [.. Array.Find(responses, r => r.Nodes.ControllerNodeId == r.NodeId)?.Nodes.RemovedNodeIds
            ?? responses.SelectMany(r => r.Nodes.RemovedNodeIds)];

    /// <summary>The leader of the metadata partition, else the controller that most nodes report.</summary>
    private static int Controller(NodeReport[] members, PartitionView[] partitions) =>
        Array.Find(partitions, p => p.Topic == SurveyView.MetadataTopic)?.LeaderNodeId
        ?? members.Where(r => r.Nodes.ControllerNodeId != 0).GroupBy(r => r.Nodes.ControllerNodeId)
            .OrderByDescending(g => g.Count()).FirstOrDefault()?.Key ?? 0;

    private static IEnumerable<NodeView> Nodes(
        NodeReport[] responses, IReadOnlyList<QueryFailure> failures, string clusterId, int controller, PartitionView[] partitions)
    {
        int[] ids = [.. responses.SelectMany(r => r.Nodes.Nodes.Select(n => n.NodeId).Append(r.NodeId)).Distinct().Order()];
        foreach (int id in ids)
        {
            NodeReport? self = Array.Find(responses, r => r.NodeId == id);
            NodeReport[] others = [.. responses.Where(r => r.NodeId != id && ReportOn(r, id) is not null)];
            int[] unreachableFrom = [.. others.Where(r => ReportOn(r, id)!.State != NodeState.Heard).Select(r => r.NodeId)];
            bool isReachable = others.Length > unreachableFrom.Length;
            NodeDescription described = MergeDescriptions(id, self, others);

            // In a multi-node cluster, a node must be registered in the metadata before topics are placed on it.
            bool isRegistered = ids.Length == 1 || described.DirectoryId.Length > 0;

            // Bootstrap needs all initial nodes to be reachable, so a node that has never been reachable must have been added later.
            bool isUnstarted = clusterId.Length > 0 && !isRegistered && others.All(a => ReportOn(a, id)!.Silence is null);
            yield return new NodeView
            {
                NodeId = id,
                Presence = self switch
                {
                    not null when unreachableFrom.Length == 0 => NodeContact.Online,
                    not null => NodeContact.Partial,
                    null when isReachable => NodeContact.Unreachable,
                    null when isUnstarted => NodeContact.Admitted,
                    null => NodeContact.Silent,
                },
                Description = described with
                {
                    // Prefer the controller's report, because it learns of a drain first.
                    IsDraining = ReportOn(Array.Find(responses, a => a.NodeId == controller), id)?.IsDraining ?? described.IsDraining,
                    Silence = self is not null || isReachable ? TimeSpan.Zero
                        : others.Select(a => ReportOn(a, id)!.Silence).Where(s => s is not null).Min(),
                },
                Status = self?.Status,
                Server = self?.Server,
                Failure = self is not null ? null
                    : failures.FirstOrDefault(s => s.Server.Equals(described.Address, StringComparison.OrdinalIgnoreCase))?.Reason,
                UnreachableFrom = unreachableFrom,
                IsController = id == controller,
                HasJoined = self is null || (self.Nodes.ClusterId == clusterId && isRegistered),
                LeaderCount = partitions.Count(p => p.LeaderNodeId == id),
                Replicas = partitions.Count(p => p.ReplicaNodeIds.Contains(id)),
            };
        }
    }

    private static NodeDescription? ReportOn(NodeReport? response, int id) => response?.Nodes.Nodes.FirstOrDefault(n => n.NodeId == id);

    /// <summary>A node's own description, with gaps filled from other nodes: it may not have seen its registration yet.</summary>
    private static NodeDescription MergeDescriptions(int id, NodeReport? self, NodeReport[] others)
    {
        NodeDescription[] all = [.. new[] { ReportOn(self, id) }.Concat(others.Select(a => ReportOn(a, id))).OfType<NodeDescription>()];
        NodeDescription first = all.FirstOrDefault()
            ?? new NodeDescription(id, NodeState.Heard, self?.Server ?? "", "", "", "", "", false, TimeSpan.Zero);
        return first with
        {
            Address = all.Select(n => n.Address).FirstOrDefault(a => a.Length > 0) ?? "",
            PeerAddress = all.Select(n => n.PeerAddress).FirstOrDefault(a => a.Length > 0) ?? "",
            Rack = all.Select(n => n.Rack).FirstOrDefault(r => r.Length > 0) ?? "",
            Version = all.Select(n => n.Version).FirstOrDefault(v => v.Length > 0) ?? "",
            DirectoryId = all.Select(n => n.DirectoryId).FirstOrDefault(d => d.Length > 0) ?? "",
        };
    }

    private static PartitionView[] Partitions(NodeReport[] members) =>
    [
        .. members.SelectMany(a => a.Partitions.Select(p => (Sender: a, Reported: p)))
            .GroupBy(s => (s.Reported.Topic, s.Reported.Partition))
            .OrderBy(g => g.Key.Topic, StringComparer.Ordinal).ThenBy(g => g.Key.Partition)
            .Select(g => Partition(g.Key.Topic, g.Key.Partition, [.. g], members)),
    ];

    private static PartitionView Partition(
        string topic, int partition, (NodeReport Sender, ClusterPartition Reported)[] reports, NodeReport[] members)
    {
        (NodeReport Sender, ClusterPartition Reported)[] claims =
            [.. reports.Where(s => s.Reported.LeaderNodeId == s.Sender.NodeId).OrderByDescending(s => s.Reported.LeaderEpoch)];
        ClusterPartition newest = reports.MaxBy(s => s.Reported.LeaderEpoch).Reported;
        ClusterPartition? leader = claims.Length > 0 ? claims[0].Reported : null;
        ClusterPartition? indirect = leader is null ? IndirectReport(reports, members) : null;
        int[] damaged = [.. reports.Where(s => s.Reported.State == PartitionState.Quarantined).Select(s => s.Sender.NodeId)];
        int leaderId = leader?.LeaderNodeId ?? indirect?.LeaderNodeId ?? 0;
        string detail = leader is not null ? leader.Detail
            : reports.Select(s => s.Reported.Detail).FirstOrDefault(d => d.Length > 0) ?? "";
        return new PartitionView
        {
            Topic = topic,
            Partition = partition,
            LeaderNodeId = leaderId,
            LeaderEpoch = (leader ?? indirect ?? newest).LeaderEpoch,
            ReplicaNodeIds = (leader ?? newest).ReplicaNodeIds,
            Progress = leader?.Replicas ?? [],
            State = leaderId switch
            {
                0 => damaged.Length > 0 ? PartitionState.Quarantined : PartitionState.Leaderless,
                _ => damaged.Contains(leaderId) ? PartitionState.Quarantined : PartitionState.Online,
            },
            Detail = detail switch
            {
                "" when leaderId == 0 && members.Any(m => m.NodeId == newest.LeaderNodeId) => "no leader is known",
                "" when leaderId == 0 && newest.LeaderNodeId != 0 => $"node {newest.LeaderNodeId} was the leader and does not respond",
                "" when indirect is not null => $"node {leaderId} does not respond: replica progress is unknown",
                "" when leader is { Replicas.Count: 0 } => $"node {leaderId} has not reported: replica progress is unknown",
                _ => detail,
            },
            QuarantinedOn = damaged,
            WithoutVoteOn = [.. reports.Where(s => s.Reported.LacksVotingRights).Select(s => s.Sender.NodeId)],
            Claims = claims.Length > 1 ? [.. claims.Select(c => (c.Sender.NodeId, c.Reported.LeaderEpoch))] : [],
            HasServingLeader = claims.Length == 1 && leader is { State: PartitionState.Online, Replicas.Count: > 0 },
        };
    }

    /// <summary>
    /// Finds the leader when no node claims the partition: the newest leader that some node reports and can reach, and that did not respond
    /// to this client. A node that responded without claiming the partition is not its leader.
    /// </summary>
    private static ClusterPartition? IndirectReport((NodeReport Sender, ClusterPartition Reported)[] reports, NodeReport[] members) =>
        reports
        .Where(s => s.Reported.LeaderNodeId != 0
            && members.All(a => a.NodeId != s.Reported.LeaderNodeId)
            && ReportOn(s.Sender, s.Reported.LeaderNodeId) is { State: NodeState.Heard })
        .OrderByDescending(s => s.Reported.LeaderEpoch)
        .Select(s => s.Reported)
        .FirstOrDefault();
}
