using LogBroker.Protocol;

namespace LogBroker.Client;

/// <summary>
/// Adds, replaces and removes nodes, and moves replicas. A task completes when the controller has committed the wish; the moves go on
/// after that, and <see cref="ListMovesAsync"/> tells how far they are. Every call is safe to repeat.
/// </summary>
public sealed partial class ClusterAdmin
{
    /// <summary>Admits a node, so that it can join with an empty directory. It gets no partitions by itself.</summary>
    /// <param name="nodeId">Its number.</param>
    /// <param name="peerAddress">Where the other nodes will reach it, as <c>host:port</c>.</param>
    /// <param name="cancellationToken">Ends the wait; the change may still be made.</param>
    public Task AddNodeAsync(int nodeId, string peerAddress, CancellationToken cancellationToken = default)
    {
        Check.Range(nodeId, 1, int.MaxValue, nameof(nodeId));
        ArgumentNullException.ThrowIfNull(peerAddress);
        return _calls.Moves.AddNodeAsync(nodeId, peerAddress, cancellationToken);
    }

    /// <summary>Removes a node for good, as soon as it has no replicas.</summary>
    /// <param name="nodeId">The node.</param>
    /// <param name="moveReplicas">
    /// True spreads its replicas over the other nodes. Else a node that has some is refused with <see cref="ErrorCode.NodeHasReplicas"/>.
    /// </param>
    /// <param name="validateOnly">True only says what would be done.</param>
    /// <param name="cancellationToken">Ends the wait; the change may still be made.</param>
    public Task<MovePlan> RemoveNodeAsync(
        int nodeId, bool moveReplicas = false, bool validateOnly = false, CancellationToken cancellationToken = default)
    {
        Check.Range(nodeId, 1, int.MaxValue, nameof(nodeId));
        return _calls.Moves.RemoveNodeAsync(nodeId, moveReplicas, validateOnly, cancellationToken);
    }

    /// <summary>Gives every place of a node to another one, and removes the first when it has no replicas.</summary>
    /// <param name="nodeId">The node that leaves; it may be dead.</param>
    /// <param name="byNodeId">The node that takes its places; it must have been added.</param>
    /// <param name="validateOnly">True only says what would be done.</param>
    /// <param name="cancellationToken">Ends the wait; the change may still be made.</param>
    public Task<MovePlan> ReplaceNodeAsync(
        int nodeId, int byNodeId, bool validateOnly = false, CancellationToken cancellationToken = default)
    {
        Check.Range(nodeId, 1, int.MaxValue, nameof(nodeId));
        Check.Range(byNodeId, 1, int.MaxValue, nameof(byNodeId));
        return _calls.Moves.ReplaceNodeAsync(nodeId, byNodeId, validateOnly, cancellationToken);
    }

    /// <summary>The fewest moves that even out racks, bytes and leaders. Changes nothing.</summary>
    /// <param name="topics">The topics that may move; null or empty for all.</param>
    /// <param name="replicas">Replicas that each of their partitions is to have; 0 keeps the number.</param>
    /// <param name="cancellationToken">Ends the wait.</param>
    public Task<MovePlan> PlanMovesAsync(
        IReadOnlyCollection<string>? topics = null, int replicas = 0, CancellationToken cancellationToken = default)
    {
        Check.Range(replicas, 0, int.MaxValue, nameof(replicas));
        return _calls.Moves.PlanAsync(topics ?? [], replicas, cancellationToken);
    }

    /// <summary>Begins to move partitions, all or none. A wish for a partition takes the place of the one before.</summary>
    /// <param name="wanted">The partitions with their new nodes, for example <see cref="MovePlan.Wanted"/>.</param>
    /// <param name="validateOnly">True only says what would be done.</param>
    /// <param name="cancellationToken">Ends the wait; the moves may still begin.</param>
    public Task<MovePlan> ReassignAsync(
        IEnumerable<WantedNodes> wanted, bool validateOnly = false, CancellationToken cancellationToken = default)
    {
        ArgumentNullException.ThrowIfNull(wanted);
        return _calls.Moves.ReassignAsync(wanted, validateOnly, cancellationToken);
    }

    /// <summary>Has moving partitions go back to the nodes that they had, also when new nodes are dead. Returns those moves.</summary>
    /// <param name="partitions">The partitions; null for all. Those that do not move are passed over.</param>
    /// <param name="cancellationToken">Ends the wait; the change may still be made.</param>
    public Task<MovePlan> CancelMovesAsync(IEnumerable<TopicPartition>? partitions = null, CancellationToken cancellationToken = default) =>
        _calls.Moves.CancelAsync(partitions, cancellationToken);

    /// <summary>Limits what each node sends to new replicas, and what its own new replicas fetch, from now on.</summary>
    /// <param name="bytesPerSecond">The rate; 0 for no limit.</param>
    /// <param name="cancellationToken">Ends the wait; the change may still be made.</param>
    public Task ThrottleMovesAsync(long bytesPerSecond, CancellationToken cancellationToken = default)
    {
        Check.Range(bytesPerSecond, 0, long.MaxValue, nameof(bytesPerSecond));
        return _calls.Moves.ThrottleAsync(bytesPerSecond, cancellationToken);
    }

    /// <summary>The moves that are under way or ended lately. The controller is asked, or else any other node.</summary>
    public Task<MovesReport> ListMovesAsync(CancellationToken cancellationToken = default) => _calls.Moves.ListAsync(cancellationToken);
}
