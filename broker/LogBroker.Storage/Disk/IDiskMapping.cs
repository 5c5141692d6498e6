namespace LogBroker.Storage;

/// <summary>The maximum number of mapped files, and the reason for that limit. With 0, all reads are copied.</summary>
public readonly record struct MappingLimit(int Count, string Reason)
{
    /// <summary>Lowers the limit of the system to the configured one.</summary>
    public MappingLimit AtMost(int configured) => configured switch
    {
        0 => new(0, "Storage:Reads is copied"),
        _ when configured < Count => new(configured, $"Storage:MaxMappings is {configured}"),
        _ => this,
    };
}

/// <summary>
/// A read-only memory mapping of a file, from its first byte. It shows later writes, and stays valid when the file is closed or deleted.
/// Thread-safe, except that nothing may run during or after <see cref="IDisposable.Dispose"/>.
/// </summary>
public interface IDiskMapping : IDisposable
{
    /// <summary>The mapped bytes. They may reach beyond the end of the file.</summary>
    int Length { get; }

    /// <summary>
    /// Loads the pages of a range, waiting for the disk if needed. Returns false where an access would end the process: after an I/O
    /// error, or in a page beyond the end of the file. The rest of the file's last page can be populated, and reads as zeros.
    /// </summary>
    bool TryPopulate(long at, int bytes);

    /// <summary>Returns a range in place. Touch it only just after <see cref="TryPopulate"/> has succeeded for it.</summary>
    ReadOnlyMemory<byte> Slice(long at, int bytes);
}
