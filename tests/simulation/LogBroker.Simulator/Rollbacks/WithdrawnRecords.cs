using LogBroker.Protocol;
using LogBroker.TestKit;

namespace LogBroker.Simulator;

/// <summary>
/// The records that must not be served again, however a log goes back: those that were aborted, and those that a trim has deleted. A trim
/// counts only if a disk that survives has stored it, because no plan can know of another. Not thread-safe.
/// </summary>
internal sealed class WithdrawnRecords
{
    private readonly HashSet<(TopicPartition, RecordId)> _aborted = [];
    private readonly Dictionary<TopicPartition, Offset> _deletedBefore = [];

    /// <summary>Takes the aborts and trims from the model of the log when it ends. Without survivors, no node is lost.</summary>
    public static WithdrawnRecords Of(SimCluster cluster, TopicChanges topics, NodeId[]? survivors)
    {
        var withdrawn = new WithdrawnRecords();
        foreach (SimPartition partition in topics.All.Select(cluster.Checks.Find).OfType<SimPartition>())
        {
            var transactions = new SimTransactions();
            foreach (SimLogEntry batch in partition.Batches)
            {
                transactions.Add(batch);
            }

            foreach (SimLogEntry batch in partition.Batches.Where(batch => transactions.Commits(batch) == false))
            {
                withdrawn.OnAborted(partition.Name, RecordId.AllOf(partition.BytesOf(batch)));
            }

            Offset acknowledged = topics.DeletedUpto(partition.Name);
            Offset stored = survivors?.Select(node => cluster.Checks.Find(node, partition.Id))
                .Max(replica => replica is { IsExempt: false } ? replica.LogStart : Offset.Zero) ?? acknowledged;
            withdrawn.OnTrimmed(partition.Name, Offset.Min(acknowledged, stored));
        }

        return withdrawn;
    }

    public void OnAborted(TopicPartition partition, IEnumerable<RecordId> records) =>
        _aborted.UnionWith(records.Select(record => (partition, record)));

    public void OnTrimmed(TopicPartition partition, Offset before) =>
        _deletedBefore[partition] = Offset.Max(before, _deletedBefore.GetValueOrDefault(partition));

    /// <summary>Checks all that a reader of committed records got from a partition.</summary>
    public void RequireNotServed(TopicPartition partition, IEnumerable<RecordId> read)
    {
        Offset start = _deletedBefore.GetValueOrDefault(partition);
        foreach (RecordId record in read)
        {
            if (_aborted.Contains((partition, record)))
            {
                throw new SimViolation("AbortedStaysHidden", $"{partition}: the aborted record at {record.Offset} is served");
            }

            if (record.Offset < start)
            {
                throw new SimViolation("DeletedStaysDeleted", $"{partition}: offset {record.Offset} is served after a trim to {start}");
            }
        }
    }
}
