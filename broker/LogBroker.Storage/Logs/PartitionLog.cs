using LogBroker.Protocol;

namespace LogBroker.Storage;

/// <summary>
/// The log of one partition: record batches and epoch markers (Raft's no-op entries, which take no offset), in segment files. Implements
/// rules R9, R10, R17, R20 and R26; all R- and C-numbers refer to docs/internals/replication.md.
/// </summary>
/// <remarks>
/// Used by one thread at a time, the writer. Any thread may use <see cref="Bounds"/>, <see cref="Epochs"/>, <see cref="Read"/>,
/// <see cref="FindTimestamp"/>, <see cref="CloseReason"/>, <see cref="SizeBytes"/> and the flush lanes' members. Readers work on
/// published snapshots and never involve the writer.
/// Failure policy: a full disk or a system limit is returned as an error and leaves the log unchanged. Any other failed write, and any
/// failed sync, ends the process (<see cref="IFatalFailure"/>) without a retry. Damage found by a read quarantines the partition: it
/// refuses reads and appends until it is reopened.
/// This is a facade: each component owns its state, and they share <see cref="PublishedLog"/>.
/// </remarks>
public sealed class PartitionLog : IDisposable
{
    private readonly PublishedLog _log;
    private readonly AppendTimes _appendTimes;
    private readonly LogAppender _appender;
    private readonly ReplicatedAppender _replicatedAppender;
    private readonly LogReader _reader;
    private readonly TimestampSearch _timestampSearch;
    private readonly LogTruncator _truncator;
    private readonly LogRetention _retention;
    private readonly CompactedPart _compacted;
    private readonly LogCompaction _compaction;

    internal PartitionLog(LogEnvironment env, PartitionId id, string directory, TopicConfig config, RecoveredLog recovered)
    {
        _log = new PublishedLog(env, id, directory, config, recovered);
        _compacted = new CompactedPart(_log);
        RecoveredTransactions = recovered.HasTransactions;
        MissingBefore = recovered.MissingBefore;
        DeletedBefore = recovered.DeletedBefore;
        _appendTimes = AppendTimes.Load(env.State, id, recovered.Map, recovered.Bounds.End);
        Flush = new LogFlush(_log);
        Checkpoint = new LogCheckpoint(_log, _appendTimes);

        var end = new TailWriter(_log);
        var roller = new SegmentRoller(_log, end, Flush, Checkpoint);
        _appender = new LogAppender(_log, end, roller, Checkpoint, _appendTimes);
        _replicatedAppender = new ReplicatedAppender(_log, _appender);

        var indexes = new LogIndexes(_log);
        _reader = new LogReader(_log, indexes);
        _timestampSearch = new TimestampSearch(_log, indexes);

        _truncator = new LogTruncator(_log, indexes, Flush, Checkpoint, _compacted, _appendTimes);
        _retention = new LogRetention(_log, roller, Flush, Checkpoint, recovered.StartToBackUp);
        _compaction = new LogCompaction(_log, roller, Flush, Checkpoint, _compacted);
    }

    /// <summary>The partition.</summary>
    public PartitionId Id => _log.Id;

    /// <summary>Its directory.</summary>
    public string Directory => _log.Directory;

    /// <summary>The bounds as last published. Any thread.</summary>
    public LogBounds Bounds => _log.Bounds;

    /// <summary>The epoch markers as last published. Any thread.</summary>
    public LogEpochs Epochs => _log.Epochs;

    /// <summary>Why the log refuses reads and writes, or null. Any thread.</summary>
    public CloseReason? CloseReason => _log.CloseReason;

    /// <summary>True once the log was closed. Any thread.</summary>
    public bool IsClosed => _log.IsClosed;

    /// <summary>Appended bytes of all segments. Any thread.</summary>
    public long SizeBytes => _log.Map.Bytes;

    /// <summary>Appended bytes of the active segment. Any thread.</summary>
    public long ActiveSegmentBytes => _log.Map.Tail?.Bytes ?? 0;

