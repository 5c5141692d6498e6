using LogBroker.Protocol;

namespace LogBroker.TestKit;

/// <summary>Knows which replicas of a partition have an intact copy of each committed batch, at one moment. Not thread-safe.</summary>
internal sealed class SimIntactCopies
{
    private readonly SimPartition _partition;
    private readonly (SimReplica Replica, OffsetRange[] Lost)[] _replicas;

    public SimIntactCopies(SimCluster cluster, SimPartition partition)
    {
        _partition = partition;
        _replicas =
        [
            .. from node in cluster.InService
               let replica = cluster.Checks.Find(node.Id, partition.Id)
               where replica?.Log is not null
               select (replica, LostOn(replica)),
        ];
    }

    /// <summary>The damaged offsets of all replicas but one.</summary>
    public IEnumerable<OffsetRange> LostOutside(NodeId node) =>
        _replicas.Where(each => each.Replica.Node != node).SelectMany(each => each.Lost);

    /// <summary>The first committed batch in a range that none of these nodes has intact, and that none of them has deleted.</summary>
    public Offset? FindBatchWithoutCopy(OffsetRange range, Func<NodeId, bool> isSource)
    {
        foreach (SimLogEntry batch in _partition.BatchesBetween(range.First, range.End))
        {
            var offsets = new OffsetRange(batch.BaseOffset, batch.Position.Offset);
            bool HasCopy((SimReplica Replica, OffsetRange[] Lost) each) => isSource(each.Replica.Node)
                && (each.Replica.LogStart >= offsets.End
                    || (each.Replica.Holds((batch.Position, batch.Chain)) && !Array.Exists(each.Lost, offsets.Overlaps)));

            if (!Array.Exists(_replicas, HasCopy))
            {
                return batch.BaseOffset;
            }
        }

        return null;
    }

    /// <summary>No replica may delete the last intact copy of a committed batch.</summary>
    public void RequireOneOfEach()
    {
        Offset end = OffsetRange.NoEnd;
        if (!_partition.IsDurable)
        {
            _partition.AllowLoss(SimLossRule.MemoryDurability, "no disk needs the records after the last committed epoch marker");
            end = _partition.Settled.Position.Offset;
        }

        if (FindBatchWithoutCopy(new OffsetRange(Offset.Zero, end), _ => true) is { } lost)
        {
            throw new SimViolation("IntactCopyIsKept", $"{_partition.Name}: no replica has the committed batch at {lost} intact any more");
        }
    }

    private static OffsetRange[] LostOn(SimReplica replica) => replica.DamagedTail is { } from
        ? [.. replica.LostInSegments(), new OffsetRange(from, OffsetRange.NoEnd)]
        : [.. replica.LostInSegments()];
}
