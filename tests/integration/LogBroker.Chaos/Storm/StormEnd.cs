using LogBroker.Client;

namespace LogBroker.Chaos;

/// <summary>Finishes a storm: restores all processes, waits for the group to reach the log end, and checks both histories.</summary>
internal sealed class StormEnd(StormScene scene, HistoryRecorder recorder, Func<Task> stopWriting, Func<Task> stopWatching)
{
    private static readonly TimeSpan SettleTime = TimeSpan.FromSeconds(60);

    public async Task<StormOutcome> RunAsync(GroupCheckOptions minimum)
    {
        long startedNs = GroupHistory.NowNs;
        foreach (var member in scene.Members.Where(member => member.Process.IsPaused))
        {
            scene.Resume(member);
        }

        await TryAsync(scene.Cluster.ReviveAsync, "the start of all nodes");
        await TryAsync(stopWriting, "the end of all writers");
        var replicas = await new FinalReads(scene.Load).ReadAsync(SettleTime);
        var log = Enumerable.Range(0, scene.Settings.Partitions).Select(partition => LogOf(replicas, partition)).ToArray();
        await TryAsync(() => SettleAsync(log), "the group at the end");
        var settled = TimeSpan.FromTicks((GroupHistory.NowNs - startedNs) / 100);
        await TryAsync(() => ChaosReader.CaughtUpAsync(scene.Readers, replicas, SettleTime), "readers at the end");
        await TryAsync(stopWatching, "the end of the watch");
        await scene.BuryAsync();
        foreach (var member in scene.Members)
        {
            await TryAsync(() => scene.StopAsync(member), $"the end of member {member.Id}");
        }

        foreach (string end in scene.Cluster.UnexpectedEnds)
        {
            scene.Load.AddProblem(end);
        }

        if (!scene.Watch.Forged.Keys.Any(reason => reason.Contains("MEMBER", StringComparison.Ordinal)))
        {
            scene.Load.AddProblem("vacuous: no commit of a former membership was refused as such");
        }

        var group = GroupChecker.Check(scene.History.Events, minimum with { Log = log });
        var writes = HistoryChecker.Check(recorder.History, new CheckOptions
        {
            Replicas = replicas,
            ReplicaReadsMin = scene.Cluster.Nodes.Sum(node => scene.Load.PartitionsOf(node.Id).Length),
            AcksMin = (long)(scene.Settings.Time.TotalSeconds * 20),
            ReadsMin = (long)(scene.Settings.Time.TotalSeconds * 20 * scene.Readers.Count),
        });
        return new StormOutcome(
            group, writes, scene.Load.Problems, scene.Watch.Forged, scene.Watch.CoordinatorsCount, scene.Said, settled, scene.TailOfLogs());
    }

    private static IReadOnlyList<RecordValue> LogOf(IReadOnlyList<ReplicaRead> replicas, int partition) =>
        replicas.FirstOrDefault(read => read.Partition == partition)?.Records.Select(record => record.Value).ToArray() ?? [];

    // The sessions of members killed at the last moment must expire first.
    private async Task SettleAsync(IReadOnlyList<RecordValue>[] log)
    {
        await using var client = scene.Load.NewClient("end");
        string missing = "?";
        await Wait.UntilAsync(
            async () =>
            {
                try
                {
                    var committed = await scene.Watch.AskAsync(client, CancellationToken.None);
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
            scene.Load.AddProblem($"{what}: {e.Message}");
        }
    }
}
