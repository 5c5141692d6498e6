using LogBroker.Protocol;
using LogBroker.Storage;

namespace LogBroker.Views;

/// <summary>
/// Materializes the newest record of each key of one compacted partition, up to an offset that is stored in the same batch as the changes.
/// It holds only committed records, so log truncation never rolls it back.
/// It is created on this node's first read by key, on a leader or follower, and kept current until the process exits. A compacted topic
/// that is never read by key costs nothing, and a new leader continues from its view or builds it once.
/// It is rebuilt if the stored position does not match the log (another data directory, a lost tail, or a log restarted at the leader's log
/// start), or if it is so old that compaction may have dropped tombstones after it.
/// Ownership: one run at a time updates it (<see cref="Advance"/>), on any thread; readers use the store and the published fields.
/// Failure policy: after a disk error the view stays where it is, and the next trigger retries.
/// </summary>
public sealed partial class TableView(PartitionReplica replica, TableHost host)
{
    private const int ScanBytesMax = 256 * 1024;
    private const int ScanEntriesMax = 1_000;

    private readonly List<(Offset At, TaskCompletionSource<bool> Reached)> _waiters = [];
    private Epoch _epoch;
    private bool _isLoaded;
    private long _applied = -1;
    private long _readingUpTo = -1;
    private long _entries;
    private long _behindSinceMs;
    private Offset _tombstonesDropped = Offset.Zero; // no tombstone before this offset was missed
    private int _updateRequests;
    private volatile bool _isReady;
    private volatile bool _mustRebuild;
    private volatile bool _isSuspended;
    private volatile string? _lastError;

    /// <summary>Everything before this offset is in the view; none until the view is loaded.</summary>
    internal Offset Applied => new(Volatile.Read(ref _applied));

    /// <summary>
    /// False until the view has first caught up with the committed records. Also false while it may lack a key whose older record was
    /// compacted away before the newer one arrived, or a record that a changed TTL revives. Reads the flags in the opposite order to the
    /// writes in <see cref="Rebuild"/>.
    /// </summary>
    internal bool IsReady => !_isSuspended && _isReady && IsConsistent && Volatile.Read(ref _ttlMs) == replica.Topic.Config.TableTtlMs;

    private bool IsConsistent => Applied >= replica.Consistency.From || IsLogEmpty;

    private bool IsLogEmpty
    {
        get
        {
            LogBounds bounds = replica.Log.Bounds;
            return bounds.End <= bounds.LogStart;
        }
    }

    private Offset StableEnd => replica.Context.LastStableOffset;

    /// <summary>Why the last update failed, or null.</summary>
    internal string? LastError => _lastError;

    public long Entries => Volatile.Read(ref _entries);

    internal TableFreshness Freshness
    {
        get
        {
            Offset applied = Offset.Max(Applied, Offset.Zero);
            long sinceMs = Volatile.Read(ref _behindSinceMs);
            Offset end = StableEnd;
            long behindMs = applied >= end ? 0 : Math.Max(1, sinceMs == 0 ? 1 : replica.Self.MonotonicMs - sinceMs);
            return new TableFreshness(applied, end, Math.Max(behindMs, replica.Lag.BehindMs));
        }
    }

    /// <summary>Schedules an update, for example because more records are committed. Any thread.</summary>
    internal void Advance()
    {
        TrackLag();
        if (Interlocked.Increment(ref _updateRequests) == 1)
        {
            host.Start(Run);
        }
    }

    /// <summary>True if the view has records from this offset on, is reading them, or is not loaded yet. Any thread.</summary>
    internal bool MayHoldRecordsFrom(Offset offset) =>
        Applied < Offset.Zero || Applied > offset || Volatile.Read(ref _readingUpTo) > offset.Value;

    /// <summary>Stops serving reads because the log is about to be reset; they resume once the view is reset too. Any thread.</summary>
    internal void Suspend() => _isSuspended = true;

    /// <summary>Rebuilds the view after the log was reset to a new start offset. Any thread.</summary>
    internal void Rebuild()
    {
        lock (_waiters)
        {
            _mustRebuild = true;
            _isReady = false;
            _isSuspended = false;
        }

        Advance();
    }

