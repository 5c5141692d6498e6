using LogBroker.Protocol;

namespace LogBroker.Client;

/// <summary>The state of the archive, as all nodes report it.</summary>
/// <param name="Nodes">By id.</param>
/// <param name="Partitions">Those that the responding nodes lead and keep in the store, by topic and number.</param>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed record ArchiveStatus(IReadOnlyList<ArchiveNode> Nodes, IReadOnlyList<ArchivedPartition> Partitions);

/// <summary>One node's store.</summary>
/// <param name="NodeId">The node.</param>
/// <param name="HasResponded">False if the call to the node has failed. The partitions that it leads are then missing.</param>
/// <param name="Url">Its <c>Archive:Url</c>; empty if it has no store.</param>
/// <param name="StoresBackups">True if it stores backups of metadata, committed offsets and compacted topics.</param>
/// <param name="Problem">Why it cannot use the store, or did not respond; otherwise empty.</param>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed record ArchiveNode(int NodeId, bool HasResponded, string Url, bool StoresBackups, string Problem);

/// <summary>Why a partition is in the store. The numeric values are those of the gRPC API.</summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public enum ArchiveKind
{
    /// <summary>Its topic has <c>remote.storage.enable=true</c>.</summary>
    Tiered = 0,

    /// <summary>Its topic is compacted or internal. All records stay local, and the store has a backup.</summary>
    Backup = 1,

    /// <summary>It is being loaded from a backup, and refuses producers meanwhile.</summary>
    Restoring = 2,
}

/// <summary>What the store has of a partition, as its leader knows it.</summary>
/// <param name="Topic">The topic.</param>
/// <param name="Partition">Its number.</param>
/// <param name="LeaderNodeId">The node that reported it.</param>
/// <param name="Kind">Why it is in the store.</param>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed record ArchivedPartition(string Topic, int Partition, int LeaderNodeId, ArchiveKind Kind)
{
    /// <summary>False until the leader has listed the objects. The archive's offsets and sizes are 0 meanwhile.</summary>
    public bool IsListed { get; init; }

    /// <summary>The first offset that clients can read.</summary>
    public long StartOffset { get; init; }

    /// <summary>The first offset on the leader's disk.</summary>
    public long LocalStartOffset { get; init; }

    /// <summary>The offset after the last one in the store.</summary>
    public long ArchivedEndOffset { get; init; }

    /// <summary>The offset after the last committed record.</summary>
    public long HighWatermark { get; init; }

    /// <summary>Its bytes in the store.</summary>
    public long ArchivedBytes { get; init; }

    /// <summary>The number of its objects.</summary>
    public int Objects { get; init; }

    /// <summary>An estimate of the local bytes that are not in the store yet.</summary>
    public long UnarchivedBytes { get; init; }

    /// <summary>The time since the oldest record that is not in the store was appended; zero if there is none.</summary>
    public TimeSpan UnarchivedAge { get; init; }

    /// <summary>Why uploads, deletions or reads fail; empty if they work.</summary>
    public string Problem { get; init; } = "";

    /// <summary>
    /// True if the store has records that the log lacks, or has differently. Nothing is uploaded or deleted until
    /// <see cref="ArchiveAdmin.SetAsideHistoryAsync"/> has run.
    /// </summary>
    public bool HasOtherHistory { get; init; }
}

/// <summary>Objects that were set aside, because the logs contradict them.</summary>
/// <param name="ClusterId">The id below which the store has them now; empty if there were none.</param>
/// <param name="Partitions">Their partitions.</param>
/// <param name="Objects">How many were moved.</param>
/// <param name="Bytes">Their size.</param>
/// <param name="CanBeRestored">False if the cluster stores no backup of its metadata, without which no restore reads them.</param>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed record SetAsideHistory(
    string ClusterId, IReadOnlyList<TopicPartition> Partitions, long Objects, long Bytes, bool CanBeRestored);

/// <summary>The result of checking one partition's objects.</summary>
/// <param name="Objects">How many were checked.</param>
/// <param name="Bytes">Their size.</param>
/// <param name="Faults">At most 1,000; none if the archive is intact.</param>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed record ArchiveVerification(int Objects, long Bytes, IReadOnlyList<UnreadableRange> Faults);

/// <summary>Offsets that cannot be read from the archive.</summary>
/// <param name="FromOffset">The first one.</param>
/// <param name="UntilOffset">The offset after the last one.</param>
/// <param name="Key">The damaged object; empty if no object has the offsets.</param>
/// <param name="Problem">What is wrong.</param>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed record UnreadableRange(long FromOffset, long UntilOffset, string Key, string Problem);

/// <summary>The objects below the cluster's prefix that belong to none of its partitions.</summary>
/// <param name="Keys">The first 1,000.</param>
/// <param name="Count">The number of all.</param>
/// <param name="Bytes">The size of all.</param>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed record UnknownObjects(IReadOnlyList<string> Keys, long Count, long Bytes);
