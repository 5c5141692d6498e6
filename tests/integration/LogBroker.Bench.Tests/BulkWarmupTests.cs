using LogBroker.Bench.Plan;
using LogBroker.Bench.Results;
using LogBroker.Bench.Systems.Warm;

namespace LogBroker.Bench.Tests;

public sealed class BulkWarmupTests
{
    private static readonly Scenario Load = DefaultsScenarios.WriteOnThreeNodes with { ValueBytes = 1_000 };

    [Theory]
    [InlineData(true, "100 100 100 100 100 105 105 105 105 105")]
    [InlineData(false, "100 100 100 100 100 106 106 106 106 106")]
    [InlineData(false, "100 100 100 100 100 100 100 100 100")] // too few
    [InlineData(true, "150 150 150 150 150 100 100 100 100 100")] // falling
    [InlineData(true, "100 70 100 150 100 100 100 70 150 150")] // level, with fast runs at the end
    [InlineData(false, "100 200 110 120 130 140 150 160 90 80")] // rising, with a fast run early and slow runs at the end
    [InlineData(true, "10 20 30 100 100 100 100 100 100 100 100")] // the cold start is over
    public void The_rate_has_stopped_rising_when_the_median_of_five_runs_gains_at_most_a_twentieth(bool expected, string rates) =>
        Assert.Equal(expected, BulkWarmup.HasStoppedRising([.. rates.Split(' ').Select(long.Parse)], BulkWarmup.BytesMin));

    [Fact]
    public async Task It_continues_while_the_rate_rises_and_records_each_run()
    {
        long[] rates = [50, 60, 70, 80, 90, 100, 110, 120, 130, 140, 140, 140, 140, 140, 140, 140, 140];

        BulkWarmupResult result = await RunAsync([.. rates, 140], megabytesOfRun: 1_000, TimeSpan.MaxValue);

        Assert.Equal(rates, result.MegabytesPerSecond);
        Assert.Equal(17_000_000_000, result.Bytes);
        Assert.True(result.HasStoppedRising);
    }

    [Fact]
    public async Task A_level_rate_does_not_end_it_before_five_gigabytes()
    {
        BulkWarmupResult result = await RunAsync(Enumerable.Repeat(100L, 30), megabytesOfRun: 200, TimeSpan.MaxValue);
        Assert.Equal(25, result.MegabytesPerSecond.Count);
    }

    [Fact]
    public async Task The_time_limit_ends_it_and_is_recorded()
    {
        BulkWarmupResult result = await RunAsync([50, 60], megabytesOfRun: 1_000, TimeSpan.Zero);

        Assert.Equal([50], result.MegabytesPerSecond);
        Assert.False(result.HasStoppedRising);
    }

    private static Task<BulkWarmupResult> RunAsync(IEnumerable<long> rates, long megabytesOfRun, TimeSpan timeMax)
    {
        var left = new Queue<long>(rates);
        return BulkWarmup.RunAsync(Load, timeMax, () => Task.FromResult(new ClientResult
        {
            Client = "any",
            Produced = new Throughput(Records: 1, Bytes: left.Dequeue() * 1_000_000, Seconds: 1),
            RecordsAcknowledged = megabytesOfRun * 1_000,
        }));
    }
}
