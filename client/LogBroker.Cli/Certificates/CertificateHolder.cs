using System.Text.RegularExpressions;
using LogBroker.Protocol;

namespace LogBroker.Cli;

/// <summary>The subject of a certificate: a node or a client.</summary>
/// <param name="Name">Its common name, and the name of its directory.</param>
/// <param name="Node">The node id; null for a client.</param>
/// <param name="Hosts">The names and addresses of a node.</param>
internal sealed partial record CertificateHolder(string Name, int? Node, IReadOnlyList<string> Hosts)
{
    /// <summary>The user name of the first administrator.</summary>
    public const string Admin = "admin";

    /// <summary>Creates a node's subject, which also covers the loopback addresses.</summary>
    public static CertificateHolder OfNode(int node, IEnumerable<string> hosts) =>
        new($"node-{node}", node, [.. hosts.Union(["localhost", "127.0.0.1"])]);

    /// <exception cref="CliException">The name is not a valid directory name, or is reserved for a node or the CA.</exception>
    public static CertificateHolder OfClient(string name)
    {
        if (!ClientName().IsMatch(name))
        {
            throw CliException.Usage(
                $"--clients: {ShownValue.Of(name)} is not 1 to 64 letters, digits and . _ @ - that begin with a letter or digit");
        }

        if (ReservedName().IsMatch(name))
        {
            throw CliException.Usage($"--clients: {ShownValue.Of(name)} is reserved for a node or the CA; choose another name");
        }

        return new(name, null, []);
    }

    [GeneratedRegex(@"^[A-Za-z0-9][A-Za-z0-9._@-]{0,63}\z")]
    private static partial Regex ClientName();

    [GeneratedRegex(@"^(node-[0-9]+|ca(\.crt|\.key|\.next)?)\z", RegexOptions.IgnoreCase)]
    private static partial Regex ReservedName();
}
