using LogBroker.Metadata;
using LogBroker.Protocol;
using LogBroker.Replication;

namespace LogBroker.Server;

/// <summary>
/// Redirects consumers that send a rack id to a replica in that rack, to avoid cross-rack traffic. They return to the leader automatically
/// when that replica fails or falls behind. Stateless and thread-safe.
/// </summary>
internal sealed class RackReplicaSelector(KafkaCluster cluster)
{
    /// <summary>The preferred read replica of each partition, or -1; null if no partition has one. Only leaders redirect clients.</summary>
    public int[]? Find(IReadOnlyList<FetchItem> partitions, string rack)
    {
        if (rack.Length == 0)
        {
            return null;
        }

        int own = cluster.Broker.NodeId.Value;
        KafkaNode[] nodes = cluster.Nodes;
        KafkaNode? near = Array.Find(nodes, n => n.Rack == rack);
        if (near is null || Array.Exists(nodes, n => n.Id == own && n.Rack == rack))
        {
            return null;
        }

        int[]? found = null;
        TopicLocations? places = null;
        for (int i = 0; i < partitions.Count; i++)
        {
            TopicPartition partition = partitions[i].Partition;
            places = places?.Topic.Name == partition.Topic ? places : cluster.Locate(partition.Topic);
            if (places is null || (uint)partition.Partition >= (uint)places.Partitions.Count)
            {
                continue;
            }

            PartitionLocation place = places.Partitions[partition.Partition];
            int node = place.Leader.Value == own
                ? Array.Find(nodes, n => n.Rack == rack && place.InSync.Contains(new NodeId(n.Id)))?.Id ?? -1
                : -1;
            if (node >= 0)
            {
                found ??= NoneOf(partitions.Count);
                found[i] = node;
            }
        }

        return found;
    }

    private static int[] NoneOf(int count)
    {
        var none = new int[count];
        Array.Fill(none, -1);
        return none;
    }
}
