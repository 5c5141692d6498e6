using LogBroker.Protocol;

namespace LogBroker.Archive;

/// <summary>
/// Finds out how far the store's backup of the metadata reaches, for all leaders of a node (A26 in docs/internals/archive.md). Thread-safe.
/// </summary>
internal sealed class MetadataBackup(LocalNode self, ClusterStore store)
{
    private const int ListIntervalMs = 1_000;

    private readonly Lock _lock = new();
    private Task<Backup?>? _newest;
    private long _listedMs;

    /// <summary>True if the backup lacks records before an offset, and is still added to. Throws the store's failures.</summary>
    public async Task<bool> IsBehind(Offset offset)
    {
        // A backup of another history stays as it is until an operator sets it aside, and the disks would fill meanwhile.
        Backup? newest = await Newest();
        return newest is null || (newest.Complete!.End < offset && !newest.HasOtherHistoryNote);
    }

    private Task<Backup?> Newest()
    {
        lock (_lock)
        {
            if (_newest is null || (_newest.IsCompleted && self.MonotonicMs - _listedMs >= ListIntervalMs))
            {
                _listedMs = self.MonotonicMs;
                _newest = List();
            }

            return _newest;
        }
    }

    private async Task<Backup?> List() =>
        (await Backup.List(store, store.Keys, MetadataPartition.PartitionId)).FindLast(backup => backup.Complete is not null);
}
