using System.Text.RegularExpressions;
using LogBroker.Client;
using LogBroker.Protocol;

namespace LogBroker.Cli;

/// <summary>Builds the command line that starts a newly added node.</summary>
internal static class NodeStartCommandLine
{
    /// <summary>How many peers <c>--join</c> lists: more than one, so that the new node can join while one is down.</summary>
    private const int MembersMax = 3;

    private static readonly Dictionary<string, string> ShortFlags = new()
    {
        ["Listen:Insecure"] = "--insecure",
        ["Cluster:PeerSecretFile"] = "--peer-secret-file",
        ["Cluster:PeerTls"] = "--peer-tls",
        ["Tls:Directory"] = "--tls-dir",
        ["Auth:SuperUsers"] = "--super-user",
        ["Listeners:Grpc"] = "--grpc-listeners",
        ["Listeners:Kafka"] = "--kafka-listeners",
        ["Listeners:Security"] = "--listener-security",
        ["Archive:Url"] = "--archive",
    };

    /// <summary>Builds the command from the cluster's reachable members and the settings of one of them.</summary>
    public static async Task<string> OfAsync(CommandContext context, LogBrokerClient client, int node, string peer, CancellationToken ct)
    {
        ClusterNodes cluster = await client.Cluster.ListNodesAsync(server: null, ct);
        IEnumerable<string> members = cluster.Nodes
            .Where(n => n.NodeId != node && n.State == NodeState.Heard && n.PeerAddress.Length > 0)
            .Select(n => n.PeerAddress).Take(MembersMax);
        List<string> words = ["logbrokerd", "--node-id", $"{node}", "--join", string.Join(',', members)];
        IReadOnlyList<NodeConfigEntry> config = await ConfigAsync(client, ct);
        if (config.Count == 0)
        {
            context.Info("warning: you may not read the configuration; add the other nodes' Tls, Auth and Archive settings to the command");
        }

        if (config.Any(entry => entry is { Key: "Listeners:Grpc" or "Listeners:Kafka", Value.Length: > 0 }))
        {
            context.Info("warning: the listeners are those of a member; check their addresses, and add the advertised ones");
        }

        if (config.Any(entry => entry.Key == "Archive:Url" && entry.Value.Length > 0))
        {
            context.Info("the new node needs access to the archive: the same credentials or mount as the other nodes");
        }

        return string.Join(' ', words.Concat(FlagsOf(config, node, peer)).Select(ShellCommandLine.Quoted));
    }

    /// <summary>
    /// Converts the settings that an existing node shares with its cluster to flags for the new node. Paths get the new node's id, and
    /// <c>--host</c> is added if the existing node sets one.
    /// </summary>
    public static IEnumerable<string> FlagsOf(IReadOnlyList<NodeConfigEntry> config, int node, string peer)
    {
        string member = Regex.Escape(config.FirstOrDefault(entry => entry.Key == "Node:Id")?.Value ?? $"{node}");
        foreach ((string key, string value, _, _, _) in config.Where(entry => entry is { Origin: not "default", Value.Length: > 0 }))
        {
            if (key == "Node:Host")
            {
                yield return "--host";
                yield return Regex.Replace(peer, ":[0-9]+$", "").Trim('[', ']');
            }
            else if (IsShared(key))
            {
                bool isPath = key.EndsWith("File", StringComparison.Ordinal) || key.EndsWith("Directory", StringComparison.Ordinal);
                yield return ShortFlags.GetValueOrDefault(key) ?? "--" + key.ToLowerInvariant();
                yield return isPath ? Regex.Replace(value, $"node-{member}(?![0-9])", $"node-{node}") : value;
            }
        }
    }

    /// <summary>True for a setting that describes the cluster, and not the machine of one node.</summary>
    private static bool IsShared(string key) => key switch
    {
        "Auth:AuditFile" or "Archive:UploadMemory" or "Archive:CacheMemory" or "Queues:MemoryMax" => false,
        "Cluster:MetadataVoters" or "Cluster:AutoBalance" or "Cluster:ReplaceAfter" or "Console:SampleInterval" => true,
        _ => ShortFlags.ContainsKey(key)
            || key.Split(':')[0] is "Tls" or "Auth" or "Archive" or "TopicDefaults" or "Groups" or "Transactions" or "Queues",
    };

    private static async Task<IReadOnlyList<NodeConfigEntry>> ConfigAsync(LogBrokerClient client, CancellationToken ct)
    {
        try
        {
            return await client.Cluster.ListConfigAsync(ct);
        }
        catch (LogBrokerException e) when (e.Reason == ErrorCode.NotAuthorized)
        {
            return [];
        }
    }
}
