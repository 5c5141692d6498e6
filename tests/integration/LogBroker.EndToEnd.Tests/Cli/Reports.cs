using LogBroker.Client;

namespace LogBroker.EndToEnd.Tests.Cli;

/// <summary>Hand-made node reports for a cluster of three.</summary>
internal static class Reports
{
    public const string Cluster = "c1";

    /// <summary>A node as another one sees it.</summary>
    public static NodeDescription Node(int id, NodeState state = NodeState.Heard, int silentMs = 0, bool isDraining = false) => new(
        id,
        state,
        $"127.0.0.1:{7000 + id}",
        $"127.0.0.1:{7100 + id}",
        "",
        "1.0",
        new string((char)('0' + id), 32),
        isDraining,
        state == NodeState.NeverHeard ? null : TimeSpan.FromMilliseconds(silentMs));

    /// <summary>Three nodes that can reach each other.</summary>
    public static NodeDescription[] Three => [Node(1), Node(2), Node(3)];

    /// <summary>A partition as its leader reports it. The lagging replicas are out of sync by the given numbers of records.</summary>
    public static ClusterPartition Led(
        string topic, int partition, int leader, int epoch = 1, params (int Node, long Records)[] lagging) => new(
        topic,
        partition,
        leader,
        epoch,
        [1, 2, 3],
        [.. Enumerable.Range(1, 3).Select(id => new ReplicaProgress(
            id,
            lagging.All(l => l.Node != id),
            lagging.FirstOrDefault(l => l.Node == id).Records,
            lagging.Any(l => l.Node == id) ? TimeSpan.FromSeconds(5) : TimeSpan.Zero,
            IsReadmitted: true))],
        PartitionState.Online,
        "");

    /// <summary>A partition as a follower reports it.</summary>
    public static ClusterPartition Followed(string topic, int partition, int leader, int epoch = 1) =>
        new(topic, partition, leader, epoch, [1, 2, 3], [], leader == 0 ? PartitionState.Leaderless : PartitionState.Online, "");

    /// <summary>The metadata log, led by node 1.</summary>
    public static ClusterPartition Metadata(int self, int leader = 1) => leader == self && leader != 0
        ? Led(SurveyView.MetadataTopic, 0, leader)
        : Followed(SurveyView.MetadataTopic, 0, leader);

    /// <summary>The report of one node.</summary>
    public static NodeReport From(
        int self,
        NodeDescription[] nodes,
        ClusterPartition[] partitions,
        string cluster = Cluster,
        params ClusterProblem[] problems) => new(
        $"127.0.0.1:{7000 + self}",
        new ClusterNodes(cluster, self, 1, nodes),
        partitions,
        new ClusterStatus
        {
            ClusterId = cluster,
            NodeId = self,
            Version = "1.0",
            Uptime = TimeSpan.FromSeconds(10),
            IsHealthy = true,
            Summary = "fine",
            Topics = 1,
            Partitions = 1,
            PartitionsLeaderless = 0,
            PartitionsQuarantined = 0,
            DiskFreeBytes = 50,
            DiskTotalBytes = 100,
            LogBytes = 10,
            Nodes = [],
            Problems = problems,
        });

    /// <summary>A server that does not respond.</summary>
    public static QueryFailure Unreachable(int node, string reason = "Connection refused") => new($"127.0.0.1:{7000 + node}", reason);

    /// <summary>Three healthy nodes. Node 1 leads orders/0, and node 2 leads orders/1.</summary>
    public static NodeReport[] Healthy =>
    [
        From(1, Three, [Metadata(1), Led("orders", 0, 1), Followed("orders", 1, 2)]),
        From(2, Three, [Metadata(2), Followed("orders", 0, 1), Led("orders", 1, 2)]),
        From(3, Three, [Metadata(3), Followed("orders", 0, 1), Followed("orders", 1, 2)]),
    ];

    /// <summary>Merges the reports and evaluates the cluster's health.</summary>
    public static ClusterHealth HealthOf(IReadOnlyList<NodeReport> responses, params QueryFailure[] failures) =>
        ClusterHealth.Of(ClusterMerge.Merge(responses, failures));
}
