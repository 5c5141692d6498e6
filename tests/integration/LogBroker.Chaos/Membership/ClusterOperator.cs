using LogBroker.Client;
using LogBroker.Protocol;

namespace LogBroker.Chaos;

/// <summary>
/// Issues admin commands and waits for their completion, as an operator would. It keeps one client for the whole run, so all of the
/// client's bootstrap servers may have been removed by the end. Thread-safe.
/// </summary>
internal sealed class ClusterOperator(LoadContext context, MembershipTally tally) : IAsyncDisposable
{
    public static readonly TimeSpan Deadline = TimeSpan.FromSeconds(90);

    private static readonly TimeSpan Pause = TimeSpan.FromMilliseconds(100);

    private readonly LogBrokerClient _client = context.NewClient("operator");

    /// <summary>Retries a call until it succeeds, because one node is down most of the time.</summary>
    /// <exception cref="TimeoutException">The call kept failing.</exception>
    public async Task<T> CallAsync<T>(string what, Func<ClusterAdmin, Task<T>> call)
    {
        T? response = default;
        string lastError = "";
        await Wait.UntilAsync(
            async () =>
            {
                try
                {
                    response = await call(_client.Cluster);
                    return true;
                }
                catch (LogBrokerException e)
                {
                    lastError = $"{e.Reason}: {e.Message}";
                    tally.CountReason($"refused, {lastError}");
                    await Wait.ForAsync(Pause);
                    return false;
                }
            },
            Deadline,
            () => $"the cluster takes \"{what}\"; it says {lastError}");
        return response!;
    }

    /// <inheritdoc cref="CallAsync"/>
    public Task OrderAsync(string what, Func<ClusterAdmin, Task> call) => CallAsync(what, async admin =>
    {
        await call(admin);
        return true;
    });

    /// <summary>Waits until every move has ended and no node waits for its removal.</summary>
    public Task RestAsync() => UntilAsync("every move has ended", report => report.IsAtRest);

    /// <summary>Polls the reassignments until a condition holds. Each one in progress must report why it is not complete.</summary>
    /// <exception cref="TimeoutException">The condition did not hold in time. The message has the last reported status.</exception>
    public Task UntilAsync(string what, Func<MovesReport, bool> isSo)
    {
        MovesReport? report = null;
        return Wait.UntilAsync(
            async () =>
            {
                report = await CallAsync("list the moves", admin => admin.ListMovesAsync());
                foreach (var move in report.Moves.Where(move => !move.HasEnded))
                {
                    tally.CountReason($"{move.State}: {move.Reason}");
                    if (string.IsNullOrWhiteSpace(move.Reason))
                    {
                        context.AddProblem($"a move has not ended and says no reason: {Describe(move)}");
                    }
                }

                if (isSo(report))
                {
                    return true;
                }

                await Wait.ForAsync(Pause);
                return context.Cluster.UnexpectedEnds is [var end, ..] ? throw new InvalidOperationException(end) : false;
            },
            Deadline,
            () => $"{what}; to be removed: [{string.Join(',', report!.RemovingNodeIds)}], from the controller: {report.IsFromController}"
                + string.Concat(report.Moves.Where(move => !move.HasEnded).Take(10).Select(move => $"\n  {Describe(move)}")));
    }

    /// <summary>The replica placement according to the controller.</summary>
    public async Task<Placement> PlacementAsync()
    {
        Placement? placement = null;
        await Wait.UntilAsync(
            async () => (placement = await CallAsync("list the partitions", OfControllerAsync)) is not null,
            Deadline,
            () => "a node says that it is the controller");
        return placement!;
    }

    /// <summary>The replica placement according to one node.</summary>
    public static async Task<Placement> PlacementAsync(ClusterAdmin admin, string server)
    {
        var nodes = await admin.ListNodesAsync(server);
        var partitions = await admin.ListPartitionsAsync(server: server);
        return new Placement(
            [.. nodes.Nodes.Select(node => node.NodeId)],
            partitions.ToDictionary(p => new TopicPartition(p.Topic, p.Partition), p => p.ReplicaNodeIds));
    }

    public ValueTask DisposeAsync() => _client.DisposeAsync();

    private static string Describe(PartitionMove move) =>
        $"{move.Topic}/{move.Partition} from {string.Join(',', move.FromNodeIds)} to {string.Join(',', move.ToNodeIds)}, "
        + $"led by {move.LeaderNodeId}, {move.State} for {move.TimeInState.TotalSeconds:0} s: {move.Reason}";

    private async Task<Placement?> OfControllerAsync(ClusterAdmin admin)
    {
        // An isolated node briefly still believes it is the controller, so the caller heals the network first.
        int controller = (await admin.ListNodesAsync()).ControllerNodeId;
        if (controller == 0)
        {
            return null;
        }

        string server = context.Cluster.Network.ClientAddress(controller);
        return (await admin.ListNodesAsync(server)).ControllerNodeId == controller ? await PlacementAsync(admin, server) : null;
    }
}
