using System.Diagnostics;
using LogBroker.Bench.Plan;
using LogBroker.Bench.Results;

namespace LogBroker.Bench.Systems.Nodes;

/// <summary>The loads that stop and start nodes or reassign partitions. The procedure is the same for every system.</summary>
internal static class NodeLoads
{
    /// <summary>
    /// Repeats these steps: start an open loop and warm it up; stop the first partition's leader; once all partitions have leaders, run for
    /// the duration and stop the loop cleanly; restart the node and wait until all replicas are in sync.
    /// </summary>
    /// <param name="nodes">The cluster.</param>
    /// <param name="loads">The client.</param>
    /// <param name="scenario">The durations, and how the node is stopped.</param>
    /// <param name="ends">How often.</param>
    /// <param name="cancellationToken">Ends it.</param>
    /// <exception cref="BenchException">A node does not come back, or the load failed.</exception>
    public static async Task<ClientResult> FailoverAsync(
        INodes nodes, ISteadyLoads loads, Scenario scenario, int ends, CancellationToken cancellationToken)
    {
        var losses = new List<NodeLoss>();
        var sum = new AcknowledgedSum();
        for (int end = 0; end < ends; end++)
        {
            await nodes.WaitInSyncAsync(cancellationToken);
            await using ISteadyLoad load = await loads.StartAsync(scenario, cancellationToken);
            await Task.Delay(scenario.Warmup, cancellationToken);
            int lost = await nodes.LeaderOfFirstPartitionAsync(cancellationToken);
            long atTicks = Stopwatch.GetTimestamp();
            Task ended = nodes.EndAsync(lost, scenario.NodeEnd == RestartKind.Kill, cancellationToken);
            await nodes.WaitForLeadersWithoutAsync(lost, cancellationToken);
            TimeSpan moved = Stopwatch.GetElapsedTime(atTicks);
            await ended;
            await Task.Delay(scenario.Duration, cancellationToken);
            SteadyResult seen = await load.StopAsync(cancellationToken);
            long startTicks = Stopwatch.GetTimestamp();
            await nodes.StartAsync(lost, cancellationToken);
            await nodes.WaitInSyncAsync(cancellationToken);
            TimeSpan inSync = Stopwatch.GetElapsedTime(startTicks);
            losses.Add(new NodeLoss(seen.LongestGap(atTicks, long.MaxValue)?.TotalSeconds, moved.TotalSeconds, inSync.TotalSeconds));
            sum.Add(seen.Client);
        }

        return sum.Result(scenario) with { NodeLosses = losses };
    }

    /// <summary>
    /// An open loop with all nodes, for comparison; then a node that does not lead the first partition is stopped, data is written without
    /// it and brought to the disk, the loop starts again, and the node with it.
    /// </summary>
    /// <exception cref="BenchException">The node does not come back, or a load failed.</exception>
    public static async Task<ClientResult> RejoinAsync(
        INodes nodes, ISteadyLoads loads, Scenario scenario, IProcessStarter processes, CancellationToken cancellationToken)
    {
        var sum = new AcknowledgedSum();
        await nodes.WaitInSyncAsync(cancellationToken);
        long beforeTicks;
        SteadyResult before;
        await using (ISteadyLoad load = await loads.StartAsync(scenario, cancellationToken))
        {
            // Wait for JIT warm-up, which would otherwise make the baseline easy to beat.
            await Task.Delay(scenario.Warmup + (scenario.Duration / 2), cancellationToken);
            beforeTicks = Stopwatch.GetTimestamp();
            await Task.Delay(scenario.Duration / 2, cancellationToken);
            before = await load.StopAsync(cancellationToken);
        }

        sum.Add(before.Client);
        int away = (await nodes.LeaderOfFirstPartitionAsync(cancellationToken) + 1) % nodes.Count;
        await nodes.EndAsync(away, scenario.NodeEnd == RestartKind.Kill, cancellationToken);
        await nodes.WaitForLeadersWithoutAsync(away, cancellationToken);
        ClientResult written = await loads.WriteAsync(scenario, cancellationToken);
        sum.Add(written);
        // Flush now, so that writeback does not slow down the next phase.
        await processes.RunAsync("sync", [], cancellationToken: cancellationToken);

        await using ISteadyLoad during = await loads.StartAsync(scenario, cancellationToken);
        await Task.Delay(scenario.Warmup, cancellationToken);
        long startTicks = Stopwatch.GetTimestamp();
        TimeSpan start = await nodes.StartAsync(away, cancellationToken);
        await nodes.WaitInSyncAsync(cancellationToken);
        long inSyncTicks = Stopwatch.GetTimestamp();
        SteadyResult seen = await during.StopAsync(cancellationToken);
        sum.Add(seen.Client);
        TimeSpan all = Stopwatch.GetElapsedTime(startTicks, inSyncTicks);
        long bytes = (written.RecordsAcknowledged ?? 0) * scenario.ValueBytes;
        return sum.Result(scenario) with
        {
            NodeReturn = new NodeReturn(
                bytes, start.TotalSeconds, (all - start).TotalSeconds, before.AckP99(beforeTicks, long.MaxValue),
                seen.AckP99(startTicks, inSyncTicks)),
        };
    }

