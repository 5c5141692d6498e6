using System.Net.Security;
using LogBroker.Protocol.V1;
using LogBroker.Rpc;

namespace LogBroker.TestTools;

/// <summary>
/// Waits for what follows a change after its response: all nodes apply the metadata, leaders begin to serve, and ended transactions get
/// their markers. It uses only the gRPC API, so it works for brokers inside the test and for processes.
/// </summary>
/// <remarks>
/// It does not wait for followers to copy records, for moves, for a leadership to return to the preferred leader, or for open transactions.
/// </remarks>
internal sealed class Settling
{
    private static readonly CallOptions InTime = new(timeout: TimeSpan.FromSeconds(10));

    private readonly Dictionary<string, GrpcChannel> _channels = [];

    private Settling(IEnumerable<string> servers, Func<SslClientAuthenticationOptions>? tls)
    {
        string scheme = tls is null ? "http" : "https";
        foreach (string server in servers)
        {
            _channels.Add(server, GrpcChannel.ForAddress($"{scheme}://{server}", new GrpcChannelOptions { Tls = tls }));
        }
    }

    /// <summary>Waits until the cluster has settled. Every partition needs a running majority.</summary>
    /// <param name="servers">HOST:PORT of every node that runs.</param>
    /// <param name="deadline">How long it may take; 30 s when null.</param>
    /// <param name="tls">The settings of a super user, if the nodes use TLS.</param>
    /// <exception cref="TimeoutException">It did not settle in time. The message names what is missing.</exception>
    public static async Task SettleAsync(
        IEnumerable<string> servers, TimeSpan? deadline = null, Func<SslClientAuthenticationOptions>? tls = null)
    {
        var cluster = new Settling(servers, tls);
        try
        {
            string? unsettled = null;
            await Wait.UntilAsync(
                async () => (unsettled = await cluster.WhyUnsettledAsync()) is null, deadline, () => $"settled, because {unsettled}");
        }
        finally
        {
            foreach (GrpcChannel channel in cluster._channels.Values)
            {
                channel.Dispose();
            }
        }
    }

    /// <summary>The leaders come last, because their lookups also wait until the markers that they have appended are committed.</summary>
    private async Task<string?> WhyUnsettledAsync()
    {
        try
        {
            await RequireMetadataAsync();
            Dictionary<int, string> servers = await RequireNodesAsync();
            await RequireMarkersAsync();
            await RequireLeadersAsync(servers);
            return null;
        }
        catch (UnsettledException e)
        {
            return e.Message;
        }
    }

    /// <summary>A node lists the registry's subjects only once it has applied all metadata that the controller has committed.</summary>
    private async Task RequireMetadataAsync()
    {
        foreach (string server in _channels.Keys)
        {
            await CallAsync(server, SchemaMethods.ListSubjects, new(), "has not applied the metadata");
        }
    }

    /// <summary>Every node must reach the running nodes, at their present addresses, and no other. Returns those addresses by id.</summary>
    private async Task<Dictionary<int, string>> RequireNodesAsync()
    {
        var servers = new Dictionary<int, string>();
        foreach (string server in _channels.Keys)
        {
            ListNodesResponse listed = await CallAsync(server, ClusterMethods.ListNodes, new(), "does not list the nodes");
            HashSet<string> reached = [.. listed.Nodes.Where(n => n.State == NodeInfo.Types.State.Heard).Select(n => n.GrpcAddress)];
            if (!reached.SetEquals(_channels.Keys))
            {
                throw new UnsettledException($"{server} reaches [{string.Join(", ", reached)}], not [{string.Join(", ", _channels.Keys)}]");
            }

            servers.Add(listed.NodeId, server);
        }

        return servers;
    }

    private async Task RequireMarkersAsync()
    {
        var coordinated = new HashSet<int>();
        int partitions = 0;
        foreach (string server in _channels.Keys)
        {
            ListTransactionsResponse listed =
                await CallAsync(server, TransactionMethods.List, new() { OnlyOpen = true }, "does not list its transactions");
            Assert.Empty(listed.NextPageToken);
            TransactionInfo? ending =
                listed.Transactions.FirstOrDefault(t => t.State is TransactionState.PrepareCommit or TransactionState.PrepareAbort);
            if (ending is not null)
            {
                string missing = string.Join(", ", ending.Partitions.Select(p => $"{p.Topic}/{p.Partition_}"));
                throw new UnsettledException($"the transaction of {ending.Producer.TransactionalId} lacks its marker in {missing}");
            }

            coordinated.UnionWith(listed.ListedPartitions);
            partitions = Math.Max(partitions, listed.PartitionCount);
        }

        if (coordinated.Count < partitions)
        {
            throw new UnsettledException($"only {coordinated.Count} of {partitions} transaction coordinators serve");
        }
    }

    private async Task RequireLeadersAsync(Dictionary<int, string> servers)
    {
        var leaderships = new List<Leadership>();
        foreach (string server in _channels.Keys)
        {
            ListClusterPartitionsResponse listed =
                await CallAsync(server, ClusterMethods.ListClusterPartitions, new(), "does not list the partitions");
            Assert.Empty(listed.NextPageToken);
            foreach (PartitionInfo partition in listed.Partitions)
            {
                if (!servers.ContainsKey(partition.LeaderNodeId))
                {
                    throw new UnsettledException($"{server} knows no running leader of {partition.Topic}/{partition.Partition}");
                }

                leaderships.Add(new Leadership(partition.Topic, partition.Partition, partition.LeaderNodeId, partition.LeaderEpoch));
            }
        }

        foreach ((Leadership leadership, int nodesThatKnowIt) in leaderships.CountBy(leadership => leadership))
        {
            if (nodesThatKnowIt < servers.Count)
            {
                throw new UnsettledException($"only {nodesThatKnowIt} of {servers.Count} nodes know of {leadership}");
            }
        }

        foreach (IGrouping<int, Leadership> ofNode in leaderships.Distinct().GroupBy(leadership => leadership.Leader))
        {
            await RequireServesAsync(servers[ofNode.Key], ofNode);
        }
    }

    /// <summary>The metadata names a leader before it serves. It looks up offsets only from then on.</summary>
    private async Task RequireServesAsync(string server, IEnumerable<Leadership> leaderships)
    {
        var request = new ListOffsetsRequest();
        foreach (Leadership leadership in leaderships)
        {
            var end = new Position { End = new() };
            request.Partitions.Add(new ListOffsetsPartition { Topic = leadership.Topic, Partition = leadership.Partition, Position = end });
        }

        ListOffsetsResponse ends = await CallAsync(server, ConsumerMethods.ListOffsets, request, "does not look up offsets");
        if (ends.Partitions.FirstOrDefault(end => end.Error is not null) is { } refused)
        {
            throw new UnsettledException($"{server} does not serve {refused.Topic}/{refused.Partition}: {refused.Error.Message}");
        }
    }

    private async Task<TResponse> CallAsync<TRequest, TResponse>(
        string server, Method<TRequest, TResponse> method, TRequest request, string meaningOfError)
    {
        try
        {
            return await _channels[server].Unary(method, request, InTime);
        }
        catch (RpcException e)
        {
            throw new UnsettledException($"{server} {meaningOfError}: {e.Status.Detail}");
        }
    }

    private sealed record Leadership(string Topic, int Partition, int Leader, int Epoch);

    private sealed class UnsettledException(string why) : Exception(why);
}
