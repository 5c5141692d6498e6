using System.Diagnostics;

namespace LogBroker.Features.Tests;

/// <summary>The broker in process is quick to start.</summary>
/// <remarks>Runs alone: no start is quick while the brokers of other tests start beside it.</remarks>
[CollectionDefinition(nameof(StartTimeTests), DisableParallelization = true)]
[Collection(nameof(StartTimeTests))]
public sealed class StartTimeTests
{
    [Fact]
    public async Task The_test_server_is_ready_in_under_200_ms()
    {
        // The first start includes JIT compilation, and the machine may be busy, so one fast start is enough.
        double best = double.MaxValue;
        for (long first = Stopwatch.GetTimestamp(); best > 200 && Stopwatch.GetElapsedTime(first) < TimeSpan.FromMinutes(1);)
        {
            long begun = Stopwatch.GetTimestamp();
            await using LogBrokerTestServer broker = await LogBrokerTestServer.StartAsync(cancellationToken: ServerTests.Cancellation);
            best = Math.Min(best, Stopwatch.GetElapsedTime(begun).TotalMilliseconds);
        }

        Assert.InRange(best, 0, 200);
    }
}
