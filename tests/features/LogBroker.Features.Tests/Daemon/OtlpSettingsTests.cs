using System.Collections.Concurrent;
using System.Diagnostics.Metrics;
using LogBroker.Server.Configuration;
using LogBroker.Server.Metrics;
using LogBroker.Storage;

namespace LogBroker.Features.Tests.Daemon;

/// <summary>The standard OTEL variables apply unless the broker's configuration overrides them.</summary>
public sealed class OtlpSettingsTests
{
    [Fact]
    public void Nothing_is_exported_without_an_endpoint()
    {
        OtlpSettings otlp = Read(["OTEL_EXPORTER_OTLP_PROTOCOL=http/protobuf", "OTEL_SERVICE_NAME=a", "OTEL_EXPORTER_OTLP_ENDPOINT="]);
        Assert.Null(otlp.Traces);
        Assert.Null(otlp.Metrics);
        Assert.Empty(otlp.Warnings);
    }

    [Theory]
    [InlineData("http://c:4317", null, "http://c:4317/", false)]
    [InlineData("http://c:4317", "grpc", "http://c:4317/", false)]
    [InlineData("http://c:4318", "http/protobuf", "http://c:4318/v1/traces", true)]
    [InlineData("https://c/otlp/", "http/protobuf", "https://c/otlp/v1/traces", true)]
    [InlineData("c:4317", "grpc", "https://c:4317/", false)]
    public void One_endpoint_serves_traces_and_metrics(string address, string? protocol, string traces, bool isHttp)
    {
        OtlpSettings otlp = Read([$"OTEL_EXPORTER_OTLP_ENDPOINT={address}", $"OTEL_EXPORTER_OTLP_PROTOCOL={protocol}"]);
        Assert.Equal((traces, isHttp), (otlp.Traces!.Endpoint.ToString(), otlp.Traces.IsHttp));
        Assert.Equal(traces.Replace("traces", "metrics", StringComparison.Ordinal), otlp.Metrics!.Endpoint.ToString());
        Assert.Empty(otlp.Warnings);
    }

    [Fact]
    public void Traces_and_metrics_each_have_their_own_variables()
    {
        OtlpSettings otlp = Read(
        [
            "OTEL_EXPORTER_OTLP_ENDPOINT=http://all:4317", "OTEL_EXPORTER_OTLP_HEADERS=a=1", "OTEL_EXPORTER_OTLP_TIMEOUT=3000",
            "OTEL_EXPORTER_OTLP_TRACES_ENDPOINT=http://traces:4318/in", "OTEL_EXPORTER_OTLP_TRACES_PROTOCOL=http/protobuf",
            "OTEL_EXPORTER_OTLP_TRACES_HEADERS=b=2,c=3=3", "OTEL_EXPORTER_OTLP_TRACES_TIMEOUT=500",
            "OTEL_EXPORTER_OTLP_TRACES_COMPRESSION=gzip", "OTEL_METRIC_EXPORT_INTERVAL=700",
        ]);
        Assert.Equal(new OtlpTarget(new Uri("http://traces:4318/in"), true, "b=2,c=3=3", 500, true), otlp.Traces);
        Assert.Equal(new OtlpTarget(new Uri("http://all:4317"), false, "a=1", 3000, false), otlp.Metrics);
        Assert.Equal(700, otlp.MetricsIntervalMs);
    }

    [Theory]
    [InlineData("TEMPORALITY_PREFERENCE=Cumulative", 0)]
    [InlineData("TEMPORALITY_PREFERENCE=delta", 1)]
    [InlineData("DEFAULT_HISTOGRAM_AGGREGATION=base2_exponential_bucket_histogram", 1)]
    public void Another_form_of_metrics_logs_a_warning(string variable, int warnings) => Assert.Equal(
        warnings, Read(["OTEL_EXPORTER_OTLP_ENDPOINT=http://c:4317", "OTEL_EXPORTER_OTLP_METRICS_" + variable]).Warnings.Count);

    [Fact]
    public void The_broker_configuration_overrides_the_OTEL_variables()
    {
        string[] variables =
        [
            "OTEL_EXPORTER_OTLP_TRACES_ENDPOINT=http://b:1", "OTEL_EXPORTER_OTLP_PROTOCOL=http/protobuf", "OTEL_METRIC_EXPORT_INTERVAL=7",
        ];
        OtlpSettings otlp = Read(
            variables, ("Telemetry:OtlpEndpoint", "http://a:4317"), ("Telemetry:OtlpProtocol", "grpc"), ("Telemetry:OtlpInterval", "2s"));
        Assert.Equal(new OtlpTarget(new Uri("http://a:4317"), false, null, null, false), otlp.Traces);
        Assert.Equal(2000, otlp.MetricsIntervalMs);
    }

