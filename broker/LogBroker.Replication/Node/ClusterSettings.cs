using LogBroker.Protocol;

namespace LogBroker.Replication;

/// <summary>A node of the cluster.</summary>
/// <param name="Node">Its id.</param>
/// <param name="PeerAddress">HOST:PORT of its peer API.</param>
public readonly record struct ClusterNode(NodeId Node, string PeerAddress);

/// <summary>How a node takes part in a cluster. Immutable. Rules: docs/internals/replication.md.</summary>
public sealed record ClusterSettings
{
    /// <summary>Log entries of up to this many bytes overtake larger ones, on a link and on the way to a partition loop.</summary>
    public const int SmallEntriesBytesMax = 64 * 1024;

    /// <summary>
    /// The configured nodes, including this one, in order of id; may be empty with <see cref="Join"/>. Empty nodes bootstrap a cluster
    /// from this list. After that the metadata log defines the members, and only the addresses here are used.
    /// </summary>
    public required IReadOnlyList<ClusterNode> Nodes { get; init; }

    /// <summary>Peer addresses of members through which this node joins their cluster. If set, it never bootstraps one.</summary>
    public IReadOnlyList<string> Join { get; init; } = [];

    /// <summary>Maximum number of metadata log voters, applied when a node is added, removed or replaced (R43).</summary>
    public int MetadataVoters { get; init; } = 5;

    /// <summary>Lets the controller balance replicas and leaders automatically, one move at a time and only while healthy.</summary>
    public bool AutoBalance { get; init; }

    /// <summary>
    /// Ticks that an empty node waits before it takes part in a cluster bootstrap. It may be a member that lost its disk, and nodes that
    /// were added later need this long to dial it.
    /// </summary>
    public int BootstrapWaitTicks { get; init; }

    /// <summary>
    /// Called once, with a message for the operator, when this node learns that it was removed. The node has no connections from then on,
    /// and another thread must stop it. Its data directory cannot be started again.
    /// </summary>
    public Action<string> Removed { get; init; } = static _ => { };

    /// <summary>HOST:PORT advertised to clients. Called when the node registers, because the port is bound by then.</summary>
    public required Func<string> ClientAddress { get; init; }

    /// <summary>The rack of this node, or "".</summary>
    public string Rack { get; init; } = "";

    /// <summary>Version of the program, for display.</summary>
    public string Version { get; init; } = "";

    /// <summary>See <see cref="NodeRecord.SettingDigests"/>.</summary>
    public IReadOnlyList<string> SettingDigests { get; init; } = [];

    /// <summary>See <see cref="NodeRecord.GroupsClaimDigest"/>.</summary>
    public string GroupsClaimDigest { get; init; } = "";

    /// <summary>The features this node supports and advertises; only tests set them, to simulate other versions.</summary>
    public IReadOnlyList<ClusterFeature> SupportedFeatures { get; init; } = ClusterFeature.All;

    /// <summary>Milliseconds per tick, the time unit of elections, heartbeats and fetch retries.</summary>
    public int TickMs { get; init; } = 50;

    /// <summary>Ticks between two heartbeats to each peer.</summary>
    public int HeartbeatTicks { get; init; } = 2;

    /// <summary>Ticks without a heartbeat after which a node counts as unreachable.</summary>
    public int SilenceTicks { get; init; } = 8;

    /// <summary>Minimum election timeout: ticks without a reachable leader before a replica campaigns.</summary>
    public int ElectionTicksMin { get; init; } = 12;

    /// <summary>Maximum election timeout, in ticks.</summary>
    public int ElectionTicksMax { get; init; } = 24;

    /// <summary>Ticks in which all replicas are visited, a share at each tick, including idle ones that get no ticks.</summary>
    public int SweepTicks { get; init; } = 20;

    /// <summary>Seed of the election timeouts; 0 lets the node choose one.</summary>
    public ulong Seed { get; init; }

    /// <summary>Maximum bytes of log entries in flight to one peer.</summary>
    public long PeerBytesMax { get; init; } = 16L * 1024 * 1024;

    /// <summary>Maximum bytes of log entries in one fetch response.</summary>
    public int FetchBytesMax { get; init; } = 1024 * 1024;
}
