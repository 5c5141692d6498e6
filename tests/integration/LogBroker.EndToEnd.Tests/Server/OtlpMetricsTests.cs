using System.Diagnostics.Metrics;
using System.Globalization;
using System.Runtime.InteropServices;
using System.Text;
using Google.Protobuf;
using LogBroker.Server.Metrics;

namespace LogBroker.EndToEnd.Tests;

/// <summary>The content of OTLP's requests, read with Protobuf's own parser.</summary>
public sealed class OtlpMetricsTests : IDisposable
{
    private readonly MetricsCollector _collector = new();
    private readonly Meter _meter = new("LogBroker.OtlpMetricsTests");

    public void Dispose()
    {
        _meter.Dispose();
        _collector.Dispose();
    }

    /// <summary>Regression: OpenTelemetry's library stopped at 2,000 series, and those of deleted topics kept their places.</summary>
    [Fact]
    public void Otlp_has_the_series_of_the_detailed_page_in_requests_that_a_collector_takes()
    {
        string topic = "old";
        _collector.KeepOnly(hasTopic: name => name == topic, hasQueue: _ => true);
        Counter<long> counter = _meter.CreateCounter<long>("logbroker_otlp_test_total");
        _meter.CreateObservableGauge("logbroker_topic_partition_otlp_test", () => Enumerable.Range(0, 20_000).Select(partition =>
            new Measurement<long>(partition, new("topic", topic), new("partition", partition))));
        counter.Add(1, new KeyValuePair<string, object?>("topic", topic));
        Export();
        topic = new string('n', 200);
        counter.Add(2, new KeyValuePair<string, object?>("topic", topic));

        Message[] requests = Export();

        var page = new StringBuilder();
        _collector.WriteTo(page, withPartitions: true);
        string[] expected = [.. page.ToString().Split('\n').Where(line => line is not ['#', ..] && IsOfThisTest(line))];
        Assert.Equal(20_001, expected.Length);
        Assert.Equal(
            expected.Order(StringComparer.Ordinal),
            MetricsOf(requests).Where(metric => IsOfThisTest(metric.Text(1))).SelectMany(LinesOf).Order(StringComparer.Ordinal));
        Assert.InRange(requests.Length, 2, 3);
        Assert.All(requests, request => Assert.InRange(request.Bytes.Length, 1, 4 * 1024 * 1024));
        Assert.All(requests, request => Assert.Equal("node=\"7\"", LabelsOf(request.One(1).One(1), 1)));
    }

    [Fact]
    public void Each_kind_of_instrument_keeps_its_type_and_values()
    {
        _meter.CreateCounter<double>("logbroker_counted").Add(1.5);
        _meter.CreateUpDownCounter<long>("logbroker_held").Add(-3);
        Histogram<double> times = _meter.CreateHistogram<double>("logbroker_timed", "s", "Times.", null, new()
        {
            HistogramBucketBoundaries = [1, 2],
        });
        times.Record(1, new KeyValuePair<string, object?>("code", "OK"));
        times.Record(5, new KeyValuePair<string, object?>("code", "OK"));

        ILookup<string, Message> metrics = MetricsOf(Export()).ToLookup(metric => metric.Text(1));

        Message counted = metrics["logbroker_counted"].Single().One(7);
        Assert.Equal((2, 1, 1.5), (counted.Number(2), counted.Number(3), BitConverter.Int64BitsToDouble(counted.One(1).Number(4))));
        Assert.InRange(counted.One(1).Number(2), 1, counted.One(1).Number(3));
        Message held = metrics["logbroker_held"].Single().One(7);
        Assert.Equal((2, 0, -3), (held.Number(2), held.Number(3), held.One(1).Number(6)));
        Message timed = metrics["logbroker_timed"].Single();
        Message point = timed.One(9).One(1);
        Assert.Equal(("Times.", "s", "code=\"OK\""), (timed.Text(2), timed.Text(3), LabelsOf(point, 9)));
        Assert.Equal((2, 6.0), (point.Number(4), BitConverter.Int64BitsToDouble(point.Number(5))));
        Assert.Equal([1, 0, 1], MemoryMarshal.Cast<byte, long>(point.One(6).Bytes.Span).ToArray());
        Assert.Equal([1.0, 2.0], MemoryMarshal.Cast<byte, double>(point.One(7).Bytes.Span).ToArray());
    }

    [Theory]
    [InlineData("dotnet.thread_pool.thread.count")]
    [InlineData("dotnet.thread_pool.queue.length")]
    public void The_thread_pool_is_described_by_gauges(string name)
    {
        var page = new StringBuilder();
        _collector.WriteTo(page, withPartitions: false);

        Assert.Contains($"# TYPE {name.Replace('.', '_')} gauge", page.ToString().Split('\n'));
        Assert.Single(MetricsOf(Export()).Single(metric => metric.Text(1) == name).All(5));
    }

    private static bool IsOfThisTest(string text) => text.Contains("_otlp_test", StringComparison.Ordinal);

    private static IEnumerable<Message> MetricsOf(Message[] requests) =>
        requests.SelectMany(request => request.One(1).All(2)).SelectMany(scope => scope.All(2));

    private static IEnumerable<string> LinesOf(Message metric) => metric.All(5).Concat(metric.All(7)).Single().All(1)
        .Select(point => $"{metric.Text(1)}{{{LabelsOf(point, 7)}}} {point.Number(6)}");

    private static string LabelsOf(Message owner, int field) => string.Join(',', owner.All(field).Select(attribute =>
    {
        Message value = attribute.One(2);
        return $"{attribute.Text(1)}=\"{(value.All(1).Any() ? value.Text(1) : value.Number(3).ToString(CultureInfo.InvariantCulture))}\"";
    }));

    private Message[] Export()
    {
        var metrics = _collector.Collect();
        var requests = new OtlpMetricsRequests([new("node", "7")], TimeProvider.System.GetUtcNow());
        return [.. requests.Encode(metrics).Select(request => new Message(ByteString.CopyFrom(request.Span)))];
    }

    /// <summary>A Protobuf message, read by its field numbers.</summary>
    private sealed record Message(ByteString Bytes)
    {
        public IEnumerable<Message> All(int field) => ValuesOf(field).Select(value => new Message((ByteString)value));

        public Message One(int field) => All(field).Single();

        public string Text(int field) => All(field).First().Bytes.ToStringUtf8();

        public long Number(int field) => ValuesOf(field).Cast<long>().SingleOrDefault();

        private IEnumerable<object> ValuesOf(int field)
        {
            using CodedInputStream input = Bytes.CreateCodedInput();
            for (uint tag = input.ReadTag(); tag != 0; tag = input.ReadTag())
            {
                object value = WireFormat.GetTagWireType(tag) switch
                {
                    WireFormat.WireType.Varint => input.ReadInt64(),
                    WireFormat.WireType.Fixed64 => input.ReadSFixed64(),
                    _ => input.ReadBytes(),
                };
                if (WireFormat.GetTagFieldNumber(tag) == field)
                {
                    yield return value;
                }
            }
        }
    }
}
