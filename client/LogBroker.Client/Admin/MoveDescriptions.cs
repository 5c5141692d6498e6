namespace LogBroker.Client;

/// <summary>The target assignment of a partition.</summary>
/// <param name="Topic">Its topic.</param>
/// <param name="Partition">Its number, from 0.</param>
/// <param name="NodeIds">The nodes, the preferred leader first.</param>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed record WantedNodes(string Topic, int Partition, IReadOnlyList<int> NodeIds);

/// <summary>A reassignment plan: the moves and their effect on each node.</summary>
/// <param name="Moves">The partitions whose nodes or preferred leader change, in order of topic and number.</param>
/// <param name="Nodes">All nodes, in order of id.</param>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed record MovePlan(IReadOnlyList<PlannedMove> Moves, IReadOnlyList<NodeShare> Nodes)
{
    /// <summary>The target assignments to pass to <see cref="ClusterAdmin.ReassignAsync"/> to execute the plan.</summary>
    public IEnumerable<WantedNodes> Wanted => Moves.Select(move => new WantedNodes(move.Topic, move.Partition, move.ToNodeIds));

    /// <summary>The total bytes that the new replicas have to copy.</summary>
    public long BytesToCopy => Moves.Sum(move => move.BytesToCopy);
}

/// <summary>One partition of a plan.</summary>
/// <param name="Topic">Its topic.</param>
/// <param name="Partition">Its number, from 0.</param>
/// <param name="FromNodeIds">Its nodes now, the preferred leader first.</param>
/// <param name="ToNodeIds">Its target nodes.</param>
/// <param name="SizeBytes">The size of one replica; 0 also when no leader has reported it.</param>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed record PlannedMove(string Topic, int Partition, IReadOnlyList<int> FromNodeIds, IReadOnlyList<int> ToNodeIds, long SizeBytes)
{
    /// <summary>The total bytes that its new replicas have to copy.</summary>
    public long BytesToCopy => SizeBytes * ToNodeIds.Except(FromNodeIds).Count();
}

/// <summary>The load of a node before and after a plan.</summary>
/// <param name="NodeId">The node.</param>
/// <param name="Rack">Its rack, or empty.</param>
/// <param name="Before">Its current load.</param>
/// <param name="After">Its load when all moves are done.</param>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed record NodeShare(int NodeId, string Rack, NodeLoad Before, NodeLoad After);

/// <summary>The replicas, preferred leaders and bytes on a node.</summary>
/// <param name="Replicas">Its replicas.</param>
/// <param name="Leaders">The partitions of which it is the preferred leader.</param>
/// <param name="SizeBytes">The bytes of its replicas.</param>
[EditorBrowsable(EditorBrowsableState.Never)]
public readonly record struct NodeLoad(int Replicas, int Leaders, long SizeBytes);

/// <summary>The state of a move. The numeric values are those of the gRPC API.</summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public enum MoveState
{
    /// <summary>A value that this version of the client does not know.</summary>
    Unspecified = 0,

    /// <summary>Nothing is being copied: a node is unreachable, or the partition is queued after others.</summary>
    Waiting = 1,

    /// <summary>The new replicas are copying the log.</summary>
    Copying = 2,

    /// <summary>The voter set is being changed.</summary>
    Changing = 3,

    /// <summary>The partition is on the target nodes.</summary>
    Done = 4,

    /// <summary>The partition is on the nodes that it had before.</summary>
    Cancelled = 5,
}

/// <summary>The reassignments in a cluster.</summary>
/// <param name="Moves">Running and recently finished moves, in order of topic and number.</param>
/// <param name="RemovingNodeIds">Nodes that are removed as soon as they have no replicas.</param>
/// <param name="ThrottleBytesPerSecond">The throttle; 0 for none.</param>
/// <param name="IsFromController">False if the controller was unavailable; the responding node may lack the latest change.</param>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed record MovesReport(
    IReadOnlyList<PartitionMove> Moves, IReadOnlyList<int> RemovingNodeIds, long ThrottleBytesPerSecond, bool IsFromController)
{
    /// <summary>True when the controller reports that every move has ended and no node waits for its removal.</summary>
    public bool IsAtRest => IsFromController && RemovingNodeIds.Count == 0 && Moves.All(move => move.HasEnded);
}

/// <summary>The move of one partition.</summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed record PartitionMove
{
    /// <summary>Its topic.</summary>
    public required string Topic { get; init; }

    /// <summary>Its number, from 0.</summary>
    public required int Partition { get; init; }

    /// <summary>The nodes that it had when the move began, the preferred leader first.</summary>
    public required IReadOnlyList<int> FromNodeIds { get; init; }

    /// <summary>The target nodes.</summary>
    public required IReadOnlyList<int> ToNodeIds { get; init; }

    /// <summary>The node that leads it; 0 for none.</summary>
    public required int LeaderNodeId { get; init; }

    /// <summary>The state of the move.</summary>
    public required MoveState State { get; init; }

    /// <summary>What the move is doing or waiting for, in one sentence; never empty.</summary>
    public required string Reason { get; init; }

    /// <summary>The time since it entered this state.</summary>
    public required TimeSpan TimeInState { get; init; }

    /// <summary>The total bytes that the new replicas still have to copy.</summary>
    public required long BytesLeft { get; init; }

    /// <summary>Their combined recent copy rate.</summary>
    public required long BytesPerSecond { get; init; }

    /// <summary>The estimated time until they catch up, including new writes; null if unknown or if they never will.</summary>
    public required TimeSpan? TimeLeft { get; init; }

    /// <summary>True when it is done or cancelled.</summary>
    public bool HasEnded => State is MoveState.Done or MoveState.Cancelled;
}
