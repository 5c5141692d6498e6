using System.Buffers;
using System.Collections.Concurrent;
using System.IO.Compression;
using System.Net;
using System.Text;
using LogBroker.Rpc;
using LogBroker.Rpc.Server;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Hosting;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Server.Kestrel.Https;

namespace LogBroker.EndToEnd.Tests;

/// <summary>Traces and metrics arrive at a collector, over both forms of OTLP.</summary>
public sealed class TelemetryTests
{
    private static readonly TimeSpan ArriveTime = TimeSpan.FromSeconds(60);

    [Fact]
    public async Task Telemetry_is_exported_by_otlp_over_http()
    {
        var sink = new Sink();
        var builder = WebApplication.CreateSlimBuilder();
        builder.WebHost.UseUrls("http://127.0.0.1:0");
        await using var collector = builder.Build();
        collector.MapPost("/v1/{signal}", async (string signal, HttpRequest request) =>
        {
            using var body = new MemoryStream();
            await request.Body.CopyToAsync(body);
            sink.Add(signal, body.ToArray());
        });
        await collector.StartAsync();
        await using var server = await ServerProcess.StartAsync(
            environment: new()
            {
                ["OTEL_EXPORTER_OTLP_ENDPOINT"] = collector.Urls.First(),
                ["OTEL_EXPORTER_OTLP_PROTOCOL"] = "http/protobuf",
                ["OTEL_METRIC_EXPORT_INTERVAL"] = "200",
                ["OTEL_SERVICE_NAME"] = "orders-log",
                ["OTEL_RESOURCE_ATTRIBUTES"] = "deployment.environment.name=staging",
            });
        await SeeAsync(server, sink, "orders-log", "staging");
    }

    [Fact]
    public async Task Telemetry_is_exported_by_otlp_over_grpc()
    {
        var sink = new Sink();
        var services = new GrpcServices();
        foreach (string signal in (string[])["trace", "metrics"])
        {
            string name = signal == "trace" ? "TraceService" : "MetricsService";
            var export = new Method<byte[], byte[]>(
                MethodType.Unary, $"opentelemetry.proto.collector.{signal}.v1.{name}", "Export", new Raw(), new Raw());
            services.Unary(export, (request, _) =>
            {
                sink.Add(signal == "trace" ? "traces" : "metrics", request);
                return Task.FromResult<byte[]>([]);
            });
        }

        await using var collector = new GrpcServer(new GrpcServerOptions(), services);
        await collector.StartAsync();
        await using var server = await ServerProcess.StartAsync(
            arguments: ["--telemetry:otlpendpoint", $"http://{collector.BoundEndPoints[0]}", "--telemetry:otlpinterval", "200ms"]);
        await SeeAsync(server, sink, "logbrokerd");
    }

