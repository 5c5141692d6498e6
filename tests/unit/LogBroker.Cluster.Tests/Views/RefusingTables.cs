using LogBroker.Storage;

namespace LogBroker.Cluster.Tests;

/// <summary>A table store whose disk may refuse to write.</summary>
internal sealed class RefusingTables(ITableStore inner) : ITableStore
{
    public bool Refuses { get; set; }

    public Action? BeforeWrite { get; set; }

    public byte[]? Get(ReadOnlySpan<byte> key) => inner.Get(key);

    public bool Has(ReadOnlySpan<byte> key) => inner.Has(key);

    public void Write(StateBatch batch)
    {
        BeforeWrite?.Invoke();
        if (Refuses)
        {
            throw new DiskFailedException("write", "/tables", 5, "the table's disk is away");
        }

        inner.Write(batch);
    }

    public void Clear(ReadOnlySpan<byte> prefix) => inner.Clear(prefix);

    public IReadOnlyList<KeyValuePair<byte[], byte[]>> Scan(
        ReadOnlySpan<byte> prefix, ReadOnlySpan<byte> after, int entriesMax, long bytesMax) =>
        inner.Scan(prefix, after, entriesMax, bytesMax);

    public void Dispose() => inner.Dispose();
}
