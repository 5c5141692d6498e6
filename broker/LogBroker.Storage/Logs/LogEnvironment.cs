using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Logging.Abstractions;

namespace LogBroker.Storage;

/// <summary>The services that all logs of a data directory share. Thread-safe; outlives the logs.</summary>
public sealed class LogEnvironment
{
    /// <summary>The default limit on open segment files.</summary>
    public const int OpenFilesMaxDefault = 1024;

    /// <summary>
    /// Up to this size an append costs the same whatever its bytes. So it always joins the next group commit, its leader sends it without
    /// reading it back, and a follower reports it only after the flush.
    /// </summary>
    public const int TinyAppendBytesMax = 8 * 1024;

    private int _hasReportedCachedScrubbing;

    /// <summary>Creates the environment.</summary>
    public LogEnvironment(
        IDisk disk,
        IStateStore state,
        IFatalFailure fatal,
        DiskSpaceGuard space,
        StorageMetrics metrics,
        TimeProvider time,
        int openFilesMax = OpenFilesMaxDefault,
        Journal? journal = null,
        DeletionSettings? deletions = null)
    {
        State = state;
        Fatal = fatal;
        Space = space;
        Metrics = metrics;
        Time = time;
        Journal = journal;
        Pacer = new DiskPacer(time, windowBytesMin: 8 * BulkLoadBytesMin);
        DeletedSegments = new DeletedSegments(time);
        Files = new OpenFiles(disk, fatal, openFilesMax);
        Mappings = new MappingCache(this, MappingCache.CountMaxDefault);
        Deletions = deletions is null ? null : new DeleteScheduler(this, disk, deletions);
        Disk = Deletions is null ? disk : new ScheduledDeletionDisk(disk, Deletions);
    }

    /// <summary>All file access.</summary>
    public IDisk Disk { get; }

    /// <summary>Frees the space of deleted files; the creator disposes of it. Null if the thread that deletes a file frees it.</summary>
    public DeleteScheduler? Deletions { get; }

    /// <summary>Log starts and checkpoints.</summary>
    public IStateStore State { get; }

    /// <summary>Handles failed writes and syncs.</summary>
    public IFatalFailure Fatal { get; }

    /// <summary>Decides whether there is enough disk space to append.</summary>
    public DiskSpaceGuard Space { get; }

    /// <summary>Counters and timers.</summary>
    public StorageMetrics Metrics { get; }

    /// <summary>Measures slice ages and durations; never used for record timestamps.</summary>
    public TimeProvider Time { get; }

    /// <summary>The segment files that are open.</summary>
    internal OpenFiles Files { get; }

    /// <summary>The segments that are mapped.</summary>
    public MappingCache Mappings { get; }

    /// <summary>Deleted segment files that readers still hold open.</summary>
    public DeletedSegments DeletedSegments { get; }

    /// <summary>The progress of recoveries.</summary>
    public ScanProgress Scans { get; } = new();

    /// <summary>Holds weakly cached data strongly. For simulations, whose disk I/O must not depend on the garbage collector.</summary>
    public bool KeepsCaches { get; init; }

    /// <summary>The node's journal; null if group commits always sync segments directly.</summary>
    public Journal? Journal { get; }

    /// <summary>Paces all bulk I/O.</summary>
    public DiskPacer Pacer { get; }

    /// <summary>A flush of more bytes belongs to the bulk lane.</summary>
    internal int SmallFlushBytesMax => Journal?.EntryBytesMax ?? JournalSettings.EntryBytesMaxDefault;

    /// <summary>A flush of more bytes shows that its log is under a bulk load, even if the small lane can take it.</summary>
    internal int BulkLoadBytesMin => SmallFlushBytesMax / 2;

    /// <summary>Where recovery and damage are reported.</summary>
    public ILogger Log { get; init; } = NullLogger.Instance;

    /// <summary>True only for the first caller, which logs that direct I/O was refused.</summary>
    internal bool TryReportCachedScrubbing() => Interlocked.Exchange(ref _hasReportedCachedScrubbing, 1) == 0;

    /// <summary>Writes to the state store. A failure ends the process with <paramref name="what"/> as the cause.</summary>
    public void StoreState(StateBatch batch, string what, bool sync = true)
    {
        try
        {
            State.Write(batch, sync);
        }
        catch (DiskException e)
        {
            Fatal.Fail(what, e);
            throw;
        }
    }
}
