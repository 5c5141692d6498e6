using System.Collections.Immutable;
using LogBroker.Protocol;
using LogBroker.Storage;
using Stored = LogBroker.Protocol.Peer.V1.StoredMetadata.Types;

namespace LogBroker.Metadata;

/// <summary>
/// Encodes a topic for a snapshot of the metadata. The founders' placement is not stored: on a single node it has the id of the data
/// directory, which may change. Pure.
/// </summary>
internal static class TopicSnapshotCodec
{
    public static Stored.Topic Write(TopicInfo topic, PartitionPlacement founders) => new()
    {
        Id = topic.Id.Value.ToBytes(),
        Name = topic.Name,
        PartitionCount = topic.PartitionCount,
        ReplicationFactor = topic.ReplicationFactor,
        Overrides = { topic.Overrides.OrderBy(entry => entry.Key, StringComparer.Ordinal).ToDictionary() },
        RequestId = topic.RequestId,
        IsRecompressionEnabled = topic.IsRecompressionEnabled,
        MirrorChangedAtMs = topic.MirrorChangedAtMs,
        Objects = Write(topic.Archive),
        Placements = { topic.Placements.Select(placement => ReferenceEquals(placement, founders) ? new() : Write(placement)) },
        Assignments = { topic.Assignments.ToDictionary(entry => entry.Key, entry => Write(entry.Value)) },
        Recoveries = { topic.RecoveredEnds.ToDictionary(entry => entry.Key, entry => Write(entry.Value)) },
        Gaps = { topic.Gaps.ToDictionary(entry => entry.Key, entry => Write(entry.Value)) },
    };

    public static TopicInfo Read(Stored.Topic stored, TopicConfig config, PartitionPlacement founders) => new(
        stored.Name,
        new TopicId(stored.Id.ToId()),
        stored.PartitionCount,
        stored.ReplicationFactor,
        stored.Overrides.ToDictionary(),
        config,
        stored.RequestId)
    {
        IsRecompressionEnabled = stored.IsRecompressionEnabled,
        MirrorChangedAtMs = stored.MirrorChangedAtMs,
        Archive = Read(stored.Objects),
        Placements = [.. stored.Placements.Select(placement => placement.Voters.Count == 0 ? founders : Read(placement))],
        Assignments = stored.Assignments.ToImmutableDictionary(entry => entry.Key, entry => Read(entry.Value)),
        RecoveredEnds = stored.Recoveries.ToImmutableDictionary(entry => entry.Key, entry => Read(entry.Value)),
        Gaps = stored.Gaps.ToImmutableDictionary(entry => entry.Key, entry => Read(entry.Value)),
    };

    public static Stored.TopicObjects Write(TopicArchive archive) => new()
    {
        Generation = archive.Generation,
        Partitions = { archive.Partitions.Order() },
        MayHaveObjects = archive.MayHaveObjects,
        Restored = archive.Restored,
        Origins = { archive.Origins },
    };

    public static TopicArchive Read(Stored.TopicObjects stored) => new()
    {
        Generation = stored.Generation,
        Partitions = [.. stored.Partitions],
        MayHaveObjects = stored.MayHaveObjects,
        Restored = stored.Restored,
        Origins = [.. stored.Origins],
    };

    public static Stored.Directory Write(NodeId node, DirectoryId directory) => new() { Node = node.Value, Id = directory.Value.ToBytes() };

    public static BootstrapVoter Read(Stored.Directory stored) => new(new NodeId(stored.Node), new DirectoryId(stored.Id.ToId()));

    private static Stored.Placement Write(PartitionPlacement placement) =>
        new() { Voters = { placement.Voters.Select(voter => Write(voter.Node, voter.Directory)) } };

    private static PartitionPlacement Read(Stored.Placement stored) => new([.. stored.Voters.Select(Read)]);

    private static Stored.Assignments Write(PartitionAssignments assignments) => new()
    {
        Current = assignments.Current is { } current ? Write(current) : null,
        Pending = { assignments.Pending.Select(Write) },
        Before = { assignments.Before.Select(node => node.Value) },
        ChangedMs = assignments.ChangedMs,
    };

    private static PartitionAssignments Read(Stored.Assignments stored) =>
        new(stored.Current is { } current ? Read(current) : null, [.. stored.Pending.Select(Read)])
        {
            Before = [.. stored.Before.Select(node => new NodeId(node))],
            ChangedMs = stored.ChangedMs,
        };

    private static Stored.Assignment Write(ReplicaAssignment assignment) =>
        new() { Nodes = { assignment.Nodes.Select(node => node.Value) }, ReassignmentId = assignment.ReassignmentId };

    private static ReplicaAssignment Read(Stored.Assignment stored) =>
        new([.. stored.Nodes.Select(node => new NodeId(node))], stored.ReassignmentId);

    private static Stored.Recoveries Write(IReadOnlyList<RecoveredEnd> ends) => new() { Recoveries_ = { ends.Select(Write) } };

    private static IReadOnlyList<RecoveredEnd> Read(Stored.Recoveries stored) => [.. stored.Recoveries_.Select(Read)];

    private static Stored.Recovery Write(RecoveredEnd end)
    {
        var stored = new Stored.Recovery { Epoch = end.Position.Epoch.Value, Offset = end.Position.Offset.Value, TimeMs = end.AtMs };
        if (end.Source is { } source)
        {
            stored.Source = Write(source.Replica.Node, source.Replica.Directory);
            stored.SourceStart = source.Start.Value;
            stored.SourceEpoch = source.LastEpoch.Value;
            stored.ReassignmentId = source.ReassignmentId;
        }

        return stored;
    }

    private static RecoveredEnd Read(Stored.Recovery stored) =>
        new(new LogPosition(new Epoch(stored.Epoch), new Offset(stored.Offset)), stored.TimeMs)
        {
            Source = stored.Source is null
                ? null
                : new(Read(stored.Source), new Offset(stored.SourceStart), new Epoch(stored.SourceEpoch), stored.ReassignmentId),
        };

    private static Stored.Gaps Write(IReadOnlyList<OffsetGap> gaps) =>
        new() { Bounds = { gaps.SelectMany(gap => new[] { gap.From, gap.Until }) } };

    private static IReadOnlyList<OffsetGap> Read(Stored.Gaps stored) =>
        [.. stored.Bounds.Chunk(2).Select(bounds => new OffsetGap(bounds[0], bounds[^1]))];
}
