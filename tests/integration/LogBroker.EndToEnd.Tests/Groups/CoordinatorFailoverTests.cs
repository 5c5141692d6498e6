using LogBroker.Chaos;
using LogBroker.Client;

namespace LogBroker.EndToEnd.Tests.Groups;

/// <summary>Three nodes, and the one that coordinates a group is killed with SIGKILL while the group consumes.</summary>
public sealed class CoordinatorFailoverTests
{
    private const int Members = 3;

    /// <summary>
    /// From the kill until the group has committed further in every partition, those that the killed node led included.
    /// </summary>
    private static readonly TimeSpan ResumesWithin = TimeSpan.FromSeconds(30);

    private static readonly TimeSpan Patience = TimeSpan.FromSeconds(60);

    [HeavyFact]
    public async Task A_killed_coordinator_is_replaced_within_30_s_and_nobody_loses_a_partition_or_an_offset()
    {
        var settings = new StormSettings { Seed = 1, Time = TimeSpan.FromSeconds(5), NodesCount = 3, SessionSeconds = 15 };
        await using var scene = await StormScene.StartAsync(settings, Members);
        await using var client = scene.Load.NewClient("test");
        await Wait.UntilAsync(() => IsSettledAsync(scene, client), Patience, () => "every member has its share");
        await Wait.UntilAsync(
            async () => (await CommittedAsync(scene, client)).All(c => c > 20), Patience, () => "the group has committed");
        int coordinator = scene.Watch.Coordinator;
        long[] before = await CommittedAsync(scene, client);
        long killedNs = GroupHistory.NowNs;
        await scene.Cluster.KillAsync(coordinator);
        await Wait.UntilAsync(
            async () => (await CommittedAsync(scene, client)).Zip(before).All(pair => pair.First > pair.Second),
            Patience,
            () => "the group commits further in every partition");
        var resumed = TimeSpan.FromMilliseconds((GroupHistory.NowNs - killedNs) / 1e6);
        await Wait.UntilAsync(() => scene.Watch.Coordinator != coordinator, Patience, () => "another node coordinates");
        await scene.Cluster.StartAsync(coordinator);

        // The sessions end if the new coordinator does not hear the members.
        long overNs = GroupHistory.NowNs + ((settings.SessionSeconds + 1) * 1_000_000_000L);
        await Wait.UntilAsync(() => GroupHistory.NowNs > overNs, Patience, () => "a session is over");
        long assignedNs = scene.History.Events.Where(e => e.Kind == GroupEventKind.Assigned).Max(e => e.Ns);
        Assert.True(assignedNs < killedNs, "partitions were given out anew");
        Assert.DoesNotContain(scene.History.Events, e => e.Kind is GroupEventKind.Lost or GroupEventKind.Revoked && e.Ns > killedNs);
        var outcome = await scene.FinishAsync(new GroupCheckOptions
        {
            SessionNs = settings.Minimum.SessionNs,
            HeartbeatNs = settings.Minimum.HeartbeatNs,
            AssignmentsMin = settings.Partitions,
            CommitsMin = 20,
        });
        Assert.True(outcome.IsValid, outcome.ToString());
        Assert.True(resumed < ResumesWithin, $"consumption was back everywhere after {resumed}");
        TestContext.Current.TestOutputHelper?.WriteLine($"back everywhere after {resumed.TotalSeconds:0.00} s");
    }

    /// <summary>All partitions are given out evenly, their members say so, and the coordinator knows: nothing moves by itself.</summary>
    private static async Task<bool> IsSettledAsync(StormScene scene, LogBrokerClient client)
    {
        int[] shares =
        [
            .. scene.History.Events.Where(e => e.Kind is GroupEventKind.Assigned or GroupEventKind.Revoked or GroupEventKind.Lost)
                .GroupBy(e => e.Member)
                .Select(same => same.Sum(e => e.Kind == GroupEventKind.Assigned ? 1 : -1)),
        ];
        try
        {
            return shares.Length == Members && shares.All(share => share == scene.Settings.Partitions / Members)
                && (await client.Groups.DescribeAsync(StormScene.Group)).State == GroupState.Stable;
        }
        catch (LogBrokerException)
        {
            return false;
        }
    }

    /// <summary>By partition; 0 where nothing is committed yet, or while nobody answers.</summary>
    private static async Task<long[]> CommittedAsync(StormScene scene, LogBrokerClient client)
    {
        try
        {
            var committed = await scene.Watch.AskAsync(client, CancellationToken.None);
            return [.. Enumerable.Range(0, scene.Settings.Partitions).Select(p => committed.GetValueOrDefault(p))];
        }
        catch (LogBrokerException)
        {
            return new long[scene.Settings.Partitions];
        }
    }
}
