using LogBroker.Bench.Plan;
using LogBroker.Bench.Report;
using LogBroker.Bench.Results;
using LogBroker.Bench.Systems;
using static LogBroker.Bench.Tests.Report.SampleResults;

namespace LogBroker.Bench.Tests.Report;

public sealed class ResultTablesTests
{
    [Fact]
    public void A_cell_is_the_median_of_the_better_client_of_each_round()
    {
        string text = ResultTables.Of(Set(
            Ours("W1-A", 1, 400), Ours("W1-A", 2, 420), Theirs("W1-A", "java", 1, 100), Theirs("W1-A", "franz-go", 1, 80),
            Theirs("W1-A", "java", 2, 140), Theirs("W1-A", "franz-go", 2, 210)));
        Assert.Contains(
            "| W1-A | one producer, one partition, MB/s | 410 | 155 | 3.00× (2.00–4.00) |", text, StringComparison.Ordinal);
    }

    [Fact]
    public void A_worse_figure_is_bold()
    {
        string text = ResultTables.Of(Set(
            Ours("W1-A", 1, 80), Theirs("W1-A", "java", 1, 100),
            Made("W5-A-5000", "logbroker", "sdk", 1, EndToEnd(100, 900)), Made("W5-A-5000", "kafka", "java", 1, EndToEnd(200, 300))));
        Assert.Contains("| 80.0 | 100 | **0.800×** |", text, StringComparison.Ordinal);
        Assert.Contains("p50 | 100 µs | 200 µs | 0.500× |", text, StringComparison.Ordinal);
        Assert.Contains("p99 | 900 µs | 300 µs | **3.00×** |", text, StringComparison.Ordinal);
    }

    [Fact]
    public void The_classes_of_durability_have_a_table_each()
    {
        string text = ResultTables.Of(Set(Ours("W1-B", 1, 200), Ours("W1-A", 1, 400)));
        string[] blocks = text.TrimEnd().Split("\n\n");
        Assert.Equal(4, blocks.Length);
        Assert.Contains("class A", blocks[0], StringComparison.Ordinal);
        Assert.Contains("W1-A", blocks[1], StringComparison.Ordinal);
        Assert.DoesNotContain("W1-B", blocks[1], StringComparison.Ordinal);
        Assert.Contains("class B", blocks[2], StringComparison.Ordinal);
        Assert.Contains("W1-B", blocks[3], StringComparison.Ordinal);
    }

    [Fact]
    public void Failed_runs_and_lost_records_are_listed_below()
    {
        string text = ResultTables.Of(Set(
            Ours("W1-A", 1, 400) with { Verify = new VerifyResult(1000, 997, true) },
            Failed("W1-A", "kafka", "java", 1, "exit code 1:\nsee /var/tmp/x/log")));
        Assert.Contains("**3 of 1,000 acknowledged records are missing**", text, StringComparison.Ordinal);
        Assert.Contains("- W1-A, kafka · java, round 1: **failed**: exit code 1: see …/log", text, StringComparison.Ordinal);
    }

    [Fact]
    public void Every_scenario_of_the_catalogue_has_a_line()
    {
        var ofOneClass = WorkloadCatalogue.All.SelectMany(w => w.Scenarios).Where(s => s.Class != DurabilityClass.Defaults);
        Assert.Empty(ofOneClass.Where(s => ResultRow.Of(s) is null).Select(s => s.Name));
        Assert.All(ResultRow.All, r => Assert.Equal(r.Scenario, Scenario(r.Scenario).Name));
    }

    [Fact]
    public void Files_of_different_machines_or_settings_are_refused()
    {
        ResultFile one = File(Ours("W1-A", 1, 1));
        ResultFile other = one with { Machine = SomeMachine with { Cores = 64 } };
        BenchException refused = Assert.Throws<BenchException>(() => new RunSet([one, other]));
        Assert.Contains("different machines", refused.Message, StringComparison.Ordinal);
        ResultFile longer = one with { Scenarios = [Scenario("W1-A") with { Duration = TimeSpan.FromSeconds(60) }] };
        Assert.Contains("W1-A", Assert.Throws<BenchException>(() => new RunSet([one, longer])).Message, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData(0, Unit.Microseconds, "0 µs")]
    [InlineData(999.4, Unit.Microseconds, "999 µs")]
    [InlineData(1_734, Unit.Microseconds, "1.73 ms")]
    [InlineData(999_600, Unit.Microseconds, "1.00 s")]
    [InlineData(9_999, Unit.RecordsPerSecond, "9,999")]
    [InlineData(1_154_000, Unit.RecordsPerSecond, "1.15 M")]
    [InlineData(12_345, Unit.MegabytesPerSecond, "12,345")]
    [InlineData(301_400_000, Unit.Bytes, "301 MB")]
    [InlineData(0.31, Unit.Seconds, "310 ms")]
    [InlineData(0.0351, Unit.Ratio, "0.0351×")]
    public void Numbers_are_written_for_people(double value, Unit unit, string text) => Assert.Equal(text, Quantity.Text(value, unit));
}
