using LogBroker.Protocol;

namespace LogBroker.Metadata;

/// <summary>
/// Changes cluster membership and replica assignments. Only the controller makes changes; other nodes return
/// <see cref="ErrorCode.NotLeader"/> with its address. A call returns once the target assignment is committed; the partition leaders
/// carry it out. All calls are idempotent. Thread-safe.
/// </summary>
public interface IMoves
{
    /// <summary>The throttle as this node knows it; 0 for none.</summary>
    long BytesPerSecond { get; }

    /// <summary>Adds a node, so it can join with an empty directory, or cancels its removal. Assigns it no partitions.</summary>
    Task<BrokerError?> AddNode(NodeId node, string peerAddress, CancellationToken cancellation);

    /// <summary>
    /// Removes a node. Fails if it has replicas, unless <paramref name="moveReplicas"/> is set: then they are spread over the other nodes,
    /// and the node is removed once it has none.
    /// </summary>
    Task<Result<MovePlan>> RemoveNode(NodeId node, bool moveReplicas, bool validateOnly, CancellationToken cancellation);

    /// <summary>Reassigns all replicas of a node, which may be dead, to another node, and removes it once it has none.</summary>
    Task<Result<MovePlan>> ReplaceNode(NodeId node, NodeId by, bool validateOnly, CancellationToken cancellation);

    /// <summary>Plans the fewest moves that balance racks, bytes and leaders. Changes nothing.</summary>
    Task<Result<MovePlan>> Plan(PlanRequest request, CancellationToken cancellation);

    /// <summary>Sets target assignments atomically. A new target supersedes the previous one.</summary>
    Task<Result<MovePlan>> Reassign(IReadOnlyList<WantedNodes> wanted, bool validateOnly, CancellationToken cancellation);

    /// <summary>
    /// Cancels the reassignments of these partitions (null for all) by making the current assignment the target. If a node that is being
    /// removed gets a replica back, its removal is cancelled. Healing waits its full time again.
    /// </summary>
    Task<Result<MovePlan>> Cancel(IReadOnlyList<TopicPartition>? partitions, CancellationToken cancellation);

    /// <summary>Limits what each node sends to learners, and what its learners fetch; 0 for no limit.</summary>
    Task<BrokerError?> Throttle(long bytesPerSecond, CancellationToken cancellation);

    /// <summary>Lists running and recently finished reassignments. Works on any node, which queries the partition leaders.</summary>
    Task<Result<MovesReport>> List(CancellationToken cancellation);
}

/// <summary>The scope of a plan.</summary>
/// <param name="Topics">The topics that may move; empty for all.</param>
/// <param name="Replicas">The target replication factor; 0 keeps the current one.</param>
public sealed record PlanRequest(IReadOnlyList<string> Topics, int Replicas);
