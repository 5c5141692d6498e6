using RocksDbSharp;

namespace LogBroker.Storage;

/// <summary>
/// Walks the keys in byte order, over the state of the moment it was made. It starts nowhere: seek first. A move that meets damage throws,
/// so the end of a loop over <see cref="Valid"/> is the end of the keys. Keeps its database open until it is disposed. Not thread-safe.
/// </summary>
internal sealed class RocksIterator(RocksDatabase.Reference database, Iterator iterator) : IDisposable
{
    /// <summary>Whether it stands on a key.</summary>
    public bool Valid { get; private set; }

    /// <summary>The key it stands on, until the next move.</summary>
    public ReadOnlySpan<byte> Key => iterator.GetKeySpan();

    /// <summary>The value of that key, until the next move.</summary>
    public ReadOnlySpan<byte> Value => iterator.GetValueSpan();

    /// <summary>Moves to a key, or to the first one after it.</summary>
    public void Seek(ReadOnlySpan<byte> key)
    {
        _ = key.IsEmpty ? iterator.SeekToFirst() : iterator.Seek(key);
        Moved();
    }

    /// <summary>Moves from a key to the next one.</summary>
    public void Next()
    {
        iterator.Next();
        Moved();
    }

    public void Dispose()
    {
        iterator.Dispose();
        database.Dispose();
    }

    private void Moved()
    {
        Valid = iterator.Valid();
        if (!Valid)
        {
            iterator.ThrowIfFailed();
        }
    }
}
