using LogBroker.Client;
using LogBroker.Protocol;

namespace LogBroker.WebConsole;

/// <summary>The console's <c>cluster moves</c>, <c>reassign</c>, <c>cancel-moves</c> and <c>throttle</c>.</summary>
internal static class ReassignmentsApi
{
    private const int PlanBytesMax = 4 * 1024 * 1024;
    private const int SizedTopicsMax = 16;

    public static async Task<object> ListAsync(ApiCall call)
    {
        MovesReport report = await call.Client.Cluster.ListMovesAsync(call.Cancellation);
        IEnumerable<string> copying = report.Moves.Where(m => m.State == MoveState.Copying).Select(m => m.Topic).Distinct();
        Dictionary<string, IReadOnlyList<PartitionDescription>> partitions =
            (await Task.WhenAll(copying.Take(SizedTopicsMax).Select(async topic => (topic, await PartitionsAsync(call, topic)))))
                .ToDictionary();
        long? BytesToCopy(PartitionMove move) => partitions.GetValueOrDefault(move.Topic)?.ElementAtOrDefault(move.Partition)?.SizeBytes
            * move.ToNodeIds.Except(move.FromNodeIds).Count();
        return new
        {
            Summary = MoveText.Summary(report),
            report.IsFromController,
            Moves = report.Moves.OrderBy(move => move.HasEnded).Select(move => new { Move = move, BytesToCopy = BytesToCopy(move) }),
            report.ThrottleBytesPerSecond,
        };
    }

    /// <summary>Plans moves that balance the nodes, or that put a topic or one partition on given nodes. It changes nothing.</summary>
    public static async Task<object> PlanAsync(ApiCall call) => await DescribeAsync(call, await PlanMovesAsync(call));

    /// <summary>Plans the moves of an earlier plan again, from the replicas that the partitions have now.</summary>
    public static async Task<object> PlanAgainAsync(ApiCall call) => await DescribeAsync(
        call, await call.Client.Cluster.ReassignAsync(await ReadMovesAsync(call), validateOnly: true, call.Cancellation));

    /// <summary>Starts the moves that the user saw in the plan.</summary>
    public static async Task<object> StartAsync(ApiCall call) =>
        await call.Client.Cluster.ReassignAsync(await ReadMovesAsync(call), validateOnly: false, call.Cancellation);

    /// <summary>Cancels the moves that the user saw, and none that have started since.</summary>
    public static async Task<object> CancelAsync(ApiCall call) => await call.Client.Cluster.CancelMovesAsync(
        (await ReadMovesAsync(call)).Select(move => new TopicPartition(move.Topic, move.Partition)), call.Cancellation);

    /// <summary>Sets the bytes a second that each node copies; without a rate there is no limit.</summary>
    public static async Task<object> ThrottleAsync(ApiCall call)
    {
        long rate = call.Number("rate") ?? 0;
        await call.Client.Cluster.ThrottleMovesAsync(rate, call.Cancellation);
        return new { BytesPerSecond = rate };
    }

    private static async Task<object> DescribeAsync(ApiCall call, MovePlan plan) => new
    {
        plan.Moves,
        plan.Nodes,
        plan.BytesToCopy,
        RemovesReplicas = plan.Moves.Any(MoveWarnings.RemovesReplicas),
        Warnings = await MoveWarnings.DescribeAsync(call.Client, plan, call.Cancellation),
    };

    private static async Task<MovePlan> PlanMovesAsync(ApiCall call)
    {
        (string? topic, int? partition, int[] nodes, int replicas) = await call.Exchange.ReadAsync<PlanRequest>();
        if (nodes.Length == 0)
        {
            return partition is null
                ? await call.Client.Cluster.PlanMovesAsync(topic is null ? null : [topic], replicas, call.Cancellation)
                : throw new ArgumentException($"partition {partition} has no target nodes; name them, or leave the partition out");
        }

        if (topic is null || replicas < 0 || replicas > nodes.Length)
        {
            throw new ArgumentException(topic is null ? "target nodes need a topic; name one, or leave the nodes out to balance all topics"
                : $"replicas is {replicas}; with {HumanSize.Counted(nodes.Length, "target node")} it must be from 1 to {nodes.Length}");
        }

        int count = (await call.Client.Topics.GetAsync(topic, call.Cancellation)).Partitions.Count;
        IEnumerable<int> partitions = partition is { } one ? [one] : Enumerable.Range(0, count);
        return await call.Client.Cluster.ReassignAsync(
            MoveTargets.Of(partitions.Select(p => (topic, p)), nodes, replicas), validateOnly: true, call.Cancellation);
    }

    private static async Task<WantedNodes[]> ReadMovesAsync(ApiCall call) =>
        await call.Exchange.ReadAsync<WantedNodes[]>(PlanBytesMax) is [_, ..] moves && Array.TrueForAll(moves, move => move is not null)
            ? moves
            : throw new ArgumentException("the plan is empty, or has an entry that is null");

    /// <summary>Returns none on failure: a move is then listed without its size.</summary>
    private static async Task<IReadOnlyList<PartitionDescription>> PartitionsAsync(ApiCall call, string topic)
    {
        try
        {
            return (await call.Session.Topics.GetAsync(topic, call.Cancellation)).Partitions;
        }
        catch (LogBrokerException)
        {
            return [];
        }
    }

    private sealed record PlanRequest(string? Topic, int? Partition, int[] Nodes, int Replicas);
}
