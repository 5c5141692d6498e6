using System.Net;
using System.Text;
using System.Text.Encodings.Web;
using System.Text.Json;
using LogBroker.Protocol;
using LogBroker.Rpc.Server;
using LogBroker.Server.Configuration;
using LogBroker.Server.Process;
using LogBroker.Server.Security;
using LogBroker.Server.Settings;
using LogBroker.Server.Stopping;
using Microsoft.AspNetCore.Hosting.Server;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Http.Features;
using Microsoft.AspNetCore.Server.Kestrel.Core;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Options;

namespace LogBroker.Server.Http;

/// <summary>One response of the HTTP port.</summary>
internal readonly record struct HttpPage(int Status, string ContentType, string Body);

/// <summary>
/// Serves health and metrics over HTTP/1.1, on a separate port because one cleartext port cannot speak both HTTP/1.1 and gRPC. GET and HEAD
/// only. Requests for the console and for records go to <see cref="ConsoleRouter"/>.
/// </summary>
internal sealed class HttpServer : IHttpApplication<IFeatureCollection>, IAsyncDisposable
{
    private const string ProbesPath = "/healthz/";
    private const string PlainText = "text/plain; charset=utf-8";
    private const string Events = "text/event-stream";
    private static readonly TimeSpan StopTimeout = TimeSpan.FromSeconds(1);

    private readonly KestrelServer _kestrel;
    private readonly Dictionary<string, Func<IFeatureCollection, ValueTask<HttpPage>>> _pages = new(StringComparer.Ordinal);
    private readonly List<ListenOptions> _listens = [];
    private readonly ILogger _logger;
    private readonly HttpConnectionLimit _limit;

    /// <summary>Prepares a server; nothing listens yet.</summary>
    public HttpServer(BrokerOptions options, Authenticator auth, ILoggerFactory loggers)
    {
        _logger = loggers.CreateLogger("LogBroker.Server.HttpServer");
        ConsoleRouter = new ConsoleRouter(options, auth, loggers);
        _limit = new HttpConnectionLimit(options.Config.Number(ConfigTable.MaxHttpConnections));
        var kestrel = HttpPort.OptionsOf(options);
        foreach (var endPoint in options.HttpEndPoints)
        {
            kestrel.Listen(endPoint, listen =>
            {
                listen.Use(next => connection => _limit.ServeAsync(connection, next));
                HttpPort.Secure(listen, ListenerKind.Http, auth, _logger);
                _listens.Add(listen);
            });
        }

        var transport = new SocketListeners(DescriptorBudget.ForPeersAndProbes, null, TimeProvider.System, loggers);
        _kestrel = new KestrelServer(Options.Create(kestrel), transport, loggers);
    }

    /// <summary>The bound addresses; empty before the start.</summary>
    public IReadOnlyList<IPEndPoint> BoundEndPoints { get; private set; } = [];

    /// <summary>Routes requests to the web console.</summary>
    public ConsoleRouter ConsoleRouter { get; }

    /// <summary>Adds a page that requires Describe on the cluster. Call before the start.</summary>
    public void Add(string path, Func<Caller, HttpPage> page) => _pages.Add(path, async request =>
    {
        Result<Caller> caller = await HeaderAuth.CallerOfAsync(request);
        return (caller.Error ?? caller.Value.CheckCluster(AccessOperation.Describe)) is { } error ? Refusal(error) : page(caller.Value);
    });

    /// <summary>Adds a probe, which needs no authentication: 200 when healthy, else 503.</summary>
    public void AddProbe(string path, Func<ProbeResult> probe) => AddProbe(path, () => Task.FromResult(probe()));

    /// <summary>Adds a probe that may wait for other nodes.</summary>
    public void AddProbe(string path, Func<Task<ProbeResult>> probe) => _pages.Add(path, async _ =>
    {
        var response = await probe();
        return new HttpPage(response.IsOk ? 200 : 503, PlainText, response.Text + "\n");
    });

    /// <summary>Binds and serves.</summary>
    /// <exception cref="IOException">An address cannot be bound.</exception>
    public async Task StartAsync()
    {
        Add("/", _ => Index());
        await _kestrel.StartAsync(this, CancellationToken.None);
        BoundEndPoints = [.. _listens.Select(listen => listen.IPEndPoint!)];
    }

    public async ValueTask DisposeAsync()
    {
        await ConsoleRouter.DisposeAsync();
        using var timeout = new CancellationTokenSource(StopTimeout);
        await _kestrel.StopAsync(timeout.Token);
        _kestrel.Dispose();
    }

    IFeatureCollection IHttpApplication<IFeatureCollection>.CreateContext(IFeatureCollection contextFeatures) => contextFeatures;

    void IHttpApplication<IFeatureCollection>.DisposeContext(IFeatureCollection context, Exception? exception)
    {
    }

