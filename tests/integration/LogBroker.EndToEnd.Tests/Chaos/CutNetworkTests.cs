using LogBroker.Chaos;

namespace LogBroker.EndToEnd.Tests;

/// <summary>Faults 21 to 27: networks that are cut, in namespaces and by proxies.</summary>
[Collection(SceneDefinition.Name)]
public sealed class CutNetworkTests
{
    private const int Seed = 11;
    private static readonly TimeSpan CallTime = TimeSpan.FromSeconds(5);

    [HeavyFact]
    public async Task Fault21_22_23_25_in_namespaces_isolated_unheard_separated_and_narrow_nodes_lose_nothing_and_others_lead()
    {
        var network = await SceneTest.OrSkipAsync(NamespaceNetwork.MakeAsync());
        await SceneTest.RunAsync(SceneTest.Small with { Network = network }, faults: 5, leaderChanges: 2, async scene =>
        {
            var random = new Random(Seed);
            await FireAtLeaderAsync(scene, leader => NetworkFaults.Isolate(scene, leader, random));
            await FireAtLeaderAsync(scene, leader => NetworkFaults.Mute(scene, leader, random));
            await FireAtLeaderAsync(scene, leader => NetworkFaults.Deafen(scene, leader, random));
            int last = await scene.LeaderAsync();
            await scene.FireAsync(
                NetworkFaults.Separate(scene, last, ChaosScene.Others(last)[0], random), () => scene.ProgressAsync(60));
            await scene.FireAsync(NetworkFaults.Narrow(scene, await scene.LeaderAsync()), () => scene.ProgressAsync(60));
        });
    }

    [HeavyFact]
    public Task Fault22_a_leader_that_hears_nobody_or_is_heard_by_nobody_is_replaced() =>
        SceneTest.RunAsync(SceneTest.Small with { HasProxies = true }, faults: 2, leaderChanges: 2, async scene =>
        {
            var random = new Random(Seed);
            await FireAtLeaderAsync(scene, leader => NetworkFaults.Mute(scene, leader, random));
            await FireAtLeaderAsync(scene, leader => NetworkFaults.Deafen(scene, leader, random));
        });

    [HeavyFact]
    public Task Fault24_25_flapping_links_clogs_delays_and_resets_lose_nothing() =>
        SceneTest.RunAsync(SceneTest.Small with { HasProxies = true }, faults: 4, leaderChanges: 0, async scene =>
        {
            var random = new Random(Seed);
            foreach (string kind in new[] { "links flap", "swizzle-clog", "everything is late", "connections are reset" })
            {
                var fault = NetworkFaults.All.Single(k => k.Name == kind).Make(scene, random);
                await scene.FireAsync(fault, () => Task.CompletedTask);
                await scene.ProgressAsync(60);
            }
        });

    [Fact]
    public Task Fault26_27_lost_answers_and_late_requests_duplicate_nothing() =>
        SceneTest.RunAsync(SceneTest.Small with { HasProxies = true }, faults: 2, leaderChanges: 1, async scene =>
        {
            int leader = await scene.LeaderAsync();
            int epoch = scene.Leaders.EpochOf(0);
            await scene.FireAsync(NetworkFaults.LoseAnswers(scene, leader), () => Wait.ForAsync(TimeSpan.FromSeconds(1)));
            await scene.ProgressAsync(60);
            leader = await scene.LeaderAsync();
            epoch = scene.Leaders.EpochOf(0);
            await scene.FireAsync(NetworkFaults.HoldRequests(scene, leader), () => scene.NewLeaderAsync(epoch));
            await scene.ProgressAsync(60);
        });

    private static async Task FireAtLeaderAsync(ChaosScene scene, Func<int, Fault> make)
    {
        int leader = await scene.LeaderAsync();
        int epoch = scene.Leaders.EpochOf(0);
        await scene.FireAsync(make(leader), async () =>
        {
            await scene.NewLeaderAsync(epoch);
            await scene.ProgressAsync(60);
        });
        await scene.ProgressAsync(60);
    }
}