    /// <summary>Completes when everything before the offset is in the view; false if an update failed (<see cref="LastError"/>).</summary>
    internal Task<bool> Reached(Offset at)
    {
        lock (_waiters)
        {
            if (IsReady && Applied >= at)
            {
                return Task.FromResult(true);
            }

            Advance();
            int index = _waiters.FindIndex(w => w.At == at);
            if (index >= 0)
            {
                return _waiters[index].Reached.Task;
            }

            var reached = new TaskCompletionSource<bool>(TaskCreationOptions.RunContinuationsAsynchronously);
            _waiters.Add((at, reached));
            return reached.Task;
        }
    }

    /// <summary>The newest record of a key, as of the applied offset. Any thread.</summary>
    /// <exception cref="DiskException">The disk could not be read.</exception>
    internal TableRecord Find(ITableStore store, ReadOnlyMemory<byte> key) => Find(store, key, replica.Self.WallClockMs);

    /// <summary>The same, with the given time deciding what has expired.</summary>
    internal TableRecord Find(ITableStore store, ReadOnlyMemory<byte> key, long nowMs)
    {
        byte[] entryKey = TableKeys.Entry(replica.Id, key.Span);
        if (store.Get(entryKey) is not { } value)
        {
            return TableRecord.None(key);
        }

        TableRecord record = TableKeys.RecordOf(key, value);
        return IsVisible(record.Offset, record.TimestampMs, nowMs) ? record : TableRecord.None(key);
    }

    /// <summary>A page of keys in order. Any thread.</summary>
    /// <exception cref="DiskException">The disk could not be read.</exception>
    internal TablePage Scan(ITableStore store, ReadOnlySpan<byte> prefix, ReadOnlyMemory<byte>? after, long entriesMax)
    {
        TableFreshness freshness = Freshness;
        long nowMs = replica.Self.WallClockMs;
        int count = (int)Math.Min(entriesMax, ScanEntriesMax);
        byte[] from = after is { } key ? TableKeys.Entry(replica.Id, key.Span) : [];
        IReadOnlyList<KeyValuePair<byte[], byte[]>> page =
            store.Scan(TableKeys.Entry(replica.Id, prefix), from, count, ScanBytesMax);
        var entries = new List<TableRecord>(page.Count);
        long bytes = 0;
        foreach ((byte[] entryKey, byte[] value) in page)
        {
            bytes += entryKey.Length + value.Length;
            TableRecord record = TableKeys.RecordOf(TableKeys.RecordKeyOf(entryKey), value);
            if (IsVisible(record.Offset, record.TimestampMs, nowMs))
            {
                entries.Add(record);
            }
        }

        bool isLast = page.Count < count && bytes < ScanBytesMax;

        // A bare `null` would become empty memory: arrays convert to memory, and so does a null one.
        ReadOnlyMemory<byte>? next = isLast ? default(ReadOnlyMemory<byte>?) : TableKeys.RecordKeyOf(page[^1].Key);
        return new TablePage(entries, next, freshness);
    }

    /// <summary>False for a record before the log start or older than <c>table.ttl.ms</c>.</summary>
    internal bool IsVisible(long offset, long timestampMs, long nowMs) =>
        !IsExpired(timestampMs, nowMs, replica.Topic.Config.TableTtlMs) && !IsBeforeStart(offset);

    /// <summary>Runs one step, and reschedules itself if there is more work or another update was requested meanwhile.</summary>
    private void Run()
    {
        int seen = Volatile.Read(ref _updateRequests);
        bool hasMore = Step();
        if (hasMore || Interlocked.Add(ref _updateRequests, -seen) != 0)
        {
            host.Start(Run);
        }
    }

    /// <summary>True when there is more to do right away.</summary>
    private bool Step()
    {
        try
        {
            if (host.Store is not { } store)
            {
                return false;
            }

            Load(store);
            bool hasMore = ApplyLog(store, out string? error);
            SetError(error);
            return Sweep(store) || hasMore;
        }
        catch (ObjectDisposedException)
        {
            return false; // the node is stopping
        }
        catch (IOException e)
        {
            SetError(e.Message);
            return false;
        }
    }

