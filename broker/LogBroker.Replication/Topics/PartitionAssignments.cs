using LogBroker.Protocol;

namespace LogBroker.Replication;

/// <summary>A partition's replica assignment (target or current), with its reassignment id.</summary>
/// <param name="Nodes">The nodes, the preferred leader first.</param>
/// <param name="ReassignmentId">The reassignment id: the metadata offset of the target; <see cref="VoterSets.NoReassignment"/> for the
/// initial one.</param>
public sealed record ReplicaAssignment(IReadOnlyList<NodeId> Nodes, long ReassignmentId);

/// <summary>The reassignments of one partition, as recorded in the metadata log. Immutable.</summary>
/// <param name="Current">The last completed reassignment; null while the partition has its initial placement.</param>
/// <param name="Pending">The pending target assignments (those with a higher reassignment id), newest last.</param>
public sealed record PartitionAssignments(ReplicaAssignment? Current, IReadOnlyList<ReplicaAssignment> Pending)
{
    /// <summary>The value for a partition that was never reassigned.</summary>
    public static PartitionAssignments None { get; } = new(null, []);

    /// <summary>The nodes that it had before the last completed reassignment; empty while there is none.</summary>
    public IReadOnlyList<NodeId> Before { get; init; } = [];

    /// <summary>The time a reassignment last started or completed, in milliseconds since 1970-01-01.</summary>
    public long ChangedMs { get; init; }
}
