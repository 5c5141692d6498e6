namespace LogBroker.Client;

/// <summary>The partitions that are fetched from one server. Guarded by the lock of <see cref="Fetcher"/>.</summary>
internal sealed class ServerCursors : List<PartitionCursor>
{
    /// <summary>True when a partition was added since the last snapshot.</summary>
    public bool HasAdded { get; set; }

    /// <summary>Notifies the stream or the long poll that a partition was added; null for none. It must not block.</summary>
    public Action? OnAdded { get; set; }
}
