using System.Net;
using LogBroker.Server.Configuration;
using LogBroker.Server.Security;
using LogBroker.Server.Settings;
using Microsoft.AspNetCore.Server.Kestrel.Core;
using Microsoft.Extensions.Logging;

namespace LogBroker.Server.Http;

/// <summary>The settings that the node's HTTP/1.1 ports share. Every Kestrel limit is set explicitly.</summary>
internal static class HttpPort
{
    private static readonly TimeSpan IdleTimeout = TimeSpan.FromSeconds(75);

    /// <summary>Returns options that accept no request body, unless a handler raises that limit.</summary>
    public static KestrelServerOptions OptionsOf(BrokerOptions options)
    {
        var kestrel = new KestrelServerOptions { AddServerHeader = false, AllowSynchronousIO = false };
        kestrel.Limits.MaxConcurrentUpgradedConnections = 0;
        kestrel.Limits.KeepAliveTimeout = IdleTimeout;
        kestrel.Limits.RequestHeadersTimeout = options.Config.Duration(ConfigTable.HandshakeTimeout);
        kestrel.Limits.MaxRequestBodySize = 0;
        kestrel.Limits.MaxRequestLineSize = 4 * 1024;
        kestrel.Limits.MaxRequestHeadersTotalSize = (16 * 1024) + options.Security.TokenBytesMax;
        kestrel.Limits.MaxRequestHeaderCount = 50;
        return kestrel;
    }

    /// <summary>Gives a port the TLS and authentication of the default listener.</summary>
    public static void Secure(ListenOptions listen, ListenerKind kind, Authenticator auth, ILogger log)
    {
        listen.Protocols = HttpProtocols.Http1;
        auth.SecurePort(listen, kind);
        if (!auth.Options.EncryptsClients)
        {
            TlsPort.RefuseTls(listen, kind, auth.Options.HandshakeTimeout, log);
        }
    }

    /// <summary>
    /// True for an IP address and for this node's names. A foreign page can make its own name resolve to this node (DNS rebinding). It
    /// cannot do that with an IP address.
    /// </summary>
    public static bool IsKnownHost(BrokerOptions options, string name) =>
        IPAddress.TryParse(name, out _) || KnownHosts(options).Contains(name, StringComparer.OrdinalIgnoreCase);

    private static IEnumerable<string> KnownHosts(BrokerOptions options) => options.Config.List(ConsoleKeys.AllowedHosts)
        .Concat(["localhost", options.Config.Text(ConfigTable.NodeHost)])
        .Concat(((ConfigKey[])
                [ConfigTable.ListenHttp, ConfigTable.ListenRegistry, ConfigTable.NodeAdvertisedGrpc, ConfigTable.NodeAdvertisedKafka])
            .Select(key => HostPort.HostOf(options.Config.Text(key))))
        .Concat(options.ListenerPorts.Select(port => port.Advertised.Host))
        .Select(host => host.TrimEnd('.'))
        .Where(host => host.Length > 0);
}