    async Task IHttpApplication<IFeatureCollection>.ProcessRequestAsync(IFeatureCollection context)
    {
        var request = context.GetRequiredFeature<IHttpRequestFeature>();
        if (context.GetRequiredFeature<IHttpRequestBodyDetectionFeature>().CanHaveBody)
        {
            context.GetRequiredFeature<IHttpResponseFeature>().OnStarting(CloseIfBodyIsRefused, context);
        }

        if (HttpConnectionLimit.IsExceededBy(context))
        {
            context.GetRequiredFeature<IHttpResponseFeature>().Headers.Connection = "close";
            HttpPage page = request.Path.StartsWith(ProbesPath, StringComparison.Ordinal)
                ? await FindAsync(request, context)
                : Refusal(request, StatusCodes.Status503ServiceUnavailable, ErrorCode.Busy, _limit.Refusal.TrimEnd());
            await WriteAsync(page, request, context);
        }
        else if (!ConsoleRouter.Handles(request))
        {
            await WriteAsync(await FindAsync(request, context), request, context);
        }
        else if (ConsoleRouter.RefusalOf(request) is { } refusal)
        {
            await WriteAsync(Refusal(request, StatusCodes.Status403Forbidden, ErrorCode.NotAuthorized, refusal), request, context);
        }
        else
        {
            await ConsoleRouter.ServeAsync(context);
        }
    }

    /// <summary>
    /// Adds "Connection: close" if the request has a body that its handler does not accept. Kestrel closes the connection in that case, and
    /// without the header the client would try to reuse it.
    /// </summary>
    private static Task CloseIfBodyIsRefused(object state)
    {
        var context = (IFeatureCollection)state;
        if (context.GetRequiredFeature<IHttpMaxRequestBodySizeFeature>().MaxRequestBodySize == 0)
        {
            context.GetRequiredFeature<IHttpResponseFeature>().Headers.Connection = "close";
        }

        return Task.CompletedTask;
    }

    private static async Task WriteAsync(HttpPage page, IHttpRequestFeature request, IFeatureCollection context)
    {
        var response = context.GetRequiredFeature<IHttpResponseFeature>();
        byte[] body = Encoding.UTF8.GetBytes(page.Body);
        response.StatusCode = page.Status;
        response.Headers.ContentType = page.ContentType;
        response.Headers.ContentLength = body.Length;
        response.Headers.CacheControl = "no-store";
        response.Headers.XContentTypeOptions = "nosniff";
        if (page.Status == StatusCodes.Status405MethodNotAllowed)
        {
            response.Headers.Allow = "GET, HEAD";
        }
        else if (page.Status == StatusCodes.Status401Unauthorized)
        {
            response.Headers.WWWAuthenticate = "Basic realm=\"LogBroker\", charset=\"UTF-8\"";
        }

        if (request.Method != HttpMethods.Head)
        {
            await context.GetRequiredFeature<IHttpResponseBodyFeature>().Writer.WriteAsync(body);
        }
    }

    /// <summary>Rejects a request before it is routed. The record routes get the JSON of their other errors.</summary>
    private static HttpPage Refusal(IHttpRequestFeature request, int status, ErrorCode code, string message)
    {
        if (!ConsoleRouter.IsForRecords(request))
        {
            return new HttpPage(status, PlainText, message + "\n");
        }

        var error = JsonEncodedText.Encode(message, JavaScriptEncoder.UnsafeRelaxedJsonEscaping);
        string body = $$"""{"error":"{{error}}","code":"{{ErrorCatalogue.Get(code).Reason}}","written":"none"}""";
        bool mustReconnect = status == StatusCodes.Status503ServiceUnavailable
            && request.Method == HttpMethods.Get && request.Headers.Accept == Events; // an EventSource does so only after status 200
        return mustReconnect ? new HttpPage(200, Events, $": {body}\n") : new HttpPage(status, "application/json", body + "\n");
    }

    private static HttpPage Refusal(BrokerError error) => new(
        error.Code switch
        {
            ErrorCode.Unauthenticated => StatusCodes.Status401Unauthorized,
            ErrorCode.NotAuthorized => StatusCodes.Status403Forbidden,
            _ => StatusCodes.Status503ServiceUnavailable,
        },
        PlainText,
        error.Message + "\n");

    private async ValueTask<HttpPage> FindAsync(IHttpRequestFeature request, IFeatureCollection context)
    {
        if (request.Method is not ("GET" or "HEAD"))
        {
            return new HttpPage(StatusCodes.Status405MethodNotAllowed, PlainText, "only GET and HEAD\n");
        }

        if (!_pages.TryGetValue(request.Path, out var page))
        {
            return new HttpPage(StatusCodes.Status404NotFound, PlainText, "no such page; / lists all\n");
        }

        try
        {
            return await page(context);
        }
        catch (Exception e) when (e is not OperationCanceledException)
        {
            ServerLog.HttpFailed(_logger, request.Path, e);
            return new HttpPage(StatusCodes.Status500InternalServerError, PlainText, "request failed; see the broker's log\n");
        }
    }

    private HttpPage Index()
    {
        IEnumerable<string> paths = _pages.Keys.Where(path => path != "/").Concat(ConsoleRouter.ListedPages).Order();
        return new HttpPage(200, PlainText, $"LogBroker {ServerVersion.Text}\n" + string.Concat(paths.Select(path => path + "\n")));
    }
}
