using LogBroker.Bench.Plan;
using LogBroker.Bench.Report;
using LogBroker.Bench.Results;
using static LogBroker.Bench.Tests.Report.SampleResults;

namespace LogBroker.Bench.Tests.Report;

public sealed class HtmlReportTests
{
    [Fact]
    public void Defaults_come_first_and_each_bar_names_its_client_and_its_range()
    {
        string keyed = DefaultsScenarios.Keyed.Name;
        string html = Html(
            Ours("W1-B", 1, 400), Ours("W1-B", 2, 420), Theirs("W1-B", "java", 1, 100) with { FsyncAfter = Fsync(250), Version = "4.3.1" },
            Made(keyed, "logbroker", "franz-go", 1, EndToEnd(3_000, 30_000)), Made(keyed, "kafka", "franz-go", 1, EndToEnd(9_000, 20_000)));

        AssertInOrder(
            html, "commit abc1234, Kafka 4.3.1", "power failure", "<h2 id=\"section-0\">One node",
            "10,000 records/s over 100 partitions <small>KEYED-100-partitions", "Kafka &#183; franz-go", "Latency by percentile",
            "How much can one producer", "fsync took 250 ", "LogBroker &#183; SDK", "410 MB/s <small>400–420",
            "Kafka with flush.messages=1 &#183; Java",
            "<h2 id=\"losses\">", "<td>latency, p99</td><td>30 ms</td><td>Kafka: 20 ms</td>");
        Assert.DoesNotMatch("<script|<link|src=|url\\(", html);
    }

    [Fact]
    public void A_ladder_is_drawn_with_its_highest_rate_that_was_held()
    {
        LadderStep[] steps = [new(5_000, 5_000, 900, 4_000, true), new(10_000, 7_000, 400_000, 900_000, true)];
        string html = Html(Made(DefaultsScenarios.Ladder.Name, "logbroker", "franz-go", 1, new() { Client = "franz-go", Ladder = steps }));
        AssertInOrder(html, "5,000 records/s", "Latency against load", ">10k<", "franz-go, p99");
    }

    [Fact]
    public void Measurements_are_shown_also_when_only_LogBroker_ran()
    {
        var load = new ClientResult { Client = "sdk", Measurements = [new("a rare word", 0.3, "s", IsHigherBetter: false)] };
        AssertInOrder(Html(Made("W1-A", "logbroker", "sdk", 1, load)), "a rare word <small>less is better", "0.30 s", "In none of");
    }

    [Fact]
    public void Failures_and_notices_stay_text_and_name_no_directory()
    {
        ResultFile file = File(Failed("W1-A", "kafka", "java", 1, "<b>no</b>\nsee /var/tmp/x/log")) with { LeftOut = ["kafka: <i>"] };
        AssertInOrder(HtmlReport.Of(file), "round 1: &lt;b&gt;no&lt;/b&gt; see …/log", "Left out: kafka: &lt;i&gt;");
    }

    private static string Html(params RunResult[] runs) => HtmlReport.Of(File(runs));

    private static void AssertInOrder(string html, params string[] parts)
    {
        foreach (string part in parts)
        {
            Assert.Contains(part, html, StringComparison.Ordinal);
            html = html[html.IndexOf(part, StringComparison.Ordinal)..];
        }
    }
}
