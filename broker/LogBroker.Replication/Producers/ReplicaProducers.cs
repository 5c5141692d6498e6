using LogBroker.Protocol;
using LogBroker.Storage;

namespace LogBroker.Replication;

/// <summary>
/// The idempotent producer state of one replica. Every replica maintains it, so a new leader has it immediately. The table covers exactly
/// the batches before an offset: a leader adds what it appends, a follower only what is committed, so truncation never affects a follower's
/// table. A leader that steps down may have added batches that will be truncated; it then drops the table and rebuilds it on demand from
/// the last snapshot.
/// Records may be deleted only once a stored snapshot covers them (<see cref="EnsureSnapshotCovers"/>), because a resent batch must be
/// recognized after a restart too. Used only from the partition's loop.
/// </summary>
public sealed class ReplicaProducers(ReplicaContext replica)
{

    /// <summary>Batches of idempotent producers that were replicated and are not committed yet, in log order.</summary>
    private readonly Queue<ReplicatedBatch> _replicated = new();

    private ProducerTable _table = NewTable(replica);
    private Offset? _upTo; // the table covers the log up to here; null when it must be rebuilt
    private Offset _replicatedFrom = replica.Log.Bounds.End; // batches after it are in the table or in the queue
    private long _bytesSinceSnapshot;
    private byte[]? _snapshot; // not stored until the log is committed and durable up to _snapshotUpTo
    private Offset _snapshotUpTo;
    private Offset _storedUpTo = Offset.None;

    private readonly record struct ReplicatedBatch(
        ProducerBatch Producer, Offset BaseOffset, Offset NextOffset, Epoch LeaderEpoch, long AppendTimeMs);

    /// <summary>The producers' sequences. The instance is replaced whenever the state is dropped.</summary>
    public ProducerTable Table => _table;

    /// <summary>The stored snapshot covers the records before this offset; none if that is not known yet.</summary>
    internal Offset StoredUpTo => _storedUpTo;

    /// <summary>Counts bytes that the leader appended; their producers are already in the table.</summary>
    internal void OnAppended(int bytes) => _bytesSinceSnapshot += bytes;

    /// <summary>Queues the producer batches among the entries that a follower appended up to an end; returns the bytes appended.</summary>
    internal int OnReplicated(ReadOnlySpan<byte> entries, Offset end)
    {
        int bytes = 0;
        while (entries.Length >= BatchHeader.Bytes)
        {
            var batch = new RecordBatch(entries[..BatchHeader.Bytes]);
            if (!batch.IsEpochMarker)
            {
                if (batch.NextOffset > end)
                {
                    break;
                }

                bytes += batch.TotalBytes;
                if (batch.ProducerId.IsSome && !batch.IsControl)
                {
                    _replicated.Enqueue(new ReplicatedBatch(
                        ProducerBatch.Of(batch), batch.BaseOffset, batch.NextOffset, batch.LeaderEpoch, AppendTimeOf(batch)));
                }
            }

            entries = entries[batch.TotalBytes..];
        }

        _bytesSinceSnapshot += bytes;
        return bytes;
    }