    /// <summary>Number of segments. Any thread.</summary>
    public int SegmentCount => _log.Map.Segments.Length;

    /// <summary>True if a closed segment before the log start is not deleted yet. Any thread.</summary>
    public bool HasSegmentsBeforeLogStart => _log.Map.IndexOf(Bounds.LogStart) > 0;

    /// <summary>True while something appended waits for a sync. Any thread.</summary>
    public bool IsDirty => _log.Bounds.IsDirty;

    /// <summary>The configuration of the topic. A change takes effect with the next append, roll or retention.</summary>
    public TopicConfig Config
    {
        get => _log.Config;
        set => _log.Config = value;
    }

    /// <summary>True for the broker's own partitions: they may use the disk's headroom (its reserve of free space).</summary>
    public bool MayUseHeadroom
    {
        get => _log.MayUseHeadroom;
        set => _log.MayUseHeadroom = value;
    }

    /// <summary>Called on a flush lane's thread after each flush.</summary>
    public IFlushListener? FlushListener { get; set; }

    /// <summary>The log is compacted up to this offset: each key occurs once before it, as far as this replica knows. Any thread.</summary>
    public Offset CleanedUpto => _compacted.CleanedUpto;

    /// <summary>
    /// The offset after the last tombstone that a compaction of this replica removed because it had expired. A reader that has not
    /// reached it may have missed a deletion. It never goes back, and is published before the segments are replaced. Any thread.
    /// </summary>
    public Offset TombstonesDroppedUpTo => _compacted.TombstonesDroppedUpTo;

    /// <summary>
    /// The offset after the newest record that replaced older ones of its key. A log that is truncated before this offset would have
    /// neither the old nor the new record, and neither would a reader that has not reached it. Published before the segments are replaced.
    /// Any thread.
    /// </summary>
    public Offset SupersededUpto => _compacted.SupersededUpto;

    /// <summary>The number of compactions that replaced segments since the log was opened. Any thread.</summary>
    public int Compactions => _compaction.Compactions;

    /// <summary>True if recovery has read a transactional batch. It reads only what the checkpoint does not cover.</summary>
    public bool RecoveredTransactions { get; }

    /// <summary>The last start that the log took because earlier segments were missing, which is no deletion (R57); otherwise 0.</summary>
    public Offset MissingBefore { get; }

    /// <summary>The log start, unless that is <see cref="MissingBefore"/>; then the start that the last deletion stored.</summary>
    public Offset DeletedBefore
    {
        get
        {
            Offset start = Bounds.LogStart;
            return start == MissingBefore ? field : start;
        }
    }

    internal LogEnvironment Env => _log.Env;

    /// <summary>The flush lanes' work on this log.</summary>
    internal LogFlush Flush { get; }

    internal LogCheckpoint Checkpoint { get; }

    /// <summary>Recovers and opens the log in a directory (R20). Call once per directory and process.</summary>
    /// <exception cref="DiskException">The directory could not be read or repaired; after <see cref="DiskFailedException"/> the process
    /// must end.</exception>
    public static LogOpening Open(LogEnvironment env, PartitionId id, string directory, TopicConfig config, LogOpenOptions options)
    {
        long started = env.Time.GetTimestamp();
        LogOpening opening = new LogRecovery(env, id, directory, config, options).Run();
        env.Metrics.RecoverySeconds.Record(env.Time.GetElapsedTime(started).TotalSeconds);
        return opening;
    }

    /// <summary>
    /// Appends a group of batches as the leader of the last epoch. It writes base offset and epoch into their headers, which the CRC does
    /// not cover, and appends the group with one write, or one per segment when it rolls in between. Not durable before the next flush.
    /// </summary>
    /// <param name="batches">Whole valid batches with records, one per element; their headers are changed.</param>
    /// <param name="epoch">The leader's epoch, which must be that of the last epoch marker.</param>
    /// <param name="now">The broker's clock, for age and retention.</param>
    public AppendOutcome Append(ReadOnlySpan<Memory<byte>> batches, Epoch epoch, AppendTime now) => _appender.Append(batches, epoch, now);

