using LogBroker.Kafka.Compare.Scenarios;
using LogBroker.Testing;

namespace LogBroker.Kafka.Compare.Tests;

/// <summary>Runs scenarios against a LogBroker.</summary>
public sealed class PlayedScenarios : IAsyncLifetime
{
    private LogBrokerTestServer _server = null!;

    public async ValueTask InitializeAsync() => _server = await LogBrokerUnderTest.StartAsync();

    public ValueTask DisposeAsync() => _server.DisposeAsync();

    /// <summary>Returns the differences from Kafka's recorded responses.</summary>
    internal async Task<IReadOnlyList<Difference>> PlayAsync(string scenario)
    {
        var script = AllScenarios.List.Single(s => s.Name == scenario);
        return Comparison.Of(Recording.Load(scenario), await Player.PlayAsync(_server.KafkaServers, script));
    }
}
