using LogBroker.Cli;
using LogBroker.Client;
using LogBroker.Protocol;

namespace LogBroker.WebConsole;

/// <summary>Nodes, health and the nodes' settings.</summary>
internal static class ClusterApi
{
    private const int TroubledMax = 200;

    /// <summary>What <c>logbroker cluster status</c> knows.</summary>
    public static async Task<object> DescribeAsync(ApiCall call)
    {
        var (answers, silences) = await ClusterSurvey.AskAllAsync(call.Session.Quick, topic: null, call.Over);
        if (answers.Count == 0)
        {
            // The survey keeps no error codes. These tell a missing right from a slow node.
            await call.Client.Cluster.ListNodesAsync(server: null, call.Over);
            await call.Client.Cluster.ListPartitionsAsync(topic: null, server: null, call.Over);
            throw new LogBrokerException(ErrorCode.Busy, $"no node answers: {silences[0].Server}: {silences[0].Reason}");
        }

        ClusterView view = ClusterMerge.Merge(answers, silences);
        PartitionView[] own = [.. view.Partitions.Where(p => !p.IsInternal)];
        return new
        {
            view.ClusterId,
            view.Nodes,
            ClusterHealth.Of(view).Findings,
            Topics = own.DistinctBy(p => p.Topic).Count(),
            Partitions = own.Length,
            Troubled = view.Partitions.Where(p => p.State != PartitionState.Online || p.IsUnderReplicated)
                .OrderBy(p => p.IsInternal).ThenBy(p => p.State == PartitionState.Online).Take(TroubledMax)
                .Select(p => new { p.Topic, p.Partition, p.LeaderNodeId, p.ReplicaNodeIds, p.Progress, p.State, p.Detail }),
        };
    }

    /// <summary>The configuration of one node.</summary>
    public static async Task<object> SettingsAsync(ApiCall call)
    {
        long id = call.Number("node") ?? throw new ArgumentException("the parameter node is missing");
        IReadOnlyList<BrokerNode> nodes = (await call.Client.Cluster.GetMetadataAsync(cancellationToken: call.Over)).Nodes;
        BrokerNode node = nodes.FirstOrDefault(n => n.NodeId == id && n.Address.Length > 0)
            ?? throw new ArgumentException($"there is no node {id}; the nodes are {string.Join(", ", nodes.Select(n => n.NodeId))}");

        // A client that knows one server cannot turn to another.
        await using var client = new LogBrokerClient(call.Session.Quick.Options with { Servers = node.Address });
        return new { Nodes = nodes.Select(n => n.NodeId), Settings = await client.Cluster.ListConfigAsync(call.Over) };
    }
}
