using System.Globalization;
using System.Net;
using LogBroker.Cluster;
using LogBroker.Protocol;

namespace LogBroker.Server;

/// <summary>What the configuration says of the cluster, checked. Immutable.</summary>
internal sealed record ClusterOptions
{
    /// <summary>The port of peers where none is given.</summary>
    public const int DefaultPeerPort = 7071;

    /// <summary>Most nodes that form a cluster.</summary>
    public const int NodesMax = 9;

    /// <summary>The configured nodes in order of id; may be empty with <see cref="Join"/>.</summary>
    public required IReadOnlyList<ClusterNode> Nodes { get; init; }

    /// <summary>The peer addresses through which this node joins; empty for one that may form a cluster.</summary>
    public required IReadOnlyList<string> Join { get; init; }

    /// <summary>Where this node is dialed; null when it learns that from the cluster.</summary>
    public string? OwnAddress { get; init; }

    /// <summary>Where peers are accepted; empty for the address that it learns.</summary>
    public required IReadOnlyList<IPEndPoint> EndPoints { get; init; }

    /// <summary>The key that says where peers are accepted: <c>Listen:Peer</c>, or <c>Cluster:Peers</c> with the own entry.</summary>
    public required ConfigKey EndPointsKey { get; init; }

    /// <summary>What peers prove to each other, or null.</summary>
    public PeerSecret? Secret { get; init; }

    /// <summary>How links use mutual TLS; null on a node without a certificate.</summary>
    public PeerTlsMode? Tls { get; init; }

    /// <summary>True when links need prove nothing.</summary>
    public bool IsLoopbackOnly => Secret is null && Tls != PeerTlsMode.Require;

    /// <summary>Lines to say at the start: what is allowed and hardly meant.</summary>
    public required IReadOnlyList<string> Warnings { get; init; }

    /// <summary>Reads and checks; null for a node alone, and when a fault was added.</summary>
    public static ClusterOptions? From(EffectiveConfig config, List<ConfigFault> faults)
    {
        if (config.Text(ConfigTable.ClusterPeers).Length + config.Text(ClusterKeys.Join).Length == 0)
        {
            foreach (var key in (ConfigKey[])[ConfigTable.ListenPeer, ConfigTable.ClusterPeerSecretFile])
            {
                if (config.Text(key).Length > 0)
                {
                    faults.Add(config.Fault(
                        key, "means nothing to a node alone", "name all nodes with --cluster, or one with --join, or leave it away"));
                }
            }

            return null;
        }

        int before = faults.Count;
        var nodes = NodesOf(config, faults);
        var join = JoinOf(config, faults);
        var secret = SecretOf(config, faults);
        if (faults.Count > before)
        {
            return null;
        }

        string? own = nodes.SingleOrDefault(n => n.Node.Value == config.Number(ConfigTable.NodeId)).PeerAddress;
        if (own is null && nodes.Count > 0)
        {
            faults.Add(config.Fault(ConfigTable.ClusterPeers, $"does not name this node, {config.Text(ConfigTable.NodeId)}",
                "add it, or say with --node-id which of them this is"));
            return null;
        }

        var endPointsKey = config.Text(ConfigTable.ListenPeer).Length > 0 ? ConfigTable.ListenPeer : ConfigTable.ClusterPeers;
        string? listen = endPointsKey == ConfigTable.ListenPeer ? config.Text(ConfigTable.ListenPeer) : own;
        var endPoints = listen is null ? [] : EndPointsOf(config, endPointsKey, listen, faults);
        PeerTlsMode? tls = SecurityOptions.HasCertificate(config)
            ? Enum.Parse<PeerTlsMode>(config.Text(SecurityKeys.PeerTls), ignoreCase: true)
            : null;
        if (secret is null && tls != PeerTlsMode.Require)
        {
            DemandLoopback(config, nodes, join, endPointsKey, endPoints, faults);
        }

        return faults.Count > before ? null : new ClusterOptions
        {
            Nodes = nodes,
            Join = join,
            OwnAddress = own,
            EndPoints = endPoints,
            EndPointsKey = endPointsKey,
            Secret = secret,
            Tls = tls,
            Warnings = [.. WarningsOf(config, nodes, tls == PeerTlsMode.Require ? [] : endPoints, secret)],
        };
    }

