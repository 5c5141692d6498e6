using LogBroker.Bench.Features;
using LogBroker.Bench.Plan;
using LogBroker.Bench.Processes;
using LogBroker.Bench.Results;
using LogBroker.Bench.Run;
using LogBroker.Bench.Tests.Run;

namespace LogBroker.Bench.Tests.Features;

/// <summary>The plans of the feature workloads, and short real runs. Checks their counts and reports, not their speed.</summary>
public sealed class FeatureSystemTests : IAsyncDisposable
{
    private static readonly FeaturePrograms Built = new(
        Program("broker/LogBroker.Server", "logbrokerd"),
        Environment.GetEnvironmentVariable("KAFKA_HOME"));

    private static readonly FeaturePrograms OnlyOurs = Built with { KafkaHome = null };

    private readonly ProcessStarter _processes = new(TimeSpan.FromMinutes(2));
    private readonly string _directory = Directory.CreateTempSubdirectory("logbroker-bench-").FullName;

    [Fact]
    public void Scenarios_without_a_feature_are_delegated_to_the_wrapped_system()
    {
        Scenario plain = WorkloadCatalogue.All.SelectMany(w => w.Scenarios).First(s => s.Feature == Feature.None);
        Assert.Equal(["its own"], SystemOf("logbroker", OnlyOurs).ClientsFor(plain));
    }

    [Fact]
    public void A_workload_whose_program_is_missing_is_left_out_with_one_line()
    {
        var options = new RunOptions { Workloads = ["QUEUES"], Rounds = 1 };
        RunPlan plan = RunPlan.Create(options, [SystemOf("logbroker", OnlyOurs), SystemOf("kafka", OnlyOurs)]);
        Assert.Equal(["QUEUES-max#1 logbroker/sdk", "QUEUES-1000#1 logbroker/sdk"], plan.Runs.Select(r => r.Title));
        Assert.Matches("^QUEUES on kafka.*--kafka-home", Assert.Single(plan.LeftOut));
    }

    [Theory]
    [HeavyData("TRANSACTIONS-1000", "logbroker", "sdk", 3)]
    [HeavyData("TRANSACTIONS-1-B", "kafka", "java", 3)]
    [HeavyData("QUEUES-1000", "logbroker", "sdk", 0)]
    [HeavyData("QUEUES-max", "logbroker", "java", 1)]
    public async Task A_run_finds_all_its_records_and_leaves_no_process(string name, string system, string client, int measurements)
    {
        Scenario scenario = Named(name) with
        {
            Warmup = TimeSpan.FromMilliseconds(300),
            Duration = TimeSpan.FromMilliseconds(500),
            BytesWrittenMax = 60_000_000,
        };
        FeatureSystem benched = SystemOf(system, Built);
        Assert.SkipUnless(benched.ClientsFor(scenario).Contains(client), "needs KAFKA_HOME and a JDK");
        var run = new SingleRun(new PlannedRun(scenario, 1, benched, client, 0), _processes, new MachineInstruments());

        RunResult result = await run.RunAsync(_directory, DateTimeOffset.UtcNow, CancellationToken.None);

        Assert.Null(result.Failure);
        Assert.True(result.Verify!.RecordsExpected > 0);
        Assert.Equal(result.Verify.RecordsExpected, result.Verify.RecordsFound);
        Assert.Equal(client, result.Load!.Client);
        Assert.NotNull(result.Load.Produced);
        Assert.Equal(scenario.Kind is LoadKind.Singles or LoadKind.FixedRate, result.Load.EndToEnd is { Count: > 0 });
        Assert.Equal(measurements, result.Load.Measurements.Count);
        Assert.Equal(0, _processes.RunningCount);
    }

    public async ValueTask DisposeAsync()
    {
        await _processes.DisposeAsync();
        Directory.Delete(_directory, recursive: true);
    }

    private static Scenario Named(string name) => FeatureScenarios.All.Single(s => s.Name == name);

    private static FeatureSystem SystemOf(string name, FeaturePrograms programs) => new(new FakeSystem(name, "its own"), programs);

    /// <summary>A program of the same configuration as these tests.</summary>
    private static string Program(string project, string name)
    {
        var output = new DirectoryInfo(AppContext.BaseDirectory);
        return Path.Combine(RepositoryRoot.Path, project, "bin", output.Parent!.Name, output.Name, name);
    }
}
