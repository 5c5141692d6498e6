using LogBroker.Cluster;
using LogBroker.Kafka;
using LogBroker.Metadata;
using LogBroker.Protocol;
using LogBroker.Replication;
using LogBroker.Server.Configuration;
using LogBroker.Server.Security;

namespace LogBroker.Server.Kafka;

/// <summary>A node that Kafka clients can connect to.</summary>
/// <param name="Id">Its id.</param>
/// <param name="Host">Its host, an IPv6 address without brackets.</param>
/// <param name="Port">Its port.</param>
/// <param name="Rack">Its rack, or null.</param>
internal sealed record KafkaNode(int Id, string Host, int Port, string? Rack);

/// <summary>
/// The cluster as the Kafka clients of one listener see it. A node that advertises no address on that listener is hidden from them, and the
/// partitions that it leads appear leaderless. Thread-safe.
/// </summary>
internal sealed class KafkaCluster(IBroker broker, string listener = Listener.DefaultName)
{
    private Reachable _reachable = new([], []);

    /// <summary>The broker.</summary>
    public IBroker Broker => broker;

    /// <summary>The topics that a caller can see; never the cluster metadata topic.</summary>
    public IEnumerable<TopicInfo> TopicsOf(Caller caller) =>
        broker.Topics.Topics.Where(t => t.Name != TopicName.ClusterMetadata && caller.MayDescribeTopic(t.Name));

    /// <summary>The nodes that clients can connect to, in order of id.</summary>
    public KafkaNode[] Nodes
    {
        get
        {
            IReadOnlyList<BrokerNode> current = broker.Nodes;
            Reachable known = Volatile.Read(ref _reachable);
            if (!IsSame(known.Source, current))
            {
                known = new Reachable(current, [.. current.Select(ToKafkaNode).OfType<KafkaNode>()]);
                Volatile.Write(ref _reachable, known);
            }

            return known.Nodes;
        }
    }

    /// <summary>Like <see cref="Nodes"/>, but including nodes that are unreachable from this one.</summary>
    public KafkaNode[] AllNodes => [.. broker.AllNodes.Select(ToKafkaNode).OfType<KafkaNode>()];

    /// <summary>A topic that clients can see, or null.</summary>
    public TopicInfo? Find(string name) => name == TopicName.ClusterMetadata ? null : broker.Topics.Find(name);

    /// <summary>The replica placement of a topic that clients can see, or null.</summary>
    public TopicLocations? Locate(string name) => name == TopicName.ClusterMetadata ? null : broker.Locate(name);

    /// <summary>The controller id to advertise: the controller, else this node; -1 if clients can reach neither.</summary>
    public int ControllerOf(KafkaNode[] nodes)
    {
        if (HasNode(nodes, broker.Controller.Value))
        {
            return broker.Controller.Value;
        }

        return HasNode(nodes, broker.NodeId.Value) ? broker.NodeId.Value : -1;
    }

    /// <summary>A partition as reported to clients.</summary>
    public static KafkaPartitionInfo PartitionOf(TopicLocations locations, int partition, KafkaNode[] nodes)
    {
        PartitionLocation location = locations.Partitions[partition];
        int[] replicas = Ids(location.Replicas);
        int[] inSync = ReferenceEquals(location.InSync, location.Replicas) ? replicas : Ids(location.InSync);
        if (KafkaReassignment.Of(locations, partition) is { } move)
        {
            replicas = [.. move.Replicas.Union(replicas)];
        }

        bool hasLeader = HasNode(nodes, location.Leader.Value);
        return new KafkaPartitionInfo(
            hasLeader ? KafkaError.None : KafkaError.LeaderNotAvailable,
            hasLeader ? location.Leader.Value : -1,
            location.LeaderEpoch == Epoch.None ? -1 : location.LeaderEpoch.Value,
            replicas,
            inSync,
            Unreachable(replicas, nodes));
    }

    private static int[] Unreachable(int[] replicas, KafkaNode[] nodes)
    {
        int reachable = 0;
        foreach (int replica in replicas)
        {
            if (HasNode(nodes, replica))
            {
                reachable++;
            }
        }

        return reachable == replicas.Length ? [] : [.. replicas.Where(r => !HasNode(nodes, r))];
    }

    private static bool HasNode(KafkaNode[] nodes, int id)
    {
        foreach (KafkaNode node in nodes)
        {
            if (node.Id == id)
            {
                return true;
            }
        }

        return false;
    }

    private static int[] Ids(IReadOnlyList<NodeId> nodes)
    {
        var ids = new int[nodes.Count];
        for (int i = 0; i < ids.Length; i++)
        {
            ids[i] = nodes[i].Value;
        }

        return ids;
    }

    private static bool IsSame(IReadOnlyList<BrokerNode> known, IReadOnlyList<BrokerNode> current)
    {
        if (ReferenceEquals(known, current))
        {
            return true;
        }

        bool isSame = known.Count == current.Count;
        for (int i = 0; isSame && i < current.Count; i++)
        {
            isSame = known[i] == current[i];
        }

        return isSame;
    }

    private string AddressOf(BrokerNode node) =>
        listener == Listener.DefaultName ? node.KafkaAddress : node.Listeners.Find(ListenerKind.Kafka.Name, listener);

    private KafkaNode? ToKafkaNode(BrokerNode node) => HostPort.TryParse(AddressOf(node), out HostPort address)
        ? new KafkaNode(node.Node.Value, address.Host, address.Port, node.Rack.Length == 0 ? null : node.Rack)
        : null;

    private sealed record Reachable(IReadOnlyList<BrokerNode> Source, KafkaNode[] Nodes);
}

/// <summary>A partition as reported to clients.</summary>
/// <param name="Error">Why it cannot be used, or none.</param>
/// <param name="Leader">Its leader, or -1.</param>
/// <param name="LeaderEpoch">The epoch, or -1 when none is known.</param>
/// <param name="Replicas">The replicas, the preferred leader first.</param>
/// <param name="InSync">The in-sync replicas.</param>
/// <param name="Offline">The unreachable replicas.</param>
internal readonly record struct KafkaPartitionInfo(
    KafkaError Error, int Leader, int LeaderEpoch, int[] Replicas, int[] InSync, int[] Offline);
