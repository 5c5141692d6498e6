using LogBroker.Storage;

namespace LogBroker.Testing;

/// <summary>Wraps the state store for one run of a test node. After <see cref="Disconnect"/>, every access fails. Thread-safe.</summary>
internal sealed class NodeStateStore(IStateStore store) : IStateStore
{
    private volatile bool _isDisconnected;

    /// <summary>Simulates that the process was killed.</summary>
    public void Disconnect() => _isDisconnected = true;

    public byte[]? Get(ReadOnlySpan<byte> key)
    {
        RequireUp("read");
        return store.Get(key);
    }

    public void Write(StateBatch batch, bool sync)
    {
        RequireUp("write");
        store.Write(batch, sync);
    }

    public IReadOnlyList<KeyValuePair<byte[], byte[]>> Scan(ReadOnlySpan<byte> prefix)
    {
        RequireUp("read");
        return store.Scan(prefix);
    }

    public void Dispose() => store.Dispose();

    private void RequireUp(string operation)
    {
        if (_isDisconnected)
        {
            throw new DiskFailedException(operation, "state", 0, "the node was killed");
        }
    }
}
