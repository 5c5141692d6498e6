using LogBroker.Protocol;

namespace LogBroker.Metadata;

/// <summary>
/// Measures the bytes of prefixes. Each node asks the leaders itself, so limits hold without a controller. A partition whose leader does
/// not respond counts with its last reported size, or that of the local replica if it is larger. Thread-safe.
/// </summary>
public sealed class PrefixSizes(ClusterView cluster, LeaderLoads loads)
{
    private volatile Dictionary<PartitionId, long> _reported = [];

    /// <summary>The result of the last <see cref="Refresh"/>.</summary>
    internal IReadOnlyList<PrefixUsage> Measured { get => Volatile.Read(ref field); private set => Volatile.Write(ref field, value); } = [];

    /// <summary>Measures the prefixes that have a limit of bytes. One call at a time.</summary>
    internal async Task Refresh(LimitCatalog limits)
    {
        PrefixLimits[] limited = [.. limits.All.Where(each => each.BytesMax is not null)];
        _reported = await QueryLeaders(limited, CancellationToken.None);
        Measured = Sum(limited, _reported);
    }

    internal async Task<PrefixUsage[]> Measure(IReadOnlyList<PrefixLimits> prefixes, CancellationToken cancellation) =>
        Sum(prefixes, await QueryLeaders(prefixes, cancellation));

    private async Task<Dictionary<PartitionId, long>> QueryLeaders(IReadOnlyList<PrefixLimits> prefixes, CancellationToken cancellation)
    {
        if (prefixes.Count == 0)
        {
            return [];
        }

        LoadResponses responses = await loads.Query(onlyMoving: false, cancellation);
        TopicCatalog catalog = cluster.Hosted.Catalog;
        Dictionary<PartitionId, long> sizes = _reported.Where(size => catalog.Find(size.Key.Topic) is not null).ToDictionary();
        foreach (PartitionInfo partition in prefixes.SelectMany(p => LimitCatalog.TopicsOf(p, catalog)).SelectMany(PartitionInfo.AllOf))
        {
            sizes[partition.Id] = responses.Partitions.GetValueOrDefault(partition.Id)?.Bytes
                ?? Math.Max(sizes.GetValueOrDefault(partition.Id), cluster.Hosted.Find(partition)?.Replica?.Log.SizeBytes ?? 0);
        }

        return sizes;
    }

    private PrefixUsage[] Sum(IEnumerable<PrefixLimits> prefixes, Dictionary<PartitionId, long> sizes) =>
    [
        .. from limits in prefixes
           let topics = LimitCatalog.TopicsOf(limits, cluster.Hosted.Catalog).ToArray()
           select new PrefixUsage(limits, topics, topics.SelectMany(PartitionInfo.AllOf).Sum(p => sizes.GetValueOrDefault(p.Id))),
    ];
}
