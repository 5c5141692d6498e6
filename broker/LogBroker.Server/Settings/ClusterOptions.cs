using System.Globalization;
using System.Net;
using LogBroker.Protocol;
using LogBroker.Replication;
using LogBroker.Server.Configuration;
using LogBroker.Server.Security;

namespace LogBroker.Server.Settings;

/// <summary>The validated cluster configuration. Immutable.</summary>
internal sealed record ClusterOptions
{
    /// <summary>The default port of a peer address that is given without one.</summary>
    public const int DefaultPeerPort = 7071;

    /// <summary>The maximum number of nodes at cluster bootstrap.</summary>
    public const int NodesMax = 9;

    /// <summary>The configured nodes in order of id; may be empty with <see cref="Join"/>.</summary>
    public required IReadOnlyList<ClusterNode> Nodes { get; init; }

    /// <summary>The peer addresses through which this node joins; empty for one that may bootstrap a cluster.</summary>
    public required IReadOnlyList<string> Join { get; init; }

    /// <summary>This node's advertised peer address; null when the node learns its address from the cluster.</summary>
    public string? OwnAddress { get; init; }

    /// <summary>Where the peer listener binds; empty to use the address learned from the cluster.</summary>
    public required IReadOnlyList<IPEndPoint> EndPoints { get; init; }

    /// <summary>The key that sets the peer listener's address: <c>Listen:Peer</c>, or this node's entry in <c>Cluster:Peers</c>.</summary>
    public required ConfigKey EndPointsKey { get; init; }

    /// <summary>The shared secret that authenticates peers, or null.</summary>
    public PeerSecret? Secret { get; init; }

    /// <summary>How peer connections use mutual TLS; null on a node without a certificate.</summary>
    public PeerTlsMode? Tls { get; init; }

    /// <summary>True when peers are not authenticated, so that only loopback addresses are allowed.</summary>
    public bool IsLoopbackOnly => Secret is null && Tls != PeerTlsMode.Require;

    /// <summary>Startup warnings about settings that are valid but probably unintended.</summary>
    public required IReadOnlyList<string> Warnings { get; init; }

    /// <summary>Reads and validates. Returns null for a single node, or after adding an error.</summary>
    public static ClusterOptions? From(EffectiveConfig config, List<ConfigError> errors)
    {
        if (config.Text(ConfigTable.ClusterPeers).Length + config.Text(ClusterKeys.Join).Length == 0)
        {
            foreach (var key in (ConfigKey[])[ConfigTable.ListenPeer, ConfigTable.ClusterPeerSecretFile])
            {
                if (config.Text(key).Length > 0)
                {
                    errors.Add(config.Error(
                        key, "has no effect on a single node", "list all nodes with --cluster, name one with --join, or remove it"));
                }
            }

            return null;
        }

        int errorsBefore = errors.Count;
        var nodes = NodesOf(config, errors);
        var join = JoinOf(config, errors);
        var secret = SecretOf(config, errors);
        if (errors.Count > errorsBefore)
        {
            return null;
        }

        string? ownAddress = nodes.SingleOrDefault(n => n.Node.Value == config.Number(ConfigTable.NodeId)).PeerAddress;
        if (ownAddress is null && nodes.Count > 0)
        {
            errors.Add(config.Error(ConfigTable.ClusterPeers, $"does not name this node, {config.Text(ConfigTable.NodeId)}",
                "add it, or set --node-id to one of the listed ids"));
            return null;
        }

        var endPointsKey = config.Text(ConfigTable.ListenPeer).Length > 0 ? ConfigTable.ListenPeer : ConfigTable.ClusterPeers;
        string? listen = endPointsKey == ConfigTable.ListenPeer ? config.Text(ConfigTable.ListenPeer) : ownAddress;
        var endPoints = listen is null ? [] : EndPointsOf(config, endPointsKey, listen, errors);
        PeerTlsMode? tls = SecurityOptions.HasCertificate(config)
            ? Enum.Parse<PeerTlsMode>(config.Text(SecurityKeys.PeerTls), ignoreCase: true)
            : null;
        if (secret is null && tls != PeerTlsMode.Require)
        {
            RequireLoopback(config, nodes, join, endPointsKey, endPoints, errors);
        }

        return errors.Count > errorsBefore ? null : new ClusterOptions
        {
            Nodes = nodes,
            Join = join,
            OwnAddress = ownAddress,
            EndPoints = endPoints,
            EndPointsKey = endPointsKey,
            Secret = secret,
            Tls = tls,
            Warnings = [.. WarningsOf(config, nodes, tls == PeerTlsMode.Require ? [] : endPoints, secret)],
        };
    }