    /// <summary>Appends the marker that starts a leader's epoch. It may use the disk's headroom. Durable after the next flush.</summary>
    /// <param name="epoch">The new epoch.</param>
    /// <param name="nowMs">The broker's clock.</param>
    /// <param name="voterSets">The epoch's voter sets. Null only while no marker has any (R31).</param>
    /// <returns>Null, or why nothing was written.</returns>
    public BrokerError? AppendMarker(Epoch epoch, long nowMs, VoterSets? voterSets = null) => _appender.AppendMarker(epoch, voterSets);

    /// <summary>
    /// Appends entries from the leader byte for byte: record batches and epoch markers in log order (R10). A batch must start at the log
    /// end and have the last marker's epoch. A marker must start at the log end and have a higher epoch, at most
    /// <paramref name="epochMax"/>; the copy of a marker that begins a segment is skipped (R9 c). When the log ends inside a batch that
    /// compaction has emptied, the rest of that batch is appended (C3). Every CRC is checked. Not durable before the next flush.
    /// </summary>
    /// <param name="entries">Complete entries.</param>
    /// <param name="epochMax">The stored epoch of the partition.</param>
    /// <param name="now">A time by which the first leader had appended them, for age and retention.</param>
    /// <param name="sinceMs">When the leader's log appended the first of them; null if unknown.</param>
    /// <param name="committed">The leader's high watermark. Entries far below it are not kept in the page cache.</param>
    public ReplicationOutcome AppendReplicated(
        Memory<byte> entries, Epoch epochMax, AppendTime now, long? sinceMs = null, Offset committed = default) =>
        _replicatedAppender.Append(entries, epochMax, now, sinceMs, committed);

    /// <summary>Advances the durable position to a flush mark. Writer only. False if the log was truncated meanwhile.</summary>
    public bool CompleteFlush(FlushMark mark) => Flush.Complete(mark);

    /// <summary>Raises the high watermark, at most to the end; a lower value is ignored.</summary>
    public void RaiseHighWatermark(Offset highWatermark)
    {
        LogBounds bounds = _log.Bounds;
        Invariant.RequireAtMost(highWatermark, bounds.End);
        if (highWatermark > bounds.HighWatermark)
        {
            _log.Publish(bounds.With(highWatermark: highWatermark));
        }
    }

    /// <summary>
    /// Reads whole batches, beginning with the one that holds <paramref name="from"/>: at least one, and at most
    /// <paramref name="bytesMax"/> bytes. They are from one segment, end before the next epoch marker, and are all below
    /// <paramref name="limit"/> and the high watermark. Empty when there is nothing to read yet, or the log is closed. Any thread.
    /// </summary>
    /// <remarks>
    /// Every batch is verified (header, order, epoch and CRC) on every read, unless <paramref name="options"/> skip that. A bad one is not
    /// returned, and quarantines the partition.
    /// </remarks>
    /// <returns>A slice to dispose; or OffsetOutOfRange, or PartitionQuarantined.</returns>
    public Result<LogSlice> Read(Offset from, Offset limit, int bytesMax, LogReadOptions options = default) =>
        _reader.Read(from, limit, bytesMax, options);

    /// <summary>
    /// Like <see cref="Read"/>, but skips any range that compaction has emptied, so the slice has records unless none follow at all. It may
    /// then begin after <paramref name="from"/>.
    /// </summary>
    public Result<LogSlice> ReadRecords(Offset from, Offset limit, int bytesMax, LogReadOptions options = default) =>
        _reader.ReadRecords(from, limit, bytesMax, options);

    /// <summary>
    /// Reads the entries after a position (R15 e): record batches and epoch markers in log order, durable or not. Returns at least one
    /// entry and at most <paramref name="bytesMax"/> bytes, from one segment. Empty at the end and when closed. Any thread.
    /// </summary>
    /// <returns>A slice to dispose; or OffsetOutOfRange, or PartitionQuarantined.</returns>
    public Result<LogSlice> ReadEntries(LogPosition position, int bytesMax) => _reader.ReadEntries(position, bytesMax);

