namespace LogBroker.Client;

/// <summary>The options of <see cref="ArchiveAdmin.RestoreAsync"/>. Immutable.</summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed record RestoreOptions
{
    /// <summary>Lets retention and deletions remove the source's objects. False, the default, only reads them.</summary>
    public bool TakeOver { get; init; }

    /// <summary>
    /// The offsets to skip after each partition's last restored record. Null, the default, is a billion, or a trillion in a partition that
    /// has no objects and is not compacted.
    /// </summary>
    public long? Gap { get; init; }

    /// <summary>Reports what would be restored, and changes nothing.</summary>
    public bool ValidateOnly { get; init; }

    /// <summary>Called repeatedly while the call waits for the partitions' leaders; or null.</summary>
    public Action<RestoreProgress>? OnProgress { get; init; }
}

/// <summary>How far the leaders have loaded a restored cluster.</summary>
/// <param name="PartitionsReady">The partitions that serve all their restored records.</param>
/// <param name="Partitions">The partitions that have restored records.</param>
/// <param name="Problem">Why one of the others makes no progress; otherwise empty.</param>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed record RestoreProgress(int PartitionsReady, int Partitions, string Problem);

/// <summary>What a restore brought back.</summary>
/// <param name="SourceClusterId">The cluster whose archive was read.</param>
/// <param name="MetadataChanged">When the last change in the backup of its metadata was made.</param>
/// <param name="Topics">Its topics.</param>
/// <param name="Groups">Its consumer groups that had committed offsets.</param>
/// <param name="Losses">What could not be restored, one sentence each.</param>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed record RestoreReport(
    string SourceClusterId,
    DateTimeOffset MetadataChanged,
    IReadOnlyList<TopicRestore> Topics,
    IReadOnlyList<GroupRestore> Groups,
    IReadOnlyList<string> Losses)
{
    /// <summary>The number of subjects in the schema registry.</summary>
    public int Subjects { get; init; }

    /// <summary>The number of users.</summary>
    public int Users { get; init; }

    /// <summary>The number of ACLs.</summary>
    public int Acls { get; init; }

    /// <summary>The number of quotas.</summary>
    public int Quotas { get; init; }

    /// <summary>True if this cluster may delete the source's objects.</summary>
    public bool IsTakenOver { get; init; }
}

/// <summary>Where a restored topic's records come from. The numeric values are those of the gRPC API.</summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public enum RestoredRecords
{
    /// <summary>The topic was neither archived nor compacted, so it is empty.</summary>
    None = 0,

    /// <summary>They are read from the source's objects.</summary>
    Archived = 1,

    /// <summary>The leaders load them from a backup.</summary>
    Loaded = 2,
}

/// <summary>A restored topic.</summary>
/// <param name="Name">Its name.</param>
/// <param name="Records">Where its records come from.</param>
/// <param name="Partitions">Its partitions, by number.</param>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed record TopicRestore(string Name, RestoredRecords Records, IReadOnlyList<PartitionRestore> Partitions);

/// <summary>A restored partition.</summary>
/// <param name="Partition">Its number.</param>
/// <param name="StartOffset">The first restored offset.</param>
/// <param name="EndOffset">The offset after the last restored record.</param>
/// <param name="NextOffset">The offset of the first new record.</param>
/// <param name="LastRecord">When the last restored record was appended; null if there is none.</param>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed record PartitionRestore(int Partition, long StartOffset, long EndOffset, long NextOffset, DateTimeOffset? LastRecord);

/// <summary>The offsets of a restored consumer group.</summary>
/// <param name="Group">Its id.</param>
/// <param name="Offsets">The number of its offsets in the backup.</param>
/// <param name="Stored">How many this call stored. It leaves out partitions for which the group already has an offset.</param>
/// <param name="Problem">Why offsets are still missing; otherwise empty. Repeat the restore when that is fixed.</param>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed record GroupRestore(string Group, int Offsets, int Stored, string Problem);
