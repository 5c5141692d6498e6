using LogBroker.Bench.Plan;
using LogBroker.Bench.Results;
using LogBroker.Bench.Systems.Nodes;

namespace LogBroker.Bench.Systems.Kafka;

/// <summary>
/// Runs <c>kgo-bench</c> at a fixed rate, long enough for one node stop. It reports the run's maximum latency, which for the record due at
/// the start of an outage is the outage's length.
/// </summary>
internal sealed class KgoSteadyLoads(KafkaBroker broker, KgoLoads kgo) : ISteadyLoads
{
    /// <summary>Kafka takes nine seconds to fence a dead node.</summary>
    private static readonly TimeSpan Longest = TimeSpan.FromSeconds(20);

    /// <summary>Shortens the tool's warm-up, so that it ends before the node is stopped.</summary>
    private static readonly TimeSpan WarmupShorter = TimeSpan.FromMilliseconds(500);

    public async Task<ISteadyLoad> StartAsync(Scenario scenario, CancellationToken cancellationToken)
    {
        IReadOnlyList<string> before = await broker.TopicsAsync(cancellationToken);
        Scenario whole = scenario with
        {
            Warmup = scenario.Warmup > WarmupShorter ? scenario.Warmup - WarmupShorter : TimeSpan.Zero,
            Duration = Longest + scenario.Duration,
        };
        var stop = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken);
        var load = new Load(kgo.AnyRateAsync(whole, stop.Token), stop);
        try
        {
            while ((await broker.TopicsAsync(cancellationToken)).Except(before).FirstOrDefault() is not { } topic
                || !await broker.TryWatchAsync(topic, scenario.Partitions, cancellationToken))
            {
                await load.ThrowIfEndedAsync();
                await Task.Delay(TimeSpan.FromMilliseconds(50), cancellationToken);
            }

            return load;
        }
        catch
        {
            await load.DisposeAsync();
            throw;
        }
    }

    public Task<ClientResult> WriteAsync(Scenario scenario, CancellationToken cancellationToken) =>
        kgo.PreloadAsync(scenario, cancellationToken);

    private sealed class Load(Task<ClientResult> run, CancellationTokenSource stop) : ISteadyLoad
    {
        public async Task ThrowIfEndedAsync()
        {
            if (run.IsCompleted)
            {
                await run;
                throw new BenchException("kgo-bench ended before its topic was seen");
            }
        }

        public async Task<SteadyResult> StopAsync(CancellationToken cancellationToken)
        {
            ClientResult result = await run;
            TimeSpan? longest = result.Ack is { } ack ? TimeSpan.FromMicroseconds(ack.Max) : null;
            var client = new ClientResult
            {
                Client = KgoLoads.Client,
                RecordsAcknowledged = result.RecordsAcknowledged,
                CommandLine = result.CommandLine,
                Remark = "unavailable: the longest latency of a record from its intended time",
            };
            return new SteadyResult(client, (_, _) => longest, (_, _) => null);
        }

        public async ValueTask DisposeAsync()
        {
            await stop.CancelAsync();
            try
            {
                await run;
            }
            catch (Exception e) when (e is OperationCanceledException or BenchException)
            {
                // Cancelled on purpose, or its error was already thrown.
            }

            stop.Dispose();
        }
    }
}
