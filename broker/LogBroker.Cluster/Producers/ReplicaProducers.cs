using LogBroker.Protocol;
using LogBroker.Storage;

namespace LogBroker.Cluster;

/// <summary>
/// What one replica knows of idempotent producers. Every replica keeps it, so that a new leader has it at once. The table covers exactly
/// the batches in front of an offset: a leader adds what it appends, a follower what is committed, so a cut never takes anything of it
/// back. A leader that steps down may have added what another one cuts: then it forgets the table, and reads it anew when it is needed,
/// from the last snapshot on.
/// Records may go only when a stored snapshot covers them (<see cref="Keeps"/>): a batch that is sent again must be known after a restart,
/// too. Owned by the partition's loop.
/// </summary>
internal sealed class ReplicaProducers(ReplicaContext replica)
{
    private const int ReplayBytesMax = 1024 * 1024;

    /// <summary>Batches of idempotent producers that were replicated and are not committed yet, in log order.</summary>
    private readonly Queue<ReplicatedBatch> _replicated = new();

    private ProducerTable _table = NewTable(replica);
    private Offset? _upTo; // what the table covers; null when it is to be read anew
    private Offset _replicatedFrom = replica.Log.Bounds.End; // batches behind it are in the table or in the queue
    private long _bytesSinceSnapshot;
    private byte[]? _snapshot; // waits until the log is committed and durable up to there
    private Offset _snapshotUpTo;
    private Offset _storedUpTo = Offset.None;

    private readonly record struct ReplicatedBatch(
        ProducerBatch Producer, Offset BaseOffset, Offset NextOffset, Epoch LeaderEpoch, long AppendTimeMs);

    /// <summary>The sequences of the producers. Another one after each call that forgets.</summary>
    public ProducerTable Table => _table;

    /// <summary>A leader appended so many bytes; their producers are in the table.</summary>
    public void NoteAppended(int bytes) => _bytesSinceSnapshot += bytes;

    /// <summary>Remembers the producers of items that a follower appended up to an end; the answer is how many bytes these are.</summary>
    public int NoteReplicated(ReadOnlySpan<byte> items, Offset end)
    {
        int bytes = 0;
        while (items.Length >= BatchHeader.Bytes)
        {
            var batch = new RecordBatch(items[..BatchHeader.Bytes]);
            if (!batch.IsEpochRow)
            {
                if (batch.NextOffset > end)
                {
                    break;
                }

                bytes += batch.TotalBytes;
                if (batch.ProducerId.IsSome)
                {
                    _replicated.Enqueue(new ReplicatedBatch(
                        ProducerBatch.Of(batch), batch.BaseOffset, batch.NextOffset, batch.LeaderEpoch, AppendTimeOf(batch)));
                }
            }

            items = items[batch.TotalBytes..];
        }

        _bytesSinceSnapshot += bytes;
        return bytes;
    }

    /// <summary>
    /// Adds what became committed to the table of a follower. A leader's has what it appends, committed or not. A follower that copies
    /// begins its table as soon as it can: later it would have to read all that it has copied once more, while producers wait.
    /// </summary>
    public void Commit(Offset highWatermark)
    {
        if (replica.HasServed)
        {
            return;
        }

        while (_replicated.TryPeek(out ReplicatedBatch batch) && batch.NextOffset <= highWatermark)
        {
            _replicated.Dequeue();
            if (_upTo is { } covered && batch.BaseOffset >= covered)
            {
                _table.Append(
                    batch.Producer, batch.BaseOffset, batch.NextOffset, batch.LeaderEpoch, batch.AppendTimeMs, replica.Env.RunningMs);
            }
        }

        _table.Commit(int.MaxValue);
        _replicatedFrom = Offset.Max(_replicatedFrom, highWatermark);
        if (_upTo is not null)
        {
            _upTo = Offset.Max(_upTo.Value, highWatermark);
        }
        else if (_bytesSinceSnapshot > 0 && !replica.Core.IsInOffice && replica.Log.Bounds.HighWatermark == replica.Core.HighWatermark)
        {
            _ = Recover(storesWhatItRead: false); // a log that cannot be read now is read when the table is needed
        }
    }

    /// <summary>A cut took what stood at or behind an end.</summary>
    public void Cut(Offset end)
    {
        _replicated.Keep(b => b.NextOffset <= end);
        _replicatedFrom = Offset.Min(_replicatedFrom, end);
    }

