using LogBroker.Bench.Features;
using LogBroker.Bench.Results;

namespace LogBroker.Bench.Queues;

/// <summary>A work queue, which in Kafka is a share group: <see cref="JobsLoad"/>, or Queues.java.</summary>
internal sealed class QueuesWorkload : IFeatureWorkload
{
    public async Task<ClientResult> RunAsync(FeatureRun run, CancellationToken cancellationToken)
    {
        ClientResult result = run.IsJava
            ? await run.JavaAsync("queues", [], cancellationToken)
            : await run.SdkAsync(cancellationToken);
        return run.Scenario.RecordsPerSecond > 0
            ? result
            : result with { Measurements = [new Measurement("handled", result.Consumed!.RecordsPerSecond, "jobs/s", true)] };
    }
}
