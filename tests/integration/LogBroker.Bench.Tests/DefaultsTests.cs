using LogBroker.Bench.Machine;
using LogBroker.Bench.Plan;
using LogBroker.Bench.Results;
using LogBroker.Bench.Systems.Kafka;
using static LogBroker.Bench.Tests.Report.SampleResults;

namespace LogBroker.Bench.Tests;

/// <summary>The workloads with each broker at its defaults.</summary>
public sealed class DefaultsTests
{
    [Fact]
    public void Disk_writes_are_read_as_counts_of_requests_and_sectors() =>
        Assert.Equal(new DiskWrites(50, 7 * 512), DiskCounters.Parse("   10  20  30  40   50  60   7  80 0 1 2\n"));

    [Theory]
    [InlineData(50_000, 200_000, 80_000, 40_000)]
    [InlineData(50_000, 2_000_000, 60_000, 40_000)]
    [InlineData(1_000, 2_000_000, 10_000, null)]
    public async Task A_rate_ladder_ends_after_two_missed_rates_or_one_that_is_missed_by_far(
        int capacity, double overloadedP50, int lastRate, int? heldRate)
    {
        ClientResult result = await RateLadder.ClimbAsync(
            DefaultsScenarios.Ladder, step => Offered(step, step.RecordsPerSecond <= capacity ? 1_000 : overloadedP50));

        Assert.Equal(lastRate, result.Ladder![^1].RecordsPerSecond);
        Assert.Equal(heldRate, result.Ladder.LastOrDefault(step => step.IsHeld)?.RecordsPerSecond);
        Assert.Equal(result.Ladder.Sum(step => step.RecordsPerSecond), result.RecordsAcknowledged);
        Assert.Null(result.Remark);
    }

    [Fact]
    public async Task A_rate_ladder_that_reaches_its_byte_limit_reports_no_saturation()
    {
        Scenario small = DefaultsScenarios.Ladder with { BytesWrittenMax = 60_000_000 };
        ClientResult result = await RateLadder.ClimbAsync(small, step => Offered(step, 1_000));

        Assert.Equal([5_000, 10_000], result.Ladder!.Select(step => step.RecordsPerSecond));
        Assert.StartsWith("not saturated", result.Remark, StringComparison.Ordinal);
    }

    [Fact]
    public async Task The_ladder_of_three_nodes_offers_round_rates_and_has_enough_bytes_for_all()
    {
        ClientResult result = await RateLadder.ClimbAsync(DefaultsScenarios.LadderOnThreeNodes, step => Offered(step, 1_000));
        Assert.Equal([1_000, 2_000, 5_000, 10_000, 20_000, 50_000, 100_000], result.Ladder!.Select(step => step.RecordsPerSecond));
    }

    [Fact]
    public void Without_kgo_bench_the_scenarios_use_Kafkas_own_tools_with_a_notice()
    {
        var clients = new KafkaClients("k", null);
        Scenario[] defaults = [.. WorkloadCatalogue.All.SelectMany(w => w.Scenarios).Where(s => s.IsRoundRobin || s.Workload == "BULK")];
        Assert.All(defaults.Where(s => !s.HasTls), s => Assert.Equal(["java"], clients.For(s)));
        Assert.Contains(clients.NoticesFor(defaults), line => line.Contains("--kgo-bench", StringComparison.Ordinal));
        Assert.Empty(new KafkaClients("k", "kgo-bench").NoticesFor(defaults));
    }

    [Theory]
    [InlineData(10_000, 900_000, null)]
    [InlineData(10_000, 1_500_000, "10000 records/s were sent, with a p50 of 1500 ms")]
    [InlineData(9_000, 2_000, "9000 records/s were sent, with a p50 of 2 ms")]
    public async Task A_rate_that_is_not_held_has_no_latencies_and_is_still_verified(int rate, double p50, string? overload)
    {
        Scenario keyed = DefaultsScenarios.Keyed;
        ClientResult result = await FixedRateLimit.RunAsync(
            keyed, Timeout.InfiniteTimeSpan, _ => Offered(keyed with { RecordsPerSecond = rate }, p50), CancellationToken.None);

        Assert.Equal(overload, result.Overload);
        Assert.Equal(overload is null, result.EndToEnd is not null);
        Assert.Equal(rate, result.RecordsAcknowledged);
    }

    [Fact]
    public async Task A_load_that_exceeds_its_time_limit_gives_a_result_and_an_interrupted_one_does_not()
    {
        ClientResult result = await FixedRateLimit.RunAsync(DefaultsScenarios.Keyed, TimeSpan.Zero, Endless, CancellationToken.None);
        Assert.Equal("stopped after 0 s", result.Overload);

        await Assert.ThrowsAnyAsync<OperationCanceledException>(
            () => FixedRateLimit.RunAsync(DefaultsScenarios.Keyed, TimeSpan.Zero, Endless, new CancellationToken(canceled: true)));

        static Task<ClientResult> Endless(CancellationToken token) => new TaskCompletionSource<ClientResult>().Task.WaitAsync(token);
    }

    [Fact]
    public void A_burst_over_many_partitions_ends_with_its_last_acknowledgement()
    {
        var handedOver = new ClientResult
        {
            Client = KgoLoads.Client,
            Produced = new Throughput(1_000_000, 1_000_000_000, Seconds: 3),
            Ack = new Latency { Count = 1, P50 = 1, P99 = 1, Max = 3_500_000 },
        };
        Assert.Equal(250, KgoLoads.UntilLastAck(handedOver).Produced!.MegabytesPerSecond);
    }

    private static Task<ClientResult> Offered(Scenario step, double p50) => Task.FromResult(EndToEnd(p50, 2 * p50) with
    {
        Produced = new Throughput(step.RecordsPerSecond, 0, 1),
        RecordsAcknowledged = step.RecordsPerSecond,
    });
}
