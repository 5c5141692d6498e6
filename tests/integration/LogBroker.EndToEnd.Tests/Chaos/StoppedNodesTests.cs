using LogBroker.Chaos;

namespace LogBroker.EndToEnd.Tests;

/// <summary>Faults 18 to 20, 30 and 32: nodes and clients that are slow, stopped or starved.</summary>
[Collection(ScenarioDefinition.Name)]
public sealed class StoppedNodesTests
{
    private const int Seed = 7;

    [HeavyFact]
    public Task Fault18_a_slow_disk_of_the_leader_delays_and_loses_nothing() =>
        ScenarioTest.RunAsync(ScenarioTest.Small with { HasSlowDisk = true }, faults: 1, leaderChanges: 0, async scenario =>
        {
            await scenario.FireAsync(
                SlowDisk.Of(scenario, await scenario.LeaderAsync(), milliseconds: 700), () => scenario.ProgressAsync(100));
        });

    [Fact]
    [Guarantee("Acknowledged means durable")]
    public Task Fault19_a_paused_leader_is_fenced_when_it_resumes() =>
        ScenarioTest.RunAsync(ScenarioTest.Small, faults: 1, leaderChanges: 1, async scenario =>
        {
            int leader = await scenario.LeaderAsync();
            int epoch = scenario.Leaders.EpochOf(0);
            await scenario.FireAsync(ProcessFaults.Pause(scenario, 19, leader), async () =>
            {
                await scenario.NewLeaderAsync(epoch);
                await scenario.ProgressAsync(100);
            });
            await scenario.ProgressAsync(60);
        });

    [Fact]
    [Guarantee("Overload does not stop a broker")]
    public Task Fault20_a_paused_follower_and_a_stalled_consumer_do_not_delay_others() =>
        ScenarioTest.RunAsync(ScenarioTest.Small, faults: 2, leaderChanges: 0, async scenario =>
        {
            int follower = ChaosScenario.Others(await scenario.LeaderAsync())[0];
            await scenario.FireAsync(ProcessFaults.Pause(scenario, 20, follower), () => scenario.ProgressAsync(150));
            await scenario.FireAsync(ProcessFaults.HoldReader(scenario, new Random(Seed)), () => scenario.ProgressAsync(150));
        });

    [HeavyFact]
    public Task Fault30_a_node_without_file_descriptors_serves_again_when_it_has_some() =>
        ScenarioTest.RunAsync(ScenarioTest.Small, faults: 1, leaderChanges: 0, async scenario =>
        {
            int follower = ChaosScenario.Others(await scenario.LeaderAsync())[0];
            await scenario.FireAsync(Starvation.Descriptors(scenario, follower), () => scenario.ProgressAsync(100));
            await scenario.InSyncAsync(follower);
        });

    [HeavyFact]
    public Task Fault32_a_leader_with_little_cpu_loses_nothing() =>
        ScenarioTest.RunAsync(ScenarioTest.Small, faults: 1, leaderChanges: 0, async scenario =>
        {
            await scenario.FireAsync(Starvation.Cpu(scenario, await scenario.LeaderAsync()), () => scenario.ProgressAsync(100));
        });
}
