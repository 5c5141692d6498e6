using LogBroker.Bench.Report;
using LogBroker.Bench.Results;
using LogBroker.Bench.Systems;
using static LogBroker.Bench.Tests.Report.SampleResults;

namespace LogBroker.Bench.Tests.Report;

public sealed class ReportPageTests
{
    [Fact]
    public void Only_the_generated_parts_change()
    {
        const string Page =
            "# Speed\n\n<!-- results -->\nold\n<!-- /results -->\n\nBy hand.\n\n<!-- machine -->\n<!-- /machine -->\n";
        RunSet runs = Set(Ours("W1-A", 1, 400), Theirs("W1-A", "java", 1, 100) with { Version = "4.3.1" });
        string filled = ReportPage.Fill(Page, "page.md", runs);
        Assert.StartsWith("# Speed\n\n<!-- results -->\n\n**Acknowledged in the page cache (class A)**", filled, StringComparison.Ordinal);
        Assert.Contains("|\n\n<!-- /results -->\n\nBy hand.\n\n<!-- machine -->\n\nSome CPU, 2 cores", filled, StringComparison.Ordinal);
        Assert.Contains("kafka 4.3.1; 2026-11-25.\n\n- commit `abc1234`: `run --workloads W1`\n", filled);
        Assert.DoesNotContain("old", filled, StringComparison.Ordinal);
        Assert.Equal(filled, ReportPage.Fill(filled, "page.md", runs));
    }

    [Theory]
    [InlineData("nothing", "nothing to fill")]
    [InlineData("<!-- colours -->\n<!-- /colours -->", "'colours'")]
    public void A_page_without_known_parts_is_refused(string page, string why)
    {
        BenchException refused = Assert.Throws<BenchException>(() => ReportPage.Fill(page, "page.md", Set(Ours("W1-A", 1, 400))));
        Assert.Contains(why, refused.Message, StringComparison.Ordinal);
    }

    [Fact]
    public void The_page_in_docs_is_made_of_the_baselines()
    {
        string page = System.IO.File.ReadAllText(Path.Combine(RepositoryRoot.Path, "docs", "reference", "benchmarks.md"));
        string[] files =
        [
            "systems", "sdk", "systems-start", "cluster", "cluster-failover", "cluster-rejoin", "cluster-catch-up", "moves",
            "groups", "kafka-clients", "kafka-clients-read",
        ];
        var runs = new RunSet(
            [.. files.Select(f => ResultFileJson.Read(Path.Combine(RepositoryRoot.Path, "bench", "baselines", $"{f}.json")))]);
        Assert.Equal(page, ReportPage.Fill(page, "docs/reference/benchmarks.md", runs));
        Assert.All(ReportPage.ChartsOf(page), c => Assert.True(
            System.IO.File.Exists(Path.Combine(RepositoryRoot.Path, "docs", "reference", c.Path)), c.Path));
    }

    [Theory]
    [InlineData("README.md")]
    [InlineData("docs/reference/benchmarks.md")]
    public void The_tables_of_the_defaults_are_made_of_their_baseline(string name)
    {
        string baseline = Path.Combine(RepositoryRoot.Path, "bench", "baselines", "defaults.json");
        string page = System.IO.File.ReadAllText(Path.Combine(RepositoryRoot.Path, name));
        Assert.Equal(page, ReportPage.Fill(page, name, new RunSet([ResultFileJson.Read(baseline)])));
    }

    [Fact]
    public void The_figures_of_the_README_stand_on_the_page()
    {
        string page = System.IO.File.ReadAllText(Path.Combine(RepositoryRoot.Path, "docs", "reference", "benchmarks.md"));
        string readme = System.IO.File.ReadAllText(Path.Combine(RepositoryRoot.Path, "README.md"));
        string[] rows = [.. readme.Split("## Measured")[1].Split("\n## ")[0].Split('\n').Where(l => l.StartsWith('|')).Skip(2)];
        Assert.NotEmpty(rows);
        Assert.All(rows.SelectMany(r => r.Split('|')[2..4]), cell => Assert.Contains(
            $"| {cell.Replace(" MB/s", "", StringComparison.Ordinal).Trim()} |", page, StringComparison.Ordinal));
    }
}