    /// <summary>
    /// Adds newly committed batches to a follower's table; a leader's already has its appends. A follower that is copying the log builds
    /// its table as early as possible, or it would later have to reread the whole copy while producers wait.
    /// </summary>
    internal void Commit(Offset highWatermark)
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
                    batch.Producer, batch.BaseOffset, batch.NextOffset, batch.LeaderEpoch, batch.AppendTimeMs, replica.Self.MonotonicMs);
            }
        }

        _table.Commit(int.MaxValue);
        _replicatedFrom = Offset.Max(_replicatedFrom, highWatermark);
        if (_upTo is not null)
        {
            _upTo = Offset.Max(_upTo.Value, highWatermark);
        }
        else if (_bytesSinceSnapshot > 0 && !replica.Core.HoldsLeadership && replica.Log.Bounds.HighWatermark == replica.Core.HighWatermark)
        {
            _ = Recover(storesWhatItRead: false); // a log that cannot be read now is read when the table is needed
        }
    }

    /// <summary>Forgets the batches that a truncation to this end removed.</summary>
    internal void Truncate(Offset end)
    {
        _replicated.Keep(b => b.NextOffset <= end);
        _replicatedFrom = Offset.Min(_replicatedFrom, end);
    }

    /// <summary>Called on loss of leadership: another leader may truncate batches that are in the table and the last snapshot.</summary>
    internal void OnLeadershipLost()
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

    /// <summary>Drops the table, whose batches may be truncated or are gone. It is rebuilt on demand.</summary>
    internal void Forget(Offset from)
    {
        _table = NewTable(replica);
        _upTo = null;
        _replicated.Clear();
        _replicatedFrom = from;
        _snapshot = null;
    }

    /// <summary>
    /// Deletes a snapshot that covers committed records after an end, before they are truncated. Returns false if it also covers records
    /// that are no longer in the log, because it is their only trace.
    /// </summary>
    internal bool TryPrepareTruncatingCommitted(Offset end)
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

    /// <summary>Removes producers that have been idle for the expiry time.</summary>
    internal void Expire() => _table.Expire(replica.Self.MonotonicMs);

    /// <summary>
    /// Snapshots everything that the table covers, and stores it once the log is committed and durable that far. An earlier offset cannot
    /// be snapshotted: a producer that appended a full window after it has no trace left of its batches before it.
    /// </summary>
    internal void SnapshotIfDue()
    {
        if (_bytesSinceSnapshot >= replica.Self.Settings.SnapshotIntervalBytes)
        {
            TakeSnapshot();
        }

        StoreSnapshot();
    }

    /// <summary>Stores the snapshot that waits, if the log is now committed and durable that far.</summary>
    internal void StoreSnapshot()
    {
        if (_snapshot is { } snapshot && Offset.Min(replica.Core.Durable.Offset, replica.Core.HighWatermark) >= _snapshotUpTo)
        {
            Store(snapshot, _snapshotUpTo);
            _snapshot = null;
        }
    }

    /// <summary>True if a stored snapshot covers the records before an offset, so they may be deleted. Else starts one.</summary>
    internal bool EnsureSnapshotCovers(Offset before)
    {
        if (_storedUpTo < before)
        {
            TakeSnapshot();
            StoreSnapshot();
            if (_snapshot is null && _storedUpTo < before)
            {
                TakeSnapshot(); // the pending snapshot did not reach far enough
                StoreSnapshot();
            }

            if (_snapshot is not null && replica.Core.Durable.Offset < _snapshotUpTo)
            {
                replica.RequestFlush(); // a topic with durability=memory is not flushed automatically
            }
        }

        return _storedUpTo >= before;
    }

    /// <summary>Stores a snapshot at close, if everything that the table covers is committed and durable.</summary>
    internal void StoreAtClose(bool hasServed)
    {
        LogBounds bounds = replica.Log.Bounds;
        Offset? covered = hasServed ? bounds.End : _upTo;
        if (covered is { } upTo && replica.Log.CloseReason is null && bounds.Flushed >= upTo && bounds.HighWatermark >= upTo)
        {
            Store(ProducerSnapshot.Write(_table, upTo, replica.Self.MonotonicMs), upTo);
        }
    }

    /// <summary>The snapshot in the state store, or null.</summary>
    internal byte[]? Stored => replica.Env.Logs.State.Get(StateKey.Of(replica.Id, StateKind.ProducerSnapshot));

    /// <summary>Stores a producer snapshot and the high watermark; unsynced, because both can be rebuilt.</summary>
    internal void Store(byte[] snapshot, Offset upTo)
    {
        _storedUpTo = upTo;
        var batch = new StateBatch();
        batch.Put(StateKey.Of(replica.Id, StateKind.ProducerSnapshot), snapshot);
        HardStateStore.PutHighWatermark(batch, replica.Id, replica.Core.HighWatermark);
        replica.WriteState(batch, sync: false);
    }

    /// <summary>Replaces the local state with another replica's snapshot, which is added to a state store batch.</summary>
    internal void Replace(byte[] snapshot, StateBatch batch)
    {
        batch.Put(StateKey.Of(replica.Id, StateKind.ProducerSnapshot), snapshot);
        _storedUpTo = ProducerSnapshot.UpToOf(snapshot);
        Forget(replica.Core.End);
    }

    /// <summary>True if records were deleted that the snapshot does not cover.</summary>
    internal bool LacksDeletedRecords(byte[]? snapshot) =>
        (snapshot is null ? Offset.Zero : ProducerSnapshot.UpToOf(snapshot)) < replica.Core.LogStart;

    /// <summary>True when the table covers the log up to the high watermark, after reading what it lacks.</summary>
    public bool TryRecover() => Recover() is null && _upTo is not null;

    /// <summary>Rebuilds the table to the high watermark, if needed, from the snapshot and the log. Returns any read error.</summary>
    /// <param name="storesWhatItRead">False to store no snapshot of the rebuilt table until one is due.</param>
    internal BrokerError? Recover(bool storesWhatItRead = true)
    {
        if (_upTo is not null || replica.Core.HighWatermark < _replicatedFrom)
        {
            return null;
        }

        LogBounds bounds = replica.Log.Bounds;
        byte[]? snapshot = Stored;
        if (snapshot is not null && !replica.Core.KnowsHighWatermark && ProducerSnapshot.UpToOf(snapshot) > bounds.HighWatermark)
        {
            return null; // it covers records that this replica does not yet know to be committed; usable later
        }

        if (!replica.Core.HasVotingRights && LacksDeletedRecords(snapshot))
        {
            return null; // the leader sends a snapshot when it grants voting rights; until then this replica cannot lead
        }

        long nowMs = replica.Self.MonotonicMs;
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
        bool mayBeLost = replica.Core.CommitsBeforeFsync && replica.Core.Durable.Offset < bounds.HighWatermark;
        if (storesWhatItRead && isBehind && !mayBeLost)
        {
            Store(ProducerSnapshot.Write(_table, bounds.HighWatermark, nowMs), bounds.HighWatermark);
        }

        return null;
    }

    private static ProducerTable NewTable(ReplicaContext replica) =>
        new(replica.Self.Settings.ProducersPerPartitionMax, replica.Self.Settings.ProducerExpiryMs)
        {
            IsPinned = replica.Hooks.NeedsProducer,
        };

    private static long AppendTimeOf(in RecordBatch batch) =>
        batch.TimestampType == TimestampType.LogAppendTime ? batch.MaxTimestampMs : -1;

    private void TakeSnapshot()
    {
        if (_snapshot is null && Recover() is null && _upTo is { } covered)
        {
            _snapshotUpTo = replica.HasServed ? replica.Core.End : covered;
            _snapshot = ProducerSnapshot.Write(_table, _snapshotUpTo, replica.Self.MonotonicMs);
            _bytesSinceSnapshot = 0;
        }
    }

    private BrokerError? Replay(Offset at, Offset end, long nowMs)
    {
        return LogReplayer.Run(replica.Log, ref at, end, (batches, _, _) =>
        {
            for (ReadOnlySpan<byte> rest = batches.Span; !rest.IsEmpty;)
            {
                var batch = new RecordBatch(rest[..BatchHeader.Bytes]);
                if (batch.ProducerId.IsSome && !batch.IsControl)
                {
                    _table.Append(
                        ProducerBatch.Of(batch), batch.BaseOffset, batch.NextOffset, batch.LeaderEpoch, AppendTimeOf(batch), nowMs);
                }

                rest = rest[batch.TotalBytes..];
            }

            _table.Commit(int.MaxValue);
            return null;
        });
    }
}