    private static List<ClusterNode> NodesOf(EffectiveConfig config, List<ConfigFault> faults)
    {
        var nodes = new List<ClusterNode>();
        foreach (string entry in EntriesOf(config, ConfigTable.ClusterPeers))
        {
            if (Parse(entry, out var node) is not { } problem)
            {
                nodes.Add(node);
                continue;
            }

            faults.Add(config.Fault(
                ConfigTable.ClusterPeers, $"has an entry {ShownValue.Of(entry)} that {problem}", "give ID@HOST:PEERPORT"));
        }

        foreach (var twice in nodes.GroupBy(n => n.Node).Where(g => g.Count() > 1))
        {
            faults.Add(config.Fault(ConfigTable.ClusterPeers, $"names node {twice.Key} twice", "give each node an id of its own"));
        }

        foreach (var twice in nodes.GroupBy(n => n.PeerAddress, StringComparer.OrdinalIgnoreCase).Where(g => g.Count() > 1))
        {
            faults.Add(config.Fault(ConfigTable.ClusterPeers, $"names {twice.Key} twice", "give each node an address of its own"));
        }

        if (nodes.Count > NodesMax)
        {
            faults.Add(config.Fault(ConfigTable.ClusterPeers, $"names {nodes.Count} nodes, at most {NodesMax} are allowed",
                "name fewer: further nodes come with `logbroker cluster add-node`, and need not be named here"));
        }

        nodes.Sort((a, b) => a.Node.Value.CompareTo(b.Node.Value));
        return nodes;
    }

    private static List<string> JoinOf(EffectiveConfig config, List<ConfigFault> faults)
    {
        var join = new List<string>();
        foreach (string entry in EntriesOf(config, ClusterKeys.Join))
        {
            // An entry of --cluster will do, too.
            if (ParseAddress(entry[(entry.IndexOf('@', StringComparison.Ordinal) + 1)..], out string address) is { } problem)
            {
                faults.Add(config.Fault(
                    ClusterKeys.Join, $"has an entry {ShownValue.Of(entry)} that {problem}", "give HOST:PEERPORT of a member"));
            }
            else if (!join.Contains(address))
            {
                join.Add(address);
            }
        }

        if (join.Count > 0 && config[ConfigTable.NodeId].Origin == ConfigOrigin.Default)
        {
            faults.Add(config.Fault(
                ClusterKeys.Join, "comes without the id of this node", "give --node-id as in `logbroker cluster add-node`"));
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

    private static PeerSecret? SecretOf(EffectiveConfig config, List<ConfigFault> faults)
    {
        string path = config.Text(ConfigTable.ClusterPeerSecretFile);
        if (path.Length == 0)
        {
            return null;
        }

        var (secret, problem) = PeerSecret.Read(path);
        if (problem is not null)
        {
            faults.Add(config.Fault(ConfigTable.ClusterPeerSecretFile, problem,
                $"name a file with a secret of at least {PeerSecret.BytesMin} bytes, the same on every node"));
        }

        return secret;
    }

    private static IReadOnlyList<IPEndPoint> EndPointsOf(EffectiveConfig config, ConfigKey key, string listen, List<ConfigFault> faults)
    {
        HostPort.TryParse(listen, out var at);
        var endPoints = at.Resolve();
        if (endPoints.Count == 0)
        {
            ConfigFault fault = config.Fault(key, $"names a host that this machine cannot resolve: {ShownValue.Of(at.Host)}",
                "give an address of this machine, or say with --peer where to listen");
            faults.Add(fault with { IsUnresolvedName = true });
        }

        return endPoints;
    }

    private static void DemandLoopback(
        EffectiveConfig config,
        List<ClusterNode> nodes,
        List<string> join,
        ConfigKey endPointsKey,
        IReadOnlyList<IPEndPoint> endPoints,
        List<ConfigFault> faults)
    {
        const string Remedy = "give every node the same secret with --peer-secret-file, or mutual TLS: --tls-dir without --peer-tls";
        if (nodes.Find(n => !HostPort.IsLoopback(n.PeerAddress)) is { PeerAddress: not null } node)
        {
            faults.Add(config.Fault(ConfigTable.ClusterPeers,
                $"has node {node.Node} on another machine, {node.PeerAddress}, and peers prove nothing without a secret", Remedy));
        }
        else if (join.Find(address => !HostPort.IsLoopback(address)) is { } far)
        {
            faults.Add(config.Fault(ClusterKeys.Join, $"names another machine, {far}, and peers prove nothing without a secret", Remedy));
        }
        else if (!endPoints.All(e => IPAddress.IsLoopback(e.Address)))
        {
            faults.Add(config.Fault(endPointsKey, "is reachable from other machines, and peers prove nothing without a secret", Remedy));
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
            yield return $"{config.Text(ConfigTable.ClusterPeerSecretFile)} can be read by others than its owner: chmod 600 it";
        }

        if (secret is { HasByteOrderMark: true })
        {
            yield return $"{config.Text(ConfigTable.ClusterPeerSecretFile)} begins with a byte-order mark, as Windows saves text, and it "
                + "counts: save the file without it, or nodes whose file has none are refused";
        }

        foreach (var endPoint in endPoints.Where(e => !IPAddress.IsLoopback(e.Address)))
        {
            yield return $"Peers on {endPoint} prove the secret, but what they send is not encrypted";
        }
    }
}
