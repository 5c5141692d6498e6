using System.Text.Json;
using LogBroker.Client;
using LogBroker.Hosting;
using LogBroker.Protocol;
using LogBroker.Server.GrpcApi;

namespace LogBroker.EndToEnd.Tests.Cli;

/// <summary><c>cluster scrub</c> and health against three nodes whose scrubbers report what the test sets.</summary>
public sealed class CliScrubTests : IAsyncLifetime
{
    private static readonly DamagedReplica Serving = new(new("orders", 0), "a\e[2J.log at byte 61", IsQuarantined: false);

    private StubCluster _cluster = null!;

    public async ValueTask InitializeAsync()
    {
        _cluster = await StubCluster.StartAsync();
        _cluster[1] = 1;
    }

    public ValueTask DisposeAsync() => _cluster.DisposeAsync();

    [Fact]
    public async Task Without_wait_it_says_how_to_follow_the_passes()
    {
        CliRun run = (await Run("scrub", "-t", "orders")).MustSucceed();
        Assert.Empty(run.Output);
        Assert.Contains("3 of 3 nodes; follow it with: logbroker cluster scrub --topic orders --wait", run.Error);
        Assert.False(Scrubber(1).Polled.IsCompleted);
    }

    [Theory]
    [InlineData("restarted", "it has restarted")]
    [InlineData("failed", "it is starting")]
    public async Task A_node_without_a_result_is_named_and_is_no_success(string state, string problem)
    {
        Scrubber(2).Pass = null;
        Scrubber(2).Refusal = state == "failed" ? new BrokerError(ErrorCode.NotLeader, "it is starting") : null;
        CliRun run = await Run("scrub", "--wait");
        Assert.Equal(8, run.ExitCode);
        Assert.StartsWith($"1\tdone\t2\t2048\t2048\t0\t0\n2\t{state}\t", run.Output);
        Assert.Contains($"node 2 is not checked: {problem}", run.Error);
    }

    [Fact]
    public async Task Remaining_damage_is_bounded_shown_as_text_and_decides_the_exit_code()
    {
        Scrubber(1).Pass = null;
        Scrubber(3).Pass = Scrubber(3).Pass! with { RepairedReplicas = 1, Damage = [.. Enumerable.Repeat(Serving, 102)] };
        CliRun run = await Run("scrub", "--wait", "-o", "json");
        Assert.Equal(9, run.ExitCode);
        Assert.Contains("1 repaired, 102 still damaged", run.Error);
        Assert.Contains(@"orders/0 on node 3 is damaged, and still serves: a\x1b[2J.log at byte 61", run.Error);
        Assert.Contains("node 3 has 2 more damaged replicas", run.Error);
        using var json = JsonDocument.Parse(run.Output);
        Assert.Equal(100, json.RootElement.GetProperty("nodes")[2].GetProperty("damage").GetArrayLength());
    }

    [Fact]
    public async Task An_interruption_and_a_timeout_say_that_the_passes_continue()
    {
        Scrubber(2).Pass = Scrubber(2).Pass! with { CheckedBytes = 1024, IsDone = false };
        using var interrupted = new CancellationTokenSource();
        Task<CliRun> waiting = CliRun.With(["cluster", "scrub", "--wait", "-s", _cluster.ServersOf(1)], interrupted: interrupted.Token);
        await Task.WhenAny(Scrubber(2).Polled, waiting);
        await interrupted.CancelAsync();
        Assert.Equal(130, (await waiting).ExitCode);
        Assert.Contains("the scrub continues", (await waiting).Error);

        CliRun late = await Run("scrub", "--wait", "--timeout", "3s");
        Assert.Equal(7, late.ExitCode);
        Assert.Contains("5.0 KiB of 6.0 KiB checked, 2 of 3 nodes done", late.Error);
        Assert.Contains("the scrub continues", late.Error);
    }

    [Fact]
    public async Task Health_warns_of_damage_that_still_serves_but_not_of_an_old_cycle()
    {
        Scrubber(2).Status = Scrubber(2).Status with { CycleAgeMs = 30 * TimeSpan.MillisecondsPerDay };
        Assert.EndsWith("; scrub cycle age 30d 0h\n", (await Run("health")).MustSucceed().Output);

        DamagedReplica quarantined = Serving with { Partition = new("orders", 1), IsQuarantined = true };
        Scrubber(2).Status = Scrubber(2).Status with { Damage = [.. Enumerable.Repeat(quarantined, 20), Serving] };
        CliRun health = await Run("health");
        Assert.Equal(10, health.ExitCode);
        Assert.Equal(
            @"WARNING: node 2: 1 partition is damaged, and still serves: orders/0 (a\x1b[2J.log at byte 61); "
                + "follow docs/operations/damaged-data.md; see: logbroker cluster scrub --wait --topic orders\n",
            health.Output);

        await using var client = new LogBrokerClient(_cluster.ServersOf(2));
        ScrubState scrub = (await client.Cluster.GetStatusAsync(TestContext.Current.CancellationToken)).Scrub!;
        Assert.Equal((21, 10, false), (scrub.DamagedReplicas, scrub.Damage.Count, scrub.Damage[0].IsQuarantined));
    }

    [Fact]
    public void The_problem_names_no_topic_that_the_caller_may_not_describe()
    {
        var problem = Assert.Single(ClusterProblems.OfDamage([Serving], _ => false));
        Assert.Equal("1 partition is damaged, and still serves; follow docs/operations/damaged-data.md", problem.Sentence);
        Assert.Equal("logbroker cluster scrub --wait", problem.Command);
    }

    private StubScrubber Scrubber(int node) => _cluster.Nodes[node - 1].Broker.Scrubber;

    private Task<CliRun> Run(params string[] args) => CliRun.Of(["cluster", .. args, "-s", _cluster.ServersOf(1)]);
}