    [Theory]
    [InlineData("OTEL_SDK_DISABLED=true", false, false)]
    [InlineData("OTEL_SDK_DISABLED=false", true, true)]
    [InlineData("OTEL_TRACES_EXPORTER=none", false, true)]
    [InlineData("OTEL_METRICS_EXPORTER=none", true, false)]
    [InlineData("OTEL_TRACES_EXPORTER=otlp", true, true)]
    public void Traces_and_metrics_can_be_disabled_separately(string variable, bool traces, bool metrics)
    {
        OtlpSettings otlp = Read(["OTEL_EXPORTER_OTLP_ENDPOINT=http://c:4317", variable]);
        Assert.Equal((traces, metrics), (otlp.Traces is not null, otlp.Metrics is not null));
        Assert.Empty(otlp.Warnings);
    }

    [Fact]
    public void An_exporter_enabled_without_an_endpoint_uses_the_default_endpoint()
    {
        OtlpSettings otlp = Read(["OTEL_TRACES_EXPORTER=otlp"]);
        Assert.Equal("http://localhost:4317/", otlp.Traces!.Endpoint.ToString());
        Assert.Null(otlp.Metrics);
    }

    [Theory]
    [InlineData("OTEL_TRACES_EXPORTER=zipkin", "zipkin")]
    [InlineData("OTEL_EXPORTER_OTLP_PROTOCOL=http/json", "http/json")]
    [InlineData("OTEL_EXPORTER_OTLP_HEADERS=secret", "KEY=VALUE")]
    [InlineData("OTEL_EXPORTER_OTLP_TIMEOUT=soon", "OTEL_EXPORTER_OTLP_TIMEOUT")]
    [InlineData("OTEL_EXPORTER_OTLP_COMPRESSION=zstd", "zstd")]
    [InlineData("OTEL_EXPORTER_OTLP_METRICS_ENDPOINT=ftp://c", "OTEL_EXPORTER_OTLP_METRICS_ENDPOINT")]
    public void An_unsupported_setting_is_reported_and_does_not_prevent_startup(string variable, string part)
    {
        OtlpSettings otlp = Read(["OTEL_EXPORTER_OTLP_ENDPOINT=http://c:4317", variable]);
        Assert.Contains(otlp.Warnings, note => note.Contains(part, StringComparison.Ordinal));
        Assert.DoesNotContain(otlp.Warnings, note => note.Contains("secret", StringComparison.Ordinal));
    }

    /// <summary>OpenTelemetry's default buckets assume milliseconds. The first ends at 5, so it held every fsync.</summary>
    [Fact]
    public void Every_histogram_in_seconds_has_buckets_below_a_millisecond()
    {
        var histograms = new ConcurrentQueue<Histogram<double>>(); // the brokers of other tests publish theirs too
        using var storage = new StorageMetrics();
        using var server = new ServerMetrics(TimeProvider.System, commit: "");
        using var listener = new MeterListener
        {
            InstrumentPublished = (instrument, _) =>
            {
                if (instrument is Histogram<double> { Unit: "s" } one && one.Name.StartsWith("logbroker_", StringComparison.Ordinal))
                {
                    histograms.Enqueue(one);
                }
            },
        };
        listener.Start();
        Assert.Contains(histograms, h => h.Name == "logbroker_request_duration_seconds");
        Assert.All(histograms, h => Assert.InRange(h.Advice!.HistogramBucketBoundaries![0], 0, 0.001));
    }

    private static OtlpSettings Read(string[] variables, params (string Key, string Value)[] flags)
    {
        Dictionary<string, string> environment = variables.Select(v => v.Split('=', 2)).ToDictionary(v => v[0], v => v[1]);
        IEnumerable<RawConfigValue> written = flags.Select(f => new RawConfigValue(f.Key, f.Value, ConfigOrigin.Flag, "flag " + f.Key));
        EffectiveConfig config = ConfigLoader.Load(null, new Dictionary<string, string>(), written, out _)!;
        return OtlpSettings.From(config, environment.GetValueOrDefault);
    }
}