    /// <summary>What another replica's repair can copy of this log now. Any thread.</summary>
    public ICopySource AsCopySource() => new CopySource(Env, Id, Directory, Epochs, Bounds.End, _log.Map);

    /// <summary>
    /// Begins to verify the segment that holds an offset, or the log start. Null if nothing from there up to <paramref name="until"/> is
    /// flushed. Any thread.
    /// </summary>
    public SegmentScrub? Scrub(Offset from, Offset until) => SegmentScrub.Begin(_log, from, until);

    /// <summary>Begins to verify the epoch markers after the last record. Null without any, or if the log is dirty. Any thread.</summary>
    public SegmentScrub? ScrubLastMarkers() => SegmentScrub.BeginAtEnd(_log);

    /// <summary>
    /// Returns the nearest batch boundaries at or before an offset, and at or after it. Both are the offset itself at the log end, or if
    /// the batch cannot be read. Only for the writer.
    /// </summary>
    public (Offset Before, Offset After) BoundariesAround(Offset offset) => _reader.BoundariesAround(offset);

    /// <summary>The base offset of the segment that holds an offset; the log start if that is later. Only for the writer.</summary>
    public Offset SegmentStartOf(Offset offset)
    {
        int index = _log.Map.IndexOf(offset);
        return index < 0 ? Bounds.LogStart : Offset.Max(Bounds.LogStart, _log.Map.Segments[index].Base);
    }

    /// <summary>
    /// True when a read from here would probably wait for the disk, so that it should not run on a thread that others need. A cheap guess:
    /// a segment whose index or file is not in use counts as cold. Any thread.
    /// </summary>
    public bool IsProbablyCold(Offset from, int bytesMax) => _reader.IsProbablyCold(from, bytesMax);

    /// <summary>
    /// The first record below <paramref name="limit"/> and the high watermark with a timestamp of at least
    /// <paramref name="timestampMs"/>; null when there is none. Also null for a closed log. Any thread.
    /// </summary>
    /// <returns>PartitionQuarantined when damage is met.</returns>
    public Result<TimestampHit?> FindTimestamp(long timestampMs, Offset limit) => _timestampSearch.Find(timestampMs, limit);

    /// <summary>
    /// The first record with the largest timestamp below <paramref name="limit"/> and the high watermark; null when there is none with a
    /// timestamp. Any thread.
    /// </summary>
    /// <returns>PartitionQuarantined when damage is met.</returns>
    public Result<TimestampHit?> FindLargestTimestamp(Offset limit) => _timestampSearch.FindLargest(limit);

    /// <summary>
    /// When this replica, or the leader that it copied from, appended a record, in milliseconds since 1970-01-01. If only a time range is
    /// known, the record's own timestamp is used if it lies in that range. Any thread.
    /// </summary>
    public long AppendedMsOf(Offset offset, long timestampMs) => _appendTimes.Find(offset, timestampMs) ?? Math.Max(0, timestampMs);

    /// <summary>A time by which a record had been appended: the last append to its segment. Null if unknown. Any thread.</summary>
    public long? AppendedByMs(Offset offset)
    {
        SegmentMap map = _log.Map;
        int index = map.IndexOf(offset);
        if (index < 0)
        {
            return null;
        }

        long appendedMs = map.Segments[index].Times.LastMs;
        return appendedMs >= 0 ? appendedMs : null;
    }

    /// <summary>As <see cref="AppendedByMs"/>, but null unless that time is final (R60). Only for the writer.</summary>
    public long? FinalAppendedByMs(Offset offset)
    {
        int index = _log.Map.IndexOf(offset);
        return index >= 0 && _log.Map.Segments[index].Times is { IsFinal: true } times ? times.LastMs : null;
    }

    /// <summary>The bytes from a committed offset to the end; whole segments if it cannot be read. May block. Any thread.</summary>
    public long BytesFrom(Offset offset) => _reader.BytesFrom(offset);

