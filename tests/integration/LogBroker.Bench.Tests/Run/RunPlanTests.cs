using LogBroker.Bench.Plan;
using LogBroker.Bench.Run;
using LogBroker.Bench.Systems;
using LogBroker.Bench.Tests.Publish;

namespace LogBroker.Bench.Tests.Run;

public sealed class RunPlanTests
{
    private static readonly IReadOnlyList<IBenchedSystem> Systems =
    [
        new FakeSystem("logbroker", "sdk"), new FakeSystem("kafka", "java", "franz-go"),
        new FakeSystem("other", "its") { Absence = "no file" },
    ];

    [Fact]
    public void Rounds_of_a_scenario_are_adjacent_and_even_ones_run_in_reverse_order()
    {
        RunPlan plan = RunPlan.Create(new RunOptions { Workloads = ["W1"], Rounds = 2 }, Systems);
        string[] expected =
        [
            "W1-A#1 logbroker/sdk", "W1-A#1 kafka/java", "W1-A#1 kafka/franz-go",
            "W1-A#2 kafka/franz-go", "W1-A#2 kafka/java", "W1-A#2 logbroker/sdk",
            "W1-B#1 logbroker/sdk", "W1-B#1 kafka/java", "W1-B#1 kafka/franz-go",
            "W1-B#2 kafka/franz-go", "W1-B#2 kafka/java", "W1-B#2 logbroker/sdk",
        ];
        Assert.Equal(expected, plan.Runs.Select(r => r.Title));
        Assert.Equal([0, 1, 2, 0, 1, 2, 0, 1, 2, 0, 1, 2], plan.Runs.Select(r => r.Turn));
    }

    [Fact]
    public void A_write_workload_has_four_columns_on_the_same_brokers_with_each_pair_adjacent()
    {
        IReadOnlyList<PlannedRun> runs = FourColumns();
        Assert.Equal(
            ["kafka B", "logbroker Defaults", "kafka Defaults", "logbroker A"], runs.Select(r => $"{r.System.Name} {r.Scenario.Class}"));
        Assert.Single(runs.DistinctBy(r => BrokerSetup.Of(r.Scenario)));
        Assert.Distinct(runs.Select(r => r.DirectoryName));
    }

    [Fact]
    public void A_resumed_run_distinguishes_the_two_columns_of_a_broker()
    {
        IReadOnlyList<PlannedRun> runs = FourColumns();
        var log = new ResultLog(Report.SampleResults.File(), _ => { });
        foreach (PlannedRun run in runs.Take(3))
        {
            log.Add(run, SingleRun.Empty(run, DateTimeOffset.UnixEpoch));
        }

        Assert.Equal([true, true, true, false], runs.Select(log.Has));
    }

    [Fact]
    public void The_full_plan_begins_with_three_nodes_and_has_three_rounds_of_at_most_16_scenarios()
    {
        RunPlan plan = RunPlan.Create(new RunOptions { Full = true }, Systems);
        Assert.InRange(plan.Scenarios.Count, 1, 16);
        Assert.Equal(3, plan.Scenarios[0].Nodes);
        Assert.Equal(LoadKind.Failover, plan.Runs.Last(r => r.Scenario.Nodes == 3).Scenario.Kind);
        Assert.All(PublicationTests.Charted, scenario => Assert.Contains(plan.Runs, r => r.Scenario.Name == scenario.Name && r.Round == 3));
    }

    [Fact]
    public void Only_the_full_plan_warms_up_in_bulk_and_never_a_running_cluster()
    {
        var full = new RunOptions { Full = true, CloudDirectory = "volume" };
        Assert.All(RunPlan.Create(full, Systems).Runs, run => Assert.True(run.Scenario.HasBulkWarmup));

        RunOptions[] others = [new(), new() { Quick = true }, new() { Full = true, KafkaCluster = "127.0.0.1:1" }];
        Assert.DoesNotContain(others.SelectMany(options => RunPlan.Create(options, Systems).Scenarios), s => s.HasBulkWarmup);
    }

    [Fact]
    public void The_full_plan_climbs_the_ladder_of_three_nodes_only_at_the_defaults()
    {
        RunPlan plan = RunPlan.Create(new RunOptions { Full = true, CloudDirectory = "volume" }, Systems);
        PlannedRun[] ladders = [.. plan.Runs.Where(r => r.Scenario.Kind == LoadKind.Ladder)];
        Assert.Equal([DefaultsScenarios.LadderOnThreeNodes with { HasBulkWarmup = true }], ladders.Select(r => r.Scenario).Distinct());
        Assert.Equal(["logbroker", "kafka"], ladders.Where(r => r.Round == 3).Select(r => r.System.Name).Distinct());
    }

