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

        var text = new StringBuilder();
        collector.WriteTo(text, withPartitions: false);
        Assert.Equal(
            [$"{counter.Name}{{{label}=\"{current}\"}} 1", $"{counter.Name}{{{label}=\"kept\"}} 7"],
            text.ToString().Split('\n').Where(line => line.StartsWith(counter.Name, StringComparison.Ordinal)));
    }
}
