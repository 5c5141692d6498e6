using System.Xml.Linq;
using LogBroker.Bench.Plan;
using LogBroker.Bench.Publish;
using LogBroker.Bench.Report;
using LogBroker.Bench.Results;
using LogBroker.Bench.Systems;
using LogBroker.Bench.Tests.Report;

namespace LogBroker.Bench.Tests.Publish;

public sealed class PublicationTests : IDisposable
{
    private const string LatencyRow = "| latency, p50 | 2.0 ms | 8.0 ms | 0.25× |";

    private static readonly string[] PartNames = ["machine", "defaults", "equal_durability", "bulk_warmup", "clients"];

    private readonly string _root = Directory.CreateTempSubdirectory("bench-publish").FullName;

    public PublicationTests()
    {
        Directory.CreateDirectory(Path.Combine(_root, "bench"));
        Write(Publication.Template, PartNames);
    }

    /// <summary>The scenarios without which the chart cannot be drawn.</summary>
    internal static IReadOnlyList<Scenario> Charted { get; } =
    [
        DefaultsScenarios.KeyedOnThreeNodes, DefaultsScenarios.WriteOnThreeNodes, DefaultsScenarios.OneAtATimeOnThreeNodes,
        DefaultsScenarios.LeaderKilled, DefaultsScenarios.Write, DefaultsScenarios.OneAtATime,
    ];

    public void Dispose() => Directory.Delete(_root, recursive: true);

    [Fact]
    public void Only_the_marked_parts_change_and_losses_are_bold()
    {
        IReadOnlyDictionary<string, string> files = Publication.Files(Full(), _root);

        string page = files[Publication.Page];
        Assert.StartsWith("By hand.\n<!-- machine -->\n\nSome CPU, 2 cores", page, StringComparison.Ordinal);
        Assert.DoesNotContain("stale", page, StringComparison.Ordinal);
        Assert.Contains(LatencyRow, page, StringComparison.Ordinal);
        Assert.EndsWith(
            "is killed | longest wait of a record | 2.0 s | 1.0 s | **2.0×** |",
            Assert.Single(page.Split('\n'), line => line.Contains("**", StringComparison.Ordinal)),
            StringComparison.Ordinal);
        Assert.Contains("three nodes|LogBroker|400 MB/s|Kafka|100 MB/s|one node", ChartText(files), StringComparison.Ordinal);

        File.WriteAllText(Path.Combine(_root, Publication.Template), page);
        Assert.Equal(page, Publication.Files(ResultFileJson.Parse(files[Publication.Results], "x"), _root)[Publication.Page]);
    }

    [Fact]
    public void The_table_of_equal_durability_has_five_columns_and_repeats_no_figure_of_the_defaults()
    {
        IReadOnlyDictionary<string, string> parts = PageParts.Of(new RunSet(Full()));

        Assert.Contains("|  | until it is on disk | 200 MB/s | 50 MB/s | 4.0× |", parts["defaults"].Split('\n'));
        Assert.Contains("| …until it is on disk | 25 MB/s | 8.0× | 300 MB/s | 6.0× |", parts["equal_durability"].Split('\n'));
    }

    [Fact]
    public void A_cost_gets_a_row_only_for_its_greatest_loss()
    {
        ResultFile results = Changed(_ => true, run => run with { Broker = run.Broker! with { CpuSecondsPerGigabyte = CpuOf(run) } });
        IReadOnlyDictionary<string, string> parts = PageParts.Of(new RunSet(results));

        Assert.Equal("|  | broker's CPU | 30 s/GB | 10 s/GB | **3.0×** |", Assert.Single(CpuRows(parts["defaults"])));
        Assert.Equal("| …broker's CPU | 10 s/GB | **3.0×** | 5.0 s/GB | 0.50× |", Assert.Single(CpuRows(parts["equal_durability"])));

        static double CpuOf(RunResult run) => run switch
        {
            { System: "kafka" } => 10,
            { Class: DurabilityClass.A } => 5,
            _ => run.Scenario == DefaultsScenarios.Write.Name ? 30 : 20,
        };

        static IEnumerable<string> CpuRows(string table) => table.Split('\n').Where(row => row.Contains("CPU", StringComparison.Ordinal));
    }

