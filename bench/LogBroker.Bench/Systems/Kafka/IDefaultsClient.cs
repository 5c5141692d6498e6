using LogBroker.Bench.Plan;
using LogBroker.Bench.Results;

namespace LogBroker.Bench.Systems.Kafka;

/// <summary>A client of Kafka that runs the <see cref="DefaultsLoads"/>.</summary>
internal interface IDefaultsClient
{
    /// <summary>Creates the topic, and writes what the load is to read.</summary>
    Task<ClientResult> PrepareAsync(Scenario scenario, CancellationToken cancellationToken);

    Task<ClientResult> RunAsync(Scenario scenario, CancellationToken cancellationToken);

    /// <summary>An open loop that does not fail if the rate is not reached.</summary>
    Task<ClientResult> OfferAsync(Scenario scenario, CancellationToken cancellationToken);

    /// <summary>Starts to write so many records at full speed, to a topic of their own.</summary>
    Task<IRunningProcess> StartBackfillAsync(Scenario scenario, long records, CancellationToken cancellationToken);

    /// <summary>About how long <see cref="RunAsync"/> takes at a fixed rate.</summary>
    TimeSpan TimeOf(Scenario scenario);
}
