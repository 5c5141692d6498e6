using LogBroker.Client;
using LogBroker.Protocol;

namespace LogBroker.Chaos;

/// <summary>Starts, throttles and cancels partition reassignments, and checks the final placement. One change at a time.</summary>
internal sealed class PartitionChanges(
    LoadContext context, ClusterOperator op, OneNodeFaults faults, MembershipTally tally, Random random, Action<string> note)
{
    /// <summary>The replication factor between changes, enough to survive the loss of a node.</summary>
    public const int Replicas = 3;

    /// <summary>Less than the writers send to one partition.</summary>
    private const int SlowBytesPerSecond = 1024;

    private ChaosCluster Cluster => context.Cluster;

    /// <summary>Reassigns some partitions. Half of the time a second target assignment is set before the first completes.</summary>
    public async Task MoveAsync()
    {
        WantedNodes[] first = RandomTargets(() => Replicas);
        WantedNodes[] second = random.Next(2) == 0 ? [] : [.. first.Select(target => target with { NodeIds = Choose(Replicas) })];
        var pause = TimeSpan.FromMilliseconds(random.Next(1000));
        await faults.DuringAsync(async () =>
        {
            await ReassignAsync(first);
            if (second.Length > 0)
            {
                await Wait.ForAsync(pause);
                await ReassignAsync(second);
            }
        });
        await EndsOnAsync(second.Length > 0 ? second : first);
    }

    /// <summary>Changes the replication factor of some partitions to between 1 and the node count, then back to 3.</summary>
    public async Task ResizeAsync()
    {
        WantedNodes[] resized = RandomTargets(() => random.Next(1, Cluster.Nodes.Count + 1));
        await faults.DuringAsync(() => ReassignAsync(resized));
        await EndsOnAsync(resized);
        WantedNodes[] back = [.. resized.Select(target => target with { NodeIds = Choose(Replicas) })];
        await faults.DuringAsync(() => ReassignAsync(back));
        await EndsOnAsync(back);
    }

    /// <summary>Carries out the plan that the cluster proposes.</summary>
    public async Task EvenOutAsync()
    {
        WantedNodes[] planned = [.. (await op.CallAsync("reassign", admin => admin.PlanMovesAsync())).Wanted];
        await faults.DuringAsync(() => ReassignAsync(planned));
        await EndsOnAsync(planned);
    }

    /// <summary>Throttles two reassignments so that they cannot finish. Cancels one, and lifts the throttle for the other.</summary>
    public async Task ThrottleAndCancelAsync()
    {
        var before = await op.PlacementAsync();
        WantedNodes[] both = [.. Shuffled(Enumerable.Range(0, context.PartitionsCount)).Take(2).Select(p => ToNewNode(before, p))];
        await ThrottleAsync(SlowBytesPerSecond);
        await ReassignAsync(both);
        await op.UntilAsync("the throttled move copies", report => report.IsFromController
            && report.Moves.Any(move => Is(move, both[0]) && move.State != MoveState.Waiting));
        bool isConfirmed = false;
        await faults.DuringAsync(async () =>
        {
            isConfirmed = await CancelAsync(both[0]);
            await ThrottleAsync(0);
        });
        await EndsOnAsync([both[1]]);

        // The fault can lose the response. Then the placement tells whether the move was cancelled or had completed.
        var after = await op.PlacementAsync();
        if (isConfirmed || !after.Of(both[0].Partition).SequenceEqual(both[0].NodeIds))
        {
            await CheckCancelledAsync(before, both[0]);
        }
    }

    /// <summary>Kills the target node of a reassignment, which must report that it waits for that node and remain cancellable.</summary>
    public async Task CancelWithoutNewNodeAsync()
    {
        var before = await op.PlacementAsync();
        var target = ToNewNode(before, random.Next(context.PartitionsCount));
        int node = target.NodeIds.Except(before.Of(target.Partition)).Single();
        await ThrottleAsync(SlowBytesPerSecond);
        await ReassignAsync([target]);
        note($"kill -9 of node {node}");
        await Cluster.KillAsync(node);
        await op.UntilAsync($"the move waits for node {node}", report => report.IsFromController && report.Moves.Any(move =>
            Is(move, target) && (move.HasEnded || (move.State == MoveState.Waiting && Names(move.Reason, node)))));
        bool isConfirmed = await CancelAsync(target);
        await ThrottleAsync(0);
        if (isConfirmed)
        {
            await CheckCancelledAsync(before, target);
        }

        note($"node {node} starts again");
        await Cluster.StartAsync(node);
        tally.Count(MembershipTally.Kills);
        await op.RestAsync();
    }

    private static bool Is(PartitionMove move, WantedNodes target) => move.Topic == target.Topic && move.Partition == target.Partition;

    private static bool Names(string reason, int node) => reason.Split(' ', ',', ':', ';', '.').Contains($"{node}");

    private static string Describe(WantedNodes target) => $"{target.Topic}/{target.Partition} to {string.Join(',', target.NodeIds)}";

    /// <summary>Returns false if the reassignment had completed, or if the call was a retry.</summary>
    private async Task<bool> CancelAsync(WantedNodes target)
    {
        string command = $"cancel-moves of {target.Topic}/{target.Partition}";
        note(command);
        var plan = await op.CallAsync(command, admin => admin.CancelMovesAsync([new TopicPartition(target.Topic, target.Partition)]));
        return plan.Moves.Count > 0;
    }

    private async Task CheckCancelledAsync(Placement before, WantedNodes target)
    {
        await EndsOnAsync([target with { NodeIds = before.Of(target.Partition) }]);
        tally.Count(MembershipTally.Cancelled);
    }

    private Task ReassignAsync(WantedNodes[] targets)
    {
        string command = $"reassign {string.Join("; ", targets.Take(context.PartitionsCount).Select(Describe))} ({targets.Length} in all)";
        note(command);
        return op.OrderAsync(command, admin => admin.ReassignAsync(targets));
    }

    private Task ThrottleAsync(int bytesPerSecond)
    {
        note($"throttle {bytesPerSecond}");
        return op.OrderAsync("throttle", admin => admin.ThrottleMovesAsync(bytesPerSecond));
    }

    private async Task EndsOnAsync(WantedNodes[] targets)
    {
        await op.RestAsync();
        var after = await op.PlacementAsync();
        foreach (var target in targets)
        {
            if (after.Partitions[new TopicPartition(target.Topic, target.Partition)] is var nodes && !nodes.SequenceEqual(target.NodeIds))
            {
                context.AddProblem($"all moves have ended; the wish was {Describe(target)}, and it is on {string.Join(',', nodes)}");
            }
        }
    }

    private WantedNodes[] RandomTargets(Func<int> replicas) =>
    [
        .. Shuffled(Enumerable.Range(0, context.PartitionsCount))
            .Take(random.Next(2, context.PartitionsCount + 1))
            .Select(partition => new WantedNodes(context.Topic, partition, Choose(replicas()))),
    ];

    /// <summary>One replica goes to a node that has none.</summary>
    private WantedNodes ToNewNode(Placement now, int partition) => new(
        context.Topic,
        partition,
        Shuffled([.. Shuffled(now.Of(partition)).Skip(1), Shuffled(now.Nodes.Except(now.Of(partition)))[0]]));

    private int[] Choose(int count) => Shuffled(Cluster.Nodes.Select(node => node.Id))[..count];

    private int[] Shuffled(IEnumerable<int> numbers)
    {
        int[] all = [.. numbers];
        random.Shuffle(all);
        return all;
    }
}
