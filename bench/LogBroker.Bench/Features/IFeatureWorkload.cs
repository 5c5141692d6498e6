using LogBroker.Bench.Results;

namespace LogBroker.Bench.Features;

/// <summary>How one feature is measured: with the SDK against LogBroker, and with Java's client against both brokers.</summary>
internal interface IFeatureWorkload
{
    /// <summary>Runs the load, warm-up included, on a topic that exists.</summary>
    Task<ClientResult> RunAsync(FeatureRun run, CancellationToken cancellationToken);
}
