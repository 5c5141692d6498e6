using LogBroker.Protocol;

namespace LogBroker.Client;

/// <summary>An offset that a group has committed at the source.</summary>
/// <param name="Partition">A partition of a mirror topic.</param>
/// <param name="Offset">The next offset to read; at most the end offset of the mirror topic's partition.</param>
/// <param name="Metadata">The text that was committed with it.</param>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed record MirroredOffset(TopicPartition Partition, long Offset, string Metadata);

/// <summary>The result of <see cref="MirrorsAdmin.CommitOffsetsAsync"/>. The numeric values are those of the gRPC API.</summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public enum MirrorCommitResult
{
    /// <summary>The offsets were stored.</summary>
    Stored = 0,

    /// <summary>The group was left alone, because its members in this cluster read one of the topics.</summary>
    GroupHasMembers = 1,

    /// <summary>The group was left alone, because it has committed an offset of one of the topics since that became a mirror.</summary>
    GroupHasOwnCommits = 2,
}

/// <summary>An ACL, and where it came from.</summary>
/// <param name="Rule">The ACL.</param>
/// <param name="Sources">The ids of the clusters that mirrors have copied it from; none if it is this cluster's own.</param>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed record MirroredRule(AccessRule Rule, IReadOnlyList<string> Sources);

/// <summary>The result of <see cref="MirrorsAdmin.FetchAsync"/>.</summary>
/// <param name="Batches">
/// Whole record batches. The first may begin before the requested offset, or after it if no batch contains that offset.
/// </param>
/// <param name="NextOffset">The offset to fetch next.</param>
/// <param name="LogStartOffset">The partition's first offset.</param>
/// <param name="HighWatermark">The offset after the last one that can be read.</param>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed record FetchedBatches(ReadOnlyMemory<byte> Batches, long NextOffset, long LogStartOffset, long HighWatermark);
