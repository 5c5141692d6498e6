using LogBroker.Kafka.Compare.Scenes;
using LogBroker.Testing;

namespace LogBroker.Kafka.Compare.Tests;

/// <summary>A LogBroker on which scenes are played.</summary>
public sealed class PlayedScenes : IAsyncLifetime
{
    private LogBrokerTestServer _server = null!;

    public async ValueTask InitializeAsync() => _server = await LogBrokerUnderTest.StartAsync();

    public ValueTask DisposeAsync() => _server.DisposeAsync();

    /// <summary>Where the answers differ from those that were recorded of Kafka.</summary>
    internal async Task<IReadOnlyList<Difference>> PlayAsync(string scene)
    {
        var script = AllScenes.List.Single(s => s.Name == scene);
        return Comparison.Of(Recording.Load(scene), await Player.PlayAsync(_server.KafkaServers, script));
    }
}
