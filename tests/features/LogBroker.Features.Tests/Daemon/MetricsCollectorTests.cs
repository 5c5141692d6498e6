using System.Diagnostics.Metrics;
using System.Text;
using LogBroker.Server.Metrics;

namespace LogBroker.Features.Tests.Daemon;

public sealed class MetricsCollectorTests
{
    [Fact]
    public void A_failing_instrument_does_not_affect_the_other_instruments()
    {
        using var collector = new MetricsCollector();
        using var meter = new Meter("LogBroker.MetricsCollectorTests");
        Func<long> closed = () => throw new ObjectDisposedException("partition\n7");
        meter.CreateObservableGauge("logbroker_test_closed", closed);
        meter.CreateObservableGauge("logbroker_test_open", () => 42L);
        var text = new StringBuilder();

        collector.WriteTo(text, withPartitions: false);

        string[] lines = text.ToString().Split('\n');
        Assert.Contains("logbroker_test_open 42", lines);
        Assert.Contains(lines, line => line.StartsWith("# not read: ", StringComparison.Ordinal) && line.Contains("partition 7"));
    }

    /// <summary>Regression: the overview read seven gauges for each partition, and discarded them.</summary>
    [Fact]
    public void Gauges_of_partitions_are_read_only_for_the_detail_page_and_for_OTLP()
    {
        using var collector = new MetricsCollector();
        using var meter = new Meter("LogBroker.MetricsCollectorTests");
        using var reads = new ThreadLocal<long>(); // the collectors of other tests read the gauge too
        var gauge = meter.CreateObservableGauge("logbroker_topic_partition_test_reads", () => ++reads.Value);

        Assert.Empty(LinesOf(gauge, collector, withPartitions: false));
        Assert.Equal([$"{gauge.Name} 1"], LinesOf(gauge, collector, withPartitions: true));
        Assert.Empty(LinesOf(gauge, collector, withPartitions: false));
        Assert.Equal(2, Assert.Single(collector.Collect().Single(metric => metric.Family.Instrument == gauge).Series).Value);
    }

    [Fact]
    public void The_series_limit_of_a_gauge_applies_to_each_scrape_by_itself()
    {
        using var meter = new Meter(nameof(MetricsCollectorTests));
        var gauge = meter.CreateObservableGauge("test", () => 0L);
        var family = new MetricFamily(gauge, MetricType.Gauge, isObservable: true, isObsolete: _ => false);
        for (int scrape = 0; scrape < 2; scrape++)
        {
            family.BeginScrape();
            for (int partition = 0; partition < MetricFamily.SeriesMax + 10; partition++)
            {
                family.Record(1, [new("partition", partition)]);
            }

            Assert.Equal(MetricFamily.SeriesMax + 1, family.Series.Length);
            Assert.Single(family.Series, series => series.Labels == "overflow=\"true\"");
        }
    }

    [Theory]
    [InlineData("topic")]
    [InlineData("queue")]
    public void Deleted_topics_and_queues_do_not_count_towards_the_series_limit(string label)
    {
        using var collector = new MetricsCollector();
        using var meter = new Meter("LogBroker.MetricsCollectorTests");
        Counter<long> counter = meter.CreateCounter<long>($"logbroker_test_{label}_total");
        string current = "";
        bool Exists(string name) => name == "kept" || name == current;
        collector.KeepOnly(hasTopic: name => label == "topic" && Exists(name), hasQueue: name => label == "queue" && Exists(name));

        counter.Add(7, new KeyValuePair<string, object?>(label, "kept"));
        for (int i = 0; i <= MetricFamily.SeriesMax; i++)
        {
            current = $"job-{i}";
            counter.Add(1, new KeyValuePair<string, object?>(label, current));
        }

        Assert.Equal(
            [$"{counter.Name}{{{label}=\"{current}\"}} 1", $"{counter.Name}{{{label}=\"kept\"}} 7"],
            LinesOf(counter, collector, withPartitions: false));
    }

    private static string[] LinesOf(Instrument instrument, MetricsCollector collector, bool withPartitions)
    {
        var text = new StringBuilder();
        collector.WriteTo(text, withPartitions);
        return [.. text.ToString().Split('\n').Where(line => line.StartsWith(instrument.Name, StringComparison.Ordinal))];
    }
}
