using LogBroker.Chaos;

namespace LogBroker.EndToEnd.Tests;

/// <summary>Faults 16, 17 and 38: data directories that are wiped, stale, or belong to another node.</summary>
[Collection(ScenarioDefinition.Name)]
public sealed class LostDiskTests
{
    [HeavyFact]
    [Guarantee("Acknowledged means durable")]
    public Task Fault16_a_wiped_node_rejoins_and_copies_all_records() =>
        ScenarioTest.RunAsync(ScenarioTest.Small, faults: 2, leaderChanges: 1, async scenario =>
        {
            int leader = await scenario.LeaderAsync();
            await scenario.FireAsync(DiskFaults.Wipe(scenario, leader), () => scenario.ProgressAsync(60));
            await scenario.ProgressAsync(60);
            // Killing another node shows that the wiped one votes again.
            await scenario.FireAsync(ProcessFaults.Kill(scenario, ChaosScenario.Others(leader)[0]), () => scenario.ProgressAsync(60));
        });

    [HeavyFact]
    [Guarantee("Acknowledged means durable")]
    public Task Fault17_a_disk_that_is_rolled_back_loses_nothing() =>
        ScenarioTest.RunAsync(ScenarioTest.Small, faults: 1, leaderChanges: 0, async scenario =>
        {
            int follower = ChaosScenario.Others(await scenario.LeaderAsync())[0];
            await scenario.FireAsync(DiskFaults.RollBack(scenario, follower), () => scenario.ProgressAsync(60));
            await scenario.ProgressAsync(60);
        });

    [Fact]
    public Task Fault38_a_second_process_on_a_directory_and_a_directory_of_another_node_are_refused() =>
        ScenarioTest.RunAsync(ScenarioTest.Small, faults: 2, leaderChanges: 0, async scenario =>
        {
            int leader = await scenario.LeaderAsync();
            await scenario.FireAsync(ProcessFaults.SecondProcess(scenario, leader), () => scenario.ProgressAsync(30));
            int victim = ChaosScenario.Others(leader)[0];
            int other = ChaosScenario.Others(leader)[1];
            var cluster = scenario.Cluster;
            scenario.Note($"fault 38: node {victim} is started on a copy of the directory of node {other}");
            await cluster.KillAsync(victim);
            await cluster.KillAsync(other);
            await cluster.Disks.SaveAsync(other);
            string own = cluster.Disks.DataDirectory(victim);
            Directory.Move(own, own + ".aside");
            Directory.Move(cluster.Disks.SavedDirectory(other), own);
            string[] words = [.. cluster.Words(victim)];
            var (code, _, error) = await Shell.TryRunAsync(words[0], words[1..]);
            Assert.NotEqual(0, code);
            Assert.Contains($"{victim}", error, StringComparison.Ordinal);
            Assert.Contains($"{other}", error, StringComparison.Ordinal);
            Directory.Delete(own, recursive: true);
            Directory.Move(own + ".aside", own);
            await cluster.ReviveAsync();
            await scenario.ProgressAsync(60);
        });
}