    /// <summary>Records a fault and fails all waiters, because the next retry may be far off. Later callers wait again.</summary>
    private void SetError(string? error)
    {
        if (error is not null && _lastError is null)
        {
            TableLog.TableFailed(replica.Self.Log, replica.Name.ToString(), error);
        }

        _lastError = error;
        if (error is null)
        {
            return;
        }

        lock (_waiters)
        {
            foreach ((_, TaskCompletionSource<bool> reached) in _waiters)
            {
                reached.SetResult(false);
            }

            _waiters.Clear();
        }
    }

    /// <summary>Resumes from the stored position if it matches the log; otherwise rebuilds the view.</summary>
    private void Load(ITableStore store)
    {
        long ttlMs = replica.Topic.Config.TableTtlMs;
        if (_isLoaded && _ttlMs != ttlMs && RevivesSweptRecords(ttlMs, _clearedBelowMs))
        {
            _mustRebuild = true;
        }

        if (!_isLoaded || _mustRebuild)
        {
            LoadNow(store, ttlMs);
        }

        Volatile.Write(ref _ttlMs, ttlMs);
    }

    private void LoadNow(ITableStore store, long ttlMs)
    {
        _tombstonesDropped = replica.Log.TombstonesDroppedUpTo;
        LogBounds bounds = replica.Log.Bounds;
        TableCheckpoint? stored = _mustRebuild ? null : TableKeys.CheckpointOf(store.Get(TableKeys.Checkpoint(replica.Id)));
        if (stored is { } checkpoint && checkpoint.Replica == CheckpointReplica
            && LogReplayer.CanResume(replica.Log, bounds, checkpoint.Applied)
            && HasMissedNoDeletion(checkpoint, bounds) && !RevivesSweptRecords(ttlMs, checkpoint.ClearedBelowMs))
        {
            _epoch = checkpoint.Applied.Epoch;
            _clearedBelowMs = checkpoint.ClearedBelowMs;
            Volatile.Write(ref _entries, checkpoint.Entries);
            Volatile.Write(ref _applied, checkpoint.Applied.Offset.Value);
        }
        else
        {
            _mustRebuild = false;
            _isReady = false;
            _sweepAfter = null;
            _clearedBelowMs = long.MinValue;

            // Delete the checkpoint first: a view without entries must not claim an applied offset.
            store.Write(new StateBatch().Delete(TableKeys.Checkpoint(replica.Id)));
            store.Clear(TableKeys.Entry(replica.Id, []));
            _epoch = bounds.Start.Epoch;
            Volatile.Write(ref _entries, 0);
            Volatile.Write(ref _applied, bounds.LogStart.Value);
            host.Metrics.TableRebuilds.Add(1);
            TableLog.TableRebuilding(replica.Self.Log, replica.Name.ToString(), bounds.LogStart.Value, bounds.HighWatermark.Value);
        }

        _isLoaded = true;
    }

    /// <summary>A replica that was created again, or has discarded its log, has an id of its own. It resumes no earlier view.</summary>
    private DirectoryId CheckpointReplica =>
        replica.Context.Identity.Directory != replica.Self.ReplicaDirectory ? replica.Context.Identity.Directory : default;

    /// <summary>
    /// Compaction drops a tombstone <c>delete.retention.ms</c> after first seeing it, so a view that was offline longer would keep the key.
    /// The log tracks its own dropped tombstones; for those that other replicas dropped earlier, the view's age decides.
    /// </summary>
    private bool HasMissedNoDeletion(in TableCheckpoint checkpoint, LogBounds bounds) => checkpoint.Applied.Offset >= _tombstonesDropped
        && (checkpoint.Applied.Offset >= bounds.End
            || replica.Self.WallClockMs - checkpoint.WrittenAtMs < replica.Topic.Config.DeleteRetentionMs);

    /// <summary>True if a compaction planned before this view existed removed a tombstone that the view has not applied.</summary>
    private bool HasJustMissedADeletion(Offset applied)
    {
        Offset dropped = replica.Log.TombstonesDroppedUpTo;
        bool isMissed = dropped > _tombstonesDropped && applied < dropped;
        _tombstonesDropped = dropped;
        return isMissed;
    }

