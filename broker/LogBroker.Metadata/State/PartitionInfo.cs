using LogBroker.Protocol;

namespace LogBroker.Metadata;

/// <summary>A partition in the metadata log, with its current and target assignments. Immutable.</summary>
/// <param name="Topic">Its topic.</param>
/// <param name="Index">Its index in the topic.</param>
public readonly record struct PartitionInfo(TopicInfo Topic, int Index)
{
    public PartitionId Id => new(Topic.Id, Index);

    public TopicPartition Name => new(Topic.Name, Index);

    /// <summary>True for the partition of the metadata log itself.</summary>
    public bool IsMetadata => Topic.Id == MetadataPartition.TopicId;

    public PartitionAssignments Assignments => Topic.Assignments.GetValueOrDefault(Index) ?? PartitionAssignments.None;

    /// <summary>The current assignment: from the last completed reassignment, or else the initial placement.</summary>
    public IReadOnlyList<NodeId> Nodes => Topic.NodesOf(Index);

    /// <summary>The reassignment id of <see cref="Nodes"/>.</summary>
    public long ReassignmentId => Assignments.Current?.ReassignmentId ?? VoterSets.NoReassignment;

    /// <summary>The newest pending target assignment, or null.</summary>
    public ReplicaAssignment? Target => Topic.TargetOf(Index);

    /// <summary>The nodes it will have once all reassignments complete.</summary>
    public IReadOnlyList<NodeId> FinalNodes => Target?.Nodes ?? Nodes;

    public static IEnumerable<PartitionInfo> AllOf(TopicInfo topic) =>
        Enumerable.Range(0, topic.PartitionCount).Select(i => new PartitionInfo(topic, i));

    /// <summary>The partitions of a topic that have a pending reassignment.</summary>
    public static IEnumerable<PartitionInfo> MovingOf(TopicInfo topic) =>
        topic.Assignments.Where(w => w.Value.Pending.Count > 0).Select(w => new PartitionInfo(topic, w.Key));

    /// <summary>True if the current or any pending assignment includes the node, which may therefore be a voter.</summary>
    public bool Includes(NodeId node) => Nodes.Contains(node) || Assignments.Pending.Any(w => w.Nodes.Contains(node));

    /// <summary>The voter sets of an epoch marker; the initial ones if it has none (R31 in docs/internals/replication.md).</summary>
    public VoterSets VoterSetsOf(VoterSets? ofMarker) => ofMarker ?? VoterSets.Of(Topic.Placements[Index].Nodes);

    /// <summary>The topic with a new target assignment for this partition.</summary>
    internal TopicInfo WithTarget(ReplicaAssignment target, long timeMs) =>
        Topic with
        {
            Assignments = Topic.Assignments.SetItem(
                Index, Assignments with { Pending = [.. Assignments.Pending, target], ChangedMs = timeMs }),
        };

    /// <summary>The topic after a recovery of this partition. It keeps its replication factor, to which the partition returns.</summary>
    internal TopicInfo WithRecovery(ReplicaAssignment current, RecoveredEnd end) => WithCompleted(current, end.AtMs) with
    {
        ReplicationFactor = Topic.ReplicationFactor,
        RecoveredEnds = Topic.RecoveredEnds.SetItem(Index, [.. Topic.RecoveredEnds.GetValueOrDefault(Index) ?? [], end]),
        Gaps = Topic.Gaps.ContainsKey(Index)
            ? Topic.Gaps.SetItem(Index, [.. Topic.GapsOf(Index).Where(gap => gap.Until <= end.Position.Offset.Value)])
            : Topic.Gaps,
    };

    /// <summary>The topic after a reassignment of this partition completes; later ones stay pending.</summary>
    internal TopicInfo WithCompleted(ReplicaAssignment current, long timeMs)
    {
        var after = new PartitionAssignments(current, [.. Assignments.Pending.Where(w => w.ReassignmentId > current.ReassignmentId)])
        {
            Before = Nodes,
            ChangedMs = timeMs,
        };
        return Topic with
        {
            Assignments = Topic.Assignments.SetItem(Index, after),
            ReplicationFactor = Index == 0 ? current.Nodes.Count : Topic.ReplicationFactor,
        };
    }
}
