namespace LogBroker.Client;

/// <summary>
/// Bounds the decompressed batches of a handler's suspended parts. They count toward the prefetch limit, and take at most half of it plus
/// one batch, so that fetching continues. Used only by the <see cref="RecordPump"/>.
/// </summary>
internal sealed class DecompressedBatches(Fetcher fetcher)
{
    private readonly HashSet<PartitionBacklog> _holders = [];
    private long _bytes;

    public bool IsFull => _bytes >= fetcher.Options.PrefetchBytes / 2;

    /// <summary>
    /// Counts the batch of a part that was just suspended. If there is no space, it frees the batches of the partitions with the most
    /// pending records, which are needed last.
    /// </summary>
    public void Add(PartitionBacklog backlog)
    {
        int bytes = backlog.Suspended!.DecompressedBytes;
        if (bytes == 0)
        {
            return;
        }

        while (IsFull)
        {
            PartitionBacklog busiest = _holders.MaxBy(static holder => holder.Work?.PendingCount ?? 0)!;
            Remove(busiest);
            busiest.Suspended!.ReleaseDecompressed();
        }

        _holders.Add(backlog);
        _bytes += bytes;
        fetcher.Items.ReserveDecompressed(bytes);
    }

    /// <summary>Stops counting the batch of a suspended part, before that part changes.</summary>
    public void Remove(PartitionBacklog backlog)
    {
        if (_holders.Remove(backlog))
        {
            int bytes = backlog.Suspended!.DecompressedBytes;
            _bytes -= bytes;
            fetcher.Items.ReleaseDecompressed(bytes);
        }
    }
}
