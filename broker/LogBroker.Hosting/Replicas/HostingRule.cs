using LogBroker.Protocol;

namespace LogBroker.Hosting;

/// <summary>
/// Decides from target and current assignments whether a node keeps or deletes its replica (R37, R39). Pure. R-numbers are rules in
/// docs/internals/replication.md.
/// </summary>
internal static class HostingRule
{
    /// <summary>
    /// Returns the id of the newest pending reassignment that includes the node. The replica must store this id before a leader adds it to
    /// a voter set (R38). Returns <see cref="VoterSets.NoReassignment"/> for a node that is in the current assignment and in every later
    /// target, because it never leaves the voter set, and for the metadata log, which is never deleted.
    /// </summary>
    public static long RequiredMoveId(PartitionInfo partition, NodeId node)
    {
        IReadOnlyList<ReplicaAssignment> pending = partition.Assignments.Pending;
        bool staysVoter = partition.Nodes.Contains(node) && pending.All(w => w.Nodes.Contains(node));
        ReplicaAssignment? newest = staysVoter || partition.IsMetadata ? null : pending.LastOrDefault(w => w.Nodes.Contains(node));
        return newest?.ReassignmentId ?? VoterSets.NoReassignment;
    }

    /// <summary>True if the replica must be deleted. Stale metadata deletes nothing, and every node keeps the metadata log.</summary>
    /// <param name="partition">The partition, as far as this node has read the metadata.</param>
    /// <param name="node">This node.</param>
    /// <param name="storedMoveId">The id of the reassignment that the replica was created or last kept for.</param>
    /// <param name="voterSets">
    /// The voter sets in the replica's last epoch marker (the log entry that starts a leader epoch), or null. After the loss of a disk or
    /// state store, only they show that a later reassignment added the node back.
    /// </param>
    public static bool MustDelete(PartitionInfo partition, NodeId node, long storedMoveId, VoterSets? voterSets) =>
        WasRemoved(partition, node, storedMoveId, voterSets) && !partition.Includes(node);

    /// <summary>
    /// True if a later target must not keep this replica: a move has removed it, so the others have kept no tombstones for it (T22). A
    /// recovery removes replicas and adds them back in one step, so those stay.
    /// </summary>
    public static bool MustReplace(PartitionInfo partition, NodeId node, ReplicaIdentity identity, VoterSets? voterSets) =>
        WasRemoved(partition, node, identity.ReassignmentId, voterSets) && !WasRemovedByRecovery(partition, identity);

    /// <summary>The recovery of a cluster leaves such a replica neither a vote nor a reassignment id (R47).</summary>
    private static bool WasRemovedByRecovery(PartitionInfo partition, ReplicaIdentity identity) =>
        partition.Topic.LastRecoveryOf(partition.Index) switch
        {
            null => false,
            { Source: { } source } => source.ReassignmentId == partition.ReassignmentId,
            _ => identity is { HasVotingRights: false, ReassignmentId: VoterSets.NoReassignment },
        };

    private static bool WasRemoved(PartitionInfo partition, NodeId node, long storedMoveId, VoterSets? voterSets) => !partition.IsMetadata
        && partition.ReassignmentId > storedMoveId
        && !partition.Nodes.Contains(node)
        && !(voterSets is not null && voterSets.ReassignmentId > partition.ReassignmentId && voterSets.Contains(node));
}