    /// <summary>
    /// Truncates the log where the leader reported that it diverges (R17): keeps the longest prefix with no marker above
    /// <paramref name="epoch"/> and no record at or after <paramref name="offset"/>. Waits for a running flush; durable when it returns.
    /// </summary>
    /// <returns>
    /// False when the part to keep is damaged, the disk has no space for a copy of it, or the log was abandoned: nothing was truncated, and
    /// the log is unusable.
    /// </returns>
    public bool Truncate(Epoch epoch, Offset offset) => _truncator.Truncate(epoch, offset);

    /// <summary>Empties the log and begins it at a leader's log start (R26, <em>reset</em>). Durable when it returns.</summary>
    /// <param name="start">The new log start.</param>
    /// <param name="voterSets">The voter sets of the epoch of <paramref name="start"/>, if it has any (R31).</param>
    public void Reset(LogPosition start, VoterSets? voterSets = null)
    {
        var marker = new EpochMarker(start.Epoch, start.Offset) { VoterSets = voterSets };
        _truncator.Reset(marker);
        _log.RunOrExit("reset", () => _retention.BackUpLogStart(marker));
    }

    /// <summary>
    /// Abandons the log, because the other replicas have lost or deleted part of it. It refuses reads and writes as if it
    /// were damaged. It is then reopened without its high watermark, or replaced by an empty one.
    /// </summary>
    public void Abandon(bool isWhole) => _log.Suspend(isWhole ? new AbandonedLog(Directory) : new AbandonedTail(Directory));

    /// <summary>
    /// Advances the log start (R26), at most to what is both committed and durable. The new start is durable before files are deleted, as
    /// <see cref="DeleteSegmentsBeforeLogStart"/> does. A lower offset changes nothing.
    /// </summary>
    public void AdvanceLogStart(Offset offset) => _retention.Advance(offset);

    /// <summary>
    /// Deletes the segments before the log start, including the active one if all its records are deleted. A file that is blocked by a
    /// slice, a flush, a full disk or the backlog of the <see cref="DeleteScheduler"/> is deleted by a later call.
    /// </summary>
    /// <returns>True when a file was deleted.</returns>
    public bool DeleteSegmentsBeforeLogStart() => _retention.DeleteSegmentsBeforeLogStart();

    /// <summary>Deletes the oldest segments by retention.bytes and retention.ms: see <see cref="RetentionStart(long)"/>.</summary>
    /// <param name="nowMs">The broker's clock.</param>
    /// <returns>Segments deleted.</returns>
    public int ApplyRetention(long nowMs) => _retention.Apply(nowMs);

    /// <summary>Closes the active segment, so that retention and compaction can reach it. False if it cannot now.</summary>
    public bool TryRoll() => _retention.TryRoll();

    /// <summary>Gives this append time to the records that have none, or a provisional one if this is final (R60).</summary>
    public void SetUnknownAppendTimes(AppendTime now) => _retention.SetUnknownAppendTimes(now);

    /// <summary>
    /// Returns the log start that retention.bytes and retention.ms (by append time) call for; the current one if nothing is due. First
    /// rolls the active segment when it is older than segment.ms or all of it has expired. The result is never above what is committed and
    /// durable, and an append time in the future never counts as old.
    /// </summary>
    /// <param name="nowMs">The broker's clock.</param>
    public Offset RetentionStart(long nowMs) => _retention.RetentionStart(nowMs);

    /// <summary>Like <see cref="RetentionStart(long)"/>, by these limits instead of the topic's, and at most to an offset.</summary>
    public Offset RetentionStart(long nowMs, long retentionMs, long retentionBytes, Offset limit) =>
        _retention.RetentionStart(nowMs, retentionMs, retentionBytes, limit);

    /// <summary>Measures the bytes awaiting compaction. First rolls the active segment if it is too old or the log is idle.</summary>
    /// <param name="nowMs">The broker's clock.</param>
    public DirtyStats MeasureDirty(long nowMs) => _compaction.Measure(nowMs);

