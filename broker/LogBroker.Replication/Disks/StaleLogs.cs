using LogBroker.Protocol;
using LogBroker.Storage;

namespace LogBroker.Replication;

/// <summary>
/// Remembers the logs that may come from a stale data directory, until they have caught up or are discarded. The other replicas may have
/// removed tombstones that such a log never had (C7 in docs/internals/replication.md).
/// <code>S  u8 version = 1</code>
/// </summary>
public static class StaleLogs
{
    /// <summary>Marks every log, because the node's metadata is stale too: any topic may have been compacted meanwhile.</summary>
    public static StateBatch MarkAll(IStateStore state)
    {
        var batch = new StateBatch();
        foreach ((byte[] key, _) in state.Scan(StateKey.OfPartitions()))
        {
            if (StateKey.KindOf(key) == StateKind.HardState)
            {
                Mark(batch, StateKey.PartitionOf(key));
            }
        }

        return batch;
    }

    public static void Mark(StateBatch batch, PartitionId partition) => batch.Put(KeyOf(partition), [1]);

    internal static bool Contains(IStateStore state, PartitionId partition) => state.Get(KeyOf(partition)) is not null;

    public static StateBatch Remove(StateBatch batch, PartitionId partition) => batch.Delete(KeyOf(partition));

    private static byte[] KeyOf(PartitionId partition) => StateKey.Of(partition, StateKind.StaleLog);
}