    [Fact]
    public void Scenarios_that_share_a_broker_are_adjacent_so_that_it_warms_up_once()
    {
        BrokerSetup?[] setups = [.. RunPlan.Create(new RunOptions { Full = true }, Systems).Runs.Select(r => BrokerSetup.Of(r.Scenario))];
        Assert.Equal(setups.Distinct(), setups.Where((setup, i) => i == 0 || setup != setups[i - 1]));
    }

    [Fact]
    public void The_usual_plan_has_two_rounds_and_begins_with_the_defaults()
    {
        RunPlan plan = RunPlan.Create(new RunOptions(), Systems);
        Assert.Equal(WorkloadCatalogue.Usual.Order(), plan.Scenarios.Select(s => s.Name).Order());
        Assert.Equal(DurabilityClass.Defaults, plan.Scenarios[0].Class);
        Assert.Equal(2, plan.Runs.Max(r => r.Round));
    }

    [Fact]
    public void An_unavailable_system_is_skipped_with_the_reason()
    {
        RunPlan plan = RunPlan.Create(new RunOptions { Scenarios = ["W1-A"] }, Systems);
        Assert.Equal(["other: no file"], plan.LeftOut);
        Assert.DoesNotContain(plan.Runs, r => r.System.Name == "other");
        Assert.Throws<UsageException>(() => RunPlan.Create(new RunOptions { Systems = ["other"] }, Systems));
    }

    [Fact]
    public void The_quick_plan_is_one_short_round_of_LogBroker_and_Kafka_with_its_better_client()
    {
        RunPlan plan = RunPlan.Create(new RunOptions { Quick = true }, Systems);
        Assert.Equal(WorkloadCatalogue.Quick, plan.Scenarios.Select(s => s.Name));
        Assert.Equal(["kafka/franz-go", "logbroker/sdk"], plan.Runs.Select(r => $"{r.System.Name}/{r.Client}").Distinct());
        Assert.All(plan.Runs, r => Assert.Equal(1, r.Round));
        Assert.True(plan.Runs.Sum(r => (r.Scenario.Warmup + r.Scenario.Duration).TotalSeconds) <= 80);
    }

    [Fact]
    public void Reading_also_runs_on_a_LogBroker_of_its_own_that_does_not_verify()
    {
        RunPlan plan = RunPlan.Create(new RunOptions { Scenarios = ["BULK-read"], Rounds = 1 }, Systems);
        Assert.Equal(["logbroker", "kafka", "logbroker-unverified"], plan.Runs.Select(r => r.BrokerName).Distinct());
        Assert.False(plan.Runs[0].IsSameAs(SingleRun.Empty(plan.Runs[^1], default)));
    }

    [Fact]
    public void Duration_options_apply_only_to_scenarios_that_are_bounded_by_time()
    {
        RunPlan plan = RunPlan.Create(new RunOptions { Scenarios = ["W1-A", "W8-warm-1"], Seconds = 3, WarmupSeconds = 0 }, Systems);
        Assert.Equal(TimeSpan.FromSeconds(3), plan.Scenarios[0].Duration);
        Assert.Equal(TimeSpan.Zero, plan.Scenarios[0].Warmup);
        Assert.Contains(plan.Scenarios[1], WorkloadCatalogue.All.Single(w => w.Id == "W8").Scenarios);
    }

    [Fact]
    public void Scenarios_that_depend_on_the_disk_run_on_the_cloud_volume_too_with_brokers_of_their_own()
    {
        var options = new RunOptions { Scenarios = ["BULK-write", "BULK-read"], CloudDirectory = "volume" };
        IReadOnlyList<Scenario> scenarios = RunPlan.Create(options, Systems).Scenarios;
        Assert.Equal(["BULK-write", "BULK-read", "BULK-write-cloud"], scenarios.Select(s => s.Name));
        Assert.NotEqual(BrokerSetup.Of(scenarios[0]), BrokerSetup.Of(scenarios[2]));
    }

    private static IReadOnlyList<PlannedRun> FourColumns() => RunPlan.Create(
        new RunOptions { Scenarios = ["BULK-write"], Rounds = 1 },
        [new FakeSystem("logbroker", "franz-go"), new FakeSystem("kafka", "franz-go")]).Runs;
}
