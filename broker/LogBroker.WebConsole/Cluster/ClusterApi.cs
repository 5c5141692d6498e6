using LogBroker.Client;

namespace LogBroker.WebConsole;

/// <summary>Nodes, health, moves and the nodes' settings.</summary>
internal static class ClusterApi
{
    private const int TroubledMax = 200;
    private const int MovesMax = 200;
    private const int ServersMax = 3;

    /// <summary>Returns the data of <c>logbroker cluster status</c> and <c>logbroker cluster moves</c>.</summary>
    public static async Task<object> DescribeAsync(ApiCall call)
    {
        Task<object?> moving = MovesAsync(call);
        SurveyView view = await NodeSurvey.RunAsync(call.Session.FastClient, call.Client, topic: null, call.Cancellation);
        PartitionView[] userPartitions = [.. view.Partitions.Where(p => !p.IsInternal)];
        PartitionView[] troubled = [.. view.Partitions.Where(p => p.State != PartitionState.Online || p.IsUnderReplicated)];
        return new
        {
            view.ClusterId,
            view.Nodes,
            ClusterHealth.Of(view).Findings,
            Topics = userPartitions.DistinctBy(p => p.Topic).Count(),
            Partitions = userPartitions.Length,
            TroubledCount = troubled.Length,
            Troubled = troubled.OrderBy(p => p.IsInternal).ThenBy(p => p.State == PartitionState.Online).Take(TroubledMax)
                .Select(p => new { p.Topic, p.Partition, p.LeaderNodeId, p.ReplicaNodeIds, p.Progress, p.State, p.Detail }),
            Moving = await moving,
        };
    }

    /// <summary>The addresses and the security that a client needs to connect.</summary>
    public static async Task<object> AddressesAsync(ApiCall call)
    {
        ClusterMetadata cluster = await call.Client.Cluster.GetMetadataAsync(cancellationToken: call.Cancellation);
        NodeEndpoint own = call.Session.Node;
        IEnumerable<string> servers = cluster.Nodes.Select(node => node.Address).Where(address => address.Length > 0).Take(ServersMax);
        return new { Grpc = string.Join(',', servers), own.UsesTls, own.Kafka, own.KafkaProtocol };
    }

    /// <summary>The configuration of one node.</summary>
    public static async Task<object> SettingsAsync(ApiCall call)
    {
        long id = call.Number("node") ?? throw new ArgumentException("the parameter node is missing");
        IReadOnlyList<BrokerNode> nodes = (await call.Client.Cluster.GetMetadataAsync(cancellationToken: call.Cancellation)).Nodes;
        BrokerNode node = nodes.FirstOrDefault(n => n.NodeId == id && n.Address.Length > 0)
            ?? throw new ArgumentException($"there is no node {id}; the nodes are {string.Join(", ", nodes.Select(n => n.NodeId))}");

        // A client with a single server cannot fail over to another node.
        await using var client = new LogBrokerClient(call.Session.FastClient.Options with { Servers = node.Address });
        return new { Nodes = nodes.Select(n => n.NodeId), Settings = await client.Cluster.ListConfigAsync(call.Cancellation) };
    }

    /// <summary>Returns the moves in progress, or null on failure, so that the rest of the page still shows.</summary>
    private static async Task<object?> MovesAsync(ApiCall call)
    {
        try
        {
            MovesReport report = await call.Session.FastClient.Cluster.ListMovesAsync(call.Cancellation);
            PartitionMove[] active = [.. report.Moves.Where(m => !m.HasEnded).OrderBy(m => m.State == MoveState.Waiting)];
            return new { Count = active.Length, Moves = active.Take(MovesMax), report.ThrottleBytesPerSecond };
        }
        catch (LogBrokerException)
        {
            return null;
        }
    }
}
