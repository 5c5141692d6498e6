using System.Net;
using LogBroker.Cluster;
using LogBroker.Protocol;
using LogBroker.Rpc.Server;
using LogBroker.Server.Configuration;
using LogBroker.Server.Security;
using LogBroker.Server.Settings;
using LogBroker.Storage;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Http.Features;
using Microsoft.Extensions.Logging;

namespace LogBroker.Server.Http;

/// <summary>The console or the record routes, without a reference to their assembly.</summary>
internal sealed record LoadedRoutes(RequestDelegate Serve, Func<Task> Drain, IAsyncDisposable End);

/// <summary>The gRPC port that the console and the record routes call.</summary>
/// <param name="Advertised">The advertised address.</param>
/// <param name="Bound">Where it listens.</param>
/// <param name="Kafka">The advertised address for Kafka clients, or "".</param>
/// <param name="InProcess">Null makes all calls use the port.</param>
internal sealed record GrpcPort(string Advertised, IPEndPoint Bound, string Kafka, InProcessNode? InProcess);

/// <summary>The parts of the node of a <see cref="GrpcPort"/> that the record routes reach without a socket.</summary>
internal sealed record InProcessNode(GrpcServer Server, IBroker Broker, Func<TopicConfig, int> MessageBytesMaxOf);

/// <summary>
/// Routes requests to the web console and to the record routes under /v1, and rejects cross-site ones. It references no type of their
/// assembly, which is therefore loaded only with the first accepted request. Thread-safe.
/// </summary>
internal sealed class ConsoleRouter(BrokerOptions options, Authenticator auth, ILoggerFactory loggers) : IAsyncDisposable
{
    private const string Root = "/console";
    private const string RecordsRoot = "/v1/";

    private readonly bool _isEnabled = IsOn(options);
    private readonly bool _servesRecords = ServesRecords(options);
    private readonly Lock _lock = new();
    private LoadedRoutes? _console;
    private LoadedRoutes? _records;
    private bool _isDraining;
    private volatile GrpcPort? _grpc;

    /// <summary>What the plain list of pages shows of these routes.</summary>
    public IEnumerable<string> ListedPages => _servesRecords ? [RecordsRoot + "openapi.json"] : [];

    /// <summary>Whether the console is served.</summary>
    public static bool IsOn(BrokerOptions options) => IsOn(options, ConsoleKeys.Enabled);

    /// <summary>Whether the record routes are served.</summary>
    public static bool ServesRecords(BrokerOptions options) => IsOn(options, HttpKeys.Records);

    public static bool IsForRecords(IHttpRequestFeature request) => request.Path.StartsWith(RecordsRoot, StringComparison.Ordinal);

    /// <summary>Returns "at URL" or "off", for the startup log. The advertised host replaces a wildcard in the URL.</summary>
    public static string DescribeUrl(BrokerOptions options, string advertised, IPEndPoint http)
    {
        string address = HostPort.IsEveryInterface(http.Address) ? $"{new HostPort(HostPort.HostOf(advertised), http.Port)}" : $"{http}";
        string scheme = options.Security.EncryptsClients ? Uri.UriSchemeHttps : Uri.UriSchemeHttp;
        if (IsOn(options))
        {
            return $"at {scheme}://{address}";
        }

        if (options.Config.Number(ConsoleKeys.Enabled) == 0)
        {
            return "off";
        }

        return $"off, because any client of that port could change everything; set {ConsoleKeys.Enabled.Name} to true to allow that";
    }

    /// <summary>Called once the node serves gRPC.</summary>
    public void Open(GrpcPort grpc) => _grpc = grpc;

    /// <summary>True for everything below /v1 and /console, and for / when a browser requests it.</summary>
    public bool Handles(IHttpRequestFeature request) => IsForRecords(request) || (_isEnabled && IsForConsole(request));

