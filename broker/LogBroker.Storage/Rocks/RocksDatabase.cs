using System.Runtime.CompilerServices;
using Microsoft.Win32.SafeHandles;
using RocksDbSharp;

namespace LogBroker.Storage;

/// <summary>
/// An open RocksDB database. Thread-safe, including disposal: it closes when the calls in flight have ended and its iterators are disposed.
/// <see cref="RocksDb"/> alone would free its memory while they use it. After a write that failed it refuses further ones.
/// </summary>
internal sealed class RocksDatabase : SafeHandleZeroOrMinusOneIsInvalid
{
    private const int BlockCacheBytes = 8 * 1024 * 1024;
    private const int LookupCacheBytes = 128 * 1024 * 1024;
    private const int BloomBitsPerKey = 10;

    private const int OpenFilesMax = 512; // a descriptor each
    private const int InfoLogBytesMax = 4 * 1024 * 1024;
    private const int InfoLogFilesMax = 4;
    private const int SmallValueBytesMax = 1024;

    private readonly RocksDb _database;
    private readonly ReadOptions _read = new();
    private readonly ReadOptions _readUncached = new ReadOptions().SetFillCache(false);
    private readonly WriteOptions _write = new();
    private readonly WriteOptions _writeUnlogged = new WriteOptions().DisableWal(1);

    /// <summary>Set by the first read of a value that does not fit the stack buffer, so that no later read looks a key up twice.</summary>
    private bool _hasLargeValues;

    private RocksDatabase(RocksDb database)
        : base(ownsHandle: true)
    {
        _database = database;
        SetHandle(database.Handle);
    }

    /// <summary>Opens or creates a database.</summary>
    /// <param name="directory">Where it is; its parent exists.</param>
    /// <param name="walBytesMax">Bytes of write-ahead logs before they are flushed; 0 leaves it to RocksDB.</param>
    /// <param name="walRecovery">How a damaged write-ahead log is handled.</param>
    /// <param name="servesLookups">True spends memory on reads by key: Bloom filters, and a cache that fills as keys are read.</param>
    /// <exception cref="RocksDbException">It is damaged, open elsewhere, or the file system refused.</exception>
    /// <exception cref="DllNotFoundException">The library is missing or does not fit this system.</exception>
    public static RocksDatabase Open(string directory, ulong walBytesMax, Recovery walRecovery, bool servesLookups = false)
    {
        RocksLibrary.EnsureLoaded();
        DbOptions options = NewOptions(walBytesMax, walRecovery);
        if (servesLookups)
        {
            // The first call gives the memtable a Bloom filter. Its table options are replaced, to size the cache and the filter.
            options.OptimizeForPointLookup(1).SetBlockBasedTableFactory(
                NewTableOptions((ulong)MemoryBudget.Scale(LookupCacheBytes))
                    .SetFilterPolicy(BloomFilterPolicy.Create(BloomBitsPerKey, false)));
        }

        var database = new RocksDatabase(RocksDb.Open(options, directory));
        GC.KeepAlive(options); // its finalizer frees the native options
        return database;
    }

    /// <summary>Creates the options for one database, with a block cache of its own.</summary>
    public static DbOptions NewOptions(ulong walBytesMax, Recovery walRecovery) => new DbOptions()
        .SetBlockBasedTableFactory(NewTableOptions(BlockCacheBytes))
        .SetCompression(Compression.Snappy)
        .SetLevelCompactionDynamicLevelBytes(false)
        .SetCreateIfMissing()
        .SetMaxTotalWalSize(walBytesMax)
        .SetWalRecoveryMode(walRecovery)
        .SetMaxOpenFiles(OpenFilesMax)
        .SetInfoLogLevel(InfoLogLevel.Warn)
        .SetMaxLogFileSize(InfoLogBytesMax)
        .SetKeepLogFileNum(InfoLogFilesMax);

    /// <summary>The value of a key, or null if there is none.</summary>
    /// <exception cref="RocksDbException">The read failed, or met damage.</exception>
    [SkipLocalsInit]
    public byte[]? Get(ReadOnlySpan<byte> key)
    {
        using var open = new Reference(this);
        if (!_hasLargeValues)
        {
            Span<byte> buffer = stackalloc byte[SmallValueBytesMax];
            int length = _database.GetInto(_read, key, buffer);
            if (length <= buffer.Length)
            {
                return length < 0 ? null : buffer[..length].ToArray();
            }

            _hasLargeValues = true;
        }

        return _database.GetPinned(_read, key);
    }

    /// <summary>Whether a key is there.</summary>
    /// <exception cref="RocksDbException">The read failed, or met damage.</exception>
    public bool Has(ReadOnlySpan<byte> key)
    {
        using var open = new Reference(this);
        return _database.GetInto(_read, key, buffer: []) >= 0;
    }

    /// <summary>Applies a batch atomically.</summary>
    /// <param name="batch">The changes.</param>
    /// <param name="isLogged">Whether they go to the write-ahead log: without it they are lost with the process unless flushed.</param>
    /// <exception cref="RocksDbException">The write failed.</exception>
    public void Write(WriteBatch batch, bool isLogged)
    {
        using var open = new Reference(this);
        _database.Write(batch, isLogged ? _write : _writeUnlogged);
    }

    /// <summary>Waits until the write-ahead log is on disk: one sync for many writes.</summary>
    /// <exception cref="RocksDbException">The write or the sync failed.</exception>
    public void SyncLog()
    {
        using var open = new Reference(this);
        _database.SyncWal();
    }

    /// <summary>Starts to write the memtable to a table file, which frees its memory and its write-ahead log.</summary>
    /// <exception cref="RocksDbException">A new write-ahead log cannot be created.</exception>
    public void StartFlush()
    {
        using var open = new Reference(this);
        _database.StartFlush();
    }

    /// <summary>An iterator over a snapshot of the keys.</summary>
    /// <param name="fillsCache">Whether the blocks that are read stay in memory; false suits a scan over everything.</param>
    public RocksIterator NewIterator(bool fillsCache = true) =>
        new(new Reference(this), _database.NewIterator(readOptions: fillsCache ? _read : _readUncached));

    protected override bool ReleaseHandle()
    {
        _database.Dispose();
        return true;
    }

    private static BlockBasedTableOptions NewTableOptions(ulong cacheBytes) =>
        new BlockBasedTableOptions().SetBlockCache(Cache.CreateLru(cacheBytes));

    /// <summary>Keeps a database open until it is disposed.</summary>
    internal readonly struct Reference : IDisposable
    {
        private readonly RocksDatabase _owner;

        /// <exception cref="ObjectDisposedException">The database is closed.</exception>
        public Reference(RocksDatabase owner)
        {
            bool isHeld = false;
            owner.DangerousAddRef(ref isHeld);
            _owner = owner;
        }

        public void Dispose() => _owner.DangerousRelease();
    }
}
