namespace LogBroker.Client;

/// <summary>The nodes that a partition is to have.</summary>
/// <param name="Topic">Its topic.</param>
/// <param name="Partition">Its number, from 0.</param>
/// <param name="NodeIds">The nodes, the preferred leader first.</param>
public sealed record WantedNodes(string Topic, int Partition, IReadOnlyList<int> NodeIds);

/// <summary>Moves, and what they do to the nodes.</summary>
/// <param name="Moves">The partitions whose nodes or preferred leader change, in order of topic and number.</param>
/// <param name="Nodes">All nodes, in order of id.</param>
public sealed record MovePlan(IReadOnlyList<PlannedMove> Moves, IReadOnlyList<NodeShare> Nodes)
{
    /// <summary>What <see cref="ClusterAdmin.ReassignAsync"/> takes to carry the plan out.</summary>
    public IEnumerable<WantedNodes> Wanted => Moves.Select(move => new WantedNodes(move.Topic, move.Partition, move.ToNodeIds));

    /// <summary>What all new replicas have to copy.</summary>
    public long BytesToCopy => Moves.Sum(move => move.BytesToCopy);
}

/// <summary>One partition of a plan.</summary>
/// <param name="Topic">Its topic.</param>
/// <param name="Partition">Its number, from 0.</param>
/// <param name="FromNodeIds">Its nodes now, the preferred leader first.</param>
/// <param name="ToNodeIds">Its wanted nodes.</param>
/// <param name="SizeBytes">The size of one replica; 0 also when no leader has said it.</param>
public sealed record PlannedMove(string Topic, int Partition, IReadOnlyList<int> FromNodeIds, IReadOnlyList<int> ToNodeIds, long SizeBytes)
{
    /// <summary>What its new replicas have to copy, in sum.</summary>
    public long BytesToCopy => SizeBytes * ToNodeIds.Except(FromNodeIds).Count();
}

/// <summary>What a node holds before and after a plan.</summary>
/// <param name="NodeId">The node.</param>
/// <param name="Rack">Its rack, or empty.</param>
/// <param name="Before">What it holds now.</param>
/// <param name="After">What it holds when all moves are done.</param>
public sealed record NodeShare(int NodeId, string Rack, NodeLoad Before, NodeLoad After);

/// <summary>What a node holds.</summary>
/// <param name="Replicas">Its replicas.</param>
/// <param name="Leaders">The partitions of which it is the preferred leader.</param>
/// <param name="SizeBytes">The bytes of its replicas.</param>
public readonly record struct NodeLoad(int Replicas, int Leaders, long SizeBytes);

/// <summary>Where a move is; numbers as on the wire.</summary>
public enum MoveState
{
    /// <summary>A broker that this version does not understand.</summary>
    Unspecified = 0,

    /// <summary>Nothing is copied: a node is not heard, or it is not this partition's turn.</summary>
    Waiting = 1,

    /// <summary>New nodes copy the log.</summary>
    Copying = 2,

    /// <summary>The voters are being changed.</summary>
    Changing = 3,

    /// <summary>The partition is on the wanted nodes.</summary>
    Done = 4,

    /// <summary>The partition is on the nodes that it had before.</summary>
    Cancelled = 5,
}

/// <summary>What is moving in a cluster.</summary>
/// <param name="Moves">Moves that are under way or ended lately, in order of topic and number.</param>
/// <param name="RemovingNodeIds">Nodes that are removed as soon as they have no replicas.</param>
/// <param name="ThrottleBytesPerSecond">The throttle; 0 for none.</param>
/// <param name="IsFromController">
/// False when the controller could not be asked. The node that answered instead may not have heard of the last change.
/// </param>
public sealed record MovesReport(
    IReadOnlyList<PartitionMove> Moves, IReadOnlyList<int> RemovingNodeIds, long ThrottleBytesPerSecond, bool IsFromController)
{
    /// <summary>True when the controller says that every move has ended and no node waits for its removal.</summary>
    public bool IsAtRest => IsFromController && RemovingNodeIds.Count == 0 && Moves.All(move => move.HasEnded);
}

/// <summary>The move of one partition.</summary>
public sealed record PartitionMove
{
    /// <summary>Its topic.</summary>
    public required string Topic { get; init; }

    /// <summary>Its number, from 0.</summary>
    public required int Partition { get; init; }

    /// <summary>The nodes that it had when the move began, the preferred leader first.</summary>
    public required IReadOnlyList<int> FromNodeIds { get; init; }

    /// <summary>The wanted nodes.</summary>
    public required IReadOnlyList<int> ToNodeIds { get; init; }

    /// <summary>The node that leads it; 0 for none.</summary>
    public required int LeaderNodeId { get; init; }

    /// <summary>Where the move is.</summary>
    public required MoveState State { get; init; }

    /// <summary>What it waits for or does, in one sentence; never empty.</summary>
    public required string Reason { get; init; }

    /// <summary>How long ago it came to this state.</summary>
    public required TimeSpan TimeInState { get; init; }

    /// <summary>Bytes that the new nodes lack, in sum.</summary>
    public required long BytesLeft { get; init; }

    /// <summary>How fast they have copied lately, in sum.</summary>
    public required long BytesPerSecond { get; init; }

    /// <summary>How long until they have all, with what is written meanwhile; null when that is not known, or never.</summary>
    public required TimeSpan? TimeLeft { get; init; }

    /// <summary>True when it is done or cancelled.</summary>
    public bool HasEnded => State is MoveState.Done or MoveState.Cancelled;
}
