namespace LogBroker.Storage;

/// <summary>The size of a node's <see cref="Journal"/>, and when a group commit uses it. Immutable.</summary>
public sealed record JournalSettings
{
    /// <summary>The default of <see cref="BytesMax"/>.</summary>
    public const long BytesMaxDefault = 256L << 20;

    /// <summary>The default of <see cref="EntryBytesMax"/>: more than the five batches that Java's producer has in flight.</summary>
    public const int EntryBytesMaxDefault = 128 << 10;

    /// <summary>The most that all its files may take. It also takes at most a thirty-second of the disk, and needs two files.</summary>
    public long BytesMax { get; init; } = BytesMaxDefault;

    /// <summary>The length of each file, a multiple of 4 KiB. One commit must fit into one file.</summary>
    public int FileBytes { get; init; } = 8 << 20;

    /// <summary>A log with more unsynced bytes is synced in the bulk lane, so that bulk writes are not written twice.</summary>
    public int EntryBytesMax { get; init; } = EntryBytesMaxDefault;

    /// <summary>The journal is created after it could have saved this many syncs, so a quiet node has none.</summary>
    public int SyncsBeforeStart { get; init; } = 1_000;

    /// <summary>How long an entry waits for the journal checkpoint that syncs its segment, unless the journal fills up.</summary>
    public TimeSpan CheckpointInterval { get; init; } = TimeSpan.FromSeconds(5);

    /// <summary>How long a log's recovery checkpoint may lag behind the appends that the journal has; zero to store it at once.</summary>
    public TimeSpan RecoveryCheckpointDelay { get; init; } = TimeSpan.FromSeconds(1);
}
