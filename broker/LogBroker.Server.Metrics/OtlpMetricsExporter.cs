using System.Buffers.Binary;
using System.IO.Compression;
using System.Net;
using System.Net.Http.Headers;
using LogBroker.Server.Configuration;
using Microsoft.Extensions.Logging;
using OpenTelemetry.Resources;

namespace LogBroker.Server.Metrics;

/// <summary>
/// Sends the series of /metrics/detail to a collector, on a thread of its own. OpenTelemetry's library exports only what it has aggregated
/// itself, in a table of fixed size that never frees a series. Failure policy: the first of a run of failures is logged. Nothing is sent
/// again, because the next export has all values.
/// </summary>
internal sealed class OtlpMetricsExporter : IDisposable
{
    private const string GrpcMethod = "/opentelemetry.proto.collector.metrics.v1.MetricsService/Export";
    private const int GrpcPrefixBytes = 5;

    private static readonly TimeSpan FlushTimeout = TimeSpan.FromSeconds(1);

    private readonly OtlpTarget _target;
    private readonly MetricsCollector _collector;
    private readonly Resource _resource;
    private readonly ILogger _log;
    private readonly HttpClient _http;
    private readonly Thread _thread;
    private readonly TaskCompletionSource _stopping = new();
    private bool _isFailing;

    /// <exception cref="InvalidDataException">A certificate file cannot be used.</exception>
    public OtlpMetricsExporter(OtlpTarget target, int intervalMs, MetricsCollector collector, Resource resource, ILogger log)
    {
        _target = target;
        _collector = collector;
        _resource = resource;
        _log = log;
        _http = OtlpConnection.CreateClient(target);
        _thread = new Thread(() => Run(intervalMs)) { Name = "otlp-metrics", IsBackground = true };
        _thread.Start();
    }

    /// <summary>Exports once more, for a second at most, and stops.</summary>
    public void Dispose()
    {
        _stopping.TrySetResult();
        _thread.Join(FlushTimeout);
        _http.Dispose();
    }

    private static byte[] Compress(ReadOnlySpan<byte> message)
    {
        using var compressed = new MemoryStream();
        using (var gzip = new GZipStream(compressed, CompressionLevel.Fastest))
        {
            gzip.Write(message);
        }

        return compressed.ToArray();
    }

    /// <summary>A gRPC response without a message has its status in the headers.</summary>
    private static string? GrpcField(HttpResponseMessage response, string name) =>
        response.TrailingHeaders.Concat(response.Headers).FirstOrDefault(header => header.Key == name).Value?.First();

    private void Run(int intervalMs)
    {
        for (bool isLast = false; !isLast;)
        {
            isLast = _stopping.Task.Wait(intervalMs);
            try
            {
                Export();
                _isFailing = false;
            }
            catch (Exception e)
            {
                if (!_isFailing && !_stopping.Task.IsCompleted)
                {
                    OtlpLog.ExportFailed(_log, _target.SafeUrl, e.GetBaseException().Message);
                }

                _isFailing = true;
            }
        }
    }

    private void Export()
    {
        var metrics = _collector.Collect();
        var requests = new OtlpMetricsRequests(_resource.Attributes, TimeProvider.System.GetUtcNow());
        foreach (ReadOnlyMemory<byte> message in requests.Encode(metrics))
        {
            Send(_target.IsCompressed ? Compress(message.Span) : message);
        }
    }

    private void Send(ReadOnlyMemory<byte> body)
    {
        using HttpRequestMessage request = _target.IsHttp ? HttpRequestOf(body) : GrpcRequestOf(body);
        foreach (string header in _target.Headers?.Split(',') ?? [])
        {
            string[] parts = header.Split('=', 2, StringSplitOptions.TrimEntries);
            request.Headers.TryAddWithoutValidation(Uri.UnescapeDataString(parts[0]), Uri.UnescapeDataString(parts[1]));
        }

        using HttpResponseMessage response = _http.SendAsync(request).GetAwaiter().GetResult();
        response.EnsureSuccessStatusCode();
        string? status = GrpcField(response, "grpc-status");
        if (!_target.IsHttp && status != "0")
        {
            throw new HttpRequestException($"the gRPC status is {status ?? "missing"} ({GrpcField(response, "grpc-message")})");
        }
    }

    private HttpRequestMessage HttpRequestOf(ReadOnlyMemory<byte> body)
    {
        var content = new ReadOnlyMemoryContent(body);
        content.Headers.ContentType = new MediaTypeHeaderValue("application/x-protobuf");
        if (_target.IsCompressed)
        {
            content.Headers.ContentEncoding.Add("gzip");
        }

        return new HttpRequestMessage(HttpMethod.Post, _target.Endpoint) { Content = content };
    }

    private HttpRequestMessage GrpcRequestOf(ReadOnlyMemory<byte> body)
    {
        byte[] framed = new byte[GrpcPrefixBytes + body.Length];
        framed[0] = _target.IsCompressed ? (byte)1 : (byte)0;
        BinaryPrimitives.WriteInt32BigEndian(framed.AsSpan(1), body.Length);
        body.CopyTo(framed.AsMemory(GrpcPrefixBytes));
        var content = new ByteArrayContent(framed);
        content.Headers.ContentType = new MediaTypeHeaderValue("application/grpc");

        string address = _target.Endpoint.GetLeftPart(UriPartial.Path).TrimEnd('/');
        var request = new HttpRequestMessage(
            HttpMethod.Post, address.EndsWith(GrpcMethod, StringComparison.Ordinal) ? address : address + GrpcMethod)
        {
            Content = content,
            Version = HttpVersion.Version20,
            VersionPolicy = HttpVersionPolicy.RequestVersionExact,
        };
        request.Headers.Add("te", "trailers");
        if (_target.IsCompressed)
        {
            request.Headers.Add("grpc-encoding", "gzip");
        }

        return request;
    }
}
