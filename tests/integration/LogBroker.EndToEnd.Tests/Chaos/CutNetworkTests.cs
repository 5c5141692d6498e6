using LogBroker.Chaos;

namespace LogBroker.EndToEnd.Tests;

/// <summary>Faults 21 to 27: network partitions, made with namespaces and proxies.</summary>
[Collection(ScenarioDefinition.Name)]
[Guarantee("Acknowledged means durable")]
public sealed class CutNetworkTests
{
    private const int Seed = 11;
    private static readonly TimeSpan CallTime = TimeSpan.FromSeconds(5);

    [HeavyFact]
    [Guarantee("A majority elects a leader")]
    public async Task Fault21_22_23_25_full_one_way_and_partial_partitions_and_slow_links_lose_no_record()
    {
        var network = await ScenarioTest.OrSkipAsync(NamespaceNetwork.MakeAsync());
        await ScenarioTest.RunAsync(ScenarioTest.Small with { Network = network }, faults: 5, leaderChanges: 2, async scenario =>
        {
            var random = new Random(Seed);
            await FireAtLeaderAsync(scenario, leader => NetworkFaults.Isolate(scenario, leader, random));
            await FireAtLeaderAsync(scenario, leader => NetworkFaults.Mute(scenario, leader, random));
            await FireAtLeaderAsync(scenario, leader => NetworkFaults.Deafen(scenario, leader, random));
            int last = await scenario.LeaderAsync();
            await scenario.FireAsync(
                NetworkFaults.Separate(scenario, last, ChaosScenario.Others(last)[0], random), () => scenario.ProgressAsync(60));
            await scenario.FireAsync(NetworkFaults.Narrow(scenario, await scenario.LeaderAsync()), () => scenario.ProgressAsync(60));
        });
    }

    [HeavyFact]
    [Guarantee("Acknowledged means durable")]
    public Task Fault22_a_leader_that_cannot_receive_or_cannot_send_is_replaced() =>
        ScenarioTest.RunAsync(ScenarioTest.Small with { HasProxies = true }, faults: 2, leaderChanges: 2, async scenario =>
        {
            var random = new Random(Seed);
            await FireAtLeaderAsync(scenario, leader => NetworkFaults.Mute(scenario, leader, random));
            await FireAtLeaderAsync(scenario, leader => NetworkFaults.Deafen(scenario, leader, random));
        });

    [HeavyFact]
    public Task Fault24_25_flapping_links_clogs_delays_and_resets_lose_nothing() =>
        ScenarioTest.RunAsync(ScenarioTest.Small with { HasProxies = true }, faults: 4, leaderChanges: 0, async scenario =>
        {
            var random = new Random(Seed);
            foreach (string kind in new[] { "links flap", "swizzle-clog", "everything is late", "connections are reset" })
            {
                var fault = NetworkFaults.All.Single(k => k.Name == kind).Make(scenario, random);
                await scenario.FireAsync(fault, () => Task.CompletedTask);
                await scenario.ProgressAsync(60);
            }
        });

    [Fact]
    [Guarantee("No duplicates and no reordering")]
    public Task Fault26_27_lost_responses_and_late_requests_cause_no_duplicates() =>
        ScenarioTest.RunAsync(ScenarioTest.Small with { HasProxies = true }, faults: 2, leaderChanges: 1, async scenario =>
        {
            int leader = await scenario.LeaderAsync();
            int epoch = scenario.Leaders.EpochOf(0);
            await scenario.FireAsync(NetworkFaults.DropResponses(scenario, leader), () => Wait.ForAsync(TimeSpan.FromSeconds(1)));
            await scenario.ProgressAsync(60);
            leader = await scenario.LeaderAsync();
            epoch = scenario.Leaders.EpochOf(0);
            await scenario.FireAsync(NetworkFaults.HoldRequests(scenario, leader), () => scenario.NewLeaderAsync(epoch));
            await scenario.ProgressAsync(60);
        });

    private static async Task FireAtLeaderAsync(ChaosScenario scenario, Func<int, Fault> make)
    {
        int leader = await scenario.LeaderAsync();
        int epoch = scenario.Leaders.EpochOf(0);
        await scenario.FireAsync(make(leader), async () =>
        {
            await scenario.NewLeaderAsync(epoch);
            await scenario.ProgressAsync(60);
        });
        await scenario.ProgressAsync(60);
    }
}