    /// <summary>Returns the reason to reject a request, or null.</summary>
    public string? RefusalOf(IHttpRequestFeature request)
    {
        bool isForRecords = IsForRecords(request);
        if (isForRecords && !_servesRecords)
        {
            return $"this node serves no records over HTTP; start it with {HttpKeys.Records.Name} set to true";
        }

        string server = isForRecords ? "the HTTP API" : "the console";
        string host = request.Headers.Host.ToString();
        string name = new HostString(host).Host.TrimEnd('.');
        if (!HttpPort.IsKnownHost(options, name))
        {
            return $"{server} is not served under the host name {ShownValue.Of(name)}; if that name is this node's, "
                + $"add it to {ConsoleKeys.AllowedHosts.Name}";
        }

        // Accept either scheme: a reverse proxy may terminate TLS.
        string origin = request.Headers.Origin.ToString();
        if (origin.Length > 0 && !((string[])["http://" + host, "https://" + host]).Contains(origin, StringComparer.OrdinalIgnoreCase))
        {
            return $"{server} rejects requests from pages of {ShownValue.Of(origin)}; a proxy must forward the Host header";
        }

        // Browsers send no Origin with images, scripts and links. A link may open a page of the console, and nothing else.
        bool isForeign = request.Headers["Sec-Fetch-Site"].ToString() is not ("" or "none" or "same-origin");
        bool opensPage = request.Headers["Sec-Fetch-Dest"] == "document"
            && !isForRecords && !request.Path.StartsWith(Root + "/api/", StringComparison.Ordinal);
        return isForeign && !opensPage ? $"{server} rejects requests from pages of other sites" : null;
    }

    /// <summary>Serves a request that was not rejected.</summary>
    public Task ServeAsync(IFeatureCollection request)
    {
        LoadedRoutes routes;
        lock (_lock)
        {
            if (IsForRecords(request.GetRequiredFeature<IHttpRequestFeature>()))
            {
                routes = _records ??= ConsoleHost.StartRecords(options, auth, () => _grpc, loggers);
            }
            else
            {
                routes = _console ??= ConsoleHost.Start(options, auth, () => _grpc, loggers);
            }

            if (_isDraining)
            {
                _ = routes.Drain(); // they may have been loaded only now, and must refuse this request
            }
        }

        return routes.Serve(new DefaultHttpContext(request));
    }

    /// <summary>Refuses further calls, ends streams, and waits for the calls in flight, which need the gRPC port.</summary>
    public async Task DrainAsync(TimeSpan timeMax)
    {
        lock (_lock)
        {
            _isDraining = true;
        }

        Task drained = Task.WhenAll(Loaded().Select(routes => routes.Drain()));
        await drained.WaitAsync(timeMax).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
    }

    public async ValueTask DisposeAsync()
    {
        foreach (LoadedRoutes routes in Loaded())
        {
            await routes.End.DisposeAsync();
        }
    }

    private LoadedRoutes[] Loaded()
    {
        lock (_lock)
        {
            return [.. new[] { _console, _records }.OfType<LoadedRoutes>()];
        }
    }

    /// <summary>
    /// On an unauthenticated port that other machines can reach, the key must be set explicitly: an upgrade must not expose the cluster on
    /// a port that was opened only for metrics.
    /// </summary>
    private static bool IsOn(BrokerOptions options, ConfigKey key) => options.Config.Number(key) != 0
        && (options.Config[key].Origin != ConfigOrigin.Default
            || !options.Security.DefaultListener.Security.AllowsAnonymous
            || options.HttpEndPoints.All(at => IPAddress.IsLoopback(at.Address)));

    private static bool IsForConsole(IHttpRequestFeature request) => request.Path == "/"
        ? request.Method == HttpMethods.Get && AcceptsHtml(request.Headers.Accept.ToString())
        : request.Path == Root || request.Path.StartsWith(Root + "/", StringComparison.Ordinal);

    /// <summary>
    /// Detects a browser: browsers list HTML first in the Accept header. Java's HttpURLConnection does so too by default, and is excluded
    /// because only it also lists GIF.
    /// </summary>
    private static bool AcceptsHtml(string accept) => accept.StartsWith("text/html", StringComparison.OrdinalIgnoreCase)
        && !accept.Contains("image/gif", StringComparison.OrdinalIgnoreCase);
}
