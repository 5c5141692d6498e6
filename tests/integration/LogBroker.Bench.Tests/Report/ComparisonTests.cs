using LogBroker.Bench.Report;
using LogBroker.Bench.Results;
using static LogBroker.Bench.Tests.Report.SampleResults;

namespace LogBroker.Bench.Tests.Report;

public sealed class ComparisonTests
{
    [Fact]
    public void The_median_of_an_even_number_is_between_the_two_in_the_middle()
    {
        Assert.Equal(new Spread(2.5, 1, 9, 4), Spread.Of([9, 1, null, 3, 2]));
        Assert.Null(Spread.Of([null, double.NaN]));
    }

    [Fact]
    public void Ratios_compare_runs_of_the_same_round()
    {
        Comparison row = Compare(
            Ours("W1-A", 1, 200), Theirs("W1-A", "java", 1, 100), Ours("W1-A", 2, 300), Theirs("W1-A", "java", 2, 200),
            Ours("W1-A", 3, 900), Theirs("W1-A", "java", 3, 300), Ours("W1-A", 4, 5000));
        Assert.Equal(new Spread(2, 1.5, 3, 3), row.Ratio);
        Assert.False(row.IsLoss);
    }

    [Fact]
    public void The_other_system_is_represented_by_its_better_client()
    {
        Comparison rate = Compare(Ours("W1-A", 1, 150), Theirs("W1-A", "java", 1, 100), Theirs("W1-A", "franz-go", 1, 200));
        Assert.Equal("franz-go", rate.Theirs!.Contender.Client);
        Assert.True(rate.IsLoss);

        Comparison latency = Compare(
            Made("W5-A-5000", "logbroker", "sdk", 1, EndToEnd(500, 1000)), Made("W5-A-5000", "kafka", "java", 1, EndToEnd(1000, 9000)),
            Made("W5-A-5000", "kafka", "franz-go", 1, EndToEnd(2000, 4000)));
        Assert.Equal(("java", 0.5), (latency.Theirs!.Contender.Client, latency.Ratio!.Median));
    }

    [Fact]
    public void Our_better_client_does_not_hide_a_loss_with_the_same_client()
    {
        RunSet runs = Set(Ours("W1-A", 1, 400), Made("W1-A", "logbroker", "java", 1, Produced(50)), Theirs("W1-A", "java", 1, 100));
        Assert.Equal(
            [("sdk", false), ("java", true)], Section.AllOf(runs)[0].Comparisons.Select(c => (c.Ours!.Contender.Client, c.IsLoss)));
    }

    [Fact]
    public void A_worse_median_is_a_loss_even_if_most_rounds_were_won()
    {
        Comparison row = Compare(
            Ours("W1-A", 1, 101), Theirs("W1-A", "java", 1, 100), Ours("W1-A", 2, 150), Theirs("W1-A", "java", 2, 200),
            Ours("W1-A", 3, 303), Theirs("W1-A", "java", 3, 300));
        Assert.True(row is { Ratio.Median: > 1, IsLoss: true });
    }

    [Fact]
    public void Failed_runs_are_excluded()
    {
        Comparison row = Compare(
            Ours("W1-A", 1, 400), Theirs("W1-A", "java", 1, 200), Ours("W1-A", 2, 400),
            Theirs("W1-A", "java", 2, 1) with { Failure = "broke" });
        Assert.Equal(new Spread(2, 2, 2, 1), row.Ratio);
        Assert.Equal(1, row.Theirs!.Spread.Count);
    }

    [Fact]
    public void Rounds_in_which_both_fsync_on_a_disk_that_changed_its_speed_have_no_ratio()
    {
        RunResult slow = Theirs("W1-B", "java", 1, 10) with { FsyncBefore = Fsync(4000), FsyncAfter = Fsync(4000) };
        RunResult fast = Ours("W1-B", 1, 200) with { FsyncBefore = Fsync(200), FsyncAfter = Fsync(250) };
        Assert.Null(Compare(fast, slow).Ratio);
    }

    [Fact]
    public void A_latency_of_zero_gives_no_ratio_and_can_still_win()
    {
        Comparison row = Compare(
            Made("W5-A-5000", "logbroker", "sdk", 1, EndToEnd(500, 1000)), Made("W5-A-5000", "kafka", "java", 1, EndToEnd(0, 6000)));
        Assert.Null(row.Ratio);
        Assert.True(row.IsLoss);
    }

    [Fact]
    public void If_one_system_has_only_acknowledgement_times_those_are_compared()
    {
        ClientResult both = EndToEnd(500, 1000) with { Ack = EndToEnd(400, 800).EndToEnd };
        var acksOnly = new ClientResult { Client = "java", Ack = EndToEnd(1000, 2000).EndToEnd };
        Comparison row = Compare(Made("W5-A-5000", "logbroker", "sdk", 1, both), Made("W5-A-5000", "kafka", "java", 1, acksOnly));
        Assert.Equal((Figures.AckP50, 0.4), (row.Figure, row.Ratio!.Median));
    }

    [Theory]
    [InlineData(0, Unit.Microseconds, "0 µs")]
    [InlineData(994, Unit.Microseconds, "990 µs")]
    [InlineData(1_734, Unit.Microseconds, "1.7 ms")]
    [InlineData(999_600, Unit.Microseconds, "1.0 s")]
    [InlineData(9_999, Unit.Count, "10 k")]
    [InlineData(1_154_000, Unit.Count, "1.2 M")]
    [InlineData(12_345, Unit.Plain, "12,000")]
    [InlineData(301_400_000, Unit.Bytes, "300 MB")]
    [InlineData(0.31, Unit.Seconds, "310 ms")]
    [InlineData(0.0351, Unit.Ratio, "0.035×")]
    public void Numbers_are_formatted_readably(double value, Unit unit, string text) => Assert.Equal(text, Quantity.Text(value, unit));

    private static Comparison Compare(params RunResult[] runs) => Section.AllOf(Set(runs))[0].Comparisons[0];
}
