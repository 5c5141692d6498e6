using System.Net;
using System.Text.RegularExpressions;
using LogBroker.Bench.Publish;
using LogBroker.Bench.Report;
using LogBroker.Bench.Results;

namespace LogBroker.Bench.Tests.Publish;

/// <summary>Every measured speed in the README and in docs/ comes from the published run. Only sizing.md has figures of its own.</summary>
public sealed partial class PublishedPagesTests
{
    /// <summary>Rates that are assumed for an example, and not measured.</summary>
    private static readonly string[] Examples = ["docs/guides/archive.md: 10 MB/s"];

    [Fact]
    public void The_page_and_the_chart_are_made_of_the_raw_results()
    {
        Assert.All(Publication.Files(Results(), RepositoryRoot.Path), file => Assert.Equal(file.Value, Read(file.Key)));
        Assert.Contains($"]({Publication.Chart})", Read("README.md"), StringComparison.Ordinal);
    }

    [Fact]
    public void The_page_shows_every_kind_of_loss_in_bold()
    {
        Comparison[] losses = [.. Comparisons().Where(row => row.IsLoss)];
        string[] bold = [.. BoldRatio().Matches(Read(Publication.Page)).Select(match => match.Groups[1].Value)];

        Assert.All(
            losses.GroupBy(loss => (loss.Terms, PageRows.KindOfLoss(loss.Scenario, loss.Figure))),
            kind => Assert.Contains(kind, loss => bold.Contains(loss.RatioText())));
        Assert.Empty(bold.Except(losses.Select(loss => loss.RatioText())));
    }

    [Fact]
    public void The_report_has_every_ratio()
    {
        string report = WebUtility.HtmlDecode(HtmlReport.Of(Results()));
        Assert.All(Comparisons(), row => Assert.Contains(row.RatioText(), report, StringComparison.Ordinal));
    }

    [Fact]
    public void No_other_page_quotes_a_speed()
    {
        IEnumerable<string> pages = Directory.EnumerateFiles(Path.Combine(RepositoryRoot.Path, "docs"), "*.md", SearchOption.AllDirectories)
            .Select(page => Path.GetRelativePath(RepositoryRoot.Path, page))
            .Append("README.md")
            .Except([Publication.Page, "docs/operations/sizing.md"]);

        Assert.Equal(Examples, pages.SelectMany(page => Speed().Matches(Read(page)).Select(speed => $"{page}: {speed.Value}")));
    }

    [Theory]
    [InlineData("writes 1,362 MB/s")]
    [InlineData("117 k records/s")]
    [InlineData("takes 335 µs")]
    [InlineData("2.5× Kafka's")]
    [InlineData("twice as fast")]
    [InlineData("| p99 | 12.2 ms |")]
    public void A_speed_is_recognised(string text) => Assert.Matches(Speed(), text);

    private static ResultFile Results() => ResultFileJson.Parse(Read(Publication.Results), Publication.Results);

    private static IEnumerable<Comparison> Comparisons() => Section.AllOf(new RunSet(Results())).SelectMany(section => section.Comparisons);

    private static string Read(string path) => File.ReadAllText(Path.Combine(RepositoryRoot.Path, path));

    [GeneratedRegex(@"\d[\d.,]*( [kM])?( ([MG]B|records|jobs|transactions)/s| [µn]s\b|×)|(twice|times) (as fast|faster)|\bp\d\d\b.*\d m?s")]
    private static partial Regex Speed();

    [GeneratedRegex(@"\*\*([\d.,]+×[^*]*)\*\*")]
    private static partial Regex BoldRatio();
}
