using LogBroker.Protocol;
using LogBroker.Storage;
using LogBroker.TestKit;

namespace LogBroker.Simulator;

/// <summary>
/// The batches that each replica of a recovered cluster must have, each at its offset. They are compared by their checksums, so the
/// partitions whose batches may change or vanish are left to <see cref="AcknowledgedRecords"/>.
/// </summary>
internal sealed class RecoveredRecords(SimAllowedLosses losses)
{
    private const int ReadBytesMax = 1024 * 1024;

    private readonly Dictionary<PartitionId, Dictionary<Offset, uint>> _due = [];
    private readonly Dictionary<PartitionId, Offset> _deletedUpTo = [];

    /// <summary>Records the survivors' committed and flushed batches, or all committed batches where they are a majority.</summary>
    public void RecordBeforeLoss(SimCluster cluster, IReadOnlyList<NodeId> survivors)
    {
        foreach (SimNode node in cluster.Nodes.Where(n => n is { Broker: not null, IsDamaged: false }))
        {
            foreach (PartitionReplica replica in node.Broker!.Hosted.Replicas.Where(r => IsReadable(r.Log) && IsComparable(r)))
            {
                SimPartition partition = cluster.Checks.Find(replica.Id)!;
                uint intact = survivors.Where(n => cluster.Checks.Find(n, replica.Id)?.IsExempt != true)
                    .Aggregate(0u, (set, n) => set | (1u << n.Value));
                if (SimVoters.IsMajority(intact, partition.Voters.InForce))
                {
                    Note(replica, replica.Core.HighWatermark);
                    continue;
                }

                losses.Allow(SimLossRule.Recovery, replica.Name, "only a minority of its voters survives");
                if (survivors.Contains(node.Id) && replica.Core.Durable.Epoch == replica.Core.Epoch)
                {
                    Note(replica, Offset.Min(replica.Core.HighWatermark, replica.Core.Durable.Offset));
                }
            }
        }

        foreach (SimPartition partition in cluster.Checks.Partitions)
        {
            _deletedUpTo[partition.Id] = cluster.Nodes.Max(node => cluster.Checks.Find(node.Id, partition.Id)?.LogStart ?? Offset.Zero);
        }
    }

    /// <summary>Records the batches of a replica up to an offset; no other replica may have shown different ones.</summary>
    public void Note(PartitionReplica replica, Offset until)
    {
        if (!IsComparable(replica))
        {
            return;
        }

        Dictionary<Offset, uint> due = _due[replica.Id] = _due.GetValueOrDefault(replica.Id) ?? [];
        foreach ((Offset offset, uint crc) in BatchesOf(replica.Log, until))
        {
            if (!due.TryAdd(offset, crc) && due[offset] != crc)
            {
                throw new SimViolation("LastCopyIsServed", $"{replica.Name} has another batch at offset {offset} than was committed");
            }
        }
    }

    public void RequireIn(PartitionReplica replica)
    {
        if (!IsComparable(replica))
        {
            return;
        }

        LogBounds bounds = replica.Log.Bounds;
        Note(replica, bounds.HighWatermark);
        if (_due[replica.Id].Keys.Any(offset => offset >= bounds.HighWatermark))
        {
            throw new SimViolation(
                "LastCopyIsServed", $"{replica.Name} ends at {bounds.HighWatermark}, and had a batch at {_due[replica.Id].Keys.Max()}");
        }

        if (bounds.LogStart <= _deletedUpTo.GetValueOrDefault(replica.Id))
        {
            return;
        }

        bool hasRetention = replica.Topic.Config is { RetentionBytes: >= 0 } or { IsArchived: true }
            || TopicChanges.IsExpiring(replica.Name)
            || (replica.Context.IsMetadata && replica.Self.Settings.MetadataSnapshotBytes == Swarm.SnapshotBytes);
        if (!hasRetention)
        {
            throw new SimViolation("LastCopyIsServed", $"{replica.Name} begins at {bounds.LogStart}, and nobody deleted so much");
        }

        losses.Allow(SimLossRule.Retention, replica.Name, "its log start has risen since the recovery");
    }

    private static bool IsReadable(PartitionLog log) => log is { IsClosed: false, CloseReason: null };

    private static bool IsComparable(PartitionReplica replica) =>
        replica.Topic.Config is { IsCompacted: false, Durability: not TopicDurability.Memory };

    private static List<(Offset Offset, uint Crc)> BatchesOf(PartitionLog log, Offset until)
    {
        var batches = new List<(Offset, uint)>();
        for (Offset at = log.Bounds.LogStart; at < until;)
        {
            Result<LogSlice> read = log.Read(at, until, ReadBytesMax);
            using LogSlice slice = read.IsOk ? read.Value : throw new SimViolation("LastCopyIsServed", read.Error.Message);
            var bytes = new byte[slice.Length];
            slice.CopyTo(0, bytes);
            for (ReadOnlySpan<byte> rest = bytes; !rest.IsEmpty; rest = rest[new RecordBatch(rest).TotalBytes..])
            {
                batches.Add((new RecordBatch(rest).BaseOffset, new RecordBatch(rest).Crc));
            }

            at = slice.Length > 0 ? slice.NextOffset : until;
        }

        return batches;
    }
}
