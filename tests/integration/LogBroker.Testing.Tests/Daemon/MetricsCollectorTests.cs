using System.Diagnostics.Metrics;
using System.Text;
using LogBroker.Server;

namespace LogBroker.Testing.Tests.Daemon;

public sealed class MetricsCollectorTests
{
    [Fact]
    public void An_instrument_that_fails_takes_no_other_with_it()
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
}
