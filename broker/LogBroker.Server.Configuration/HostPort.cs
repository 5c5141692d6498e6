using System.Globalization;
using System.Net;
using System.Net.Sockets;
using LogBroker.Rpc;

namespace LogBroker.Server.Configuration;

/// <summary>HOST:PORT as written in the configuration; an IPv6 address is in brackets. Immutable.</summary>
/// <param name="Host">A name or an address, without brackets.</param>
/// <param name="Port">0 to 65535; 0 lets the system choose.</param>
public readonly record struct HostPort(string Host, int Port)
{
    /// <summary>True for an address that means "every interface".</summary>
    public bool IsWildcard => Host is "*" or "+" || (IPAddress.TryParse(Host, out var address) && IsEveryInterface(address));

    /// <summary>True if a resolved or bound address means "every interface".</summary>
    public static bool IsEveryInterface(IPAddress address) => address.Equals(IPAddress.Any) || address.Equals(IPAddress.IPv6Any);

    /// <summary>Parses HOST:PORT; false when a part is missing or the port is invalid.</summary>
    public static bool TryParse(string text, out HostPort value)
    {
        value = default;
        int colon = text.LastIndexOf(':');
        if (colon <= 0
            || !int.TryParse(text.AsSpan(colon + 1), NumberStyles.None, CultureInfo.InvariantCulture, out int port)
            || port > 65535)
        {
            return false;
        }

        string host = text[..colon];
        if (host.StartsWith('[') && host.EndsWith(']') && IPAddress.TryParse(host[1..^1], out var v6)
            && v6.AddressFamily == AddressFamily.InterNetworkV6)
        {
            value = new HostPort(host[1..^1], port);
            return true;
        }

        bool isName = host is "*" or "+" || Uri.CheckHostName(host) is UriHostNameType.Dns or UriHostNameType.IPv4;
        if (!isName)
        {
            return false;
        }

        value = new HostPort(host, port);
        return true;
    }

    /// <summary>The host of a valid HOST:PORT.</summary>
    public static string HostOf(string text) => TryParse(text, out HostPort at) ? at.Host : "";

    /// <summary>True for a valid HOST:PORT that names this machine's loopback and nothing else. Blocks, as Resolve does.</summary>
    public static bool IsLoopback(string text) => TryParse(text, out HostPort at) && AreLoopback(at.Resolve());

    /// <summary>True if there are addresses, and all are of this machine's loopback.</summary>
    public static bool AreLoopback(IReadOnlyList<IPEndPoint> resolved) =>
        resolved.Count > 0 && resolved.All(e => IPAddress.IsLoopback(e.Address));

    /// <summary>
    /// The addresses to listen on; names go through the system resolver. Empty when the name is unknown. It blocks, so a running broker
    /// calls <see cref="ResolveAsync"/>.
    /// </summary>
    public IReadOnlyList<IPEndPoint> Resolve()
    {
        int port = Port;
        if (AddressWithoutLookup() is { } known)
        {
            return [new IPEndPoint(known, port)];
        }

        try
        {
            return [.. Dns.GetHostAddresses(Host).Select(address => new IPEndPoint(address, port))];
        }
        catch (SocketException)
        {
            return [];
        }
    }

    /// <summary>As <see cref="Resolve"/>, but it blocks no thread of the pool.</summary>
    public async Task<IReadOnlyList<IPEndPoint>> ResolveAsync(CancellationToken cancellation)
    {
        if (AddressWithoutLookup() is { } known)
        {
            return [new IPEndPoint(known, Port)];
        }

        try
        {
            return await HostResolver.Shared.ResolveAsync(Host, Port, cancellation);
        }
        catch (SocketException)
        {
            return [];
        }
    }

    public override string ToString() =>
        (Host.Contains(':', StringComparison.Ordinal) ? $"[{Host}]" : Host) + ":" + Port.ToString(CultureInfo.InvariantCulture);

    private IPAddress? AddressWithoutLookup()
    {
        if (Host is "*" or "+")
        {
            return IPAddress.IPv6Any;
        }

        if (Host.Equals("localhost", StringComparison.OrdinalIgnoreCase))
        {
            return IPAddress.Loopback;
        }

        return IPAddress.TryParse(Host, out IPAddress? literal) ? literal : null;
    }
}
