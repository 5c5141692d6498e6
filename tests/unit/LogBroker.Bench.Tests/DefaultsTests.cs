using LogBroker.Bench.Machine;
using LogBroker.Bench.Report;
using LogBroker.Bench.Results;
using LogBroker.Bench.Run;
using LogBroker.Bench.Systems.Kafka;
using LogBroker.Bench.Tests.Run;
using static LogBroker.Bench.Tests.Report.SampleResults;

namespace LogBroker.Bench.Tests;

/// <summary>The workloads with each broker at its defaults.</summary>
public sealed class DefaultsTests
{
    private const string Keyed = "KEYED-100-partitions-4-producers";

    [Theory]
    [InlineData(false, 100, 100, 100, 100)]
    [InlineData(false, 100, 200, 300, 290, 300)]
    [InlineData(true, 100, 300, 310, 290, 300)]
    public void A_warm_up_lasts_while_the_rate_grows(bool isSteady, params int[] rates) =>
        Assert.Equal(isSteady, DefaultsLoads.IsSteady([.. rates.Select(rate => (double)rate)]));

    [Fact]
    public void Disk_writes_are_requests_and_sectors() =>
        Assert.Equal(new DiskWrites(50, 7 * 512), DiskCounters.Parse("   10  20  30  40   50  60   7  80 0 1 2\n"));

    [Fact]
    public void The_goals_run_each_scenario_only_on_the_systems_that_they_compare()
    {
        FakeSystem[] systems = [new("logbroker", "any"), new("logbroker-memory", "any"), new("kafka", "any"), new("nats", "any")];
        ILookup<string, string> runs =
            RunPlan.Create(new RunOptions { Goals = true }, systems).Runs.ToLookup(r => r.Scenario.Name, r => r.System.Name);
        Assert.Equal(["logbroker", "kafka", "kafka", "logbroker"], runs[Keyed]);
        Assert.Equal(["logbroker", "logbroker-memory", "logbroker-memory", "logbroker"], runs["FSYNC-1000-partitions"]);
        Assert.Equal(["logbroker", "nats", "nats", "logbroker"], runs["W6-A"]);
        Assert.Equal(DefaultsTables.GoalRuns.Select(g => g.Scenario).Distinct().Order(), runs.Select(r => r.Key).Order());
    }

    [Fact]
    public void A_run_of_the_defaults_fills_only_its_own_parts()
    {
        const string Results = "<!-- results -->\nold\n<!-- /results -->\n";
        RunSet runs = Set(
            Made(Keyed, "logbroker", "franz-go", 1, EndToEnd(3_000, 30_000)),
            Made(Keyed, "kafka", "franz-go", 1, EndToEnd(10_000, 40_000) with { IsWarmupSteady = false }));
        string page = ReportPage.Fill(Results + "<!-- defaults -->\n<!-- /defaults -->\n<!-- summary -->\n<!-- /summary -->", "a.md", runs);
        Assert.StartsWith(Results, page, StringComparison.Ordinal);
        Assert.Contains("p50 | Kafka | 3.00 ms | 10.0 ms | ≤ 0.5× | 0.300× |", page, StringComparison.Ordinal);
        Assert.Contains("p99 | Kafka | 30.0 ms | 40.0 ms | ≤ 0.5× | **0.750×** |", page, StringComparison.Ordinal);
        Assert.Contains("In 1 of 1 runs, Kafka's rate still grew", page, StringComparison.Ordinal);
        Assert.Contains("| 10,000 a second, 100 partitions, p50 | 3.00 ms | 10.0 ms |", page, StringComparison.Ordinal);
    }
}
