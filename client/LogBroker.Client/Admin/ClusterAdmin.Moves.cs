using LogBroker.Protocol;

namespace LogBroker.Client;

/// <summary>
/// Adds, replaces and removes nodes, and reassigns replicas. A task completes when the controller has committed the target assignment. The
/// moves continue afterwards, and <see cref="ListMovesAsync"/> reports their progress. Every call is safe to retry.
/// </summary>
public sealed partial class ClusterAdmin
{
    /// <summary>
    /// Adds a node to the cluster, so that it can join with an empty data directory. No partitions move to it automatically.
    /// </summary>
    /// <param name="nodeId">The node's id.</param>
    /// <param name="peerAddress">Where the other nodes will reach it, as <c>host:port</c>.</param>
    /// <param name="cancellationToken">Ends the wait; the change may still be made.</param>
    public Task AddNodeAsync(int nodeId, string peerAddress, CancellationToken cancellationToken = default)
    {
        Check.Range(nodeId, 1, int.MaxValue, nameof(nodeId));
        ArgumentNullException.ThrowIfNull(peerAddress);
        return _calls.Moves.AddNodeAsync(nodeId, peerAddress, cancellationToken);
    }

    /// <summary>Removes a node permanently, as soon as it has no replicas.</summary>
    /// <param name="nodeId">The node.</param>
    /// <param name="moveReplicas">
    /// True spreads its replicas over the other nodes. If false, a node with replicas fails with <see cref="ErrorCode.NodeHasReplicas"/>.
    /// </param>
    /// <param name="validateOnly">True for a dry run.</param>
    /// <param name="cancellationToken">Ends the wait; the change may still be made.</param>
    public Task<MovePlan> RemoveNodeAsync(
        int nodeId, bool moveReplicas = false, bool validateOnly = false, CancellationToken cancellationToken = default)
    {
        Check.Range(nodeId, 1, int.MaxValue, nameof(nodeId));
        return _calls.Moves.RemoveNodeAsync(nodeId, moveReplicas, validateOnly, cancellationToken);
    }

    /// <summary>Moves all replicas of a node to another node, then removes the emptied node.</summary>
    /// <param name="nodeId">The node that leaves; it may be dead.</param>
    /// <param name="byNodeId">The replacement node; it must have been added.</param>
    /// <param name="validateOnly">True for a dry run.</param>
    /// <param name="cancellationToken">Ends the wait; the change may still be made.</param>
    public Task<MovePlan> ReplaceNodeAsync(
        int nodeId, int byNodeId, bool validateOnly = false, CancellationToken cancellationToken = default)
    {
        Check.Range(nodeId, 1, int.MaxValue, nameof(nodeId));
        Check.Range(byNodeId, 1, int.MaxValue, nameof(byNodeId));
        return _calls.Moves.ReplaceNodeAsync(nodeId, byNodeId, validateOnly, cancellationToken);
    }

    /// <summary>Plans the fewest moves that balance racks, bytes and leaders. Changes nothing.</summary>
    /// <param name="topics">The topics that may move; null or empty for all.</param>
    /// <param name="replicas">The target replication factor; 0 keeps the current one.</param>
    /// <param name="cancellationToken">Ends the wait.</param>
    public Task<MovePlan> PlanMovesAsync(
        IReadOnlyCollection<string>? topics = null, int replicas = 0, CancellationToken cancellationToken = default)
    {
        Check.Range(replicas, 0, int.MaxValue, nameof(replicas));
        return _calls.Moves.PlanAsync(topics ?? [], replicas, cancellationToken);
    }

    /// <summary>Starts reassigning partitions, all or none. A partition's new target assignment replaces an earlier one.</summary>
    /// <param name="wanted">The partitions with their new nodes, for example <see cref="MovePlan.Wanted"/>.</param>
    /// <param name="validateOnly">True for a dry run.</param>
    /// <param name="cancellationToken">Ends the wait; the moves may still begin.</param>
    public Task<MovePlan> ReassignAsync(
        IEnumerable<WantedNodes> wanted, bool validateOnly = false, CancellationToken cancellationToken = default)
    {
        ArgumentNullException.ThrowIfNull(wanted);
        return _calls.Moves.ReassignAsync(wanted, validateOnly, cancellationToken);
    }

    /// <summary>Reverts moving partitions to their original nodes, even if the new nodes are down. Returns the cancelled moves.</summary>
    /// <param name="partitions">The partitions; null for all. Those that are not moving are skipped.</param>
    /// <param name="cancellationToken">Ends the wait; the change may still be made.</param>
    public Task<MovePlan> CancelMovesAsync(IEnumerable<TopicPartition>? partitions = null, CancellationToken cancellationToken = default) =>
        _calls.Moves.CancelAsync(partitions, cancellationToken);

    /// <summary>Limits the copy rate on each node: both what it sends to new replicas, and what its own new replicas fetch.</summary>
    /// <param name="bytesPerSecond">The rate; 0 for no limit.</param>
    /// <param name="cancellationToken">Ends the wait; the change may still be made.</param>
    public Task ThrottleMovesAsync(long bytesPerSecond, CancellationToken cancellationToken = default)
    {
        Check.Range(bytesPerSecond, 0, long.MaxValue, nameof(bytesPerSecond));
        return _calls.Moves.ThrottleAsync(bytesPerSecond, cancellationToken);
    }

    /// <summary>Lists running and recently finished moves. The controller responds, or another node if it is unavailable.</summary>
    public Task<MovesReport> ListMovesAsync(CancellationToken cancellationToken = default) => _calls.Moves.ListAsync(cancellationToken);
}
