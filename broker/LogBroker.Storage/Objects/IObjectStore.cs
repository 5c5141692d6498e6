namespace LogBroker.Storage;

/// <summary>
/// A bucket or a directory that holds the archive. An object is stored whole or not at all, and reads and listings show it at once.
/// Keys are paths below the store's URL, of ASCII letters, digits, '-', '.' and '/'. Every call ends within the store's own deadline,
/// never blocks its caller's thread, and fails only with <see cref="ObjectStoreException"/> or by cancellation. Thread-safe.
/// </summary>
public interface IObjectStore : IDisposable
{
    /// <summary>The location as it was configured, without a trailing slash.</summary>
    string Url { get; }

    /// <summary>True if the store can look empty and accept writes while its data is elsewhere, as an unmounted directory does.</summary>
    bool CanBeUnmounted { get; }

    /// <summary>
    /// Stores an object durably, replacing one of the same key. After a failure the object may exist, or still appear. The content is not
    /// accessed once the task has ended.
    /// </summary>
    Task Put(string key, ReadOnlyMemory<byte> content, CancellationToken cancellation);

    /// <summary>
    /// Reads from a position until the destination is full or the object ends, and returns the number of bytes. The destination is not
    /// empty, and is not accessed once the task has ended.
    /// </summary>
    Task<int> Read(string key, long position, Memory<byte> destination, CancellationToken cancellation);

    /// <summary>
    /// Passes the objects below a prefix that ends with '/', at any depth and within a range, to <paramref name="take"/> until that returns
    /// false. They come one at a time, on any thread, in ordinal order of their keys. After a failure more may still come.
    /// </summary>
    Task List(string prefix, KeyRange range, Func<StoredObject, bool> take, CancellationToken cancellation);

    /// <summary>Deletes an object; succeeds if there is none.</summary>
    Task Delete(string key, CancellationToken cancellation);
}

/// <summary>Listings that are short enough to keep in memory.</summary>
public static class ObjectStoreListings
{
    /// <summary>Returns all objects below a prefix that ends with '/', at any depth, in ordinal order of their keys.</summary>
    public static async Task<IReadOnlyList<StoredObject>> List(this IObjectStore store, string prefix, CancellationToken cancellation)
    {
        List<StoredObject> found = [];
        await store.List(prefix, KeyRange.All, stored =>
        {
            found.Add(stored);
            return true;
        }, cancellation);
        return found;
    }
}

/// <summary>A part of a listing. Each bound begins with the listing's prefix, and need not be an object's key.</summary>
/// <param name="After">Only greater keys are listed; null for no bound.</param>
/// <param name="Last">No greater key is listed; null for no bound.</param>
public readonly record struct KeyRange(string? After = null, string? Last = null)
{
    /// <summary>The whole listing.</summary>
    public static KeyRange All => default;

    /// <summary>True if a key lies after the range.</summary>
    public bool EndsBefore(string key) => Last is not null && string.CompareOrdinal(key, Last) > 0;

    /// <summary>True if a key lies in the range.</summary>
    public bool Has(string key) => string.CompareOrdinal(key, After) > 0 && !EndsBefore(key);
}

/// <summary>An object in a listing.</summary>
/// <param name="Key">Its whole key, including the prefix of the listing.</param>
/// <param name="Bytes">Its size.</param>
public readonly record struct StoredObject(string Key, long Bytes);

/// <summary>A call to an object store failed. The message names the store, the cause and, for a wrong setting, the way out.</summary>
public class ObjectStoreException(string message, Exception? cause = null) : IOException(message, cause);

/// <summary>The store works, and has no object with this key. A missing bucket or directory is not reported this way.</summary>
public sealed class ObjectNotFoundException(string url, string key) : ObjectStoreException($"{url}/{key} does not exist");
