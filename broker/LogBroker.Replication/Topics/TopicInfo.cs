using System.Collections.Immutable;
using LogBroker.Protocol;
using LogBroker.Storage;

namespace LogBroker.Replication;

/// <summary>A topic as recorded in the metadata log. Rules: docs/internals/replication.md.</summary>
/// <param name="Name">Its name.</param>
/// <param name="Id">Its id.</param>
/// <param name="PartitionCount">Partitions 0 to this minus 1 exist.</param>
/// <param name="ReplicationFactor">Replicas per partition; that of partition 0 if reassignments made them differ.</param>
/// <param name="Overrides">Configuration keys that were set on the topic.</param>
/// <param name="Config">The effective configuration.</param>
/// <param name="RequestId">The request that created it, or "".</param>
public sealed record TopicInfo(
    string Name,
    TopicId Id,
    int PartitionCount,
    int ReplicationFactor,
    IReadOnlyDictionary<string, string> Overrides,
    TopicConfig Config,
    string RequestId)
{
    /// <summary>
    /// True once a codec was set as compression.type. A value that was stored without this, as by 0.1.0, has no effect. It
    /// stays true when the key is removed, because the log may still hold recompressed batches.
    /// </summary>
    public bool IsRecompressionEnabled { get; init; }

    /// <summary>True when compression.type names a codec and has no effect.</summary>
    public bool IgnoresCompressionType => Config.Compression is not null && !IsRecompressionEnabled;

    /// <summary>When mirror.source last changed, by the controller's clock; 0 if it has not changed since the topic was created.</summary>
    public long MirrorChangedAtMs { get; init; }

    /// <summary>True if its logs may have imported batches.</summary>
    public bool MayHaveImports => Config.IsMirror || MirrorChangedAtMs > 0 || Archive.Restored is not null || !RecoveredEnds.IsEmpty;

    /// <summary>Its objects in the store.</summary>
    public TopicArchive Archive { get; init; } = TopicArchive.None;

    /// <summary>The initial placement of each partition. Reassignments never change it (R27).</summary>
    public IReadOnlyList<PartitionPlacement> Placements { get; init; } = [];

    /// <summary>A partition's initial voters.</summary>
    public IReadOnlyList<BootstrapVoter> VotersOf(int partition) => partition < Placements.Count ? Placements[partition].Voters : [];

    /// <summary>Target and current assignments of the partitions that ever had a reassignment.</summary>
    public ImmutableDictionary<int, PartitionAssignments> Assignments { get; init; } = ImmutableDictionary<int, PartitionAssignments>.Empty;

    /// <summary>The positions at which each partition was recovered after losing its majority, oldest first.</summary>
    public ImmutableDictionary<int, IReadOnlyList<RecoveredEnd>> RecoveredEnds { get; init; } =
        ImmutableDictionary<int, IReadOnlyList<RecoveredEnd>>.Empty;

    /// <summary>The offsets that restores and forced promotions have skipped in each partition, in order.</summary>
    public ImmutableDictionary<int, IReadOnlyList<OffsetGap>> Gaps { get; init; } =
        ImmutableDictionary<int, IReadOnlyList<OffsetGap>>.Empty;

    /// <summary>A partition's gaps. Allocates nothing.</summary>
    public IReadOnlyList<OffsetGap> GapsOf(int partition) => Gaps.TryGetValue(partition, out IReadOnlyList<OffsetGap>? gaps) ? gaps : [];

    public RecoveredEnd? LastRecoveryOf(int partition) => RecoveredEnds.GetValueOrDefault(partition) is [.., var last] ? last : null;

    /// <summary>Adds gaps, oldest first. Each replaces what its partition had from its first offset on.</summary>
    public TopicInfo WithGaps(IEnumerable<(int Partition, OffsetGap Gap)> added)
    {
        var gaps = Gaps.ToBuilder();
        foreach ((int partition, OffsetGap gap) in added.Where(entry => entry.Gap.Until > entry.Gap.From))
        {
            gaps[partition] = [.. (gaps.GetValueOrDefault(partition) ?? []).Where(earlier => earlier.Until <= gap.From), gap];
        }

        return this with { Gaps = gaps.ToImmutable() };
    }

    /// <summary>A partition's current assignment: from its last completed reassignment, or else its initial voters.</summary>
    public ReplicaAssignment AssignmentOf(int partition) =>
        Assignments.GetValueOrDefault(partition)?.Current ?? new ReplicaAssignment(NodesOf(partition), VoterSets.NoReassignment);

    /// <summary>The nodes of <see cref="AssignmentOf"/>, the preferred leader first. Allocates nothing.</summary>
    public IReadOnlyList<NodeId> NodesOf(int partition) =>
        Assignments.GetValueOrDefault(partition)?.Current?.Nodes ?? (partition < Placements.Count ? Placements[partition].Nodes : []);

    /// <summary>The replicas reported to clients. Late in a reassignment, the leader may be outside the current assignment.</summary>
    public IReadOnlyList<NodeId> ReplicasOf(int partition, NodeId leader)
    {
        IReadOnlyList<NodeId> current = NodesOf(partition);
        return leader == NodeId.None || current.Contains(leader) ? current : [.. current, leader];
    }

    /// <summary>The newest pending target assignment, or null.</summary>
    public ReplicaAssignment? TargetOf(int partition) =>
        Assignments.GetValueOrDefault(partition) is { Pending: [.., var newest] } ? newest : null;

    /// <summary>True for internal topics.</summary>
    public bool IsInternal => TopicName.IsInternal(Name);
}

/// <summary>The voters of one partition, the preferred leader first, with the directories they had at its creation (R27).</summary>
public sealed record PartitionPlacement(IReadOnlyList<BootstrapVoter> Voters)
{
    /// <summary>The nodes of the voters.</summary>
    public IReadOnlyList<NodeId> Nodes { get; } = [.. Voters.Select(v => v.Node)];
}
