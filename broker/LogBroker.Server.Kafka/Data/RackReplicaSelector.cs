using LogBroker.Metadata;
using LogBroker.Protocol;
using LogBroker.Replication;

namespace LogBroker.Server.Kafka;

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

        int self = cluster.Broker.NodeId.Value;
        KafkaNode[] nodes = cluster.Nodes;
        KafkaNode? rackNode = Array.Find(nodes, n => n.Rack == rack);
        if (rackNode is null || Array.Exists(nodes, n => n.Id == self && n.Rack == rack))
        {
            return null;
        }

        int[]? found = null;
        TopicLocations? locations = null;
        for (int i = 0; i < partitions.Count; i++)
        {
            TopicPartition partition = partitions[i].Partition;
            if (locations?.Topic.Name != partition.Topic)
            {
                locations = cluster.Locate(partition.Topic);
            }

            if (locations is null || (uint)partition.Partition >= (uint)locations.Partitions.Count)
            {
                continue;
            }

            PartitionLocation location = locations.Partitions[partition.Partition];
            int node = location.Leader.Value == self && partitions[i].Offset >= cluster.Broker.Find(partition).LocalStart
                ? Array.Find(nodes, n => n.Rack == rack && location.InSync.Contains(new NodeId(n.Id)))?.Id ?? -1
                : -1;
            if (node >= 0)
            {
                found ??= NoPreferences(partitions.Count);
                found[i] = node;
            }
        }

        return found;
    }

    private static int[] NoPreferences(int count)
    {
        var none = new int[count];
        Array.Fill(none, -1);
        return none;
    }
}
