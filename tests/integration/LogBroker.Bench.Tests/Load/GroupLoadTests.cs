using LogBroker.Bench.Plan;
using LogBroker.Bench.Processes;
using LogBroker.Bench.Results;
using LogBroker.Bench.Systems;

namespace LogBroker.Bench.Tests.Load;

/// <summary>
/// Small loads of groups and compaction against a real broker: what is counted and verified, not how fast it is. One of each sort
/// runs always, the others with more effort.
/// </summary>
public sealed class GroupLoadTests : IAsyncDisposable
{
    private const string Client = "sdk";

    private static readonly TimeSpan Short = TimeSpan.FromMilliseconds(300);

    private readonly ProcessStarter _processes = new();
    private readonly string _directory = Directory.CreateTempSubdirectory("logbroker-bench-").FullName;

    [Theory]
    [HeavyData(LoadKind.Tail, 1)]
    [InlineData(LoadKind.FixedRate, 3)]
    public async Task Each_group_gets_all_that_was_written(LoadKind kind, int groups)
    {
        Scenario scenario = Shape(kind) with { Groups = groups, Producers = 2, Warmup = Short, Duration = Short };
        ClientResult result = await RunAsync(scenario);
        Assert.True(result.Consumed!.Records > 0);
        Assert.Equal(kind == LoadKind.FixedRate ? groups : null, result.GroupP99Microseconds?.Count);
    }

    [Theory]
    [HeavyData(GroupStep.Converge, 3)]
    [HeavyData(GroupStep.Join, 1)]
    [InlineData(GroupStep.JoinSecond, 2)]
    [HeavyData(GroupStep.Leave, 2)]
    public async Task Each_repeat_of_a_step_but_the_first_is_timed(GroupStep step, int members)
    {
        Scenario scenario = Shape(LoadKind.Rebalance) with { Step = step, Groups = 1, Consumers = members, Repeats = 2 };
        ClientResult result = await RunAsync(scenario);
        Assert.Equal(2, result.StepSeconds!.Count);
        Assert.All(result.StepSeconds, s => Assert.InRange(s, 1e-6, 60));
    }

    [HeavyFact]
    public async Task A_member_that_is_killed_gives_its_partitions_to_the_other()
    {
        Scenario scenario = Shape(LoadKind.Rebalance) with { Step = GroupStep.Death, Groups = 1, Repeats = 0 };
        Assert.Empty((await RunAsync(scenario)).StepSeconds!);
    }

    [Fact]
    public async Task A_compacted_log_has_the_newest_value_of_each_key()
    {
        Scenario scenario = Shape(LoadKind.Compaction) with
        {
            Class = DurabilityClass.B,
            Partitions = 1,
            Keys = 5_000,
            ValueBytes = 4_096,
            PreloadBytes = 3L * GroupScenarios.SegmentBytes,
        };
        ClientResult result = await RunAsync(scenario);
        Assert.InRange(result.Compacted!.Bytes, GroupScenarios.SegmentBytes, scenario.PreloadBytes * 11 / 10);
    }

    public async ValueTask DisposeAsync()
    {
        await _processes.DisposeAsync();
        Directory.Delete(_directory, recursive: true);
    }

    private static Scenario Shape(LoadKind kind) => new()
    {
        Name = $"T-{kind}",
        Workload = "T",
        Class = DurabilityClass.A,
        Kind = kind,
        Partitions = 6,
        Consumers = 2,
        RecordsPerSecond = kind == LoadKind.Tail ? 0 : 1_000,
        RecordsInFlight = 4,
        Linger = TimeSpan.Zero,
        Warmup = TimeSpan.Zero,
        Duration = TimeSpan.Zero,
        BytesWrittenMax = 3_000_000,
    };

    /// <summary>Prepares, runs, and finds again what was acknowledged.</summary>
    private async Task<ClientResult> RunAsync(Scenario scenario)
    {
        await using IRunningSystem running =
            await BuiltSystem.LogBroker().StartAsync(_directory, scenario, _processes, CancellationToken.None);
        ClientResult? prepared = await running.PrepareAsync(Client, scenario, CancellationToken.None);
        ClientResult result = await running.RunAsync(Client, scenario, CancellationToken.None);
        ClientResult written = Bench.Run.SingleRun.Written(prepared, result);
        VerifyResult verified = (await running.VerifyAsync(Client, scenario, written, CancellationToken.None))!;
        Assert.Equal(written.RecordsAcknowledged ?? 0, verified.RecordsFound);
        Assert.NotEqual(false, verified.ChecksumMatches);
        return result;
    }
}