    /// <summary>Applies as much of the log as one fold holds; true when there is more.</summary>
    private bool ApplyLog(ITableStore store, out string? error)
    {
        error = null;
        long startedMs = replica.Self.MonotonicMs;
        LogBounds bounds = replica.Log.Bounds;
        Offset applied = Applied;
        if (applied < bounds.LogStart)
        {
            // The records in between were deleted, and the view's older entries are hidden from readers.
            applied = bounds.LogStart;
            _epoch = bounds.Start.Epoch;
            Volatile.Write(ref _applied, applied.Value);
        }

        StableLog stable = replica.Context.Stable;
        Offset end = stable.LastStableOffset(bounds);
        Volatile.Write(ref _readingUpTo, end.Value);
        if (applied >= end)
        {
            CompleteWaiters();
            return false;
        }

        var fold = new TableFold(replica.Id);
        Result<int> bytes = ReadInto(fold, applied, end, stable);
        if (_isSuspended || _mustRebuild)
        {
            // The fold may lack a tombstone, or mix records from before and after a truncation.
            return _mustRebuild;
        }

        if (fold.End is { } position)
        {
            Apply(store, fold, position);
        }

        if (Applied >= end)
        {
            // It has all that was committed when this step began, though a busy log has more by now.
            Volatile.Write(ref _behindSinceMs, Math.Max(1, startedMs));
        }

        if (Applied > applied && (Applied >= end || _isReady))
        {
            CompleteWaiters();
        }

        error = bytes.Error?.Message;
        return bytes.IsOk && (bytes.Value > 0 || replica.Log.Bounds.LogStart > applied);
    }

    /// <summary>Folds slices until the end, a full fold or an error. Returns the result of the last read.</summary>
    private Result<int> ReadInto(TableFold fold, Offset applied, Offset end, StableLog stable)
    {
        Result<int> bytes;
        do
        {
            bytes = LogReplayer.Step(replica.Log, fold.End?.Offset ?? applied, end, (batches, _, next) =>
            {
                fold.Add(batches, next, stable.Aborted);
                return null;
            });
        }
        while (bytes.IsOk && bytes.Value > 0 && fold.End?.Offset < end && !fold.IsFull);

        if (HasJustMissedADeletion(applied))
        {
            lock (_waiters)
            {
                _mustRebuild = true;
                _isReady = false;
            }
        }

        return bytes;
    }

    /// <summary>Writes a fold and its position in one batch.</summary>
    private void Apply(ITableStore store, TableFold fold, LogPosition position)
    {
        if (fold.Unreadable > 0)
        {
            TableLog.TableSkipped(replica.Self.Log, replica.Name.ToString(), fold.Unreadable, position.Offset.Value);
        }

        var changes = new StateBatch();
        long entries = _entries;
        foreach ((byte[] key, byte[]? value) in fold.Entries())
        {
            bool exists = store.Has(key);
            if (value is not null)
            {
                changes.Put(key, value);
                if (!exists)
                {
                    entries++;
                }
            }
            else if (exists)
            {
                changes.Delete(key);
                entries--;
            }
        }

        PutCheckpoint(changes, position, entries, _clearedBelowMs);
        store.Write(changes);
        _epoch = position.Epoch;
        Volatile.Write(ref _entries, entries);
        Volatile.Write(ref _applied, position.Offset.Value);
    }

    private void PutCheckpoint(StateBatch changes, LogPosition applied, long entries, long clearedBelowMs) =>
        changes.Put(
            TableKeys.Checkpoint(replica.Id),
            TableKeys.CheckpointValue(new TableCheckpoint(applied, entries, replica.Self.WallClockMs, clearedBelowMs, CheckpointReplica)));

    /// <summary>Completes the waiters whose offset the view has reached.</summary>
    private void CompleteWaiters()
    {
        lock (_waiters)
        {
            _isReady = !_mustRebuild;
            for (int i = _waiters.Count - 1; i >= 0 && IsReady; i--)
            {
                if (Applied >= _waiters[i].At)
                {
                    _waiters[i].Reached.SetResult(true);
                    _waiters.RemoveAt(i);
                }
            }
        }

        if (Applied >= StableEnd)
        {
            Volatile.Write(ref _behindSinceMs, 0);
            TrackLag();
        }
    }

    /// <summary>Records when the view started lagging.</summary>
    private void TrackLag()
    {
        if (Applied < StableEnd)
        {
            Interlocked.CompareExchange(ref _behindSinceMs, Math.Max(1, replica.Self.MonotonicMs), 0);
        }
    }
}
