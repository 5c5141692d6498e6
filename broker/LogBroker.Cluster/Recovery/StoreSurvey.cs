using LogBroker.Protocol;
using LogBroker.Storage;
using RecoveryReport = LogBroker.Protocol.Peer.V1.RecoveryReport;
using StoredRecords = LogBroker.Protocol.Peer.V1.StoredRecords;

namespace LogBroker.Cluster;

/// <summary>
/// Builds a survivor's report with what the archive's store has of each partition (A21 in docs/internals/archive.md). Changes nothing, and
/// throws the store's failures.
/// </summary>
internal sealed class StoreSurvey(RecoveryStore store, SurvivingLogs surviving)
{
    /// <summary>Adds the store to the report of the survivor's own logs.</summary>
    public async Task AddTo(RecoveryReport report)
    {
        MetadataState metadata = surviving.Metadata;
        if (!metadata.Partitions.Any(store.MayHave))
        {
            return;
        }

        report.StoreId = (await store.Connect(metadata.Archive.StoreId)).ToBytes();
        var entries = report.Partitions.ToDictionary(entry => entry.Partition());
        RecoveryReport.Types.Partition metadataEntry = entries[MetadataPartition.PartitionId];
        if (await store.Find(metadata.Archive, metadata.Partitions.First()) is { } backup)
        {
            await Add(report, metadataEntry, backup);
            if (RecoveryPlanner.ContinuesFromStore(metadataEntry.Stored, metadataEntry.Replica))
            {
                metadata = await Replay(backup.Chain);
                report.StoreId = (await store.Connect(metadata.Archive.StoreId)).ToBytes();
                SurvivingLogs.Describe(report, metadata);
                entries = report.Partitions.ToDictionary(entry => entry.Partition());
            }
        }

        await StoredLog.FindEach(
            metadata.Partitions.Skip(1).Where(store.MayHave),
            partition => store.Find(metadata.Archive, partition),
            (partition, stored) => Add(report, entries[partition.Id], stored));
    }

    private async Task Add(RecoveryReport report, RecoveryReport.Types.Partition entry, StoredLog stored)
    {
        entry.Stored = new StoredRecords { Epoch = stored.End.Epoch.Value, End = stored.End.Offset.Value, BackupId = stored.BackupId };
        report.Epoch = Math.Max(report.Epoch, entry.Stored.Epoch);
        if (entry.Replica is not null && RecoveryPlanner.ContinuesFromStore(entry.Stored, entry.Replica))
        {
            Offset committed = surviving.CommittedEndOf(entry.Partition());
            await surviving.WithLog(entry.Partition(), async log =>
            {
                log.RaiseHighWatermark(log.Bounds.End); // only to make the whole log readable; not stored
                entry.Replica.ContradictsStore = await store.Contradicts(stored.Chain, log, committed);
            });
        }
    }

    private async Task<MetadataState> Replay(ObjectChain backup)
    {
        MetadataReplay replay = surviving.NewReplay();
        for (Offset at = backup.Start; at < backup.End;)
        {
            using LogSlice slice = await store.Read(backup, at);
            using SliceMemory batches = slice.Open();
            SurvivingLogs.ThrowIfError(replay.Apply(batches.Bytes, at));
            at = slice.NextOffset;
        }

        return replay.State;
    }
}
