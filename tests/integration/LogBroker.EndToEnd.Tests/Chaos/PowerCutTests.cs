using System.Text.RegularExpressions;
using LogBroker.Chaos;
using LogBroker.TestKit;

namespace LogBroker.EndToEnd.Tests;

/// <summary>Faults 3 to 5: power cuts, on loop images.</summary>
public sealed class PowerCutTests
{
    [Fact]
    [Guarantee("Acknowledged means durable")]
    public Task Fault4_a_power_cut_of_all_nodes_at_once_loses_nothing_that_was_acknowledged() =>
        ScenarioTest.RunAsync(ScenarioTest.Small with { HasImages = true }, faults: 2, leaderChanges: 1, async scenario =>
        {
            for (int i = 0; i < 2; i++)
            {
                await scenario.FireAsync(DiskFaults.CutPower(scenario, 4, 1, 2, 3), () => Task.CompletedTask);
                await scenario.ProgressAsync(100);
            }
        });

    [HeavyFact]
    public Task Fault4_records_that_only_the_journals_hold_survive_a_power_cut_of_all_nodes() =>
        ScenarioTest.RunAsync(ScenarioTest.Small with { HasImages = true, Partitions = 8 }, faults: 2, leaderChanges: 1, async scenario =>
        {
            ChaosCluster cluster = scenario.Cluster;
            bool HasJournal(ChaosNode node) =>
                File.ReadAllText(cluster.Disks.DataDirectory(node.Id) + "/meta.json").Contains("journal", StringComparison.Ordinal);

            for (int i = 0; i < 2; i++)
            {
                await Wait.UntilAsync(() => cluster.Nodes.All(HasJournal), TimeSpan.FromMinutes(3), () => "each node has a journal");
                await scenario.ProgressAsync(200);
                await scenario.FireAsync(DiskFaults.CutPower(scenario, 4, 1, 2, 3), () => Task.CompletedTask);
                await scenario.ProgressAsync(100);
            }

            IEnumerable<string> logs = cluster.Nodes.Select(node => File.ReadAllText(cluster.LogPath(node.Id)));
            Assert.Contains(logs, log => Regex.IsMatch(log, "Replayed [1-9][0-9]* bytes from the journal"));
            Assert.DoesNotContain(logs, log => log.Contains("The journal is damaged", StringComparison.Ordinal));
        });

    [HeavyFact]
    [Guarantee("Acknowledged means durable")]
    public Task Fault3_a_power_cut_of_the_leader_loses_nothing_that_was_acknowledged() =>
        ScenarioTest.RunAsync(ScenarioTest.Small with { HasImages = true }, faults: 1, leaderChanges: 1, async scenario =>
        {
            int leader = await scenario.LeaderAsync();
            int epoch = scenario.Leaders.EpochOf(0);
            await scenario.FireAsync(DiskFaults.CutPower(scenario, 3, leader), () => scenario.NewLeaderAsync(epoch));
            await scenario.ProgressAsync(100);
        });

    /// <summary>
    /// Shows that these tests can fail: if the disks ignore syncs, the same power cut loses acknowledged records, and the checker reports
    /// it.
    /// </summary>
    [HeavyFact]
    public async Task A_power_cut_exposes_disks_that_ignore_syncs()
    {
        const int TriesMax = 5;
        int tries = 1;
        while (!await AreFoundOutAsync(isLast: tries == TriesMax))
        {
            tries++;
        }
    }

    /// <summary>False when the kernel had written everything by itself before the power went, so that nothing was lost.</summary>
    private static async Task<bool> AreFoundOutAsync(bool isLast)
    {
        var settings = ScenarioTest.Small with { HasImages = true, HasSlowDisk = true };
        await using var scenario = await ScenarioTest.OrSkipAsync(ChaosScenario.StartAsync(settings));
        for (int node = 1; node <= NodeNetwork.NodesCount; node++)
        {
            scenario.SlowDisk!.Delay(node, SlowDisk.Lie);
        }

        await scenario.ProgressAsync(300);
        await scenario.FireAsync(DiskFaults.CutPower(scenario, 4, 1, 2, 3), () => Task.CompletedTask);
        var outcome = await scenario.FinishAsync(new CheckOptions());
        if (!outcome.Report.Kinds.Contains(Anomaly.LostOnReplica) && !isLast)
        {
            return false;
        }

        Assert.Contains(Anomaly.LostOnReplica, outcome.Report.Kinds);
        Assert.NotEmpty(outcome.Report.Losses);
        return true;
    }

    /// <summary>
    /// Pause A, write through B and C, cut B's power, pause C, resume A, start B. Another system then elected a leader without the
    /// acknowledged records and diverged permanently (NATS#7567), because it had acknowledged records that B had not synced.
    /// </summary>
    [HeavyFact]
    [Guarantee("Acknowledged means durable")]
    public Task Fault5_S27_a_power_cut_between_pauses_causes_no_divergence_and_no_loss() =>
        ScenarioTest.RunAsync(ScenarioTest.Small with { HasImages = true }, faults: 1, leaderChanges: 1, async scenario =>
        {
            int a = await scenario.LeaderAsync();
            var fault = DiskFaults.PauseAndPowerCut(scenario, a, ChaosScenario.Others(a)[0], ChaosScenario.Others(a)[1]);
            await scenario.FireAsync(fault, () => scenario.ProgressAsync(60));
            await scenario.ProgressAsync(60);
        });
}
