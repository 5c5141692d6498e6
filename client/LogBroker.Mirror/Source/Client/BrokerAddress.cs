using System.Globalization;
using System.Text.RegularExpressions;
using LogBroker.Protocol;

namespace LogBroker.Mirror.Source.Client;

/// <summary>The host and port of a broker.</summary>
internal sealed partial record BrokerAddress(string Host, int Port)
{
    /// <summary>Parses a list as <c>bootstrap.servers</c> has it. Like Kafka, it ignores a prefix such as "SASL_SSL://".</summary>
    public static BrokerAddress[] ParseList(string servers) =>
        [.. servers.Split(',', StringSplitOptions.TrimEntries | StringSplitOptions.RemoveEmptyEntries).DefaultIfEmpty("").Select(Parse)];

    public override string ToString() => Host.Contains(':') ? $"[{Host}]:{Port}" : $"{Host}:{Port}";

    private static BrokerAddress Parse(string text)
    {
        Match match = Syntax().Match(text);
        if (ushort.TryParse(match.Groups["port"].Value, CultureInfo.InvariantCulture, out ushort port) && port > 0)
        {
            return new(match.Groups["host"].Value, port);
        }

        throw new SourceException(SourceFailure.Configuration, text.Contains('@')
            ? "the source's address contains credentials; give HOST:PORT, and put the credentials into the file of --command-config"
            : $"the source's address {ShownValue.Of(text)} is not HOST:PORT with a port from 1 to 65535, such as kafka1:9092");
    }

    [GeneratedRegex(@"^(?:[\w-]+://)?(?:\[(?<host>[\w:.%]+)\]|(?<host>[\w.-]{1,253})):(?<port>[0-9]+)$")]
    private static partial Regex Syntax();
}