    /// <summary>
    /// Places the empty partitions on the first half of the nodes and writes the data. An open loop warms up, then runs as long again as a
    /// baseline. All partitions then move repeatedly between the halves, with a rest of the duration after each move. A pause during the
    /// rest counts for the move, because old replicas are deleted then.
    /// </summary>
    /// <exception cref="BenchException">A move did not end, or a load failed.</exception>
    public static async Task<ClientResult> MoveAsync(
        IMovingNodes nodes, ISteadyLoads loads, Scenario scenario, CancellationToken cancellationToken)
    {
        var sum = new AcknowledgedSum();
        await nodes.MoveAsync(Half(scenario, 0), cancellationToken);
        sum.Add(await loads.WriteAsync(scenario, cancellationToken));

        await using ISteadyLoad load = await loads.StartAsync(scenario, cancellationToken);
        await Task.Delay(scenario.Warmup, cancellationToken);
        long calmTicks = Stopwatch.GetTimestamp();
        await Task.Delay(scenario.Warmup, cancellationToken);
        var spans = new List<(long From, TimeSpan Time, long Until)>();
        long firstTicks = Stopwatch.GetTimestamp();
        for (long from = firstTicks; spans.Count < scenario.Repeats; from = spans[^1].Until)
        {
            await nodes.MoveAsync(Half(scenario, (spans.Count + 1) % 2), cancellationToken);
            TimeSpan time = Stopwatch.GetElapsedTime(from);
            await Task.Delay(scenario.Duration, cancellationToken);

            // A pause that has not ended when the last rest is over counts too.
            spans.Add((from, time, spans.Count == scenario.Repeats - 1 ? long.MaxValue : Stopwatch.GetTimestamp()));
        }

        SteadyResult seen = await load.StopAsync(cancellationToken);
        sum.Add(seen.Client);
        return sum.Result(scenario) with
        {
            Moves = [.. spans.Select(s => new TimedMove(s.Time.TotalSeconds, seen.LongestGap(s.From, s.Until)?.TotalSeconds))],
            PauseWithoutMovesSeconds = seen.LongestGap(calmTicks, firstTicks)?.TotalSeconds,
        };
    }

    /// <summary>Ends the node that leads the first partition, and returns the time until every partition has a leader elsewhere.</summary>
    public static async Task<TimeSpan> LoseNodeAsync(INodes nodes, bool isKilled, CancellationToken cancellationToken)
    {
        int lost = await nodes.LeaderOfFirstPartitionAsync(cancellationToken);
        long atTicks = Stopwatch.GetTimestamp();
        Task ended = nodes.EndAsync(lost, isKilled, cancellationToken);
        await nodes.WaitForLeadersWithoutAsync(lost, cancellationToken);
        TimeSpan moved = Stopwatch.GetElapsedTime(atTicks);
        await ended;
        return moved;
    }

    /// <summary>For each partition the first (0) or the second (1) half of the nodes, which take turns in being preferred.</summary>
    private static int[][] Half(Scenario scenario, int half) =>
    [
        .. Enumerable.Range(0, scenario.Partitions).Select(p => (int[])
            [.. Enumerable.Range(p, scenario.Replicas).Select(i => (half * scenario.Replicas) + (i % scenario.Replicas) + 1)]),
    ];

    /// <summary>Adds up what several programs have written.</summary>
    private sealed class AcknowledgedSum
    {
        private ClientResult? _last;
        private long? _records = 0;
        private ulong? _checksum = 0;

        public void Add(ClientResult client)
        {
            _last = client;
            _records += client.RecordsAcknowledged;
            _checksum = unchecked(_checksum + client.ValuesChecksum);
        }

        public ClientResult Result(Scenario scenario) => new()
        {
            Client = _last?.Client ?? throw new BenchException($"{scenario.Name} ends no node"),
            RecordsAcknowledged = _records,
            ValuesChecksum = _checksum,
            CommandLine = _last.CommandLine,
            Remark = _last.Remark,
        };
    }
}
