using System.Collections.Concurrent;
using System.Globalization;

namespace LogBroker.Client;

/// <summary>A broker's address split into the two telemetry attributes, parsed once for each address. Thread-safe.</summary>
/// <param name="Address">The host, an IPv6 address without its brackets.</param>
/// <param name="Port">The port, boxed once; null when the text has none.</param>
internal sealed record ServerAddress(string Address, object? Port)
{
    private const int KnownMax = 1024;

    private static readonly ConcurrentDictionary<string, ServerAddress> Known = new(StringComparer.Ordinal);

    /// <summary>Splits <c>host:port</c>; text that cannot be split becomes the address.</summary>
    public static ServerAddress Of(string server)
    {
        if (Known.TryGetValue(server, out ServerAddress? address))
        {
            return address;
        }

        address = Parse(server);
        if (Known.Count < KnownMax)
        {
            Known.TryAdd(server, address);
        }

        return address;
    }

    private static ServerAddress Parse(string server)
    {
        int colon = server.LastIndexOf(':');
        return colon > 0 && int.TryParse(server.AsSpan(colon + 1), NumberStyles.None, CultureInfo.InvariantCulture, out int port)
            ? new ServerAddress(server[..colon].Trim('[', ']'), port)
            : new ServerAddress(server, null);
    }
}
