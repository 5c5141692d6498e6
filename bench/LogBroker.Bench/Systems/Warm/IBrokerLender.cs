using LogBroker.Bench.Plan;
using LogBroker.Bench.Systems.Kafka;

namespace LogBroker.Bench.Systems.Warm;

/// <summary>A system that keeps a broker in <see cref="WarmBrokers"/>.</summary>
internal interface IBrokerLender
{
    /// <summary>The warm broker, for one run of the scenario. Null if the run must start its own.</summary>
    Task<KafkaBroker?> BorrowAsync(Scenario scenario, CancellationToken cancellationToken);
}
