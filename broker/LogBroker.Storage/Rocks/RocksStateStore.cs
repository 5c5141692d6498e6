using System.Buffers.Binary;
using RocksDbSharp;

namespace LogBroker.Storage;

/// <summary>
/// The state store of a real node: one RocksDB in the directory <c>state/</c>. A failed write ends the use of it, see
/// <see cref="IStateStore"/>; want of room is none: the write waits until there is some, and readers wait with it.
/// </summary>
/// <remarks>
/// What a power cut left of batches that were not synced may have holes, and is dropped at opening from the first one on
/// (<see cref="Recovery.PointInTime"/>). That would forget synced batches too where a log is damaged, so these are numbered, and
/// <see cref="SyncedMark"/> says which was the last. Without that file only an incomplete record at the end of a log is dropped.
/// RocksDB does not go on after a write for which there was no room, and ends the process at a second one: it is closed and opened again.
/// </remarks>
public sealed class RocksStateStore : IStateStore
{
    private const int RoomPauseMs = 100;

    private static readonly byte[] BatchKey = StateKey.OfNode("synced"u8);

    private readonly string _directory;

    /// <summary>Held by readers, and by the writer that puts another store in place.</summary>
    private readonly ReaderWriterLockSlim _inUse = new();

    /// <summary>Held by writers: nothing may be synced behind a write that failed.</summary>
    private readonly Lock _gate = new();

    private OpenState _open;
    private long _written;
    private long _durable;

    private RocksStateStore(string directory, OpenState open)
    {
        _directory = directory;
        _open = open;
        _written = _durable = open.Batch;
    }

    /// <summary>Opens or creates the store.</summary>
    /// <exception cref="StateStoreDamagedException">It is there but does not hold together, or has lost what was synced.</exception>
    /// <exception cref="DiskFullException">There is no room to open it; nothing was changed.</exception>
    /// <exception cref="DiskFailedException">The file system refused.</exception>
    public static RocksStateStore Open(string directory) => new(directory, OpenState.In(directory));

    /// <inheritdoc/>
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

    /// <inheritdoc/>
    public void Write(StateBatch batch, bool sync)
    {
        long number = 0;
        lock (_gate)
        {
            KeyValuePair<byte[], byte[]>? numbered = null;
            if (sync)
            {
                number = ++_written;
                var value = new byte[8];
                BinaryPrimitives.WriteInt64BigEndian(value, number);
                numbered = new(BatchKey, value);
            }

            WriteWhenThereIsRoom(batch, numbered);
        }

        if (!sync)
        {
            return;
        }

        lock (_gate)
        {
            if (_durable < number)
            {
                long upTo = _written;
                _open.Store.SyncLog(); // for all who wait here
                _durable = upTo;
                _open.Mark.Raise(upTo);
            }
        }
    }

    /// <inheritdoc/>
    public IReadOnlyList<KeyValuePair<byte[], byte[]>> Scan(ReadOnlySpan<byte> prefix)
    {
        _inUse.EnterReadLock();
        try
        {
            var found = new List<KeyValuePair<byte[], byte[]>>();
            using RocksIterator at = _open.Store.Database.NewIterator();
            for (at.Seek(prefix); at.Valid && at.Key.StartsWith(prefix); at.Next())
            {
                found.Add(new(at.Key.ToArray(), at.Value.ToArray()));
            }

            return found;
        }
        catch (RocksDbException e)
        {
            throw _open.Store.Failed("read", e);
        }
        finally
        {
            _inUse.ExitReadLock();
        }
    }

    /// <inheritdoc/>
    public void Dispose()
    {
        _open.Dispose();
        _inUse.Dispose();
    }

    private void WriteWhenThereIsRoom(StateBatch batch, KeyValuePair<byte[], byte[]>? numbered)
    {
        while (true)
        {
            try
            {
                _open.Store.Write(batch, isLogged: true, numbered);
                return;
            }
            catch (DiskFullException)
            {
                OpenAgain(numbered is null ? _written : _written - 1);
            }
        }
    }

    /// <summary>At once, before RocksDB tries by itself to go on. Of the batch that found no room nothing is there, or all of it.</summary>
    private void OpenAgain(long written)
    {
        _inUse.EnterWriteLock();
        try
        {
            _open.Dispose();
            _open = OpenWhenThereIsRoom();
            if (_open.Batch < written)
            {
                throw new DiskFailedException("open", _directory, 0, $"batch {written} is gone, {_open.Batch} is the last");
            }

            _durable = Math.Min(written, _open.Batch);
        }
        finally
        {
            _inUse.ExitWriteLock();
        }
    }

    private OpenState OpenWhenThereIsRoom()
    {
        while (true)
        {
            try
            {
                return OpenState.In(_directory);
            }
            catch (DiskFullException)
            {
                Thread.Sleep(RoomPauseMs);
            }
            catch (StateStoreDamagedException e)
            {
                throw new DiskFailedException("open", _directory, 0, e.Message);
            }
        }
    }

    /// <summary>An open RocksDB, the number of the last synced batch in it, and the file that says so.</summary>
    private sealed record OpenState(RocksStore Store, SyncedMark Mark, long Batch) : IDisposable
    {
        public static OpenState In(string directory)
        {
            ulong logBytesMax = StateRoom.Require(directory);
            SyncedMark.Content? promised = SyncedMark.Load(directory);
            if (promised is { } files && SyncedMark.FaultOfManifest(directory, files) is { } fault)
            {
                throw new StateStoreDamagedException(directory, fault);
            }

            RocksStore store = RocksStore.Open(
                directory, logBytesMax, promised is null ? Recovery.TolerateCorruptedTailRecords : Recovery.PointInTime);
            try
            {
                store.RequireWhole();
                long batch = store.Get(BatchKey) is { Length: 8 } value ? BinaryPrimitives.ReadInt64BigEndian(value) : 0;
                return promised is { } last && batch < last.Batch
                    ? throw new StateStoreDamagedException(
                        directory, $"its log is damaged: of what was synced it ends with batch {batch}, and {last.Batch} was the last")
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

/// <summary>The state store does not hold together; topic data is not touched by that.</summary>
public sealed class StateStoreDamagedException(string directory, string reason)
    : IOException($"the state store {directory} is damaged: {reason}");
