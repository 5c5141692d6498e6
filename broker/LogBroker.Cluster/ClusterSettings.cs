using LogBroker.Protocol;

namespace LogBroker.Cluster;

/// <summary>A node of the cluster.</summary>
/// <param name="Node">Its id.</param>
/// <param name="PeerAddress">HOST:PORT of its peer API.</param>
public readonly record struct ClusterNode(NodeId Node, string PeerAddress);

/// <summary>How a node takes part in a cluster. Immutable.</summary>
public sealed record ClusterSettings
{
    /// <summary>
    /// The configured nodes, this one among them, in order of id; may be empty with <see cref="Join"/>. Empty nodes form a cluster of
    /// these. Later the metadata log says who belongs to it, and only the addresses count here.
    /// </summary>
    public required IReadOnlyList<ClusterNode> Nodes { get; init; }

    /// <summary>Peer addresses of members through which this node joins their cluster. A node with any never forms a cluster.</summary>
    public IReadOnlyList<string> Join { get; init; } = [];

    /// <summary>Most voters of the metadata log after a node was added, removed or replaced (R43).</summary>
    public int MetadataVoters { get; init; } = 5;

    /// <summary>The controller evens out replicas and leaders by itself, one move at a time and never during trouble.</summary>
    public bool AutoBalance { get; init; }

    /// <summary>
    /// Ticks for which an empty node waits before it helps to form a cluster. It may be a member that lost its disk, and added nodes
    /// that it does not know need that long to dial it.
    /// </summary>
    public int FormingWaitTicks { get; init; }

    /// <summary>
    /// Called once, with a sentence for the operator, when this node learns that it was removed. It has no links from then on, and is to
    /// be stopped by another thread. Its directory does not start again.
    /// </summary>
    public Action<string> Removed { get; init; } = static _ => { };

    /// <summary>HOST:PORT that clients are told; asked when the node registers, for the port is bound by then.</summary>
    public required Func<string> ClientAddress { get; init; }

    /// <summary>The rack of this node, or "".</summary>
    public string Rack { get; init; } = "";

    /// <summary>Version of the program, for people.</summary>
    public string Version { get; init; } = "";

    /// <summary>What this node reads and says that it reads; less than all only where an older version is played.</summary>
    public IReadOnlyList<ClusterFeature> Reads { get; init; } = ClusterFeatureName.All;

    /// <summary>Milliseconds between two ticks: of elections, liveness and refreshes.</summary>
    public int TickMs { get; init; } = 50;

    /// <summary>Ticks between two heartbeats to each peer.</summary>
    public int HeartbeatTicks { get; init; } = 2;

    /// <summary>Ticks of silence after which a node counts as not heard.</summary>
    public int SilenceTicks { get; init; } = 8;

    /// <summary>Least ticks without a leader that is heard before a replica campaigns.</summary>
    public int ElectionTicksMin { get; init; } = 12;

    /// <summary>Most ticks without a leader that is heard before a replica campaigns.</summary>
    public int ElectionTicksMax { get; init; } = 24;

    /// <summary>Seed of the election timeouts; 0 for one of its own.</summary>
    public ulong Seed { get; init; }

    /// <summary>Bytes of items on their way to one peer at the same time.</summary>
    public long PeerBytesMax { get; init; } = 16L * 1024 * 1024;

    /// <summary>Bytes of items in one answer.</summary>
    public int FetchBytesMax { get; init; } = 1024 * 1024;
}
