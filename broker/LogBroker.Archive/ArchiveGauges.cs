using System.Diagnostics.Metrics;
using LogBroker.Protocol.V1;

namespace LogBroker.Archive;

/// <summary>The gauges of the archived and backed-up partitions that this node leads.</summary>
public static class ArchiveGauges
{
    public static void Observe(Meter meter, NodeLeaders leaders, ChainReader reader)
    {
        IEnumerable<Measurement<long>> ByTopic(Func<IEnumerable<PartitionArchive>, long> value) => leaders.All.Select(work => work.Status())
            .GroupBy(status => status.Topic)
            .Select(topic => new Measurement<long>(value(topic), new KeyValuePair<string, object?>("topic", topic.Key)));

        meter.CreateObservableGauge(
            "logbroker_archive_stored_bytes", () => ByTopic(all => all.Sum(p => p.ArchivedBytes)), "By",
            "Bytes of objects in the archive, backups included, by topic.");
        meter.CreateObservableGauge(
            "logbroker_archive_unarchived_bytes", () => ByTopic(all => all.Sum(p => p.UnarchivedBytes)), "By",
            "Bytes that are not in the archive yet, by topic.");
        meter.CreateObservableGauge(
            "logbroker_archive_unarchived_age_seconds", () => ByTopic(all => all.Max(p => p.UnarchivedAgeMs) / 1000), "s",
            "The age of the oldest record that is not in the archive yet, by topic.");
        meter.CreateObservableGauge(
            "logbroker_archive_failing_partitions", () => ByTopic(all => all.Count(p => p.Problem.Length > 0)), null,
            "Partitions whose uploads or deletions fail, or whose archive has a hole, by topic.");
        meter.CreateObservableGauge(
            "logbroker_archive_cache_bytes", () => reader.CachedBytes, "By", "Memory for records that were downloaded from the archive.");
    }
}
