using LogBroker.Chaos;
using LogBroker.Client;

namespace LogBroker.EndToEnd.Tests.Groups;

/// <summary>Three nodes, and the one that coordinates a group is killed with SIGKILL while the group consumes.</summary>
[Guarantee("Consumers see committed records in order")]
public sealed class CoordinatorFailoverTests
{
    private const int Members = 3;

    /// <summary>
    /// From the kill until the group has committed further in every partition, those that the killed node led included.
    /// </summary>
    private static readonly TimeSpan ResumesWithin = TimeSpan.FromSeconds(30);

    private static readonly TimeSpan WaitLimit = TimeSpan.FromSeconds(60);

    [HeavyFact]
    public async Task A_killed_coordinator_is_replaced_within_30_s_and_no_member_loses_a_partition_or_an_offset()
    {
        var settings = new StormSettings { Seed = 1, Time = TimeSpan.FromSeconds(5), NodesCount = 3, SessionSeconds = 15 };
        await using var scenario = await StormScenario.StartAsync(settings, Members);
        await using var client = scenario.Load.NewClient("test");
        await Wait.UntilAsync(() => IsSettledAsync(scenario, client), WaitLimit, () => "every member has its share");
        await Wait.UntilAsync(
            async () => (await CommittedAsync(scenario, client)).All(c => c > 20), WaitLimit, () => "the group has committed");
        int coordinator = scenario.Watch.Coordinator;
        long[] before = await CommittedAsync(scenario, client);
        long killedNs = GroupHistory.NowNs;
        await scenario.Cluster.KillAsync(coordinator);
        await Wait.UntilAsync(
            async () => (await CommittedAsync(scenario, client)).Zip(before).All(pair => pair.First > pair.Second),
            WaitLimit,
            () => "the group commits further in every partition");
        var resumed = TimeSpan.FromMilliseconds((GroupHistory.NowNs - killedNs) / 1e6);
        await Wait.UntilAsync(() => scenario.Watch.Coordinator != coordinator, WaitLimit, () => "another node coordinates");
        await scenario.Cluster.StartAsync(coordinator);

        // The sessions expire if the members' heartbeats do not reach the new coordinator.
        long overNs = GroupHistory.NowNs + ((settings.SessionSeconds + 1) * 1_000_000_000L);
        await Wait.UntilAsync(() => GroupHistory.NowNs > overNs, WaitLimit, () => "a session is over");
        long assignedNs = scenario.History.Events.Where(e => e.Kind == GroupEventKind.Assigned).Max(e => e.Ns);
        Assert.True(assignedNs < killedNs, "partitions were given out anew");
        Assert.DoesNotContain(scenario.History.Events, e => e.Kind is GroupEventKind.Lost or GroupEventKind.Revoked && e.Ns > killedNs);
        var outcome = await scenario.FinishAsync(new GroupCheckOptions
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

    /// <summary>The group is stable: all partitions are assigned evenly, and the members and the coordinator agree on that.</summary>
    private static async Task<bool> IsSettledAsync(StormScenario scenario, LogBrokerClient client)
    {
        int[] shares =
        [
            .. scenario.History.Events.Where(e => e.Kind is GroupEventKind.Assigned or GroupEventKind.Revoked or GroupEventKind.Lost)
                .GroupBy(e => e.Member)
                .Select(same => same.Sum(e => e.Kind == GroupEventKind.Assigned ? 1 : -1)),
        ];
        try
        {
            return shares.Length == Members && shares.All(share => share == scenario.Settings.Partitions / Members)
                && (await client.Groups.DescribeAsync(StormScenario.Group)).State == GroupState.Stable;
        }
        catch (LogBrokerException)
        {
            return false;
        }
    }

    /// <summary>The committed offsets by partition; 0 if nothing is committed yet, or while no coordinator responds.</summary>
    private static async Task<long[]> CommittedAsync(StormScenario scenario, LogBrokerClient client)
    {
        try
        {
            var committed = await scenario.Watch.RequestAsync(client, CancellationToken.None);
            return [.. Enumerable.Range(0, scenario.Settings.Partitions).Select(p => committed.GetValueOrDefault(p))];
        }
        catch (LogBrokerException)
        {
            return new long[scenario.Settings.Partitions];
        }
    }
}
