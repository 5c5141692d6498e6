using LogBroker.Bench.Results;

namespace LogBroker.Bench.Features;

/// <summary>
/// How one feature is measured. An instance serves one run, whose steps are called in this order. What a step starts through
/// <see cref="FeatureRun"/> ends with the run.
/// </summary>
internal interface IFeatureWorkload
{
    /// <summary>True if Kafka has the feature too. Java's client then runs against both brokers.</summary>
    bool IsInKafka => false;

    /// <summary>The client that measures LogBroker, besides Java's.</summary>
    string Client => Load.LoadProgram.ClientName;

    /// <summary>Which program is missing and how to get it, in one line; null if none is.</summary>
    string? WhyAbsent(FeaturePrograms programs) => null;

    /// <summary>Starts the broker, and the other servers that the feature needs.</summary>
    Task StartAsync(FeatureRun run, CancellationToken cancellationToken) => run.StartBrokerAsync(cancellationToken);

    /// <summary>Creates the topic and writes the preload. Returns what was written, or null.</summary>
    async Task<ClientResult?> PrepareAsync(FeatureRun run, CancellationToken cancellationToken)
    {
        await run.Broker.CreateTopicAsync(run.Topic, run.Scenario, cancellationToken);
        return null;
    }

    /// <summary>Runs the load, warm-up included.</summary>
    Task<ClientResult> RunAsync(FeatureRun run, CancellationToken cancellationToken);

    /// <summary>Counts the topic's records after a load that reports no <see cref="ClientResult.RecordsFound"/>.</summary>
    async Task<long> CountAsync(FeatureRun run, CancellationToken cancellationToken) =>
        (await run.Broker.RecordsOfAsync(run.Topic, cancellationToken)).Sum();
}
