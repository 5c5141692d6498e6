using System.Buffers.Binary;
using RocksDbSharp;

namespace LogBroker.Storage;

/// <summary>
/// A node's state store: one RocksDB in the directory <c>state/</c>. A failed write makes it unusable, see <see cref="IStateStore"/>. A
/// full disk is not a failure: the write blocks until space is freed, and so do readers.
/// </summary>
/// <remarks>
/// After a power failure, unsynced batches may have holes; opening drops everything from the first hole on
/// (<see cref="Recovery.PointInTime"/>). In a damaged log that would drop synced batches too, so synced batches are numbered and
/// <see cref="SyncedMark"/> records the last. Without that file, only an incomplete record at the end of a log is dropped. RocksDB does not
/// recover from a write to a full disk, and ends the process on a second one, so the store is closed and reopened after the first.
/// </remarks>
public sealed class RocksStateStore : IStateStore
{
    private const int FullPauseMs = 100;
    private const int UnflushedBytesMax = 4 * 1024 * 1024;

    /// <summary>About what a change takes in the memtable besides its key and value.</summary>
    private const int BytesPerChange = 32;

    private static readonly byte[] BatchKey = StateKey.OfNode("synced"u8);

    private readonly string _directory;

    /// <summary>Held by readers, and by the writer while it reopens the store.</summary>
    private readonly ReaderWriterLockSlim _inUse = new();

    private readonly StateGroupCommit _groupCommit;

    // Changed only by the writes that _groupCommit runs.
    private OpenState _open;
    private long _written;
    private long _unflushedBytes;

    private RocksStateStore(string directory, OpenState open)
    {
        _directory = directory;
        _open = open;
        _written = open.Batch;
        _groupCommit = new StateGroupCommit(Sync);
    }

    /// <summary>Opens or creates the store.</summary>
    /// <exception cref="StateStoreDamagedException">It exists but is corrupt, or has lost what was synced.</exception>
    /// <exception cref="DiskFullException">The disk is too full to open it; nothing was changed.</exception>
    /// <exception cref="DiskFailedException">A file operation failed.</exception>
    public static RocksStateStore Open(string directory) => new(directory, OpenState.In(directory));

    public byte[]? Get(ReadOnlySpan<byte> key)
    {
        _inUse.EnterReadLock();
        try
        {
            return _open.Store.Get(key);
        }
        finally
        {
            _inUse.ExitReadLock();
        }
    }

    public void Write(StateBatch batch, bool sync) => _groupCommit.Run(() => Apply(batch, isNumbered: sync), waitsForSync: sync);

    public IReadOnlyList<KeyValuePair<byte[], byte[]>> Scan(ReadOnlySpan<byte> prefix)
    {
        _inUse.EnterReadLock();
        try
        {
            var found = new List<KeyValuePair<byte[], byte[]>>();
            using RocksIterator iterator = _open.Store.Database.NewIterator();
            for (iterator.Seek(prefix); iterator.Valid && iterator.Key.StartsWith(prefix); iterator.Next())
            {
                found.Add(new(iterator.Key.ToArray(), iterator.Value.ToArray()));
            }

            return found;
        }
        catch (RocksDbException e)
        {
            throw _open.Store.ToDiskException("read", e);
        }
        finally
        {
            _inUse.ExitReadLock();
        }
    }

    public void Dispose()
    {
        _open.Dispose();
        _inUse.Dispose();
    }

    private void Apply(StateBatch batch, bool isNumbered)
    {
        KeyValuePair<byte[], byte[]>? batchNumberEntry = null;
        if (isNumbered)
        {
            var value = new byte[8];
            BinaryPrimitives.WriteInt64BigEndian(value, ++_written);
            batchNumberEntry = new(BatchKey, value);
        }

        WriteRetryingWhileFull(batch, batchNumberEntry);
        foreach ((byte[] key, byte[]? value) in batch.Changes)
        {
            _unflushedBytes += BytesPerChange + key.Length + (value?.Length ?? 0);
        }
    }

    private void Sync()
    {
        _open.Store.SyncLog();
        _open.Mark.Raise(_written);
    }

    private void WriteRetryingWhileFull(StateBatch batch, KeyValuePair<byte[], byte[]>? batchNumberEntry)
    {
        while (true)
        {
            try
            {
                FlushIfDue();
                _open.Store.Write(batch, isLogged: true, batchNumberEntry);
                return;
            }
            catch (DiskFullException)
            {
                Reopen(batchNumberEntry is null ? _written : _written - 1);
            }
        }
    }

    /// <summary>
    /// The memtable keeps every overwritten value until it is flushed. A smaller <c>write_buffer_size</c> would bound it too, but RocksDB
    /// would then preallocate as little for the write-ahead log, and flush also on a full disk.
    /// </summary>
    private void FlushIfDue()
    {
        if (_unflushedBytes < UnflushedBytesMax)
        {
            return;
        }

        _unflushedBytes = 0;
        if (StateSpace.HasSpaceToFlush(_directory))
        {
            _open.Store.StartFlush();
        }
    }

    /// <summary>Reopens immediately, before RocksDB tries to resume. The batch that hit the full disk is complete or absent.</summary>
    private void Reopen(long written)
    {
        _inUse.EnterWriteLock();
        try
        {
            _open.Dispose();
            _open = OpenRetryingWhileFull();
            if (_open.Batch < written)
            {
                throw new DiskFailedException("open", _directory, 0, $"batch {written} is gone, {_open.Batch} is the last");
            }
        }
        finally
        {
            _inUse.ExitWriteLock();
        }
    }

    private OpenState OpenRetryingWhileFull()
    {
        while (true)
        {
            try
            {
                return OpenState.In(_directory);
            }
            catch (DiskFullException)
            {
                Thread.Sleep(FullPauseMs);
            }
            catch (StateStoreDamagedException e)
            {
                throw new DiskFailedException("open", _directory, 0, e.Message);
            }
        }
    }

    /// <summary>An open RocksDB, the number of the last synced batch in it, and the file that records it.</summary>
    private sealed record OpenState(RocksStore Store, SyncedMark Mark, long Batch) : IDisposable
    {
        public static OpenState In(string directory)
        {
            ulong logBytesMax = StateSpace.EnsureSpaceToOpen(directory);
            SyncedMark.Content? expected = SyncedMark.Load(directory);
            if (expected is { } files && SyncedMark.CheckManifest(directory, files) is { } fault)
            {
                throw new StateStoreDamagedException(directory, fault);
            }

            RocksStore store = RocksStore.Open(
                directory, logBytesMax, expected is null ? Recovery.TolerateCorruptedTailRecords : Recovery.PointInTime);
            try
            {
                store.VerifyAllBlocks();
                long batch = store.Get(BatchKey) is { Length: 8 } value ? BinaryPrimitives.ReadInt64BigEndian(value) : 0;
                return expected is { } last && batch < last.Batch
                    ? throw new StateStoreDamagedException(
                        directory, $"its log is damaged: it ends with synced batch {batch}, expected {last.Batch}")
                    : new OpenState(store, SyncedMark.Begin(directory, batch), batch);
            }
            catch
            {
                store.Dispose();
                throw;
            }
        }

        public void Dispose()
        {
            Mark.Dispose();
            Store.Dispose();
        }
    }
}

/// <summary>The state store is corrupt; topic data is not affected.</summary>
public sealed class StateStoreDamagedException(string directory, string reason)
    : IOException($"the state store {directory} is damaged: {reason}");
