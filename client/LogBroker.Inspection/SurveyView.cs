using System.Text.Json.Serialization;
using LogBroker.Client;
using LogBroker.Protocol;

namespace LogBroker.Inspection;

/// <summary>The reachability of a node, from this client and from its peers.</summary>
internal enum NodeContact
{
    /// <summary>It responds, and every responding node can reach it.</summary>
    Online,

    /// <summary>It responds, but some responding node cannot reach it.</summary>
    Partial,

    /// <summary>It does not respond to this client, but another node can reach it.</summary>
    Unreachable,

    /// <summary>It does not respond, and no node can reach it.</summary>
    Silent,

    /// <summary>It was added to the cluster, and has never been started.</summary>
    Admitted,
}

/// <summary>A node's state, merged from all responses. Immutable.</summary>
internal sealed record NodeView
{
    public required int NodeId { get; init; }

    public required NodeContact Presence { get; init; }

    /// <summary>Its identity and addresses, as the node itself reports them if it responded.</summary>
    [JsonPropertyName("described")] // the name that the console's scripts read
    public required NodeDescription Description { get; init; }

    /// <summary>The status that the node reported; null if it did not respond.</summary>
    public ClusterStatus? Status { get; init; }

    /// <summary>The address at which it responded, which need not be the one that it advertises; null if it did not respond.</summary>
    [JsonIgnore]
    public string? Server { get; init; }

    /// <summary>Why it did not respond; null when it did, or when its address is not known.</summary>
    public string? Failure { get; init; }

    /// <summary>The responding nodes that cannot reach it.</summary>
    public IReadOnlyList<int> UnreachableFrom { get; init; } = [];

    /// <summary>True when it leads the metadata log.</summary>
    public bool IsController { get; init; }

    /// <summary>False while it responds but has not yet joined the cluster or been registered in the metadata.</summary>
    public bool HasJoined { get; init; } = true;

    /// <summary>Partitions that it leads, internal ones included.</summary>
    [JsonPropertyName("leads")] // the name that the console's scripts read
    public int LeaderCount { get; init; }

    /// <summary>Partitions that it has a replica of, internal ones included.</summary>
    public int Replicas { get; init; }
}

/// <summary>A partition's state as its leader reports it. Immutable.</summary>
internal sealed record PartitionView
{
    public required string Topic { get; init; }

    public required int Partition { get; init; }

    /// <summary>The node that leads it; 0 for none.</summary>
    public required int LeaderNodeId { get; init; }

    /// <summary>The leader epoch, or the last one that is known.</summary>
    public required int LeaderEpoch { get; init; }

    /// <summary>The nodes that have a replica, the preferred leader first.</summary>
    public required IReadOnlyList<int> ReplicaNodeIds { get; init; }

    /// <summary>The progress of each replica; empty if no leader has reported it.</summary>
    public required IReadOnlyList<ReplicaProgress> Progress { get; init; }

    public required PartitionState State { get; init; }

    /// <summary>What is wrong, in one sentence, or empty.</summary>
    public required string Detail { get; init; }

    /// <summary>Nodes whose replica is damaged.</summary>
    public IReadOnlyList<int> QuarantinedOn { get; init; } = [];

    /// <summary>Nodes whose replica lacks full voting rights: it waits for them, or is in doubt.</summary>
    public IReadOnlyList<int> WithoutVoteOn { get; init; } = [];

    /// <summary>The nodes that claim leadership, with their epochs; empty unless there are several.</summary>
    public IReadOnlyList<(int NodeId, int Epoch)> Claims { get; init; } = [];

    /// <summary>True when exactly one node claims leadership, serves clients, and has reported the replicas' progress.</summary>
    public bool HasServingLeader { get; init; }

    /// <summary>True when a replica is known not to be in sync.</summary>
    public bool IsUnderReplicated => Progress.Any(replica => !replica.IsInSync);

    public bool IsLeaderless => LeaderNodeId == 0;

    /// <summary>True if the intact replicas with full voting rights are no majority without those on these nodes.</summary>
    public bool LacksMajorityWithout(IEnumerable<int> nodes) => ReplicaNodeIds.Count > 0
        && 2 * ReplicaNodeIds.Except(QuarantinedOn).Except(WithoutVoteOn).Except(nodes).Count() <= ReplicaNodeIds.Count;

    /// <summary><c>orders/0</c>.</summary>
    public string Name => $"{Topic}/{Partition}";

    /// <summary>True if it belongs to an internal topic.</summary>
    public bool IsInternal => TopicName.IsInternal(Topic);
}

/// <summary>A cluster, merged from the responses of all nodes. Immutable.</summary>
internal sealed record SurveyView
{
    /// <summary>The topic whose leader is the controller.</summary>
    public const string MetadataTopic = "__cluster_metadata";

    /// <summary>The cluster id; empty until bootstrap completes.</summary>
    public required string ClusterId { get; init; }

    /// <summary>The leader of the metadata log; 0 for none.</summary>
    public required int ControllerNodeId { get; init; }

    /// <summary>In order of id.</summary>
    public required IReadOnlyList<NodeView> Nodes { get; init; }

    /// <summary>In order of topic and number, internal ones included.</summary>
    public required IReadOnlyList<PartitionView> Partitions { get; init; }

    /// <summary>Nodes that respond but belong to another cluster.</summary>
    public required IReadOnlyList<NodeReport> ForeignNodes { get; init; }

    /// <summary>Servers that did not respond and whose address matches no known node.</summary>
    public required IReadOnlyList<QueryFailure> FailedServers { get; init; }

    /// <summary>True once cluster bootstrap has completed.</summary>
    public bool IsBootstrapped => ClusterId.Length > 0;

    /// <summary>The number of nodes that responded.</summary>
    public int NodesResponding => Nodes.Count(node => node.Status is not null);

    /// <summary>The greatest age of a last complete scrub cycle; null if no responding node runs a cycle.</summary>
    public TimeSpan? ScrubCycleAge =>
        Nodes.Select(node => node.Status?.Scrub).Where(scrub => scrub?.Period > TimeSpan.Zero).Max(scrub => scrub?.CycleAge);

    /// <summary>True if a replicated partition has no serving leader, although enough replicas are online to elect one.</summary>
    public bool IsLeaderChanging()
    {
        int[] online = [.. Nodes.Where(n => n.Presence == NodeContact.Online).Select(n => n.NodeId)];
        return Partitions.Any(p => p is { HasServingLeader: false, ReplicaNodeIds.Count: > 1 }
            && (p.IsLeaderless || online.Contains(p.LeaderNodeId))
            && !p.LacksMajorityWithout(p.ReplicaNodeIds.Except(online)));
    }
}
