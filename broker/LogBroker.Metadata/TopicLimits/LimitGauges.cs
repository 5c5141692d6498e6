using System.Diagnostics.Metrics;
using LogBroker.Protocol;

namespace LogBroker.Metadata;

/// <summary>The gauges of the prefixes' limits. Every node reports the figures of the whole cluster. Runs on the scraping thread.</summary>
public sealed class LimitGauges(Meter meter, ClusterView cluster, PrefixSizes sizes)
{
    public void Observe()
    {
        Gauge(
            "logbroker_prefix_bytes", "By", "Bytes of the cluster's topics with a prefix that has a limit of bytes.",
            () => sizes.Measured.Select(usage => (usage.Limits, (long?)usage.Bytes)));
        Gauge(
            "logbroker_prefix_limit_bytes", "By", "A prefix's limit of bytes.",
            () => cluster.TopicLimits.All.Select(limits => (limits, limits.BytesMax)));
        Gauge(
            "logbroker_prefix_partitions", null, "Partitions of the cluster's topics with a prefix that has limits.",
            () => cluster.TopicLimits.All.Select(limits => (limits, (long?)PartitionsOf(limits))));
        Gauge(
            "logbroker_prefix_limit_partitions", null, "A prefix's limit of partitions.",
            () => cluster.TopicLimits.All.Select(limits => (limits, (long?)limits.PartitionsMax)));
    }

    private int PartitionsOf(PrefixLimits limits) => LimitCatalog.TopicsOf(limits, cluster.Hosted.Catalog).Sum(t => t.PartitionCount);

    private void Gauge(string name, string? unit, string description, Func<IEnumerable<(PrefixLimits Limits, long? Value)>> values) =>
        meter.CreateObservableGauge(
            name,
            () => values().Where(each => each.Value is not null)
                .Select(each => new Measurement<long>(each.Value!.Value, new KeyValuePair<string, object?>("prefix", each.Limits.Prefix))),
            unit,
            description);
}