    [Fact]
    public void The_page_and_the_report_say_how_much_warm_up_each_broker_got()
    {
        Assert.Contains("This run did not warm", Publication.Files(Full(), _root)[Publication.Page], StringComparison.Ordinal);

        ResultFile made = Changed(_ => true, run => run with { BulkWarmup = WarmupOf(run) });
        ResultFile results = ResultFileJson.Parse(ResultFileJson.Serialize(made), "x");
        string page = Publication.Files(results, _root)[Publication.Page];
        Assert.Contains("LogBroker got 5.0 GB each time, and Kafka got 7.0 to 12 GB each time.", page, StringComparison.Ordinal);
        Assert.StartsWith(
            "- The warm-up of Kafka (3 nodes) reached its time limit",
            Assert.Single(page.Split('\n'), line => line.Contains("time limit", StringComparison.Ordinal)),
            StringComparison.Ordinal);
        Assert.Contains("<td>Kafka</td><td>3 nodes</td><td>12 GB</td><td>80, 160</td>", HtmlReport.Of(results), StringComparison.Ordinal);

        static BulkWarmupResult WarmupOf(RunResult run) => (run.System, SampleResults.Scenario(run.Scenario).Nodes) switch
        {
            ("logbroker", _) => new(5_000_000_000, [400, 400], HasStoppedRising: true),
            (_, 1) => new(7_000_000_000, [500, 500], HasStoppedRising: true),
            _ => new(12_000_000_000, [80, 160], HasStoppedRising: false),
        };
    }

    [Fact]
    public void A_row_names_its_client_unless_that_is_franz_go()
    {
        ResultFile results = Changed(r => r.Scenario == DefaultsScenarios.LeaderKilled.Name, r => r with { Client = "java" });
        string page = Publication.Files(results, _root)[Publication.Page];
        Assert.Contains("is killed (Java) | longest wait of a record | 2.0 s | 1.0 s |", page, StringComparison.Ordinal);
    }

    [Fact]
    public void Reading_is_also_shown_without_verification()
    {
        RunResult Read(string system, int round, double rate) =>
            SampleResults.Made(DefaultsScenarios.Read.Name, system, "franz-go", round) with
            {
                Load = new ClientResult { Client = "any", Consumed = SampleResults.Produced(rate).Produced },
            };
        RunResult[] defaults = [.. Full().Runs, .. Rounds(round => Read("logbroker", round, 400)), .. Rounds(r => Read("kafka", r, 500))];
        RunResult[] unverified = Rounds(round => Read("logbroker", round, 600) with { SkipsVerification = true });
        AssertRefused("LogBroker with VerifyReads=false in 0 rounds", SampleResults.File(defaults) with { Arguments = "--full" });

        ResultFile results = SampleResults.File([.. defaults, .. unverified]) with { Arguments = "--full" };
        string page = Publication.Files(ResultFileJson.Parse(ResultFileJson.Serialize(results), "x"), _root)[Publication.Page];
        Assert.Contains("| read | 400 MB/s | 500 MB/s | **0.80×** |", page);
        Assert.Contains("the consumer of the page cache reads 600 MB/s from LogBroker, a ratio of 1.2×.", page);

        static RunResult[] Rounds(Func<int, RunResult> run) => [.. Enumerable.Range(1, 3).Select(run)];
    }

    [Fact]
    public void The_template_has_a_place_for_every_part()
    {
        string page = Publication.Files(Full(), RepositoryRoot.Path)[Publication.Page];
        Assert.Contains(LatencyRow, page, StringComparison.Ordinal);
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
        AssertRefused("flush.messages=1 in 0 rounds", Changed(r => r.Class == DurabilityClass.B, r => r with { Failure = "broke" }));
    }

    /// <summary>apache/kafka#17340: without a warm-up, a benchmark does not show Kafka's steady state.</summary>
    [Fact]
    public void A_cold_or_overloaded_Kafka_is_refused()
    {
        AssertRefused("measured a broker without its warm-up", Changed(r => r.System == "kafka", r => r with { WarmupMedians = null }));

        ResultFile overloaded = Changed(r => r.System == "kafka", r => r with { Load = Load(100, 272_000, pauseSeconds: 1) });
        AssertRefused("kafka was cold or overloaded", overloaded);
    }

    [Fact]
    public void A_column_that_did_not_hold_its_rate_is_published_as_such_without_a_ratio()
    {
        string page = Publication.Files(NotHeld(r => r.Class == DurabilityClass.B), _root)[Publication.Page];
        Assert.Contains(": latency, p50 | rate not held |  | 1.6 ms | 0.20× |", page, StringComparison.Ordinal);
        Assert.DoesNotContain("cold or overloaded", page, StringComparison.Ordinal);
    }