    private static List<ClusterNode> NodesOf(EffectiveConfig config, List<ConfigError> errors)
    {
        var nodes = new List<ClusterNode>();
        foreach (string entry in EntriesOf(config, ConfigTable.ClusterPeers))
        {
            if (Parse(entry, out var node) is not { } problem)
            {
                nodes.Add(node);
                continue;
            }

            errors.Add(config.Error(
                ConfigTable.ClusterPeers, $"has an entry {ShownValue.Of(entry)} that {problem}", "give ID@HOST:PEERPORT"));
        }

        foreach (var duplicate in nodes.GroupBy(n => n.Node).Where(g => g.Count() > 1))
        {
            errors.Add(config.Error(ConfigTable.ClusterPeers, $"names node {duplicate.Key} twice", "give each node an id of its own"));
        }

        foreach (var duplicate in nodes.GroupBy(n => n.PeerAddress, StringComparer.OrdinalIgnoreCase).Where(g => g.Count() > 1))
        {
            errors.Add(config.Error(ConfigTable.ClusterPeers, $"names {duplicate.Key} twice", "give each node an address of its own"));
        }

        if (nodes.Count > NodesMax)
        {
            errors.Add(config.Error(ConfigTable.ClusterPeers, $"names {nodes.Count} nodes, at most {NodesMax} are allowed",
                "list fewer, and add the others with `logbroker cluster add-node`; they need not be listed here"));
        }

        nodes.Sort((a, b) => a.Node.Value.CompareTo(b.Node.Value));
        return nodes;
    }

    private static List<string> JoinOf(EffectiveConfig config, List<ConfigError> errors)
    {
        var join = new List<string>();
        foreach (string entry in EntriesOf(config, ClusterKeys.Join))
        {
            // Also accepts the ID@HOST:PORT form of --cluster.
            if (ParseAddress(entry[(entry.IndexOf('@', StringComparison.Ordinal) + 1)..], out string address) is { } problem)
            {
                errors.Add(config.Error(
                    ClusterKeys.Join, $"has an entry {ShownValue.Of(entry)} that {problem}", "give HOST:PEERPORT of a member"));
            }
            else if (!join.Contains(address))
            {
                join.Add(address);
            }
        }

        if (join.Count > 0 && config[ConfigTable.NodeId].Origin == ConfigOrigin.Default)
        {
            errors.Add(config.Error(
                ClusterKeys.Join, "requires the id of this node", "give --node-id as in `logbroker cluster add-node`"));
        }

        return join;
    }

    private static string[] EntriesOf(EffectiveConfig config, ConfigKey key) =>
        config.Text(key) is { Length: > 0 } text ? text.Split(',', StringSplitOptions.TrimEntries) : [];

    private static string? Parse(string entry, out ClusterNode node)
    {
        node = default;
        int at = entry.IndexOf('@', StringComparison.Ordinal);
        if (at < 0 || !int.TryParse(entry.AsSpan(0, at), NumberStyles.None, CultureInfo.InvariantCulture, out int id) || id < 1)
        {
            return "does not begin with a node id and @";
        }

        string? problem = ParseAddress(entry[(at + 1)..], out string address);
        node = new ClusterNode(new NodeId(id), address);
        return problem;
    }

