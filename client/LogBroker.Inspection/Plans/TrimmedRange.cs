using LogBroker.Client;
using LogBroker.Protocol;

namespace LogBroker.Inspection;

/// <summary>The offsets that trimming a topic deletes in one partition.</summary>
/// <param name="Partition">The partition.</param>
/// <param name="Start">Its log start offset now.</param>
/// <param name="Before">Its log start offset afterwards.</param>
internal sealed record TrimmedRange(int Partition, long Start, long Before)
{
    /// <summary>The number of offsets, without those of gaps.</summary>
    public long Records { get; private init; }

    /// <summary>
    /// Plans the deletion of the records before a position, and leaves out partitions that lose nothing. With several partitions, an offset
    /// is capped at each high watermark. With one partition it is exact, and the broker rejects it if it is out of range.
    /// </summary>
    /// <param name="client">Resolves the position.</param>
    /// <param name="topic">The topic, as its leaders describe it.</param>
    /// <param name="position">The first record to keep.</param>
    /// <param name="chosen">Partitions that exist; null for all.</param>
    /// <param name="ct">Cancels the lookup.</param>
    public static async Task<TrimmedRange[]> PlanAsync(
        LogBrokerClient client, TopicDescription topic, Position position, int[]? chosen, CancellationToken ct)
    {
        int[] partitions = chosen ?? [.. topic.Partitions.Select(p => p.Partition)];
        IEnumerable<(int Partition, long Offset)> targets = position.Kind == PositionKind.Offset
            ? partitions.Select(p =>
                (p, partitions.Length == 1 ? position.Value : Math.Min(position.Value, topic.Partitions[p].HighWatermark)))
            : (await client.ListOffsetsAsync(topic.Name, position, partitions, ct)).Select(o => (o.Partition, o.Offset));
        return
        [
            .. from target in targets
            let partition = topic.Partitions[target.Partition]
            where target.Offset > partition.LogStartOffset
            select new TrimmedRange(target.Partition, partition.LogStartOffset, target.Offset)
            {
                Records = partition.Gaps.RecordsBetween(partition.LogStartOffset, target.Offset),
            },
        ];
    }

    /// <summary>Names the nodes that are down, and so keep these records for now.</summary>
    public static async Task<List<string>> WarningsAsync(
        LogBrokerClient client, TopicDescription topic, IEnumerable<TrimmedRange> ranges, CancellationToken ct)
    {
        NodeConditions nodes = await NodeConditions.FetchAsync(new PlanLookups(client, ct));
        return nodes.OfDeletion([.. ranges.Select(range => topic.Partitions[range.Partition])]);
    }
}
