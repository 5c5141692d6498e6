using LogBroker.Client;

namespace LogBroker.Chaos;

/// <summary>Finishes a storm: restores all processes, waits for the group to reach the log end, and checks both histories.</summary>
internal sealed class StormEnd(StormScenario scenario, HistoryRecorder recorder, Func<Task> stopWriting, Func<Task> stopWatching)
{
    private static readonly TimeSpan SettleTime = TimeSpan.FromSeconds(60);

    public async Task<StormOutcome> RunAsync(GroupCheckOptions minimum)
    {
        long startedNs = GroupHistory.NowNs;
        foreach (var member in scenario.Members.Where(member => member.Process.IsPaused))
        {
            scenario.Resume(member);
        }

        await TryAsync(scenario.Cluster.ReviveAsync, "the start of all nodes");
        await TryAsync(stopWriting, "the end of all writers");
        var replicas = await new FinalReads(scenario.Load).ReadAsync(SettleTime);
        var log = Enumerable.Range(0, scenario.Settings.Partitions).Select(partition => LogOf(replicas, partition)).ToArray();
        await TryAsync(() => SettleAsync(log), "the group at the end");
        var settled = TimeSpan.FromTicks((GroupHistory.NowNs - startedNs) / 100);
        await TryAsync(() => ChaosReader.CaughtUpAsync(scenario.Readers, replicas, SettleTime), "readers at the end");
        await TryAsync(stopWatching, "the end of the watch");
        await scenario.BuryAsync();
        foreach (var member in scenario.Members)
        {
            await TryAsync(() => scenario.StopAsync(member), $"the end of member {member.Id}");
        }

        foreach (string end in scenario.Cluster.UnexpectedEnds)
        {
            scenario.Load.AddProblem(end);
        }

        if (!scenario.Watch.Forged.Keys.Any(reason => reason.Contains("MEMBER", StringComparison.Ordinal)))
        {
            scenario.Load.AddProblem("vacuous: no commit of a former membership was refused as such");
        }

        var group = GroupChecker.Check(scenario.History.Events, minimum with { Log = log });
        var writes = HistoryChecker.Check(recorder.History, new CheckOptions
        {
            Replicas = replicas,
            ReplicaReadsMin = scenario.Cluster.Nodes.Sum(node => scenario.Load.PartitionsOf(node.Id).Length),
            AcksMin = (long)(scenario.Settings.Time.TotalSeconds * 20),
            ReadsMin = (long)(scenario.Settings.Time.TotalSeconds * 20 * scenario.Readers.Count),
        });
        return new StormOutcome(
            group, writes, scenario.Load.Problems, scenario.Watch.Forged, scenario.Watch.CoordinatorsCount, scenario.MemberErrors, settled,
            scenario.TailOfLogs());
    }

    private static IReadOnlyList<RecordValue> LogOf(IReadOnlyList<ReplicaRead> replicas, int partition) =>
        replicas.FirstOrDefault(read => read.Partition == partition)?.Records.Select(record => record.Value).ToArray() ?? [];

    // The sessions of members killed at the last moment must expire first.
    private async Task SettleAsync(IReadOnlyList<RecordValue>[] log)
    {
        await using var client = scenario.Load.NewClient("end");
        string missing = "?";
        await Wait.UntilAsync(
            async () =>
            {
                try
                {
                    var committed = await scenario.Watch.RequestAsync(client, CancellationToken.None);
                    missing = string.Join(", ", log.Select((records, p) => (Partition: p, End: (long)records.Count))
                        .Where(p => committed.GetValueOrDefault(p.Partition) != p.End)
                        .Select(p => $"{p.Partition}@{committed.GetValueOrDefault(p.Partition)} of {p.End}"));
                    return missing.Length == 0;
                }
                catch (LogBrokerException e)
                {
                    missing = e.Message;
                    return false;
                }
            },
            SettleTime,
            () => $"everything is committed; not {missing}");
    }

    private async Task TryAsync(Func<Task> step, string what)
    {
        try
        {
            await step();
        }
        catch (Exception e) when (e is TimeoutException or InvalidOperationException)
        {
            scenario.Load.AddProblem($"{what}: {e.Message}");
        }
    }
}
