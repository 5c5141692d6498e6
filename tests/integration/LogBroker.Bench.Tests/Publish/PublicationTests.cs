using System.Xml.Linq;
using LogBroker.Bench.Plan;
using LogBroker.Bench.Publish;
using LogBroker.Bench.Results;
using LogBroker.Bench.Systems;
using LogBroker.Bench.Tests.Report;

namespace LogBroker.Bench.Tests.Publish;

public sealed class PublicationTests : IDisposable
{
    private static readonly string[] PageParts = ["machine", "defaults", "costs", "equal"];

    private readonly string _root = Directory.CreateTempSubdirectory("bench-publish").FullName;

    public PublicationTests()
    {
        Directory.CreateDirectory(Path.Combine(_root, "bench"));
        Write(Publication.Template, PageParts);
    }

    public void Dispose() => Directory.Delete(_root, recursive: true);

    [Fact]
    public void Only_the_marked_parts_change_and_losses_are_bold()
    {
        IReadOnlyDictionary<string, string> files = Publication.Files(Full(), _root);

        string page = files[Publication.Page];
        Assert.StartsWith("By hand.\n<!-- machine -->\n\nSome CPU, 2 cores", page, StringComparison.Ordinal);
        Assert.DoesNotContain("stale", page, StringComparison.Ordinal);
        Assert.Contains("| latency, p50 | franz-go | 2.0 ms | 8.0 ms | 0.25× |", page, StringComparison.Ordinal);
        Assert.Contains("| until it is on disk | franz-go | 200 MB/s | 50 MB/s | 4.0× |", page, StringComparison.Ordinal);
        Assert.EndsWith(
            "is killed | longest wait of a record | franz-go | 2.0 s | 1.0 s | **2.0×** |",
            Assert.Single(page.Split('\n'), line => line.Contains("**", StringComparison.Ordinal)),
            StringComparison.Ordinal);
        Assert.Contains("400 MB/s", XDocument.Parse(files[Publication.Chart]).Descendants().Select(e => e.Value));

        File.WriteAllText(Path.Combine(_root, Publication.Template), page);
        Assert.Equal(page, Publication.Files(ResultFileJson.Parse(files[Publication.Results], "x"), _root)[Publication.Page]);
    }

    [Fact]
    public void The_template_has_a_place_for_every_part()
    {
        string page = Publication.Files(Full(), RepositoryRoot.Path)[Publication.Page];
        Assert.Contains("| latency, p50 | franz-go | 2.0 ms | 8.0 ms | 0.25× |", page, StringComparison.Ordinal);
    }

    [Fact]
    public void A_run_that_is_not_full_clean_and_complete_is_refused()
    {
        ResultFile full = Full();
        AssertRefused("--full", full with { Arguments = "--quick" });
        AssertRefused("abc1234-dirty", full with { Commit = "abc1234-dirty" });
        AssertRefused("running clusters", full with { IsOfGivenClusters = true });
        AssertRefused("--resume", full with { RunsPlanned = 100 });
        AssertRefused("in 2 rounds", full with { Runs = [full.Runs[0] with { Failure = "broke" }, .. full.Runs.Skip(1)] });
    }

    /// <summary>apache/kafka#17340: without a warm-up, a benchmark does not show Kafka's steady state.</summary>
    [Fact]
    public void A_cold_or_overloaded_Kafka_is_refused()
    {
        AssertRefused("measured a broker without its warm-up", WithKafka(r => r with { WarmupMedians = null }));
        AssertRefused("kafka was cold or overloaded", WithKafka(r => r with { Load = Load(100, 272_000, pauseSeconds: 1) }));

        static ResultFile WithKafka(Func<RunResult, RunResult> change) =>
            Full() with { Runs = [.. Full().Runs.Select(r => r.System == "kafka" ? change(r) : r)] };
    }

    [Fact]
    public void Workloads_that_ran_while_the_disk_was_slow_are_named()
    {
        RunResult[] runs = [.. Full().Runs.Select(r => Probed(r, r.Scenario == DefaultsScenarios.WriteOnThreeNodes.Name ? 3_000 : 300))];

        string page = Publication.Files(Full() with { Runs = runs }, _root)[Publication.Page];
        Assert.Contains("value: One producer at full speed, 12 partitions (3 nodes, defaults).\n", page, StringComparison.Ordinal);

        static RunResult Probed(RunResult run, double p50) =>
            run with { FsyncBefore = SampleResults.Fsync(p50), FsyncAfter = SampleResults.Fsync(p50) };
    }

    [Fact]
    public void A_page_with_an_unknown_or_a_missing_part_is_refused()
    {
        Write(Publication.Template, [.. PageParts, "goals"]);
        AssertRefused("there is no part 'goals'", Full());
        Write(Publication.Template, PageParts[..^1]);
        AssertRefused("<!-- equal -->", Full());
    }

    /// <summary>LogBroker is four times as good in every figure, but pauses twice as long.</summary>
    private static ResultFile Full()
    {
        var runs = new List<RunResult>();
        foreach (Scenario scenario in Headlines.All.Select(row => row.Scenario).Distinct())
        {
            for (int round = 1; round <= 3; round++)
            {
                runs.Add(SampleResults.Made(scenario.Name, "logbroker", "franz-go", round, Load(400, 2_000, pauseSeconds: 2)));
                runs.Add(SampleResults.Made(scenario.Name, "kafka", "franz-go", round, Load(100, 8_000, pauseSeconds: 1)));
            }
        }

        return SampleResults.File([.. runs]) with { Arguments = "--full", RunsPlanned = runs.Count };
    }

    private static ClientResult Load(double rate, double p50, double pauseSeconds) => SampleResults.EndToEnd(p50, 2 * p50) with
    {
        Produced = SampleResults.Produced(rate).Produced,
        PauseSeconds = pauseSeconds,
        WriteBackSeconds = 10,
    };

    private void AssertRefused(string why, ResultFile results) =>
        Assert.Contains(why, Assert.Throws<BenchException>(() => Publication.Files(results, _root)).Message, StringComparison.Ordinal);

    private void Write(string page, params string[] parts) => File.WriteAllText(
        Path.Combine(_root, page), string.Concat(parts.Select(part => $"By hand.\n<!-- {part} -->\nstale\n<!-- /{part} -->\n")));
}
