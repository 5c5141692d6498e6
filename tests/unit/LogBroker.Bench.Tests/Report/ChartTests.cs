using System.Globalization;
using System.Xml.Linq;
using LogBroker.Bench.Report.Charts;
using LogBroker.Bench.Results;
using static LogBroker.Bench.Tests.Report.SampleResults;

namespace LogBroker.Bench.Tests.Report;

public sealed class ChartTests
{
    private static readonly XNamespace Svg = "http://www.w3.org/2000/svg";

    [Fact]
    public void Bars_have_title_axis_values_and_whiskers()
    {
        string chart = Draw(
            "W1-A", Ours("W1-A", 1, 400), Ours("W1-A", 2, 420), Theirs("W1-A", "a<b>&\"c\"", 1, 100),
            Failed("W1-A", "nats", "nats-cli", 1, "x"));
        string[] texts = Texts(chart);
        Assert.Contains("W1-A: one producer, one partition, MB/s", texts);
        Assert.Contains("in, MB/s (more is better)", texts);
        Assert.Contains("logbroker · sdk", texts);
        Assert.Contains("kafka · a<b>&\"c\"", texts);
        Assert.Contains("410", texts);
        Assert.DoesNotContain("nats · nats-cli", texts);
        AssertInside(chart);
    }

    [Fact]
    public void Each_end_of_a_node_counts_for_itself()
    {
        string chart = Draw("W11-kill", Made("W11-kill", "logbroker", "sdk", 1, new ClientResult
        {
            Client = "sdk",
            NodeLosses = [.. ((double[])[0.1, 0.2, 0.9]).Select(s => new NodeLoss(s, null, null))],
        }));
        Assert.Contains("bar: median · whisker: shortest to longest of all ends of a node", Texts(chart));
        Assert.Contains("200 ms", Texts(chart));
        AssertInside(chart);
    }

    [Fact]
    public void A_fixed_rate_has_a_curve_for_each_system()
    {
        var latency = new Latency
        {
            Count = 100_000,
            P50 = 500,
            P99 = 1500,
            Max = 90_000,
            Curve = [.. Enumerable.Range(0, 100).Select(i => new CurvePoint(i, 400 + (i * 10))), new(100, 90_000)],
        };
        string chart = Draw(
            "W5-A-5000",
            Made("W5-A-5000", "logbroker", "sdk", 1, new ClientResult { Client = "sdk", EndToEnd = latency }),
            Made("W5-A-5000", "kafka", "franz-go", 1, EndToEnd(1600, 17_000)));
        Assert.Empty(((string[])["50", "90", "99", "99.9", "99.99", "10 ms", "end to end (log scale)"]).Except(Texts(chart)));
        Assert.Contains("kafka · franz-go", Texts(chart));
        AssertInside(chart);
    }

    [Fact]
    public void Without_numbers_there_is_no_chart() =>
        Assert.Null(ScenarioChart.Draw(Set(Failed("W1-A", "nats", "nats-cli", 1, "x")), Scenario("W1-A")));

    [Theory]
    [InlineData(420, 50)]
    [InlineData(1.5, 0.25)]
    [InlineData(90_000, 10_000)]
    public void Steps_of_an_axis_are_round(double max, double step) => Assert.Equal(step, BarChart.NiceStep(max), 1e-9);

    private static string Draw(string scenario, params RunResult[] results) => ScenarioChart.Draw(Set(results), Scenario(scenario))!;

    private static string[] Texts(string chart) => [.. XDocument.Parse(chart).Descendants(Svg + "text").Select(t => t.Value)];

    /// <summary>No text leaves the picture, taking a character as 0.6 of the font size.</summary>
    private static void AssertInside(string chart)
    {
        XElement root = XDocument.Parse(chart).Root!;
        double Number(XElement e, string name) => double.Parse(e.Attribute(name)!.Value, CultureInfo.InvariantCulture);
        Assert.Equal("#ffffff", root.Element(Svg + "rect")!.Attribute("fill")!.Value);
        foreach (XElement text in root.Descendants(Svg + "text").Where(t => t.Attribute("transform") is null))
        {
            double width = text.Value.Length * Number(text, "font-size") * 0.6;
            double before = text.Attribute("text-anchor")?.Value switch { "end" => width, "middle" => width / 2, _ => 0 };
            double left = Number(text, "x") - before;
            Assert.True(left >= 0 && left + width <= SvgCanvas.Width, text.Value);
            Assert.InRange(Number(text, "y"), 0, Number(root, "height"));
        }
    }
}
