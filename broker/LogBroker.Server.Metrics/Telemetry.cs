using System.Globalization;
using LogBroker.Server.Configuration;
using Microsoft.Extensions.Logging;
using OpenTelemetry;
using OpenTelemetry.Exporter;
using OpenTelemetry.Resources;
using OpenTelemetry.Trace;

namespace LogBroker.Server.Metrics;

/// <summary>Exports traces and metrics by OTLP until it is disposed. Does nothing without an endpoint.</summary>
public sealed class Telemetry : IDisposable
{
    private static readonly TimeSpan FlushTimeout = TimeSpan.FromMilliseconds(1000);

    private readonly TracerProvider? _traces;
    private readonly OtlpMetricsExporter? _metrics;

    public Telemetry(OtlpSettings otlp, int node, MetricsCollector collector, ILogger logger)
    {
        foreach (string warning in otlp.Warnings)
        {
            ConfigLog.ConfigWarning(logger, warning);
        }

        // OTEL_SERVICE_NAME and OTEL_RESOURCE_ATTRIBUTES come last and win.
        var resource = ResourceBuilder.CreateEmpty()
            .AddService("logbrokerd", serviceVersion: ServerVersion.Text, serviceInstanceId: node.ToString(CultureInfo.InvariantCulture))
            .AddTelemetrySdk()
            .AddEnvironmentVariableDetector();
        _traces = Start("traces", otlp.Traces, logger, target => ExportTraces(target, resource));
        _metrics = Start(
            "metrics", otlp.Metrics, logger,
            target => new OtlpMetricsExporter(target, otlp.MetricsIntervalMs, collector, resource.Build(), logger));
    }

    /// <summary>Sends what is left, for a second at most, and stops.</summary>
    public void Dispose()
    {
        _traces?.ForceFlush((int)FlushTimeout.TotalMilliseconds);
        _traces?.Dispose();
        _metrics?.Dispose();
    }

    private static T? Start<T>(string signal, OtlpTarget? target, ILogger logger, Func<OtlpTarget, T> start)
        where T : class
    {
        if (target is null)
        {
            return null;
        }

        try
        {
            T exporter = start(target);
            OtlpLog.Exporting(logger, signal, target.SafeUrl, target.IsHttp ? "HTTP" : "gRPC");
            return exporter;
        }
        catch (InvalidDataException e)
        {
            ConfigLog.ConfigWarning(logger, $"a certificate of OTEL_EXPORTER_OTLP_… cannot be used ({e.Message}): no {signal} are sent");
            return null;
        }
    }

    private static TracerProvider ExportTraces(OtlpTarget target, ResourceBuilder resource) => Sdk.CreateTracerProviderBuilder()
        .SetResourceBuilder(resource)
        .AddSource("LogBroker.*")
        .AddOtlpExporter(exporter =>
        {
            exporter.Protocol = target.IsHttp ? OtlpExportProtocol.HttpProtobuf : OtlpExportProtocol.Grpc;
            exporter.Endpoint = target.Endpoint;
            exporter.Headers = target.Headers;
            exporter.Compression = target.IsCompressed ? OtlpExportCompression.GZip : OtlpExportCompression.None;
            exporter.TimeoutMilliseconds = (int)target.Timeout.TotalMilliseconds;
            exporter.HttpClientFactory = () => OtlpConnection.CreateClient(target);
        })
        .Build();
}
