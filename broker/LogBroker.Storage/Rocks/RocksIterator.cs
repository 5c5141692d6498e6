using RocksDbSharp;

namespace LogBroker.Storage;

/// <summary>
/// Iterates over a snapshot of the keys in byte order. Seek first. A move that hits damage throws, so a loop over <see cref="Valid"/> ends
/// only at the end of the keys. Keeps its database open until it is disposed. Not thread-safe.
/// </summary>
internal sealed class RocksIterator(RocksDatabase.Reference database, Iterator iterator) : IDisposable
{
    /// <summary>Whether it is positioned on a key.</summary>
    public bool Valid { get; private set; }

    /// <summary>The current key, until the next move.</summary>
    public ReadOnlySpan<byte> Key => iterator.GetKeySpan();

    /// <summary>The value of that key, until the next move.</summary>
    public ReadOnlySpan<byte> Value => iterator.GetValueSpan();

    /// <summary>Moves to a key, or to the first one after it.</summary>
    public void Seek(ReadOnlySpan<byte> key)
    {
        if (key.IsEmpty)
        {
            iterator.SeekToFirst();
        }
        else
        {
            iterator.Seek(key);
        }

        UpdateValid();
    }

    /// <summary>Moves from a key to the next one.</summary>
    public void Next()
    {
        iterator.Next();
        UpdateValid();
    }

    public void Dispose()
    {
        iterator.Dispose();
        database.Dispose();
    }

    private void UpdateValid()
    {
        Valid = iterator.Valid();
        if (!Valid)
        {
            iterator.ThrowIfFailed();
        }
    }
}
