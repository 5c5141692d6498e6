using LogBroker.Client;
using LogBroker.Protocol;

namespace LogBroker.Cli;

/// <summary>The command line that starts a node which was added.</summary>
internal static class StartCommand
{
    /// <summary>More than one, so that the node joins while a member is down.</summary>
    private const int MembersMax = 3;

    /// <summary>Flags that a new node needs when the cluster's nodes have them, by the key of their configuration.</summary>
    private static readonly (string Key, string Flag)[] Shared =
        [("Cluster:PeerSecretFile", "--peer-secret-file"), ("Tls:Directory", "--tls-dir")];

    /// <summary>Asks the cluster whom the node can join through, and what it must bring.</summary>
    public static async Task<string> OfAsync(LogBrokerClient client, int node, CancellationToken ct)
    {
        ClusterNodes cluster = await client.Cluster.ListNodesAsync(server: null, ct);
        IEnumerable<string> members = cluster.Nodes
            .Where(n => n.NodeId != node && n.State == NodeState.Heard && n.PeerAddress.Length > 0)
            .Select(n => n.PeerAddress).Take(MembersMax);
        List<string> words = ["logbrokerd", "--node-id", $"{node}", "--join", string.Join(',', members)];
        IReadOnlyList<NodeConfigEntry> config = await ConfigAsync(client, ct);
        foreach ((string key, string flag) in Shared)
        {
            if (config.FirstOrDefault(entry => entry.Key == key) is { Value: { Length: > 0 } path })
            {
                words.AddRange([flag, path.Replace($"node-{cluster.NodeId}", $"node-{node}", StringComparison.Ordinal)]);
            }
        }

        return string.Join(' ', words.Select(RepeatedCommand.Quoted));
    }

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
