using LogBroker.Protocol;

namespace LogBroker.Storage;

/// <summary>The state that the components of <see cref="PartitionLog"/> share: bounds, epochs, segments and usability.</summary>
/// <remarks>
/// The log's single writer publishes new snapshots; any thread reads them. <see cref="FlushGate"/> serializes truncation with the flush
/// lanes.
/// </remarks>
internal sealed class PublishedLog(LogEnvironment env, PartitionId id, string directory, TopicConfig config, RecoveredLog recovered)
{
    /// <summary>Slack above segment.bytes for epoch markers and one write, so that positions never overflow an int32.</summary>
    private const int PositionSlackBytes = 64 * 1024 * 1024;

    private LogBounds _bounds = recovered.Bounds;
    private LogEpochs _epochs = recovered.Epochs;
    private SegmentMap _map = recovered.Map;
    private CloseReason? _closeReason;
    private bool _isClosed;
    private bool _hasFailed;

    public LogEnvironment Env { get; } = env;

    public PartitionId Id { get; } = id;

    public string Directory { get; } = directory;

    public TopicConfig Config { get; set; } = config;

    /// <summary>True for the broker's own partitions: they may use the disk's headroom (its reserve of free space).</summary>
    public bool MayUseHeadroom { get; set; }

    /// <summary>Held during a sync, and while segments are truncated, replaced or closed.</summary>
    public Lock FlushGate { get; } = new();

    public LogBounds Bounds => Volatile.Read(ref _bounds);

    public LogEpochs Epochs => Volatile.Read(ref _epochs);

    public SegmentMap Map => Volatile.Read(ref _map);

    /// <summary>The damage that quarantined the partition, or null.</summary>
    public CloseReason? CloseReason => Volatile.Read(ref _closeReason);

    public bool IsClosed => Volatile.Read(ref _isClosed);

    /// <summary>True when the log was closed, or the process is to end after a failed write.</summary>
    public bool IsClosedOrFailed => _isClosed || _hasFailed;

    public int SegmentBytesLimit => SegmentBytesLimitOf(Config);

    /// <summary>The maximum segment size in bytes.</summary>
    public static int SegmentBytesLimitOf(TopicConfig config) => Math.Min(config.SegmentBytesMax, int.MaxValue - PositionSlackBytes);

    public void Publish(LogBounds bounds) => Volatile.Write(ref _bounds, bounds);

    public void Publish(SegmentMap map) => Volatile.Write(ref _map, map);

    public void Publish(LogEpochs epochs) => Volatile.Write(ref _epochs, epochs);

    /// <summary>Publishes a new end of the log, in the active segment.</summary>
    public void PublishAppended(Segment tail, Offset end) => Publish(_bounds.With(
        appended: new LogPosition(_epochs.Last, end),
        tailBase: tail.Base,
        tailBytes: tail.Bytes));

    public void RequireUsable()
    {
        Invariant.Require(!_isClosed);
        Invariant.Require(!_hasFailed);
    }

    /// <summary>Runs disk changes, and ends the process if they fail. With mayLackSpace, a full disk only throws.</summary>
    public void RunOrExit(string what, Action change, bool mayLackSpace = false)
    {
        try
        {
            change();
        }
        catch (DiskException e) when (e is not DiskReadException && !(mayLackSpace && e is DiskFullException))
        {
            throw EndProcess(what, e);
        }
    }

    public DiskException EndProcess(string what, DiskException cause)
    {
        _hasFailed = true;
        Env.Fatal.Fail($"{what} of partition {Id} failed", cause);
        return cause;
    }

    /// <summary>Quarantines the partition, unless it is already. Any thread.</summary>
    public BrokerError Quarantine(LogDamage damage)
    {
        if (Interlocked.CompareExchange(ref _closeReason, damage, null) is null)
        {
            Env.Metrics.CorruptBatches.Add(1);
            StorageLog.Quarantined(Env.Log, Id, damage.File, damage.Position, damage.Reason);
        }

        return LogErrors.Quarantined(_closeReason);
    }

    /// <summary>Makes the log unusable, though nothing is damaged. Its owner closes it, and opens it again later.</summary>
    public void Suspend(CloseReason reason) => _ = Interlocked.CompareExchange(ref _closeReason, reason, null);

    /// <summary>Ends a segment's need for the journal. Call it before the file is shortened, replaced, deleted or closed.</summary>
    public void ReleaseFromJournal(Segment segment) => Env.Journal?.Release(segment.File);

    /// <summary>Deletes a segment's files. Their space is freed after the last slice is disposed.</summary>
    public void Delete(Segment segment)
    {
        ReleaseFromJournal(segment);
        bool isHeld = !segment.Retire(); // before the deletion, so that current readers keep the file open
        segment.DeleteFiles();
        if (isHeld)
        {
            Env.DeletedSegments.Add(segment);
        }

        Env.Metrics.SegmentsDeleted.Add(1);
    }

    /// <summary>Releases a segment whose files stay or are gone already. Its slices stay valid.</summary>
    public void Release(Segment segment)
    {
        if (!segment.Retire())
        {
            Env.DeletedSegments.Add(segment);
        }
    }

    /// <summary>Closes all files. They may be changed or deleted next, so the journal gives them up. Under the flush gate.</summary>
    public void Close()
    {
        if (_isClosed)
        {
            return;
        }

        _isClosed = true;
        foreach (Segment segment in _map.Segments)
        {
            if (!_hasFailed)
            {
                RunOrExit("close", () => ReleaseFromJournal(segment));
            }

            Release(segment);
        }
    }
}