    [Theory]
    [InlineData("grpc", "grpc-encoding")]
    [InlineData("http/protobuf", "content-encoding")]
    public async Task A_collector_gets_the_certificate_headers_and_compression_of_the_variables(string protocol, string encodingHeader)
    {
        using var directory = new TestDirectory();
        var authority = new TestAuthority();
        string files = authority.Write(directory.File("tls"), authority.Issue("node"));
        var https = new HttpsConnectionAdapterOptions
        {
            ServerCertificate = authority.Issue("collector", ["localhost"]),
            ClientCertificateMode = ClientCertificateMode.RequireCertificate,
            ClientCertificateValidation = (certificate, _, _) => certificate.Subject == "CN=node",
        };
        var builder = WebApplication.CreateEmptyBuilder(new WebApplicationOptions());
        builder.WebHost.UseKestrelCore().ConfigureKestrel(kestrel => kestrel.Listen(IPAddress.Loopback, 0, port => port.UseHttps(https)));
        await using var collector = builder.Build();
        var sink = new Sink();
        collector.Run(async context =>
        {
            HttpRequest request = context.Request;
            await request.Body.ReadExactlyAsync(new byte[protocol == "grpc" ? 5 : 0].AsMemory());
            await using var gzip = new GZipStream(request.Body, CompressionMode.Decompress);
            using var body = new MemoryStream();
            await gzip.CopyToAsync(body);
            body.Write(Encoding.UTF8.GetBytes($"{request.Headers[encodingHeader]}, {request.Headers.Authorization}"));
            sink.Add(request.Path.Value!.Contains("metrics", StringComparison.Ordinal) ? "metrics" : "traces", body.ToArray());
            context.Response.StatusCode = protocol == "grpc" ? 200 : 429;
            context.Response.Headers["grpc-status"] = "8";
        });
        await collector.StartAsync();
        await using var server = await ServerProcess.StartAsync(
            environment: new()
            {
                ["OTEL_EXPORTER_OTLP_ENDPOINT"] = $"https://localhost:{new Uri(collector.Urls.First()).Port}",
                ["OTEL_EXPORTER_OTLP_PROTOCOL"] = protocol,
                ["OTEL_EXPORTER_OTLP_COMPRESSION"] = "gzip",
                ["OTEL_EXPORTER_OTLP_HEADERS"] = "authorization=Basic%20dummy=",
                ["OTEL_EXPORTER_OTLP_CERTIFICATE"] = Path.Combine(files, "ca.crt"),
                ["OTEL_EXPORTER_OTLP_CLIENT_CERTIFICATE"] = Path.Combine(files, "tls.crt"),
                ["OTEL_EXPORTER_OTLP_CLIENT_KEY"] = Path.Combine(files, "tls.key"),
                ["OTEL_METRIC_EXPORT_INTERVAL"] = "200",
                ["OTEL_BSP_SCHEDULE_DELAY"] = "200",
            });

        string warning = await server.WaitForErrorAsync(line => line.Contains("cannot be exported", StringComparison.Ordinal), ArriveTime);
        Assert.Contains(protocol == "grpc" ? "the gRPC status is 8" : "429 (Too Many Requests)", warning, StringComparison.Ordinal);
        await SeeAsync(server, sink, "gzip, Basic dummy=");
    }

    private static async Task SeeAsync(ServerProcess server, Sink sink, params string[] resource)
    {
        await using var client = new TestClient(server);
        await client.CreateTopicAsync("traced");
        await sink.WaitAsync("traces", "Topics/CreateTopic").WaitAsync(ArriveTime);
        await sink.WaitAsync("metrics", "logbroker_request_duration_seconds").WaitAsync(ArriveTime);
        foreach (string text in resource)
        {
            await sink.WaitAsync("metrics", text).WaitAsync(ArriveTime);
            await sink.WaitAsync("traces", text).WaitAsync(ArriveTime);
        }

        Assert.Equal(0, await server.StopAsync());
    }

    /// <summary>Stores the received data, and wakes callers that wait for a text in it.</summary>
    private sealed class Sink
    {
        private readonly ConcurrentBag<(string Signal, string Body)> _bodies = [];
        private volatile TaskCompletionSource _arrived = new(TaskCreationOptions.RunContinuationsAsynchronously);

        public void Add(string signal, byte[] body)
        {
            _bodies.Add((signal, Encoding.Latin1.GetString(body)));
            Interlocked.Exchange(ref _arrived, new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously)).SetResult();
        }

        public async Task WaitAsync(string signal, string text)
        {
            while (true)
            {
                var arrived = _arrived.Task;
                if (_bodies.Any(one => one.Signal == signal && one.Body.Contains(text, StringComparison.Ordinal)))
                {
                    return;
                }

                await arrived;
            }
        }
    }

    private sealed class Raw : Marshaller<byte[]>
    {
        public override int GetSize(byte[] message) => message.Length;

        public override void Serialize(byte[] message, IBufferWriter<byte> output) => output.Write(message);

        public override byte[] Deserialize(in ReadOnlySequence<byte> body) => body.ToArray();
    }
}
