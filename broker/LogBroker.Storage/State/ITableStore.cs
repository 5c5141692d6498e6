namespace LogBroker.Storage;

/// <summary>
/// Stores materialized tables: keys and values that can be rebuilt from the log at any time. Implementations: RocksDB
/// (<see cref="RocksTableStore"/>) and memory (<see cref="MemoryTableStore"/>). One test suite checks this contract for both.
/// Thread-safe.
/// </summary>
/// <remarks>
/// A batch is atomic. After a crash, if a batch is there, so are all earlier ones, but none is promised to be there. It is separate from
/// the state store, so that its damage, size and writes do not affect votes and log starts.
/// </remarks>
public interface ITableStore : IDisposable
{
    /// <summary>The value of a key, or null.</summary>
    /// <exception cref="DiskFailedException">The disk could not be read.</exception>
    byte[]? Get(ReadOnlySpan<byte> key);

    /// <summary>Whether a key is there.</summary>
    /// <exception cref="DiskFailedException">The disk could not be read.</exception>
    bool Has(ReadOnlySpan<byte> key);

    /// <summary>Applies a batch atomically.</summary>
    /// <exception cref="DiskFailedException">The write failed; the batch may be tried again.</exception>
    void Write(StateBatch batch);

    /// <summary>Removes all keys that begin with <paramref name="prefix"/>, which is not empty.</summary>
    /// <exception cref="DiskFailedException">The write failed.</exception>
    void Clear(ReadOnlySpan<byte> prefix);

    /// <summary>
    /// Keys that begin with <paramref name="prefix"/> and come after <paramref name="after"/> (empty for the beginning), in order of
    /// bytes, as of the call: at most <paramref name="entriesMax"/>, and no more once keys and values have
    /// <paramref name="bytesMax"/> bytes.
    /// </summary>
    /// <exception cref="DiskFailedException">The disk could not be read.</exception>
    IReadOnlyList<KeyValuePair<byte[], byte[]>> Scan(
        ReadOnlySpan<byte> prefix, ReadOnlySpan<byte> after, int entriesMax, long bytesMax);
}