    private static string? ParseAddress(string text, out string address)
    {
        address = "";
        if (!HostPort.TryParse(text, out var parsed)
            && !HostPort.TryParse(text + ":" + DefaultPeerPort.ToString(CultureInfo.InvariantCulture), out parsed))
        {
            return "does not end with HOST:PORT";
        }

        if (parsed.IsWildcard || parsed.Port == 0)
        {
            return "cannot be dialed";
        }

        address = parsed.ToString();
        return null;
    }

    private static PeerSecret? SecretOf(EffectiveConfig config, List<ConfigError> errors)
    {
        string path = config.Text(ConfigTable.ClusterPeerSecretFile);
        if (path.Length == 0)
        {
            return null;
        }

        var (secret, problem) = PeerSecret.Read(path);
        if (problem is not null)
        {
            errors.Add(config.Error(ConfigTable.ClusterPeerSecretFile, problem,
                $"name a file with a secret of at least {PeerSecret.BytesMin} bytes, the same on every node"));
        }

        return secret;
    }

    private static IReadOnlyList<IPEndPoint> EndPointsOf(EffectiveConfig config, ConfigKey key, string listen, List<ConfigError> errors)
    {
        HostPort.TryParse(listen, out var at);
        var endPoints = at.Resolve();
        if (endPoints.Count == 0)
        {
            ConfigError error = config.Error(key, $"names a host that this machine cannot resolve: {ShownValue.Of(at.Host)}",
                "give an address of this machine, or set the listen address with --peer");
            errors.Add(error with { IsUnresolvedName = true });
        }

        return endPoints;
    }

    private static void RequireLoopback(
        EffectiveConfig config,
        List<ClusterNode> nodes,
        List<string> join,
        ConfigKey endPointsKey,
        IReadOnlyList<IPEndPoint> endPoints,
        List<ConfigError> errors)
    {
        const string Remedy = "give every node the same secret with --peer-secret-file, or mutual TLS: --tls-dir without --peer-tls";
        if (nodes.Find(n => !HostPort.IsLoopback(n.PeerAddress)) is { PeerAddress: not null } node)
        {
            errors.Add(config.Error(ConfigTable.ClusterPeers,
                $"has node {node.Node} on another machine, {node.PeerAddress}, and peers are not authenticated", Remedy));
        }
        else if (join.Find(address => !HostPort.IsLoopback(address)) is { } remote)
        {
            errors.Add(config.Error(ClusterKeys.Join, $"names another machine, {remote}, and peers are not authenticated", Remedy));
        }
        else if (!endPoints.All(e => IPAddress.IsLoopback(e.Address)))
        {
            errors.Add(config.Error(endPointsKey, "is reachable from other machines, and peers are not authenticated", Remedy));
        }
    }

    private static IEnumerable<string> WarningsOf(
        EffectiveConfig config, List<ClusterNode> nodes, IReadOnlyList<IPEndPoint> endPoints, PeerSecret? secret)
    {
        if (nodes.Count % 2 == 0 && config.Text(ClusterKeys.Join).Length == 0)
        {
            yield return $"{nodes.Count} nodes survive no more failures than {nodes.Count - 1}: an odd number is better";
        }

        if (secret is { IsReadableByOthers: true })
        {
            yield return $"{config.Text(ConfigTable.ClusterPeerSecretFile)} can be read by other accounts: chmod 600 it";
        }

        if (secret is { HasByteOrderMark: true })
        {
            yield return $"{config.Text(ConfigTable.ClusterPeerSecretFile)} begins with a byte-order mark, which counts as part of the "
                + "secret: save the file without it, or nodes whose file has none are refused";
        }

        foreach (var endPoint in endPoints.Where(e => !IPAddress.IsLoopback(e.Address)))
        {
            yield return $"Peers on {endPoint} authenticate with the secret, but their traffic is not encrypted";
        }
    }
}
