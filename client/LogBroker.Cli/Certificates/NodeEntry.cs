using System.Globalization;
using System.Net;
using System.Text.RegularExpressions;
using LogBroker.Protocol;

namespace LogBroker.Cli;

/// <summary>An entry of the broker's <c>--cluster</c>: <c>ID@HOST:PEERPORT</c>.</summary>
internal sealed partial record NodeEntry(int Id, string Host, int? Port)
{
    /// <summary>Parses a comma-separated list. If no entry has an id and ids are optional, entries are numbered from 1.</summary>
    /// <exception cref="CliException">An entry is invalid.</exception>
    public static NodeEntry[] Parse(string list, string option, bool requiresIds) =>
    [
        .. list.Split(',', StringSplitOptions.TrimEntries)
            .Select((text, index) => ParseOne(text, option, requiresIds || list.Contains('@') ? 0 : index + 1)),
    ];

    public override string ToString() => $"{Id}@{UriHost}{(Port is null ? "" : $":{Port}")}";

    /// <summary>The host, in brackets if it is an IPv6 address.</summary>
    public string UriHost => Host.Contains(':') ? $"[{Host}]" : Host;

    private static NodeEntry ParseOne(string text, string option, int idDefault)
    {
        Match match = Entry().Match(text);
        int id = Number("id") ?? idDefault;
        string host = match.Groups["host"].Value.ToLowerInvariant();
        bool isAddress = IPAddress.TryParse(host, out IPAddress? address);
        string? problem = !match.Success ? "is not ID@HOST or ID@HOST:PORT; put an IPv6 address in brackets"
            : id < 1 ? "needs a node id from 1, as in 1@HOST"
            : Number("port") is < 1 or > IPEndPoint.MaxPort ? "needs a port from 1 to 65535"
            : IPAddress.Any.Equals(address) || IPAddress.IPv6Any.Equals(address) ? "cannot be dialed; give the address that others use"
            : (isAddress ? host.Contains(':') || host == address!.ToString() : HostName().IsMatch(host)) ? null
            : "has no host name or IP address; write it like broker-1.example.com or 10.0.0.1";
        return problem is null
            ? new NodeEntry(id, address?.ToString() ?? host, Number("port"))
            : throw CliException.Usage($"{option}: {ShownValue.Of(text)} {problem}");

        int? Number(string group) =>
            match.Groups[group] is { Success: true } found ? int.Parse(found.ValueSpan, CultureInfo.InvariantCulture) : null;
    }

    [GeneratedRegex(@"^((?<id>[0-9]{1,9})@)?(\[(?<host>[0-9A-Fa-f:.]+)\]|(?<host>[^:@\[\]]{1,253}))(:(?<port>[0-9]{1,9}))?\z")]
    private static partial Regex Entry();

    [GeneratedRegex(@"^(?![0-9.]+\z)((?!-)[a-z0-9_-]{1,63}(?<!-)(\.(?!\z)|\z))+\z")]
    private static partial Regex HostName();
}
