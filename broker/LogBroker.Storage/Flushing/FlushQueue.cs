namespace LogBroker.Storage;

/// <summary>
/// Makes logs durable on request. Logs with few new bytes share the group commits of the <see cref="SmallLane"/>, and the others go to the
/// <see cref="BulkLane"/>, so that a small write never waits for a large sync. A log is in one lane at a time, until its listener has been
/// notified, so its marks stay in order.
/// </summary>
/// <remarks>
/// Any thread may call <see cref="Request"/>. The lanes run on their own threads or, without threads (simulation), on the caller of
/// <see cref="RunFlush"/>. Failure policy: a failed sync or state write ends the process and is never retried. No listener is notified
/// after it.
/// </remarks>
public sealed class FlushQueue : IDisposable
{
    /// <summary>Delay before retrying a log that hit a system limit.</summary>
    internal const int BusyPauseMs = 10;

    private readonly LogEnvironment _env;
    private readonly JournalThread? _journalThread;
    private volatile bool _hasFailed;

    /// <summary>Creates a disk's queue. With threads, it starts immediately.</summary>
    public FlushQueue(LogEnvironment env, bool withThread)
    {
        _env = env;
        var checkpoints = new CheckpointWriter(env);
        Bulk = new BulkLane(env, this, checkpoints, withThread);
        Small = new SmallLane(env, this, checkpoints, withThread);
        if (withThread && env.Journal is { } journal)
        {
            _journalThread = new JournalThread(journal, env.Pacer, env.Fatal);
        }
    }

    public SmallLane Small { get; }

    public BulkLane Bulk { get; }

    /// <summary>The workers that a hung disk or file would stall.</summary>
    public IReadOnlyList<IWorker> Workers => [Small, Bulk, .. Bulk.Threads];

    /// <summary>Rises whenever a lane has written something.</summary>
    public long FlushCount => Small.GroupCommits + Bulk.StepsDone;

    internal bool HasFailed => _hasFailed;

    /// <summary>
    /// Requests a flush of everything appended to a log so far. Its listener is notified when that is durable. Any thread.
    /// </summary>
    public void Request(PartitionLog log)
    {
        if (log.Flush.Request.TryBegin())
        {
            Route(log);
        }
    }

    /// <summary>Without threads: flushes the logs that wait in both lanes, and returns how many became durable.</summary>
    public int RunFlush() => Small.RunGroupCommit() + Bulk.RunAll();

    /// <summary>Serves pending requests, then ends the threads.</summary>
    public void Dispose()
    {
        Bulk.Dispose();
        Small.Dispose();
        _journalThread?.Dispose();
    }

    /// <summary>Notifies a log's listener, and takes the log out of its lane. Without a mark, its flush is tried again.</summary>
    internal void Complete(PartitionLog log, FlushMark? mark)
    {
        if (_hasFailed)
        {
            return;
        }

        if (mark is { } durable)
        {
            log.FlushListener?.Flushed(log, durable);
        }

        if (mark is null || !log.Flush.Request.TryEnd())
        {
            Route(log);
        }
    }

    internal void Fail(string what, Exception cause)
    {
        _hasFailed = true;
        _env.Fatal.Fail(what, cause);
    }

    private void Route(PartitionLog log)
    {
        log.Flush.Request.QueuedAt = _env.Time.GetTimestamp();
        log.Flush.DetectBulkLoad();
        if (!BelongsInBulkLane(log.Flush) || !Bulk.TryAdd(log))
        {
            Small.Add(log);
        }
    }

    /// <summary>
    /// Under a bulk load on many logs, a flush is small when it is requested, and grows while it waits. The journal would write most of
    /// that load twice.
    /// </summary>
    private bool BelongsInBulkLane(LogFlush flush) =>
        flush.UnflushedBytes > _env.SmallFlushBytesMax
        || (flush.IsUnderBulkLoad && Small.WaitingLogs + Bulk.LogCount > BulkLane.ThreadCount);
}