    /// <summary>
    /// Plans a compaction of everything that may be compacted: closed segments that are committed, durable and older than
    /// min.compaction.lag.ms. Null when nothing is dirty and no tombstone has expired. A plan must be run, because it holds its segments.
    /// </summary>
    /// <param name="nowMs">The time by which tombstones have expired.</param>
    /// <param name="kept">The last batches of producers that are alive.</param>
    /// <param name="tombstonesStayFrom">Tombstones and transaction markers from here on stay; null when none must be kept.</param>
    /// <param name="transactions">Null for a log without transactions.</param>
    /// <param name="latestMs">The latest time that it may be, from which new tombstones are kept; null for the same time.</param>
    public CompactionPlan? PlanCompaction(
        long nowMs, KeptBatches kept, Offset? tombstonesStayFrom = null, ITransactionOutcomes? transactions = null,
        long? latestMs = null) =>
        _compaction.Plan(this, nowMs, latestMs ?? nowMs, kept, tombstonesStayFrom, transactions);

    /// <summary>
    /// Replaces segments by the files that a compaction made of them; durable when it returns. Segments that were deleted meanwhile are
    /// left out. Readers keep the old segments until they dispose their slices. It takes two or three syncs, of the state store and the
    /// directory.
    /// </summary>
    /// <returns>False when the log is closed or damaged, and nothing was changed.</returns>
    public bool FinishCompaction(CompactionResult result) => _compaction.Finish(result);

    /// <summary>
    /// Syncs the log, trims the active segment, and writes its indexes and the checkpoint, so that the next start has nothing to scan. No
    /// flush may be pending for this log.
    /// </summary>
    /// <param name="syncState">False when the caller closes many logs and syncs the state store once after them.</param>
    public void Close(bool syncState = true)
    {
        if (_log.IsClosedOrFailed)
        {
            return;
        }

        lock (_log.FlushGate)
        {
            if (CloseReason is null)
            {
                _log.RunOrExit("close", () => CloseCleanly(syncState));
            }
        }

        Dispose();
    }

    /// <summary>
    /// Syncs a damaged log and stores its checkpoint, so that the damage lies before that, and then closes it. The segments do not change.
    /// </summary>
    public void CloseForRepair()
    {
        lock (_log.FlushGate)
        {
            if (!_log.IsClosedOrFailed)
            {
                _log.RunOrExit("close for a repair", StoreCheckpointForRepair);
            }

            _log.Close();
        }
    }

    /// <summary>Closes all files without trimming them or storing a checkpoint. Slices stay valid.</summary>
    public void Dispose()
    {
        lock (_log.FlushGate)
        {
            _log.Close();
        }
    }

    /// <summary>Reports damage that a compaction found, unless the log was closed meanwhile. Any thread.</summary>
    internal void ReportDamage(LogDamage damage)
    {
        if (!IsClosed)
        {
            _ = _log.Quarantine(damage);
        }
    }

    private void StoreCheckpointForRepair()
    {
        if (Flush.TrySyncFiles() is not { } mark)
        {
            return;
        }

        if (_log.Map.Tail is { IsClosed: false } tail)
        {
            tail.Index.TrySave(Env.Disk); // it finds the batches after a damaged header
        }

        Checkpoint.OnSegmentsChanged();
        var batch = new StateBatch();
        _ = Checkpoint.Add(batch, mark);
        Env.State.Write(batch, sync: true);
    }

    private void CloseCleanly(bool syncState)
    {
        if (_log.Map.Tail is { IsClosed: false } tail)
        {
            tail.Close();
            Checkpoint.OnSegmentsChanged();
        }

        FlushMark mark = Flush.SyncFiles();
        var batch = new StateBatch();
        _ = Checkpoint.Add(batch, mark);
        _appendTimes.Store(batch, Id, Bounds.End, isLast: true);
        Env.State.Write(batch, syncState);
        _ = Flush.Complete(mark);
    }
}
