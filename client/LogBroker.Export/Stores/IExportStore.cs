namespace LogBroker.Export.Stores;

/// <summary>
/// A directory or a bucket whose files appear whole and are never replaced. Its calls fail with an <see cref="IOException"/> that names the
/// cause. Thread-safe.
/// </summary>
internal interface IExportStore : IDisposable
{
    /// <summary>The location, without a trailing slash.</summary>
    string Url { get; }

    /// <summary>Stores a file durably. False if its name is taken, which may be by this call's own retry.</summary>
    Task<bool> TryCreateAsync(string name, ReadOnlyMemory<byte> content, CancellationToken ct);

    /// <summary>Returns null if there is no such file.</summary>
    Task<long?> SizeOfAsync(string name, CancellationToken ct);

    /// <summary>Reads a range that is not empty, and lies within the file.</summary>
    Task<byte[]> ReadAsync(string name, long position, int count, CancellationToken ct);

    /// <summary>Passes on the name and size of each file whose name begins with a digit, one at a time. Others may come too.</summary>
    Task ListAsync(Action<string, long> take, CancellationToken ct);

    Task DeleteAsync(string name, CancellationToken ct);
}
