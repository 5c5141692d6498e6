using LogBroker.Protocol;
using LogBroker.Storage;

namespace LogBroker.TestKit;

/// <summary>
/// The invariant ChangeEnds: after the healing, each target assignment becomes the current assignment on every node and matches the voter
/// set in force, and no node keeps files of a partition that is not assigned to it.
/// </summary>
internal static class SimAssignmentChecks
{
    /// <summary>Describes the first unmet condition, or returns null.</summary>
    public static string? WhyNotReached(SimCluster cluster)
    {
        SimPartition? metadata = cluster.Checks.Find(new TopicPartition(MetadataPartition.TopicName, 0));
        foreach (SimNode node in cluster.InService)
        {
            if (node.Broker is not { IsBootstrapped: true } broker || broker.Cluster.Metadata.Applied != metadata?.CommittedEnd)
            {
                return $"node {node.Id} has not applied all of the metadata";
            }

            foreach (HostedTopic topic in broker.Hosted.Topics)
            {
                foreach (HostedPartition hosted in topic.Partitions)
                {
                    if (WhyNotReached(cluster, node, topic.Info, hosted) is { } why)
                    {
                        return $"{topic.Info.Name}/{hosted.Index} on node {node.Id}: {why}";
                    }
                }
            }
        }

        return metadata is null ? null : WhyNotOdd(cluster, metadata);
    }

    private static string? WhyNotReached(SimCluster cluster, SimNode node, TopicInfo topic, HostedPartition hosted)
    {
        if (topic.TargetOf(hosted.Index) is { } target)
        {
            return $"wish {target.ReassignmentId} for {string.Join(',', target.Nodes)} has no outcome";
        }

        IReadOnlyList<NodeId> outcome = topic.AssignmentOf(hosted.Index).Nodes;
        VoterSets? inForce = cluster.Checks.Find(new PartitionId(topic.Id, hosted.Index))?.Voters.InForce;
        if (inForce is null || inForce.IsJoint || (outcome.Count > 0 && !inForce.Voters.SequenceEqual(outcome)))
        {
            return $"the outcome is {string.Join(',', outcome)}, and {inForce} are in force";
        }

        if (inForce.Voters.Except(cluster.Members).Any())
        {
            return $"{inForce} are in force, and the members are {string.Join(',', cluster.Members)}";
        }

        bool isDue = inForce.Contains(node.Id) || topic.Name == MetadataPartition.TopicName;
        bool hasFiles = node.Disk.PeekHasDirectory($"/data/topics/{DataDirectory.NameOf(topic.Name, topic.Id)}/{hosted.Index}");
        return isDue == hasFiles && isDue == (hosted.Replica is not null)
            ? null
            : $"{inForce} are in force, and it has {(hasFiles ? "" : "no ")}files and {(hosted.Replica is null ? "no" : "a")} replica";
    }

    /// <summary>
    /// R43: once nodes were added or removed, the metadata log has the largest possible odd number of voters, up to five.
    /// </summary>
    private static string? WhyNotOdd(SimCluster cluster, SimPartition metadata)
    {
        int due = Math.Min(5, cluster.Members.Count - 1 + (cluster.Members.Count % 2));
        return metadata.Voters.InForce.Voters.Count == due || cluster.Members.SequenceEqual(cluster.Founders)
            ? null
            : $"the metadata has the voters {metadata.Voters.InForce} among {cluster.Members.Count} nodes";
    }
}
