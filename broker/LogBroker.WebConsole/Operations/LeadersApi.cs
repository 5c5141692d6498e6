using LogBroker.Client;
using LogBroker.Protocol;

namespace LogBroker.WebConsole;

/// <summary><c>cluster drain</c>, <c>undrain</c> and <c>transfer-leader</c>.</summary>
internal static class LeadersApi
{
    public static async Task<object> PlanDrainAsync(ApiCall call) =>
        await DrainPlan.OfAsync(new PlanLookups(call.Session.FastClient, call.Cancellation), NumberOf(call, "node"));

    public static Task<object> DrainAsync(ApiCall call) => SetDrainingAsync(call, isDraining: true);

    public static Task<object> UndrainAsync(ApiCall call) => SetDrainingAsync(call, isDraining: false);

    /// <summary>A partition's leader and replicas, and the nodes that are down or drained.</summary>
    public static async Task<object> DescribeAsync(ApiCall call)
    {
        Task<NodeConditions> nodes = NodeConditions.FetchAsync(new PlanLookups(call.Client, call.Cancellation));
        PartitionDescription partition = await PartitionAsync(call);
        return new { partition.LeaderNodeId, partition.ReplicaNodeIds, Nodes = await nodes };
    }

    /// <summary>Leadership returns to the first replica within seconds. With <c>prefer</c>, the new leader becomes that one.</summary>
    public static async Task<object> TransferAsync(ApiCall call)
    {
        int node = NumberOf(call, "node");
        int number = NumberOf(call, "partition");
        if (call.Text("prefer") is not null)
        {
            await PreferAsync(call, number, node);
        }

        return await call.Client.Cluster.TransferLeaderAsync(call.Topic, number, node, call.Cancellation);
    }

    /// <summary>Changes only the order of the replicas. A reassignment would replace the target of a move, so there must be none.</summary>
    private static async Task PreferAsync(ApiCall call, int number, int node)
    {
        MovesReport report = await call.Client.Cluster.ListMovesAsync(call.Cancellation);
        if (report.Moves.Any(move => !move.HasEnded && move.Topic == call.Topic && move.Partition == number))
        {
            throw new ArgumentException($"{call.Topic}/{number} is being reassigned, which chooses its preferred leader; wait for that");
        }

        IReadOnlyList<int> replicas = (await PartitionAsync(call)).ReplicaNodeIds;
        if (!replicas.Contains(node))
        {
            throw new ArgumentException($"node {node} holds no replica of {call.Topic}/{number}; choose {string.Join(", ", replicas)}");
        }

        var wanted = new WantedNodes(call.Topic, number, [node, .. replicas.Where(other => other != node)]);
        await call.Client.Cluster.ReassignAsync([wanted], validateOnly: false, call.Cancellation);
    }

    private static async Task<PartitionDescription> PartitionAsync(ApiCall call)
    {
        int number = NumberOf(call, "partition");
        TopicDescription topic = await call.Session.Topics.GetAsync(call.Topic, call.Cancellation);
        return topic.Partitions.FirstOrDefault(partition => partition.Partition == number)
            ?? throw new LogBrokerException(ErrorCode.UnknownTopicOrPartition, $"topic {call.Topic} has no partition {number}");
    }

    private static async Task<object> SetDrainingAsync(ApiCall call, bool isDraining)
    {
        await call.Client.Cluster.SetDrainingAsync(NumberOf(call, "node"), isDraining, call.Cancellation);
        return new { };
    }

    private static int NumberOf(ApiCall call, string name) =>
        (int)(call.Number(name, int.MaxValue) ?? throw new ArgumentException($"the parameter {name} is missing"));
}
