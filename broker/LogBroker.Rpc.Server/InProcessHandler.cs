using System.Buffers;
using System.IO.Pipelines;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Http.Features;

namespace LogBroker.Rpc.Server;

/// <summary>
/// Passes the unary calls of a client in the same process to the server's middleware, in place of a socket and HTTP/2. They are admitted,
/// limited, counted and traced like all others. A handler begins on its caller's thread, and its whole response is buffered. Thread-safe.
/// </summary>
/// <param name="application">The server's middleware.</param>
/// <param name="connection">The feature that connection middleware would have set. It is disposed of with this handler.</param>
internal sealed class InProcessHandler<TConnection>(GrpcApplication application, TConnection connection) : HttpMessageHandler
    where TConnection : IDisposable
{
    protected override async Task<HttpResponseMessage> SendAsync(HttpRequestMessage request, CancellationToken cancellationToken)
    {
        var call = new InProcessCall(await request.Content!.ReadAsByteArrayAsync(cancellationToken)) { RequestAborted = cancellationToken };
        var features = new FeatureCollection();
        features.Set(connection);
        features.Set<IHttpRequestFeature>(HeadOf(request));
        features.Set<IHttpResponseFeature>(new HttpResponseFeature());
        features.Set<IRequestBodyPipeFeature>(call);
        features.Set<IHttpResponseBodyFeature>(call);
        features.Set<IHttpRequestLifetimeFeature>(call);
        HttpContext context = application.CreateContext(features);
        Task served = application.ProcessRequestAsync(context);
        if (!served.IsCompleted)
        {
            await served.WaitAsync(cancellationToken).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);

            // The client's code may block, so it must not run inside the code that has completed or cancelled the call.
            await Task.Yield();
            cancellationToken.ThrowIfCancellationRequested();
        }

        await served;
        return ResponseOf(context.Response, call.TakeResponseBody());
    }

    protected override void Dispose(bool disposing)
    {
        if (disposing)
        {
            connection.Dispose();
        }

        base.Dispose(disposing);
    }

    private static HttpRequestFeature HeadOf(HttpRequestMessage request)
    {
        var head = new HttpRequestFeature
        {
            Protocol = HttpProtocol.Http2,
            Method = HttpMethods.Post,
            Path = request.RequestUri!.AbsolutePath,
        };
        head.Headers.ContentType = GrpcProtocol.ContentType;
        foreach (var (name, values) in request.Headers.NonValidated)
        {
            head.Headers[name] = values.ToString();
        }

        return head;
    }

    /// <summary>The response never counts as started, so the server has put its status and trailers among the headers.</summary>
    private static HttpResponseMessage ResponseOf(HttpResponse served, Stream body)
    {
        var response = new HttpResponseMessage { Content = new StreamContent(body) };
        response.Content.Headers.TryAddWithoutValidation(GrpcProtocol.ContentTypeHeader, served.ContentType);
        foreach (var (name, values) in served.Headers)
        {
            response.TrailingHeaders.TryAddWithoutValidation(name, (IEnumerable<string?>)values);
        }

        return response;
    }
}

/// <summary>The bodies and the lifetime of one call inside the process.</summary>
internal sealed class InProcessCall(byte[] request) : IRequestBodyPipeFeature, IHttpResponseBodyFeature, IHttpRequestLifetimeFeature
{
    /// <summary>A flush must not wait, because the client reads only after the call has ended.</summary>
    private static readonly PipeOptions Unbounded = new(pauseWriterThreshold: 0, resumeWriterThreshold: 0);

    private readonly Pipe _response = new(Unbounded);

    public PipeReader Reader { get; } = PipeReader.Create(new ReadOnlySequence<byte>(request));

    public PipeWriter Writer => _response.Writer;

    public Stream Stream => Writer.AsStream();

    public CancellationToken RequestAborted { get; set; }

    /// <summary>Ends the response. Disposing of the stream returns its memory to the pool.</summary>
    public Stream TakeResponseBody()
    {
        Writer.Complete();
        return _response.Reader.AsStream();
    }

    /// <summary>Called when the deadline has passed, which the client notices by its own timer.</summary>
    public void Abort()
    {
    }

    public void DisableBuffering()
    {
    }

    public Task StartAsync(CancellationToken cancellationToken = default) => Task.CompletedTask;

    public Task CompleteAsync() => Task.CompletedTask;

    public Task SendFileAsync(string path, long offset, long? count, CancellationToken cancellationToken = default) =>
        throw new NotSupportedException("A gRPC response is not a file.");
}
