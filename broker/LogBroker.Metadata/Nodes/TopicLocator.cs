using LogBroker.Protocol;

namespace LogBroker.Metadata;

/// <summary>
/// Reports the leaders and replicas of a topic's partitions. Clients request this often, so it reads published state and never blocks.
/// A leader is always reported with its epoch, because clients use it for fencing. Stateless. Thread-safe.
/// </summary>
public sealed class TopicLocator(LocalNode self, PeerRouter peers, ClusterView cluster)
{
    /// <summary>Implements <c>IBroker.Locate</c>.</summary>
    public TopicLocations? Locate(string topic)
    {
        if (cluster.Hosted.Find(topic) is not { } hosted)
        {
            return null;
        }

        var locations = new PartitionLocation[hosted.Partitions.Length];
        for (int i = 0; i < locations.Length; i++)
        {
            locations[i] = LocationOf(hosted.Info, hosted.Partitions[i]);
        }

        return new TopicLocations(hosted.Info, locations);
    }

    private PartitionLocation LocationOf(TopicInfo topic, HostedPartition partition)
    {
        KnownLeader leadership = peers.Liveness?.LeaderOf(new PartitionId(topic.Id, partition.Index)) ?? default;
        if (partition.Replica is not { Log.CloseReason: null } replica)
        {
            return LocationOf(topic, partition.Index, leadership, isReported: true);
        }

        // The local replica may know of a newer leader, or that there is none, before that leader has announced itself.
        ReplicaView view = replica.AdvertisedView;
        if (view.Leader == self.Id)
        {
            return LocationOf(
                topic, partition.Index, new KnownLeader(view.Leader, view.Epoch) { Lagging = replica.Lagging }, isReported: true);
        }

        bool isAnnounced = view.Leader == leadership.Node && view.Epoch == leadership.Epoch;
        return LocationOf(topic, partition.Index, isAnnounced ? leadership : new KnownLeader(view.Leader, view.Epoch), isAnnounced);
    }

    private PartitionLocation LocationOf(TopicInfo topic, int index, KnownLeader leadership, bool isReported)
    {
        IReadOnlyList<NodeId> replicas = topic.ReplicasOf(index, leadership.Node);
        return new PartitionLocation(leadership.Node, leadership.Epoch, replicas, InSync(replicas, leadership, isReported));
    }

    /// <summary>
    /// The leader's in-sync replicas, minus unreachable nodes: this node detects a failed peer sooner. Without a report from a reachable
    /// leader, no follower is known to be in sync.
    /// </summary>
    private IReadOnlyList<NodeId> InSync(IReadOnlyList<NodeId> replicas, KnownLeader leadership, bool isReported)
    {
        if (!isReported || !peers.IsReachable(leadership.Node))
        {
            return [.. replicas.Where(node => node == leadership.Node)];
        }

        return leadership.Lagging.Count == 0 && peers.CountReachable(replicas) == replicas.Count
            ? replicas
            : [.. replicas.Where(node => node == leadership.Node || (!leadership.Lagging.Contains(node) && peers.IsReachable(node)))];
    }
}
