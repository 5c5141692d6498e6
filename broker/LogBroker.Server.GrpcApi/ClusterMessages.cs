using LogBroker.Metadata;
using LogBroker.Protocol;
using LogBroker.Protocol.V1;
using LogBroker.Replication;
using LogBroker.Server.Listeners;
using PartitionInfo = LogBroker.Protocol.V1.PartitionInfo;

namespace LogBroker.Server.GrpcApi;

/// <summary>Descriptions of the cluster as messages of the public API. Pure.</summary>
internal static class ClusterMessages
{
    /// <summary>Describes a node for clients.</summary>
    public static Node ToNode(NodeRecord record, GrpcAddresses addresses) => new()
    {
        NodeId = record.Node.Value,
        GrpcAddress = addresses.Of(record),
        Rack = record.Rack,
        Version = record.Version,
    };

    /// <summary>
    /// Describes a node for operators. <paramref name="self"/> is set for the local node, which may not be registered yet.
    /// </summary>
    public static NodeInfo ToInfo(NodeDescription node, Node? self, GrpcAddresses addresses) => new()
    {
        NodeId = node.Node.Value,
        State = node.IsReachable ? NodeInfo.Types.State.Heard
            : node.SilentMs < 0 ? NodeInfo.Types.State.NeverHeard : NodeInfo.Types.State.Silent,
        GrpcAddress = self?.GrpcAddress ?? addresses.Of(node.Registered),
        PeerAddress = node.PeerAddress,
        Rack = self?.Rack ?? node.Registered?.Rack ?? "",
        Version = self?.Version ?? node.Registered?.Version ?? "",
        DirectoryId = node.Registered?.Directory.ToString() ?? "",
        Draining = node.IsDraining,
        SilentMs = node.IsReachable ? 0 : node.SilentMs,
        BeingRemoved = node.IsBeingRemoved,
    };

    /// <summary>Describes a partition for operators.</summary>
    public static PartitionInfo ToInfo(ClusterPartition partition)
    {
        var message = new PartitionInfo
        {
            Topic = partition.Name.Topic,
            Partition = partition.Name.Partition,
            LeaderNodeId = partition.Leader.Value,
            LeaderEpoch = partition.LeaderEpoch.Value,
            State = (Partition.Types.State)partition.State,
            Detail = partition.Detail,
            LacksVotingRights = partition.LacksVotingRights,
        };
        message.ReplicaNodeIds.Add(partition.Replicas.Select(node => node.Value));
        message.Replicas.Add(partition.Progress.Select(replica => new ReplicaInfo
        {
            NodeId = replica.Node.Value,
            InSync = replica.IsInSync,
            LagRecords = replica.LagRecords,
            LagMs = replica.LagMs,
            Readmitted = replica.HasVotingRights,
        }));
        return message;
    }

    /// <summary>True when this node leads the partition and a replica of it is not in sync.</summary>
    public static bool IsUnderReplicated(ClusterPartition partition) => partition.Progress.Any(replica => !replica.IsInSync);

    /// <summary>True when this node knows no leader of the partition.</summary>
    public static bool IsLeaderless(ClusterPartition partition) =>
        partition.Leader == NodeId.None || partition.State is PartitionState.Leaderless;

    /// <summary>Creates the page token from the last partition of a page.</summary>
    public static string PageToken(TopicPartition last) => last.ToString();

    /// <summary>Reads what <see cref="PageToken"/> wrote; null when it is something else.</summary>
    public static TopicPartition? ParsePageToken(string token)
    {
        int slash = token.LastIndexOf('/');
        return slash > 0 && int.TryParse(token.AsSpan(slash + 1), System.Globalization.NumberStyles.None, null, out int partition)
            ? new TopicPartition(token[..slash], partition)
            : null;
    }

    /// <summary>True when <paramref name="name"/> comes after <paramref name="last"/>, ordered by topic, then partition.</summary>
    public static bool IsAfter(TopicPartition name, TopicPartition last)
    {
        int topics = string.CompareOrdinal(name.Topic, last.Topic);
        return topics != 0 ? topics > 0 : name.Partition > last.Partition;
    }
}
