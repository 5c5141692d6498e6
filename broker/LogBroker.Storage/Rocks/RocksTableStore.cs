using RocksDbSharp;

namespace LogBroker.Storage;

/// <summary>
/// Materialized tables in their own RocksDB. There is no write-ahead log: after a crash, unflushed changes are replayed from the
/// partition's log.
/// </summary>
public sealed class RocksTableStore : ITableStore
{
    private readonly RocksStore _store;

    private RocksTableStore(RocksStore store) => _store = store;

    /// <summary>Opens or creates the store.</summary>
    /// <exception cref="StateStoreDamagedException">It exists but is corrupt.</exception>
    /// <exception cref="DiskFailedException">A file operation failed.</exception>
    public static RocksTableStore Open(string directory) => new(RocksStore.Open(directory, servesLookups: true));

    public byte[]? Get(ReadOnlySpan<byte> key) => _store.Get(key);

    public bool Has(ReadOnlySpan<byte> key)
    {
        try
        {
            return _store.Database.Has(key);
        }
        catch (RocksDbException e)
        {
            throw _store.ToDiskException("read", e);
        }
    }

    public void Write(StateBatch batch) => _store.Write(batch, isLogged: false);

    public void Clear(ReadOnlySpan<byte> prefix)
    {
        try
        {
            using var native = new WriteBatch();
            byte[] end = EndOf(prefix);
            native.DeleteRange(prefix.ToArray(), (ulong)prefix.Length, end, (ulong)end.Length);
            _store.Database.Write(native, isLogged: false);
        }
        catch (RocksDbException e)
        {
            throw _store.ToDiskException("write", e);
        }
    }

    public IReadOnlyList<KeyValuePair<byte[], byte[]>> Scan(
        ReadOnlySpan<byte> prefix, ReadOnlySpan<byte> after, int entriesMax, long bytesMax)
    {
        try
        {
            var found = new List<KeyValuePair<byte[], byte[]>>();
            long bytes = 0;
            using RocksIterator at = _store.Database.NewIterator();
            bool resumes = after.SequenceCompareTo(prefix) >= 0;
            at.Seek(resumes ? after : prefix);
            if (resumes && at.Valid && at.Key.SequenceEqual(after))
            {
                at.Next();
            }

            for (; at.Valid && found.Count < entriesMax && bytes < bytesMax && at.Key.StartsWith(prefix); at.Next())
            {
                found.Add(new(at.Key.ToArray(), at.Value.ToArray()));
                bytes += at.Key.Length + at.Value.Length;
            }

            return found;
        }
        catch (RocksDbException e)
        {
            throw _store.ToDiskException("read", e);
        }
    }

    public void Dispose() => _store.Dispose();

    /// <summary>The first key after all keys with this prefix.</summary>
    private static byte[] EndOf(ReadOnlySpan<byte> prefix)
    {
        int last = prefix.LastIndexOfAnyExcept((byte)0xFF);
        byte[] end = prefix[..(last + 1)].ToArray();
        end[last]++;
        return end;
    }
}
