using LogBroker.Protocol;
using LogBroker.Storage;

namespace LogBroker.Cluster;

/// <summary>
/// The newest record of each key of one compacted partition: a fold of its log up to an offset that is stored with it, in one batch with
/// the changes. Holds only what is committed, so no cut ever takes anything of it back.
/// Made when the partition is first read by key on this node, leader or not, and followed from then on for as long as the process runs: a
/// compacted topic that nobody reads by key costs nothing, and a leader that takes over goes on from what it had, or builds it once.
/// Made anew when the stored position does not name the same items as the log (another disk, a log that lost its tail or began anew), and
/// when it is so old that compaction may have dropped tombstones behind it.
/// Ownership: one run at a time works on it (<see cref="Advance"/>), on no particular thread; readers use the store and what is published.
/// Failure policy: a disk that refuses leaves it where it is; it is tried again with the next reason to.
/// </summary>
internal sealed partial class TableView(
    ReplicaEnvironment env, ReplicaContext replica, ReplicaTable table, LeaderDistance distance)
{
    private const int SliceBytesMax = 1024 * 1024;
    private const int ScanBytesMax = 256 * 1024;
    private const int ScanEntriesMax = 1_000;

    private readonly TableFold _fold = new();
    private readonly List<(Offset At, TaskCompletionSource<bool> Reached)> _waiters = [];
    private Epoch _epoch;
    private bool _isLoaded;
    private long _applied = -1;
    private long _entries;
    private long _behindSinceMs;
    private Offset _tombstonesDropped = Offset.Zero; // as far as it is known that none of them was missed
    private int _wanted;
    private volatile bool _isReady;
    private volatile bool _mustBeginAnew;
    private volatile bool _isSuspended;
    private volatile string? _fault;

    /// <summary>Everything in front of it is in the view; none before the view was looked at.</summary>
    public Offset Applied => new(Volatile.Read(ref _applied));

    /// <summary>
    /// False until it has held everything that was known to be committed once, and while it may lack a key whose older record is
    /// compacted away and whose newer one has not come yet, or a record that another TTL brings back. Looks in the order opposite to that
    /// in which <see cref="BeginAnew"/> writes.
    /// </summary>
    public bool IsReady => !_isSuspended && _isReady && IsWhole && Volatile.Read(ref _ttlMs) == replica.Topic.Config.TableTtlMs;

    private bool IsWhole => Applied >= table.WholeFrom || IsLogEmpty;

    private bool IsLogEmpty => replica.Log.Bounds is var bounds && bounds.End <= bounds.LogStart;

    /// <summary>Why the last work on it failed, or null.</summary>
    public string? Fault => _fault;

    /// <summary>Keys in it.</summary>
    public long Entries => Volatile.Read(ref _entries);

    public TableFreshness Freshness
    {
        get
        {
            Offset applied = Offset.Max(Applied, Offset.Zero);
            long sinceMs = Volatile.Read(ref _behindSinceMs);
            Offset highWatermark = replica.Log.Bounds.HighWatermark;
            long behindMs = applied >= highWatermark ? 0 : Math.Max(1, sinceMs == 0 ? 1 : env.RunningMs - sinceMs);
            return new TableFreshness(applied, highWatermark, Math.Max(behindMs, distance.BehindMs));
        }
    }

    /// <summary>There is more that is committed, or another reason to look. Any thread.</summary>
    public void Advance()
    {
        NoteBehind();
        if (Interlocked.Increment(ref _wanted) == 1)
        {
            env.Tables.Start(Run);
        }
    }

    /// <summary>The log is about to be emptied: nobody is answered until it was, and the view with it. Any thread.</summary>
    public void Suspend() => _isSuspended = true;

    /// <summary>The log was emptied and begins elsewhere. Any thread.</summary>
    public void BeginAnew()
    {
        lock (_waiters)
        {
            _mustBeginAnew = true;
            _isReady = false;
            _isSuspended = false;
        }

        Advance();
    }

    /// <summary>
    /// Completes when everything in front of an offset is in the view; false when the work on it failed first, see <see cref="Fault"/>.
    /// </summary>
    public Task<bool> Reached(Offset at)
    {
        lock (_waiters)
        {
            if (IsReady && Applied >= at)
            {
                return Task.FromResult(true);
            }

            Advance();
            int known = _waiters.FindIndex(w => w.At == at);
            if (known >= 0)
            {
                return _waiters[known].Reached.Task;
            }

            var reached = new TaskCompletionSource<bool>(TaskCreationOptions.RunContinuationsAsynchronously);
            _waiters.Add((at, reached));
            return reached.Task;
        }
    }

    /// <summary>The newest record of a key, as far as the view is. Any thread.</summary>
    /// <exception cref="DiskException">The disk could not be read.</exception>
    public TableRecord Find(ITableStore store, ReadOnlyMemory<byte> key) => Find(store, key, env.WallClockMs);

    /// <summary>The same by a clock given, which decides what has expired.</summary>
    public TableRecord Find(ITableStore store, ReadOnlyMemory<byte> key, long nowMs)
    {
        byte[] entryKey = TableKeys.Entry(replica.Id, key.Span);
        if (store.Get(entryKey) is not { } value)
        {
            return TableRecord.None(key);
        }

        TableRecord record = TableKeys.RecordOf(key, value);
        return IsThere(record.Offset, record.TimestampMs, nowMs) ? record : TableRecord.None(key);
    }

    /// <summary>A page of keys in order. Any thread.</summary>
    /// <exception cref="DiskException">The disk could not be read.</exception>
    public TablePage Scan(ITableStore store, ReadOnlySpan<byte> prefix, ReadOnlyMemory<byte>? after, long entriesMax)
    {
        TableFreshness freshness = Freshness;
        long nowMs = env.WallClockMs;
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
            if (IsThere(record.Offset, record.TimestampMs, nowMs))
            {
                entries.Add(record);
            }
        }

        bool isLast = page.Count < count && bytes < ScanBytesMax;

        // A bare `null` would become empty memory: arrays convert to memory, and so does a null one.
        ReadOnlyMemory<byte>? next = isLast ? default(ReadOnlyMemory<byte>?) : TableKeys.RecordKeyOf(page[^1].Key);
        return new TablePage(entries, next, freshness);
    }

    /// <summary>False for what lies in front of the log start, or is older than <c>table.ttl.ms</c>.</summary>
    public bool IsThere(long offset, long timestampMs, long nowMs) =>
        !IsExpired(timestampMs, nowMs, replica.Topic.Config.TableTtlMs) && !IsInFront(offset);

    /// <summary>One step; who comes meanwhile has it looked at again.</summary>
    private void Run()
    {
        int seen = Volatile.Read(ref _wanted);
        bool hasMore = Step();
        if (hasMore || Interlocked.Add(ref _wanted, -seen) != 0)
        {
            env.Tables.Start(Run);
        }
    }

    /// <summary>True when there is more to do at once.</summary>
    private bool Step()
    {
        try
        {
            if (env.Tables.Store is not { } store)
            {
                return false;
            }

            Load(store);
            bool hasMore = ApplySlice(store, out string? fault);
            NoteFault(fault);
            return Sweep(store) || hasMore;
        }
        catch (ObjectDisposedException)
        {
            return false; // the node is stopping
        }
        catch (IOException e)
        {
            NoteFault(e.Message);
            return false;
        }
    }

    /// <summary>Who waits is told: it may be long until the next reason to try it again, and whoever asks then waits anew.</summary>
    private void NoteFault(string? fault)
    {
        if (fault is not null && _fault is null)
        {
            BrokerLog.TableFailed(env.Log, replica.Name.ToString(), fault);
        }

        _fault = fault;
        if (fault is null)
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

    /// <summary>Goes on from the stored position if it names the same items as the log, else begins anew.</summary>
    private void Load(ITableStore store)
    {
        long ttlMs = replica.Topic.Config.TableTtlMs;
        if (_isLoaded && _ttlMs != ttlMs && HasClearedWhatIsShown(ttlMs, _clearedBelowMs))
        {
            _mustBeginAnew = true;
        }

        if (!_isLoaded || _mustBeginAnew)
        {
            LoadNow(store, ttlMs);
        }

        Volatile.Write(ref _ttlMs, ttlMs);
    }

    private void LoadNow(ITableStore store, long ttlMs)
    {
        _tombstonesDropped = replica.Log.TombstonesDroppedUpTo;
        LogBounds bounds = replica.Log.Bounds;
        TableMark? stored = _mustBeginAnew ? null : TableKeys.MarkOf(store.Get(TableKeys.Mark(replica.Id)));
        if (stored is { } mark && mark.Replica == MarkedReplica && IsOf(mark.Applied, bounds) && HasMissedNoDeletion(mark, bounds)
            && !HasClearedWhatIsShown(ttlMs, mark.ClearedBelowMs))
        {
            _epoch = mark.Applied.Epoch;
            _clearedBelowMs = mark.ClearedBelowMs;
            Volatile.Write(ref _entries, mark.Entries);
            Volatile.Write(ref _applied, mark.Applied.Offset.Value);
        }
        else
        {
            _mustBeginAnew = false;
            _isReady = false;
            _sweepAfter = null;
            _clearedBelowMs = long.MinValue;

            // First the mark: a view without entries must not say that it holds something.
            store.Write(new StateBatch().Delete(TableKeys.Mark(replica.Id)));
            store.Clear(TableKeys.Entry(replica.Id, []));
            _epoch = bounds.Start.Epoch;
            Volatile.Write(ref _entries, 0);
            Volatile.Write(ref _applied, bounds.LogStart.Value);
            env.Metrics.TableRebuilds.Add(1);
            BrokerLog.TableRebuilding(env.Log, replica.Name.ToString(), bounds.LogStart.Value, bounds.HighWatermark.Value);
        }

        _isLoaded = true;
    }

    private DirectoryId MarkedReplica =>
        replica.Identity is { MadeFor: not VoterLists.NoChange } made && made.Directory != env.Disk ? made.Directory : default;

    private bool IsOf(LogPosition applied, LogBounds bounds)
    {
        if (applied.Offset < bounds.LogStart || applied.Offset > bounds.End)
        {
            return false;
        }

        Epoch there = applied.Offset == bounds.LogStart ? bounds.Start.Epoch : replica.Log.Epochs.At(applied.Offset - 1);
        return there == applied.Epoch;
    }

    /// <summary>
    /// Compaction drops a tombstone <c>delete.retention.ms</c> after it met it: a view that was away for longer would keep the key. The log
    /// knows how far it dropped any; of what other replicas dropped in front of this one the age of the view has to tell.
    /// </summary>
    private bool HasMissedNoDeletion(in TableMark mark, LogBounds bounds) => mark.Applied.Offset >= _tombstonesDropped
        && (mark.Applied.Offset >= bounds.End || env.WallClockMs - mark.WrittenAtMs < replica.Topic.Config.DeleteRetentionMs);

    /// <summary>True when a compaction that was planned before there was this view took out a tombstone that it is not behind.</summary>
    private bool HasJustMissedADeletion(Offset applied)
    {
        Offset dropped = replica.Log.TombstonesDroppedUpTo;
        bool isMissed = dropped > _tombstonesDropped && applied < dropped;
        _tombstonesDropped = dropped;
        return isMissed;
    }

    /// <summary>Takes in one slice of the log; true when there is more.</summary>
    private bool ApplySlice(ITableStore store, out string? fault)
    {
        fault = null;
        LogBounds bounds = replica.Log.Bounds;
        Offset applied = Applied;
        if (applied < bounds.LogStart)
        {
            // What lies in between was deleted, and what the view has of before is not shown any more.
            (applied, _epoch) = (bounds.LogStart, bounds.Start.Epoch);
            Volatile.Write(ref _applied, applied.Value);
        }

        if (applied >= bounds.HighWatermark)
        {
            NoteReached();
            return false;
        }

        Result<LogSlice> read = replica.Log.Read(applied, bounds.HighWatermark, SliceBytesMax);
        if (!read.IsOk)
        {
            bool isTrimmed = read.Error.Code == ErrorCode.OffsetOutOfRange && replica.Log.Bounds.LogStart > applied;
            fault = isTrimmed ? null : read.Error.Message;
            return isTrimmed;
        }

        using LogSlice slice = read.Value;
        if (slice.Length == 0)
        {
            return false; // the log is closed
        }

        if (HasJustMissedADeletion(applied))
        {
            lock (_waiters)
            {
                (_mustBeginAnew, _isReady) = (true, false);
            }

            return true;
        }

        using SliceMemory batches = slice.Open();
        try
        {
            Apply(store, batches.Bytes, slice.NextOffset);
        }
        finally
        {
            _fold.Clear();
        }

        return true;
    }

    private void Apply(ITableStore store, ReadOnlyMemory<byte> batches, Offset next)
    {
        _fold.Fold(batches);
        if (_fold.Unreadable > 0)
        {
            BrokerLog.TableSkipped(env.Log, replica.Name.ToString(), _fold.Unreadable, next.Value);
        }

        var changes = new StateBatch();
        long entries = _entries;
        foreach ((ReadOnlyMemory<byte> key, LogRecord record) in _fold.Newest)
        {
            byte[] entryKey = TableKeys.Entry(replica.Id, key.Span);
            bool isThere = store.Has(entryKey);
            if (record.Value is { } value)
            {
                changes.Put(entryKey, TableKeys.EntryValue(record.Offset.Value, record.TimestampMs, value.Span));
                entries += isThere ? 0 : 1;
            }
            else if (isThere)
            {
                changes.Delete(entryKey);
                entries--;
            }
        }

        PutMark(changes, new LogPosition(_fold.LastEpoch, next), entries, _clearedBelowMs);
        store.Write(changes);
        _epoch = _fold.LastEpoch;
        Volatile.Write(ref _entries, entries);
        Volatile.Write(ref _applied, next.Value);
        if (next >= replica.Log.Bounds.HighWatermark || _isReady)
        {
            NoteReached();
        }
    }

    private void PutMark(StateBatch changes, LogPosition applied, long entries, long clearedBelowMs) =>
        changes.Put(
            TableKeys.Mark(replica.Id),
            TableKeys.MarkValue(new TableMark(applied, entries, env.WallClockMs, clearedBelowMs, MarkedReplica)));

    /// <summary>Answers who waited for what the view has now.</summary>
    private void NoteReached()
    {
        lock (_waiters)
        {
            _isReady = !_mustBeginAnew;
            for (int i = _waiters.Count - 1; i >= 0 && IsReady; i--)
            {
                if (Applied >= _waiters[i].At)
                {
                    _waiters[i].Reached.SetResult(true);
                    _waiters.RemoveAt(i);
                }
            }
        }

        if (Applied >= replica.Log.Bounds.HighWatermark)
        {
            Volatile.Write(ref _behindSinceMs, 0);
            NoteBehind();
        }
    }

    /// <summary>Remembers since when the view misses something.</summary>
    private void NoteBehind()
    {
        if (Applied < replica.Log.Bounds.HighWatermark)
        {
            Interlocked.CompareExchange(ref _behindSinceMs, Math.Max(1, env.RunningMs), 0);
        }
    }
}
