using LogBroker.Protocol;
using LogBroker.Storage;
using RecoveryDecision = LogBroker.Protocol.Peer.V1.RecoveryDecision;

namespace LogBroker.Cluster;

/// <summary>
/// Replaces the logs of the partitions that continue from the archive's store (A21 in docs/internals/archive.md). Every survivor moves its
/// files aside, and the source begins a new log. Safe to repeat after a crash. Throws the store's failures.
/// </summary>
internal sealed class StoredLogLoader(
    LocalNode self, LogEnvironment logs, RecoveryStore store, SurvivingLogs surviving, RecoveryDecision decision)
{
    public async Task Replace(RecoveryDecision.Types.Partition partition)
    {
        PartitionId id = partition.Partition();
        if (partition.Diverging.Contains(self.Id.Value) && surviving.MoveAside(id, new Epoch(decision.Epoch)) is { } kept)
        {
            RecoveryLog.Replaced(self.Log, surviving.NameOf(id).ToString(), partition.End, kept);
        }

        if (partition.Source == self.Id.Value)
        {
            await surviving.WithLog(id, log => Continue(log, partition));
        }
    }

    /// <summary>The log's end is all the progress there is.</summary>
    private async Task Continue(PartitionLog log, RecoveryDecision.Types.Partition partition)
    {
        var end = new Offset(partition.End);
        if (log.Bounds.End >= end)
        {
            return;
        }

        if (partition.Stored.BackupId == 0)
        {
            RestoredLog.Begin(logs, log, new LogPosition(new Epoch(partition.Stored.Epoch), end));
            return;
        }

        await store.Connect(decision.StoreId.ToId());
        ObjectChain backup = await store.ListBackup(log.Id, partition.Stored.BackupId, end);
        if (backup.Start == end)
        {
            RestoredLog.Begin(logs, log, new LogPosition(new Epoch(partition.Stored.Epoch), end));
        }

        while (log.Bounds.End < end)
        {
            using LogSlice slice = await store.Read(backup, Offset.Max(log.Bounds.End, backup.Start));
            using SliceMemory batches = slice.Open();
            Append(log, batches.Bytes.Span, backup.Start);
        }
    }

    /// <summary>
    /// Appends batches with their offsets and epochs, so that readers notice no truncation. Their producers are removed, because the
    /// markers that end their transactions may be lost.
    /// </summary>
    private void Append(PartitionLog log, ReadOnlySpan<byte> batches, Offset start)
    {
        while (!batches.IsEmpty)
        {
            var batch = new RecordBatch(batches);
            batches = batches[batch.TotalBytes..];
            Offset first = batch.RecordsCount > 0 ? batch.BaseOffset : Offset.Max(batch.BaseOffset, start);
            if (log.Bounds.End < start && first > log.Bounds.End)
            {
                RestoredLog.Begin(logs, log, new LogPosition(batch.LeaderEpoch, first));
            }

            if (batch.LeaderEpoch > log.Epochs.Last)
            {
                SurvivingLogs.ThrowIfError(log.AppendMarker(batch.LeaderEpoch, self.WallClockMs));
            }

            Result<BatchImport> import = BatchImport.Check(batch.Bytes, log.Bounds.End, batch.NextOffset);
            SurvivingLogs.ThrowIfError(import.Error);
            var converted = new byte[import.Value.Bytes];
            import.Value.Write(batch.Bytes, converted);
            SurvivingLogs.ThrowIfError(log.Append([converted], log.Epochs.Last, self.WallClockMs).Error);
        }
    }
}