    /// <summary>The leadership was lost: another leader may cut what the table and the last snapshot have.</summary>
    public void NoteLeadershipLost()
    {
        Offset end = replica.Core.End;
        if (replica.HasServed && end > replica.Core.HighWatermark)
        {
            Forget(end);
        }
        else if (replica.HasServed)
        {
            _upTo = end;
            _replicatedFrom = end;
        }

        _snapshot = null;
    }

    /// <summary>The table may hold what will be cut, or its records are gone: it is read anew when it is needed.</summary>
    public void Forget(Offset from)
    {
        _table = NewTable(replica);
        _upTo = null;
        _replicated.Clear();
        _replicatedFrom = from;
        _snapshot = null;
    }

    /// <summary>
    /// Committed records behind an end are to go: a snapshot that covers them goes first. False when it also covers records that are no
    /// longer in the log, of which nothing else tells.
    /// </summary>
    public bool TryForgetCommitted(Offset end)
    {
        if (Stored is not { } snapshot || ProducerSnapshot.UpToOf(snapshot) <= end)
        {
            return true;
        }

        if (replica.Core.LogStart > Offset.Zero)
        {
            return false;
        }

        replica.WriteState(new StateBatch().Delete(StateKey.Of(replica.Id, StateKind.ProducerSnapshot)), sync: true);
        Forget(end);
        _storedUpTo = Offset.None;
        return true;
    }

    /// <summary>Forgets producers that were silent for long.</summary>
    public void Expire() => _table.Expire(replica.Env.RunningMs);

    /// <summary>
    /// Snapshots the producers as of what the table covers, and stores that once the log is committed and durable up to there. Of an
    /// offset in the middle there is none: who appended a window of batches behind it has left no trace of those in front of it.
    /// </summary>
    public void SnapshotIfDue()
    {
        if (_bytesSinceSnapshot >= replica.Env.Settings.SnapshotIntervalBytes)
        {
            TakeSnapshot();
        }

        StoreSnapshot();
    }

    /// <summary>
    /// True when what the records in front of an offset say of producers is stored, so that they may go. Otherwise a snapshot is on its
    /// way.
    /// </summary>
    public bool Keeps(Offset before)
    {
        if (_storedUpTo < before)
        {
            TakeSnapshot();
            StoreSnapshot();
            if (_snapshot is null && _storedUpTo < before)
            {
                TakeSnapshot(); // the one that was on its way did not reach as far
                StoreSnapshot();
            }

            if (_snapshot is not null && replica.Core.Durable.Offset < _snapshotUpTo)
            {
                replica.RequestFlush(); // what a memory topic appends is not flushed by itself
            }
        }

        return _storedUpTo >= before;
    }

    /// <summary>At the end of the replica: what the table covers is worth storing where that is committed and durable.</summary>
    public void StoreAtClose(bool hasServed)
    {
        LogBounds bounds = replica.Log.Bounds;
        Offset? covered = hasServed ? bounds.End : _upTo;
        if (covered is { } upTo && replica.Log.Damage is null && bounds.Flushed >= upTo && bounds.HighWatermark >= upTo)
        {
            Store(ProducerSnapshot.Write(_table, upTo, replica.Env.RunningMs), upTo);
        }
    }

    /// <summary>The snapshot in the state store, or null.</summary>
    public byte[]? Stored => replica.Env.Logs.State.Get(StateKey.Of(replica.Id, StateKind.ProducerSnapshot));

    /// <summary>Stores a snapshot of the producers, and the high watermark; unsynced, for both can be found again.</summary>
    public void Store(byte[] snapshot, Offset upTo)
    {
        _storedUpTo = upTo;
        var batch = new StateBatch();
        batch.Put(StateKey.Of(replica.Id, StateKind.ProducerSnapshot), snapshot);
        HardStateStore.PutHighWatermark(batch, replica.Id, replica.Core.HighWatermark);
        replica.WriteState(batch, sync: false);
    }

    /// <summary>Puts another replica's snapshot into a batch for the state store, in the place of what is known here.</summary>
    public void Replace(byte[] snapshot, StateBatch batch)
    {
        batch.Put(StateKey.Of(replica.Id, StateKind.ProducerSnapshot), snapshot);
        _storedUpTo = ProducerSnapshot.UpToOf(snapshot);
        Forget(replica.Core.End);
    }

