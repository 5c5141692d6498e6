using LogBroker.Storage;

namespace LogBroker.Archive;

/// <summary>A node's settings for the archive. Immutable.</summary>
public sealed record ArchiveSettings
{
    /// <summary>
    /// Creates the client of the store, without I/O; null if the node has no store. It is called at most once, at the first use and off
    /// the startup path, and the broker disposes the result. It may throw <see cref="ObjectStoreException"/>, and is then called again.
    /// </summary>
    public Func<IObjectStore>? OpenStore { get; init; }

    /// <summary>The store's location, without a trailing slash; empty if the node has none.</summary>
    public string Url { get; init; } = "";

    /// <summary>True to store backups of metadata, committed offsets and compacted topics, and to check the store at startup.</summary>
    public bool StoresBackups { get; init; }

    /// <summary>The age in milliseconds at which records are uploaded, however few they are.</summary>
    public long UploadIntervalMs { get; init; } = 5 * 60_000;

    /// <summary>Bytes of batches in one object, unless one batch is larger.</summary>
    public int ObjectBytesMax { get; init; } = 60 * 1024 * 1024;

    /// <summary>Bytes of objects that the node holds in memory while it uploads them.</summary>
    public long UploadBytesMax { get; init; } = 128L * 1024 * 1024;

    /// <summary>Bytes of downloaded records that the node keeps in memory.</summary>
    public long CacheBytesMax { get; init; } = 256L * 1024 * 1024;

    /// <summary>Bytes of batches that share a checksum and an index entry: the least that a read downloads.</summary>
    internal int BlockBytes { get; init; } = 64 * 1024;

    /// <summary>The most that one request downloads, unless one block is larger.</summary>
    public int DownloadBytesMax { get; init; } = 4 * 1024 * 1024;

    /// <summary>How many objects of an archived partition a node holds in memory.</summary>
    internal ObjectPaging Paging { get; init; } = ObjectPaging.Default;

    /// <summary>Milliseconds after which a leader lists its objects again, to find late uploads of earlier leaders.</summary>
    internal long ListIntervalMs { get; init; } = 3600_000;
}
