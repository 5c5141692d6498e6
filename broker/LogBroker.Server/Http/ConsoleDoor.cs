using System.Net;
using LogBroker.Cluster;
using LogBroker.Protocol;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Http.Features;
using Microsoft.Extensions.Logging;

namespace LogBroker.Server;

/// <summary>
/// Decides which requests are for the web console, and refuses those that another site's page has made. It names no type of the console,
/// whose assembly is loaded with the first request that gets through. Thread-safe.
/// </summary>
internal sealed class ConsoleDoor(BrokerOptions options, Gatekeeper gate, ILoggerFactory loggers) : IAsyncDisposable
{
    private const string Root = "/console";

    private readonly bool _isEnabled = ConsoleKeys.IsOn(options);
    private readonly Lock _lock = new();
    private (RequestDelegate Serve, IAsyncDisposable End)? _console;
    private volatile Tuple<string, IPEndPoint>? _grpc;

    /// <summary>For the log: "at" and the address to open, or "off". A wildcard is no address, so the clients' host stands in.</summary>
    public static string PlaceOf(BrokerOptions options, string advertised, IPEndPoint http)
    {
        string address = HostPort.IsEveryInterface(http.Address) ? $"{new HostPort(HostPort.HostOf(advertised), http.Port)}" : $"{http}";
        string scheme = options.Security.EncryptsClients ? Uri.UriSchemeHttps : Uri.UriSchemeHttp;
        return ConsoleKeys.IsOn(options) ? $"at {scheme}://{address}"
            : options.Config.Number(ConsoleKeys.Enabled) == 0 ? "off"
            : $"off, because whoever reaches that port could change everything; set {ConsoleKeys.Enabled.Name} to true to allow that";
    }

    /// <summary>True when an ACL of a principal names a host. The console cannot obey it, because its calls come from this node.</summary>
    public static bool DependOnHost(AccessRules rules, string principal) => rules
        .Find([new() { Principal = principal }, new() { Principal = AccessRule.UserPrefix + AccessRule.Any }])
        .Any(rule => rule.Host != AccessRule.Any);

    /// <summary>The node serves gRPC now.</summary>
    /// <param name="advertised">What clients are told.</param>
    /// <param name="bound">Where it listens.</param>
    public void Open(string advertised, IPEndPoint bound) => _grpc = Tuple.Create(advertised, bound);

    /// <summary>True for everything below /console, and for / when a browser asks.</summary>
    public bool Takes(IHttpRequestFeature request) => _isEnabled && (request.Path == "/"
        ? request.Method == HttpMethods.Get && AsksForHtml(request.Headers.Accept.ToString())
        : request.Path == Root || request.Path.StartsWith(Root + "/", StringComparison.Ordinal));

    /// <summary>Why a request is refused, or null.</summary>
    public string? RefusalOf(IHttpRequestFeature request)
    {
        string host = request.Headers.Host.ToString();
        string name = new HostString(host).Host.TrimEnd('.');

        // A foreign page can make its own name resolve to this node (DNS rebinding). It cannot do that with an IP address.
        if (!IPAddress.TryParse(name, out _) && !KnownHosts().Contains(name, StringComparer.OrdinalIgnoreCase))
        {
            return $"the console is not served under the host name {ShownValue.Of(name)}; if that name is this node's, "
                + $"add it to {ConsoleKeys.AllowedHosts.Name}";
        }

        if (gate.Options is { Authenticates: true, DefaultListener.Security.AllowsAnonymous: true }
            && DependOnHost(gate.State.Rules, Identity.Anonymous.Principal))
        {
            return $"an ACL for {Identity.Anonymous.Principal} names a host, and the console cannot obey that; use the command line";
        }

        // Either scheme: a proxy in front may end TLS.
        string origin = request.Headers.Origin.ToString();
        if (origin.Length > 0 && !((string[])["http://" + host, "https://" + host]).Contains(origin, StringComparer.OrdinalIgnoreCase))
        {
            return $"the console takes no requests from pages of {ShownValue.Of(origin)}; a proxy must pass the Host header on";
        }

        // Browsers send no Origin with images, scripts and links. A link may open a page, and nothing else.
        bool isForeign = request.Headers["Sec-Fetch-Site"].ToString() is not ("" or "none" or "same-origin");
        bool opensPage = request.Headers["Sec-Fetch-Dest"] == "document"
            && !request.Path.StartsWith(Root + "/api/", StringComparison.Ordinal);
        return isForeign && !opensPage ? "the console takes no requests from pages of other sites" : null;
    }

    /// <summary>Answers a request that was not refused.</summary>
    public Task ServeAsync(IFeatureCollection request)
    {
        RequestDelegate serve;
        lock (_lock)
        {
            _console ??= ConsoleHost.Start(options, gate, () => _grpc, loggers);
            serve = _console.Value.Serve;
        }

        return serve(new DefaultHttpContext(request));
    }

    /// <inheritdoc/>
    public ValueTask DisposeAsync()
    {
        lock (_lock)
        {
            return _console?.End.DisposeAsync() ?? ValueTask.CompletedTask;
        }
    }

    /// <summary>Browsers name HTML first. So does the default of Java's HttpURLConnection, which alone names GIF after it.</summary>
    private static bool AsksForHtml(string accept) => accept.StartsWith("text/html", StringComparison.OrdinalIgnoreCase)
        && !accept.Contains("image/gif", StringComparison.OrdinalIgnoreCase);

    private IEnumerable<string> KnownHosts() => SecurityOptions.ListOf(options.Config, ConsoleKeys.AllowedHosts)
        .Concat(["localhost", options.Config.Text(ConfigTable.NodeHost)])
        .Concat(((ConfigKey[])[ConfigTable.ListenHttp, ConfigTable.NodeAdvertisedGrpc, ConfigTable.NodeAdvertisedKafka])
            .Select(key => HostPort.HostOf(options.Config.Text(key))))
        .Concat(options.ListenerPorts.Select(port => port.Advertised.Host))
        .Select(host => host.TrimEnd('.'))
        .Where(host => host.Length > 0);
}
