using LogBroker.Protocol;
using LogBroker.Storage;

namespace LogBroker.Replication;

/// <summary>Begins the local log of a restored partition after its archive (A20 in docs/internals/archive.md).</summary>
public static class RestoredLog
{
    /// <summary>
    /// Resets a log that was never written, before it takes part in Raft. Every initial voter does the same, so their positions agree.
    /// After a crash in between the log is still unwritten, and this is repeated. Other replicas are reset by their leader.
    /// </summary>
    public static void BeginIfNew(LogEnvironment logs, TopicInfo topic, PartitionLog log)
    {
        if (topic.Archive.RestoredPartition(log.Id.Index) is not { Next: > 0 } restored
            || !topic.Archive.Restored!.BackupClusterId.IsEmpty
            || log.Bounds.Appended != default)
        {
            return;
        }

        Begin(logs, log, new LogPosition(new Epoch(restored.Epoch), new Offset(restored.Next)));
    }

    /// <summary>Empties a log, and begins it at a position before which no producer has state.</summary>
    public static void Begin(LogEnvironment logs, PartitionLog log, LogPosition start)
    {
        // A replica whose snapshot does not cover its log start could not pass its state on.
        byte[] snapshot = ProducerSnapshot.Write(new ProducerTable(1, 1), start.Offset, 0);
        logs.StoreState(new StateBatch().Put(StateKey.Of(log.Id, StateKind.ProducerSnapshot), snapshot), "start of a restored partition");
        log.Reset(start);
    }
}
