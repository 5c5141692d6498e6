using LogBroker.Protocol;
using LogBroker.Storage;

namespace LogBroker.Replication;

/// <summary>The services that all replicas of a broker share. Thread-safe; outlives the replicas.</summary>
public sealed record ReplicaEnvironment(
    LocalNode Self, LogEnvironment Logs, IBrokerThreads Threads, PeerRouter Peers, ClusterMetrics Metrics)
{
    /// <summary>The HOST:PORT that a node advertises to clients, or null if not known yet.</summary>
    public required Func<NodeId, string?> ClientAddressOf { get; init; }

    /// <summary>Maximum bytes per second that this node sends to learners, and that its own learners fetch; 0 for no limit.</summary>
    public required Func<long> MoveBytesPerSecond { get; init; }

    /// <summary>The throttles and copy slots shared by this node's reassignments.</summary>
    internal LearnerTraffic Learners { get; } = new();

    /// <summary>Limits the size of fetch responses to replicas that are catching up.</summary>
    internal CatchUpShares CatchUps { get; } = new();

    public ProduceBudget Budget { get; } = new(Self.Settings.ProduceBytesMax);

    /// <summary>Batches rejected on each stream, before or after queueing.</summary>
    public EarlierRefusals Refusals { get; } = new(Self);
}
