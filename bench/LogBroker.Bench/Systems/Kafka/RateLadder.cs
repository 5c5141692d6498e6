using LogBroker.Bench.Plan;
using LogBroker.Bench.Results;

namespace LogBroker.Bench.Systems.Kafka;

/// <summary>Offers a broker growing rates until it is saturated.</summary>
internal static class RateLadder
{
    private const double HopelessMicroseconds = 1_000_000;

    private static readonly int[] RatesOfOneNode =
        [5_000, 10_000, 20_000, 40_000, 60_000, 80_000, 120_000, 160_000, 240_000, 320_000, 480_000, 640_000, 1_000_000];

    private static readonly int[] RatesOfCluster = [1_000, 2_000, 5_000, 10_000, 20_000, 50_000, 100_000];

    /// <param name="scenario">The times of one step, and the bytes of all.</param>
    /// <param name="offerAsync">Runs an open loop at the rate of the scenario that it gets.</param>
    public static async Task<ClientResult> ClimbAsync(Scenario scenario, Func<Scenario, Task<ClientResult>> offerAsync)
    {
        var steps = new List<LadderStep>();
        ClientResult? last = null;
        long records = 0;
        foreach (int rate in scenario.Nodes == 1 ? RatesOfOneNode : RatesOfCluster)
        {
            double recordsAfter = records + (rate * (scenario.Warmup + scenario.Duration).TotalSeconds);
            if (IsSaturated(steps) || (steps.Count > 0 && recordsAfter * scenario.ValueBytes > scenario.BytesWrittenMax))
            {
                break;
            }

            last = await offerAsync(scenario with { Kind = LoadKind.FixedRate, RecordsPerSecond = rate });
            Latency latency = last.EndToEnd ?? last.Ack!;
            steps.Add(new LadderStep(rate, last.Produced!.RecordsPerSecond, latency.P50, latency.P99, last.EndToEnd is not null));
            records += last.RecordsAcknowledged ?? 0;
        }

        return new ClientResult
        {
            Client = last!.Client,
            Ladder = steps,
            RecordsAcknowledged = records,
            CommandLine = last.CommandLine,
            Remark = steps[^1].IsHeld ? "not saturated: the ladder ended at its limit of bytes or its highest rate" : null,
        };
    }

    /// <summary>One rate that is not held may be a passing stall, so the next is tried too, unless a later rate is hopeless.</summary>
    private static bool IsSaturated(List<LadderStep> steps) =>
        steps is [_, .., { P50: >= HopelessMicroseconds }] or [.., { IsHeld: false }, { IsHeld: false }];
}
