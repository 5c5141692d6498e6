using LogBroker.Bench.Plan;
using LogBroker.Bench.Results;
using LogBroker.Bench.Systems.Nodes;

namespace LogBroker.Bench.Systems.Kafka;

/// <summary>Kafka's Java client at a rate, with the time of every acknowledgement: its pauses are measured exactly as ours are.</summary>
internal sealed class JavaAckLoads(string topic, JavaGroups program, JavaTools tools, JavaLoads java) : ISteadyLoads
{
    public Task<ISteadyLoad> StartAsync(Scenario scenario, CancellationToken cancellationToken) =>
        program.StartSteadyAsync(topic, scenario, cancellationToken);

    public async Task<ClientResult> WriteAsync(Scenario scenario, CancellationToken cancellationToken)
    {
        await tools.WritePayloadAsync(scenario, cancellationToken);
        return await java.PreloadAsync(topic, scenario, cancellationToken);
    }
}
