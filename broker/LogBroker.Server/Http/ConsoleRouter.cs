using System.Net;
using LogBroker.Metadata;
using LogBroker.Protocol;
using LogBroker.Server.Configuration;
using LogBroker.Server.Security;
using LogBroker.Server.Settings;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Http.Features;
using Microsoft.Extensions.Logging;

namespace LogBroker.Server.Http;

/// <summary>
/// Routes requests to the web console and rejects cross-site ones. It references no console type, so the console assembly is loaded only
/// with the first accepted request. Thread-safe.
/// </summary>
internal sealed class ConsoleRouter(BrokerOptions options, Authenticator auth, ILoggerFactory loggers) : IAsyncDisposable
{
    private const string Root = "/console";

    private readonly bool _isEnabled = IsOn(options);
    private readonly Lock _lock = new();
    private (RequestDelegate Serve, IAsyncDisposable End)? _console;
    private volatile Tuple<string, IPEndPoint, string>? _grpc;

    /// <summary>
    /// Whether the console is served. On an unauthenticated port that other machines can reach, it must be enabled explicitly: the console
    /// can change anything, so an upgrade must not expose it on a port that was opened only for metrics.
    /// </summary>
    public static bool IsOn(BrokerOptions options) => options.Config.Number(ConsoleKeys.Enabled) != 0
        && (options.Config[ConsoleKeys.Enabled].Origin != ConfigOrigin.Default
            || !options.Security.DefaultListener.Security.AllowsAnonymous
            || options.HttpEndPoints.All(at => IPAddress.IsLoopback(at.Address)));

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

    /// <summary>
    /// True when one of the principal's ACLs is restricted to a client host. The console cannot enforce such an ACL, because all its calls
    /// come from this node.
    /// </summary>
    public static bool HasHostAcl(AccessRules rules, string principal) => rules
        .Find([new() { Principal = principal }, new() { Principal = AccessRule.UserPrefix + AccessRule.Any }])
        .Any(rule => rule.Host != AccessRule.Any);

    /// <summary>Called once the node serves gRPC.</summary>
    /// <param name="advertised">The advertised address.</param>
    /// <param name="bound">Where it listens.</param>
    /// <param name="kafka">The advertised address for Kafka clients, or "".</param>
    public void Open(string advertised, IPEndPoint bound, string kafka) => _grpc = Tuple.Create(advertised, bound, kafka);

    /// <summary>True for everything below /console, and for / when a browser requests it.</summary>
    public bool Handles(IHttpRequestFeature request) => _isEnabled && (request.Path == "/"
        ? request.Method == HttpMethods.Get && AcceptsHtml(request.Headers.Accept.ToString())
        : request.Path == Root || request.Path.StartsWith(Root + "/", StringComparison.Ordinal));

    /// <summary>Returns the reason to reject a request, or null.</summary>
    public string? RefusalOf(IHttpRequestFeature request)
    {
        string host = request.Headers.Host.ToString();
        string name = new HostString(host).Host.TrimEnd('.');
        if (!HttpPort.IsKnownHost(options, name))
        {
            return $"the console is not served under the host name {ShownValue.Of(name)}; if that name is this node's, "
                + $"add it to {ConsoleKeys.AllowedHosts.Name}";
        }

        if (auth.Options is { Authenticates: true, DefaultListener.Security.AllowsAnonymous: true }
            && HasHostAcl(auth.State.Rules, Identity.Anonymous.Principal))
        {
            return $"an ACL for {Identity.Anonymous.Principal} names a host, and the console cannot enforce that; use the command line";
        }

        // Accept either scheme: a reverse proxy may terminate TLS.
        string origin = request.Headers.Origin.ToString();
        if (origin.Length > 0 && !((string[])["http://" + host, "https://" + host]).Contains(origin, StringComparer.OrdinalIgnoreCase))
        {
            return $"the console rejects requests from pages of {ShownValue.Of(origin)}; a proxy must forward the Host header";
        }

        // Browsers send no Origin with images, scripts and links. A link may open a page, and nothing else.
        bool isForeign = request.Headers["Sec-Fetch-Site"].ToString() is not ("" or "none" or "same-origin");
        bool opensPage = request.Headers["Sec-Fetch-Dest"] == "document"
            && !request.Path.StartsWith(Root + "/api/", StringComparison.Ordinal);
        return isForeign && !opensPage ? "the console rejects requests from pages of other sites" : null;
    }

    /// <summary>Serves a request that was not rejected.</summary>
    public Task ServeAsync(IFeatureCollection request)
    {
        RequestDelegate serve;
        lock (_lock)
        {
            _console ??= ConsoleHost.Start(options, auth, () => _grpc, loggers);
            serve = _console.Value.Serve;
        }

        return serve(new DefaultHttpContext(request));
    }

    public ValueTask DisposeAsync()
    {
        lock (_lock)
        {
            return _console?.End.DisposeAsync() ?? ValueTask.CompletedTask;
        }
    }

    /// <summary>
    /// Detects a browser: browsers list HTML first in the Accept header. Java's HttpURLConnection does so too by default, and is excluded
    /// because only it also lists GIF.
    /// </summary>
    private static bool AcceptsHtml(string accept) => accept.StartsWith("text/html", StringComparison.OrdinalIgnoreCase)
        && !accept.Contains("image/gif", StringComparison.OrdinalIgnoreCase);
}
