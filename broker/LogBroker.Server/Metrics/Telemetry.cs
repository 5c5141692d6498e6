using System.Globalization;
using LogBroker.Server.Configuration;
using LogBroker.Server.Process;
using Microsoft.Extensions.Logging;
using OpenTelemetry;
using OpenTelemetry.Exporter;
using OpenTelemetry.Metrics;
using OpenTelemetry.Resources;
using OpenTelemetry.Trace;

namespace LogBroker.Server.Metrics;

/// <summary>Exports traces and metrics by OTLP until it is disposed. Does nothing without an endpoint.</summary>
internal sealed class Telemetry : IDisposable
{
    private static readonly TimeSpan FlushTimeout = TimeSpan.FromMilliseconds(1000);

    private readonly TracerProvider? _traces;
    private readonly MeterProvider? _metrics;

    public Telemetry(OtlpSettings otlp, int node, ILogger logger)
    {
        foreach (string warning in otlp.Warnings)
        {
            ServerLog.ConfigWarning(logger, warning);
        }

        // OTEL_SERVICE_NAME and OTEL_RESOURCE_ATTRIBUTES come last and win.
        var resource = ResourceBuilder.CreateEmpty()
            .AddService("logbrokerd", serviceVersion: ServerVersion.Text, serviceInstanceId: node.ToString(CultureInfo.InvariantCulture))
            .AddTelemetrySdk()
            .AddEnvironmentVariableDetector();
        if (otlp.Traces is { } traces)
        {
            _traces = Sdk.CreateTracerProviderBuilder()
                .SetResourceBuilder(resource)
                .AddSource("LogBroker.*")
                .AddOtlpExporter(exporter => Configure(exporter, traces))
                .Build();
            ServerLog.Exporting(logger, "traces", traces.SafeUrl, traces.IsHttp ? "HTTP" : "gRPC");
        }

        if (otlp.Metrics is { } metrics)
        {
            _metrics = Sdk.CreateMeterProviderBuilder()
                .SetResourceBuilder(resource)
                .AddMeter("LogBroker.*")
                .AddOtlpExporter((exporter, reader) =>
                {
                    Configure(exporter, metrics);
                    reader.PeriodicExportingMetricReaderOptions.ExportIntervalMilliseconds = otlp.MetricsIntervalMs;
                })
                .Build();
            ServerLog.Exporting(logger, "metrics", metrics.SafeUrl, metrics.IsHttp ? "HTTP" : "gRPC");
        }
    }

    /// <summary>Sends what is left, for a second at most, and stops.</summary>
    public void Dispose()
    {
        _traces?.ForceFlush((int)FlushTimeout.TotalMilliseconds);
        _metrics?.ForceFlush((int)FlushTimeout.TotalMilliseconds);
        _traces?.Dispose();
        _metrics?.Dispose();
    }

    private static void Configure(OtlpExporterOptions exporter, OtlpTarget target)
    {
        exporter.Protocol = target.IsHttp ? OtlpExportProtocol.HttpProtobuf : OtlpExportProtocol.Grpc;
        exporter.Endpoint = target.Endpoint;
        exporter.Headers = target.Headers;
        exporter.Compression = target.IsCompressed ? OtlpExportCompression.GZip : OtlpExportCompression.None;
        exporter.TimeoutMilliseconds = target.TimeoutMs ?? exporter.TimeoutMilliseconds;
    }
}
