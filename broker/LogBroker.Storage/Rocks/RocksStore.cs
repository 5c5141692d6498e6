using RocksDbSharp;

namespace LogBroker.Storage;

/// <summary>Wraps RocksDB, and translates its errors to <see cref="DiskException"/>. Thread-safe.</summary>
internal sealed class RocksStore : IDisposable
{
    /// <summary>A file that records detected damage, so that the next open reports it instead of failing on it again later.</summary>
    public const string DamagedName = "DAMAGED";

    private readonly string _directory;

    private RocksStore(string directory, RocksDatabase database)
    {
        _directory = directory;
        Database = database;
    }

    public RocksDatabase Database { get; }

    /// <summary>Opens or creates the store.</summary>
    /// <param name="directory">Where it is.</param>
    /// <param name="walBytesMax">Bytes of write-ahead logs before they are flushed; 0 leaves it to RocksDB.</param>
    /// <param name="walRecovery">How a damaged write-ahead log is handled.</param>
    /// <param name="servesLookups">See <see cref="RocksDatabase.Open"/>.</param>
    /// <exception cref="StateStoreDamagedException">It exists but is corrupt.</exception>
    /// <exception cref="DiskFailedException">A file operation failed.</exception>
    public static RocksStore Open(
        string directory, ulong walBytesMax = 0, Recovery walRecovery = Recovery.TolerateCorruptedTailRecords, bool servesLookups = false)
    {
        if (File.Exists(Path.Combine(directory, DamagedName)))
        {
            throw new StateStoreDamagedException(directory, "a block failed its checksum");
        }

        try
        {
            return new RocksStore(directory, RocksDatabase.Open(directory, walBytesMax, walRecovery, servesLookups));
        }
        catch (RocksDbException e) when (e.IsCorruption() || (e.IsFileMissing() && File.Exists(Path.Combine(directory, "CURRENT"))))
        {
            throw new StateStoreDamagedException(directory, e.Message);
        }
        catch (RocksDbException e)
        {
            throw Failure("open", directory, e);
        }
    }

    public byte[]? Get(ReadOnlySpan<byte> key)
    {
        try
        {
            return Database.Get(key);
        }
        catch (RocksDbException e)
        {
            throw ToDiskException("read", e);
        }
    }

    /// <summary>Applies a batch atomically.</summary>
    /// <param name="batch">The changes.</param>
    /// <param name="isLogged">Whether they go to the write-ahead log.</param>
    /// <param name="more">An additional key and value to write in the same batch.</param>
    public void Write(StateBatch batch, bool isLogged, KeyValuePair<byte[], byte[]>? more = null)
    {
        try
        {
            using var native = new WriteBatch();
            foreach ((byte[] key, byte[]? value) in batch.Changes)
            {
                if (value is null)
                {
                    native.Delete(key.AsSpan());
                }
                else
                {
                    native.Put(key.AsSpan(), value);
                }
            }

            if (more is { } extra)
            {
                native.Put(extra.Key.AsSpan(), extra.Value);
            }

            Database.Write(native, isLogged);
        }
        catch (RocksDbException e)
        {
            throw ToDiskException("write", e);
        }
    }

    /// <summary>Makes all writes durable. A failure is never treated as a full disk, because written data may be lost.</summary>
    public void SyncLog()
    {
        try
        {
            Database.SyncLog();
        }
        catch (RocksDbException e)
        {
            throw new DiskFailedException("sync", _directory, 0, e.Message);
        }
    }

    public void StartFlush()
    {
        try
        {
            Database.StartFlush();
        }
        catch (RocksDbException e)
        {
            throw ToDiskException("flush", e);
        }
    }

    /// <summary>Reads every block: RocksDB finds damage in a file only in blocks that it reads.</summary>
    /// <exception cref="StateStoreDamagedException">One is damaged.</exception>
    public void VerifyAllBlocks()
    {
        try
        {
            using RocksIterator at = Database.NewIterator(fillsCache: false);
            for (at.Seek([]); at.Valid; at.Next())
            {
            }
        }
        catch (RocksDbException e) when (e.IsCorruption())
        {
            throw new StateStoreDamagedException(_directory, e.Message);
        }
        catch (RocksDbException e)
        {
            throw ToDiskException("read", e);
        }
    }

    /// <summary>Maps a failure to an exception. Damage is recorded for the next open.</summary>
    public DiskException ToDiskException(string operation, RocksDbException e)
    {
        if (e.IsCorruption())
        {
            RecordDamage();
        }

        return Failure(operation, _directory, e);
    }

    public void Dispose() => Database.Dispose();

    private void RecordDamage()
    {
        IDisk disk = HostSystem.Disk;
        string path = Path.Combine(_directory, DamagedName);
        try
        {
            if (!disk.FileExists(path))
            {
                disk.Open(path, DiskAccess.CreateNew).Dispose();
            }
        }
        catch (DiskException)
        {
            // The damage will be detected and recorded again.
        }
    }

    private static DiskException Failure(string operation, string directory, RocksDbException e) =>
        e.IsDiskFull() ? new DiskFullException(operation, directory, 0) : new DiskFailedException(operation, directory, 0, e.Message);
}
