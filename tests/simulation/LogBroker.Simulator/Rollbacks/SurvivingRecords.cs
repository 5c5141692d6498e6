using LogBroker.Protocol;
using LogBroker.TestKit;

namespace LogBroker.Simulator;

/// <summary>Derives from the final model of the log which records the cluster must keep. Not thread-safe.</summary>
internal sealed class SurvivingRecords(SimCluster cluster, TopicChanges topics, QueueChecks? queue, StoredRecords stored)
{
    /// <summary>Adds what any survivor has on its disk, and what the store has. Without survivors, no node is lost.</summary>
    public void AddTo(AcknowledgedRecords records, NodeId[]? survivors)
    {
        queue?.CatchUp();
        foreach (SimPartition partition in topics.All.Select(cluster.Checks.Find).OfType<SimPartition>())
        {
            if (topics.HasSizeLimit(partition.Name))
            {
                partition.AllowLoss(SimLossRule.Retention, "later writes may push any record beyond retention.bytes");
                continue;
            }

            bool mayLackRecords = !partition.IsDurable && (partition.MayHaveLost || partition.HasLostInMemory);
            if (survivors is not null && mayLackRecords)
            {
                partition.AllowLoss(SimLossRule.MemoryDurability, "the survivors may have records that a power cut has replaced");
                continue;
            }

            if (survivors is null)
            {
                records.AddCommitted(partition, partition.CommittedEnd, record => PromiseOf(records, partition, record));
                continue;
            }

            SimReplica[] replicas = [.. survivors.Select(node => cluster.Checks.Find(node, partition.Id)).OfType<SimReplica>()];
            Offset end = partition.Batches
                .LastOrDefault(batch => replicas.Any(r => !r.IsExempt && r.HoldsDurably((batch.Position, batch.Chain)))).Position.Offset;
            if (end < partition.CommittedEnd)
            {
                partition.AllowLoss(SimLossRule.Recovery, "no survivor has its newest records on disk");
            }

            records.AddCommitted(partition, end, record => PromiseOf(records, partition, record));
            AddStored(records, partition, end, replicas.Select(replica => replica.Position.Offset).Append(end).Max());
        }
    }

    /// <summary>A backup counts only after the end of every survivor's log, because a survivor's records may replace its keys.</summary>
    private void AddStored(AcknowledgedRecords records, SimPartition partition, Offset committedEnd, Offset appendedEnd)
    {
        Offset trimmed = topics.TrimmedUpto(partition.Name);
        if (partition.Name.Topic == QueueMix.Jobs)
        {
            partition.AllowLoss(SimLossRule.Retention, "all records are due");
            return;
        }

        foreach (RecordId record in stored.Archived(partition.Id).Where(record => record.Offset >= Offset.Max(trimmed, committedEnd)))
        {
            records.Add(partition.Name, record, Promise.Readable | Promise.Stored);
        }

        foreach (RecordId record in stored.BackedUp(partition.Id).Where(record => record.Offset >= Offset.Max(trimmed, appendedEnd)))
        {
            records.Add(partition.Name, record, Promise.Stored);
        }
    }

    private Promise PromiseOf(AcknowledgedRecords records, SimPartition partition, RecordId record)
    {
        Promise promise = records.PromiseToReaders(partition.Name);
        bool isUnfinished = topics.IsInQueue(partition.Name) && queue!.Of(partition.Name) is { IsChecked: true } state
            && state.Jobs[record.Offset.Value] is { WasCancelSent: false } job && !state.MayBeFinished(job);
        return isUnfinished ? promise | Promise.Delivered : promise;
    }
}
