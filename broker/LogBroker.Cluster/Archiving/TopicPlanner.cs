using LogBroker.Protocol;
using LogBroker.Protocol.Peer.V1;

namespace LogBroker.Cluster;

/// <summary>
/// Decides where each partition of a restored topic ends and goes on, from the names of the source's objects alone (A19, A20). Throws the
/// store's failures. Rules: docs/internals/archive.md.
/// </summary>
/// <param name="store">The store.</param>
/// <param name="source">The cluster to restore.</param>
/// <param name="gap">The offsets to skip; null for the default of each topic.</param>
/// <param name="committed">The highest offset that a group has committed, by partition.</param>
/// <param name="losses">Gets a sentence for each kind of records that do not come back.</param>
internal sealed class TopicPlanner(
    ClusterStore store, SourceCluster source, long? gap, Dictionary<TopicPartition, long> committed, List<string> losses)
{
    private const int HolesShown = 3;

    /// <summary>A compacted log holds its gap, and needs a segment for each 2^31 offsets.</summary>
    private const long GapAfterObjects = 1_000_000_000;

    /// <summary>The gap must exceed the topic's whole length, and a busy topic passes a billion in days.</summary>
    private const long GapWithoutObjects = 1_000_000_000_000;

    public async Task<TopicRestored> Plan(TopicInfo topic)
    {
        var restored = new TopicRestored
        {
            TopicId = topic.Id.Value.ToBytes(),
            Partitions = { await Waiting.All([.. Enumerable.Range(0, topic.PartitionCount).Select(index => Plan(topic, index))]) },
        };
        if (topic.Config.IsArchived)
        {
            restored.Origins.Add(topic.Archive.Origins);
            restored.Origins.Add(new TopicRestored.Types.Origin
            {
                ClusterId = source.Id,
                Generation = topic.Archive.Generation,
                Ends = { restored.Partitions.Select(partition => partition.End) },
                Nexts = { restored.Partitions.Select(partition => partition.Next) },
            });
        }
        else if (topic.Config.IsCompacted)
        {
            restored.BackupClusterId = source.Id;
        }

        return restored;
    }

    private async Task<TopicRestored.Types.Partition> Plan(TopicInfo topic, int index)
    {
        var name = new TopicPartition(topic.Name, index);
        (Backup? backup, string? loss) = topic.Config.IsCompacted
            ? await Backup.FindNewest(store, source.Keys, new PartitionId(topic.Id, index), $"partition {name}")
            : default;
        ObjectChain chain = topic.Config.IsArchived
            ? await TieredListing.List(store, source.Keys, source.State.Archive, topic, index)
            : backup?.Complete ?? ObjectChain.Empty;
        lock (losses)
        {
            losses.AddRange(loss is null ? [] : [loss]);
            losses.AddRange(chain.Holes(chain.End).Take(HolesShown)
                .Select(hole => $"Offsets {hole.From} to {hole.Until - 1} of partition {name} are in no object."));
        }

        // A mirror must go on at its source's offsets.
        TopicRestored.Types.Partition? earlier = topic.Archive.RestoredPartition(index);
        long used = Math.Max(chain.End.Value, Math.Max(committed.GetValueOrDefault(name), earlier?.Next ?? 0));
        long skipped = gap ?? (chain.End > Offset.Zero || topic.Config.IsCompacted ? GapAfterObjects : GapWithoutObjects);
        long NextAfter(long end) => skipped == 0 || topic.Config.IsMirror ? end : used + skipped;
        if (topic.Config.IsCompacted && backup is null && earlier is { Backup: > 0 })
        {
            // The source was lost before its first backup, so the one that it was restored from is the newest.
            var cluster = BackupLoader.ClusterOf(topic.Archive.Restored!, earlier);
            return new(earlier) { Next = NextAfter(earlier.End), BackupClusterId = cluster };
        }

        long next = NextAfter(chain.End.Value);
        ObjectName? last = chain.Ranges.Select(range => range.Object).LastOrDefault(stored => !stored.IsGap)?.Name;
        return new TopicRestored.Types.Partition
        {
            Start = topic.Config.IsArchived || topic.Config.IsCompacted ? chain.Start.Value : next,
            End = chain.End.Value,
            Next = next,
            Epoch = Math.Max(last?.LastEpoch.Value ?? 1, earlier?.Epoch ?? 1),
            LastRecordMs = last?.AppendedMs ?? 0,
            Backup = backup?.Id ?? 0,
            EarlierGaps =
            {
                topic.GapsOf(index).Where(old => old.Until <= chain.End.Value).SelectMany(old => new[] { old.From, old.Until }),
            },
        };
    }
}