    [Fact]
    public void The_chart_has_eight_pairs_of_bars_and_one_scale_for_each_unit()
    {
        ResultFile results = Changed(
            run => run.Scenario == DefaultsScenarios.Write.Name && run.System == "logbroker",
            run => run with { Load = Load(800, 2_000, pauseSeconds: 2) });
        IReadOnlyList<HeadlineGroup> groups = Headlines.Of(new RunSet(results));
        IEnumerable<XElement> shapes = XDocument.Parse(SummaryChart.Draw(groups, "")).Root!.Elements();
        double[] widths = [.. shapes.Where(e => e.Name.LocalName == "rect").Skip(1).Select(bar => (double)bar.Attribute("width")!)];

        Assert.Equal(16, widths.Length);
        Assert.Distinct(groups.Select(group => group.Unit));
        Assert.Equal([400, 100, 800, 100], widths[4..8].Select(width => Math.Round(800 * width / widths[6])));
    }

    [Fact]
    public void The_chart_marks_a_rate_that_was_not_held()
    {
        string chart = ChartText(Publication.Files(NotHeld(r => r.System == "kafka" || r.Round == 2), _root));
        Assert.Contains("p50|LogBroker|2.0 ms (held 2 of 3)|Kafka|rate not held", chart, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("kafka")]
    [InlineData("logbroker")]
    public void Latency_is_published_at_the_highest_rate_that_both_brokers_held_in_every_round(string slower)
    {
        ResultFile results = WithLadder((system, round) => system == slower && round == 2 ? 2_000 : 5_000);
        IReadOnlyDictionary<string, string> files = Publication.Files(ResultFileJson.Parse(ResultFileJson.Serialize(results), "x"), _root);

        string page = files[Publication.Page];
        Assert.Contains("| latency at 2,000 records/s, p50 | 2.0 ms | 4.0 ms | 0.50× |", page, StringComparison.Ordinal);
        Assert.Contains("| latency at 2,000 records/s, p99 | 30 ms | 20 ms | **1.5×** |", page, StringComparison.Ordinal);
        Assert.Contains("both brokers held in every round", HtmlReport.Of(results), StringComparison.Ordinal);
        Assert.Contains(LatencyRow, page, StringComparison.Ordinal);
        Assert.Contains(
            "2,000 records/s, the highest round rate that both hold|less is better|three nodes, p50|LogBroker|2.0 ms|Kafka|4.0 ms",
            ChartText(files),
            StringComparison.Ordinal);
    }

    [Fact]
    public void Without_a_rate_that_both_held_the_chart_shows_the_light_load()
    {
        IReadOnlyDictionary<string, string> files = Publication.Files(WithLadder((system, _) => system == "kafka" ? 5_000 : 0), _root);

        Assert.Contains("under 100 ms | 0 records/s | 5,000 records/s |", files[Publication.Page], StringComparison.Ordinal);
        Assert.DoesNotContain("| latency at", files[Publication.Page], StringComparison.Ordinal);
        Assert.Contains("Latency at 500 records/s", ChartText(files), StringComparison.Ordinal);
    }

    [Fact]
    public void A_run_without_a_figure_of_the_chart_is_refused() =>
        AssertRefused("the README needs 'broker's memory'", Changed(r => r.System == "kafka", r => r with { Broker = null }));

    [Fact]
    public void A_round_that_LogBroker_did_not_hold_is_marked_as_a_loss()
    {
        string page = Publication.Files(NotHeld(r => r is { System: "logbroker", Round: 2 }), _root)[Publication.Page];
        Assert.Contains("| **2.0 ms (held 2 of 3)** | 8.0 ms |", page, StringComparison.Ordinal);
    }

    [Fact]
    public void A_row_stays_if_no_column_held_its_rate()
    {
        ResultFile results = NotHeld(_ => true);
        string page = Publication.Files(results, _root)[Publication.Page];
        Assert.Contains("| latency, p50 | **rate not held** | rate not held |", page, StringComparison.Ordinal);
        Assert.Contains("rate not held", HtmlReport.Of(results), StringComparison.Ordinal);
    }

    [Fact]
    public void The_SDK_is_compared_with_Confluent_Kafka_without_a_run_of_Kafka()
    {
        RunResult[] withSdk = [.. Full().Runs, .. Rounds("sdk", cpuSeconds: 3, allocatedBytes: 20)];
        AssertRefused("Confluent.Kafka in 0 rounds", SampleResults.File(withSdk) with { Arguments = "--full" });

        ResultFile both = SampleResults.File([.. withSdk, .. Rounds("confluent", cpuSeconds: 2, allocatedBytes: 200)]);
        string page = Publication.Files(both with { Arguments = "--full" }, _root)[Publication.Page];
        Assert.Contains("| client's CPU | 3.0 s/GB | 2.0 s/GB | **1.5×** |", page, StringComparison.Ordinal);
        Assert.Contains("| allocated per record | 20 B | 200 B | 0.10× |", page, StringComparison.Ordinal);

        static IEnumerable<RunResult> Rounds(string client, double cpuSeconds, double allocatedBytes)
        {
            var load = new ClientResult
            {
                Client = client,
                CpuSeconds = cpuSeconds,
                CpuBytes = 1_000_000_000,
                AllocatedBytesPerRecord = allocatedBytes,
            };
            return Enumerable.Range(1, 3).Select(round => SampleResults.Made(ClientScenarios.Write.Name, "logbroker", client, round, load));
        }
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
        Write(Publication.Template, [.. PartNames, "goals"]);
        AssertRefused("there is no part 'goals'", Full());
        Write(Publication.Template, PartNames[..^1]);
        AssertRefused("<!-- clients -->", Full());
    }

    /// <summary>At the defaults LogBroker is four times as good in every figure, but pauses twice as long.</summary>
    private static ResultFile Full()
    {
        var runs = new List<RunResult>();
        foreach (Scenario scenario in Charted)
        {
            for (int round = 1; round <= 3; round++)
            {
                RunResult ours = SampleResults.Made(scenario.Name, "logbroker", "franz-go", round, Load(400, 2_000, pauseSeconds: 2));
                RunResult kafka = SampleResults.Made(scenario.Name, "kafka", "franz-go", round, Load(100, 8_000, pauseSeconds: 1));
                ours = ours with { Broker = Usage(100_000_000) };
                kafka = kafka with { Broker = Usage(400_000_000) };
                runs.AddRange(ours, kafka);
                if (scenario.ComparesDurability)
                {
                    runs.Add(ours with { Class = DurabilityClass.A, Load = Load(600, 1_600, pauseSeconds: 2) });
                    runs.Add(kafka with { Class = DurabilityClass.B, Load = Load(50, 20_000, pauseSeconds: 1) });
                }
            }
        }

        return SampleResults.File([.. runs]) with { Arguments = "--full", RunsPlanned = runs.Count };
    }

    /// <summary>Latency grows with the rate. LogBroker has the better p50, and Kafka the better p99.</summary>
    private static ResultFile WithLadder(Func<string, int, int> highestRateHeld)
    {
        int[] rates = [1_000, 2_000, 5_000, 10_000];
        List<RunResult> runs = [.. Full().Runs];
        for (int round = 1; round <= 3; round++)
        {
            runs.Add(Climbed("logbroker", round, p50Factor: 1, p99Factor: 15));
            runs.Add(Climbed("kafka", round, p50Factor: 2, p99Factor: 10));
        }

        return SampleResults.File([.. runs]) with { Arguments = "--full" };

        RunResult Climbed(string system, int round, int p50Factor, int p99Factor)
        {
            int held = highestRateHeld(system, round);
            IEnumerable<LadderStep> steps =
                rates.Select(rate => new LadderStep(rate, Math.Min(rate, held), rate * p50Factor, rate * p99Factor, IsEndToEnd: true));
            var load = new ClientResult { Client = "franz-go", Ladder = [.. steps] };
            return SampleResults.Made(DefaultsScenarios.LadderOnThreeNodes.Name, system, "franz-go", round, load);
        }
    }

    private static ResultFile Changed(Func<RunResult, bool> isChosen, Func<RunResult, RunResult> change) =>
        Full() with { Runs = [.. Full().Runs.Select(run => isChosen(run) ? change(run) : run)] };

    private static ResultFile NotHeld(Func<RunResult, bool> isChosen) => Changed(
        run => run.Scenario == DefaultsScenarios.KeyedOnThreeNodes.Name && isChosen(run),
        run => run with { Load = new ClientResult { Client = run.Client, Overload = "stopped" }, Broker = null });

    private static string ChartText(IReadOnlyDictionary<string, string> files) =>
        string.Join('|', XDocument.Parse(files[Publication.Chart]).Root!.Elements().Select(e => e.Value).Where(text => text.Length > 0));

    private static ClientResult Load(double rate, double p50, double pauseSeconds) => SampleResults.EndToEnd(p50, 2 * p50) with
    {
        Produced = SampleResults.Produced(rate).Produced,
        PauseSeconds = pauseSeconds,
        WriteBackSeconds = 10,
    };

    private static BrokerUsage Usage(long memoryBytes) =>
        new() { CpuSeconds = 1, CpuPercent = 10, RssBytesPeak = memoryBytes, RssAnonBytesPeak = memoryBytes, Seconds = 10 };

    private void AssertRefused(string why, ResultFile results) =>
        Assert.Contains(why, Assert.Throws<BenchException>(() => Publication.Files(results, _root)).Message, StringComparison.Ordinal);

    private void Write(string page, params string[] parts) => File.WriteAllText(
        Path.Combine(_root, page), string.Concat(parts.Select(part => $"By hand.\n<!-- {part} -->\nstale\n<!-- /{part} -->\n")));
}