    /// <summary>True when records are gone of which a snapshot says nothing.</summary>
    public bool IsLacking(byte[]? snapshot) =>
        (snapshot is null ? Offset.Zero : ProducerSnapshot.UpToOf(snapshot)) < replica.Core.LogStart;

    /// <summary>True when the table covers the log up to the high watermark, after reading what it lacks.</summary>
    public bool TryRecover() => Recover() is null && _upTo is not null;

    /// <summary>
    /// Brings the table to the high watermark unless it is there: from the snapshot and the batches behind it. Null, or why the log cannot
    /// be read.
    /// </summary>
    /// <param name="storesWhatItRead">False to leave the next snapshot to its usual time.</param>
    public BrokerError? Recover(bool storesWhatItRead = true)
    {
        if (_upTo is not null || replica.Core.HighWatermark < _replicatedFrom)
        {
            return null;
        }

        LogBounds bounds = replica.Log.Bounds;
        byte[]? snapshot = Stored;
        if (snapshot is not null && !replica.Core.KnowsHighWatermark && ProducerSnapshot.UpToOf(snapshot) > bounds.HighWatermark)
        {
            return null; // it covers what is committed and not known here to be; it is of use later
        }

        if (!replica.Core.IsReadmitted && IsLacking(snapshot))
        {
            return null; // it comes with the readmission, and until then this replica does not lead
        }

        long nowMs = replica.Env.RunningMs;
        Offset? covered = snapshot is null ? null : ProducerSnapshot.Read(snapshot, _table, bounds.HighWatermark, nowMs);
        _storedUpTo = covered ?? Offset.None;
        Offset at = Offset.Max(covered ?? Offset.Zero, bounds.LogStart);
        bool isBehind = at < bounds.HighWatermark;
        if (isBehind && Replay(at, bounds.HighWatermark, nowMs) is { } error)
        {
            Forget(_replicatedFrom);
            return error;
        }

        _upTo = bounds.HighWatermark;
        bool mayBeLost = replica.Core.CountsAppended && replica.Core.Durable.Offset < bounds.HighWatermark;
        if (storesWhatItRead && isBehind && !mayBeLost)
        {
            Store(ProducerSnapshot.Write(_table, bounds.HighWatermark, nowMs), bounds.HighWatermark);
        }

        return null;
    }

    private static ProducerTable NewTable(ReplicaContext replica) =>
        new(replica.Env.Settings.ProducersPerPartitionMax, replica.Env.Settings.ProducerExpiryMs);

    private static long AppendTimeOf(in RecordBatch batch) =>
        batch.TimestampType == TimestampType.LogAppendTime ? batch.MaxTimestampMs : -1;

    private void TakeSnapshot()
    {
        if (_snapshot is null && Recover() is null && _upTo is { } covered)
        {
            _snapshotUpTo = replica.HasServed ? replica.Core.End : covered;
            _snapshot = ProducerSnapshot.Write(_table, _snapshotUpTo, replica.Env.RunningMs);
            _bytesSinceSnapshot = 0;
        }
    }

    private void StoreSnapshot()
    {
        if (_snapshot is { } snapshot && Offset.Min(replica.Core.Durable.Offset, replica.Core.HighWatermark) >= _snapshotUpTo)
        {
            Store(snapshot, _snapshotUpTo);
            _snapshot = null;
        }
    }

    private BrokerError? Replay(Offset at, Offset end, long nowMs)
    {
        var header = new byte[BatchHeader.Bytes];
        while (at < end)
        {
            Result<LogSlice> read = replica.Log.Read(at, end, ReplayBytesMax);
            if (!read.IsOk)
            {
                return read.Error;
            }

            using LogSlice slice = read.Value;
            Invariant.Require(slice.Length > 0);
            for (int position = 0; position < slice.Length;)
            {
                slice.CopyTo(position, header);
                var batch = new RecordBatch(header);
                if (batch.ProducerId.IsSome)
                {
                    _table.Append(
                        ProducerBatch.Of(batch), batch.BaseOffset, batch.NextOffset, batch.LeaderEpoch, AppendTimeOf(batch), nowMs);
                }

                position += batch.TotalBytes;
            }

            _table.Commit(int.MaxValue);
            at = slice.NextOffset;
        }

        return null;
    }
}
