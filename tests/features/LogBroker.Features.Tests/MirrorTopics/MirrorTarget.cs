using LogBroker.Client;
using LogBroker.Protocol;
using static LogBroker.TestKit.SourceBatches;

namespace LogBroker.Features.Tests;

/// <summary>Three nodes in this process. Tests run one at a time, and each has its own mirror topic.</summary>
public sealed class MirrorTarget : IAsyncLifetime
{
    /// <summary>The end of a filled topic, after a gap.</summary>
    internal const long End = 3 * Far;

    /// <summary>The offsets of the records of a filled topic.</summary>
    internal static readonly long[] Offsets = [Far, Far + 1, Far + 12, Far + 17, .. Enumerable.Range(0, 20).Select(i => (2 * Far) + i)];

    public LogBrokerTestServer Server { get; private set; } = null!;

    public LogBrokerClient Client { get; private set; } = null!;

    public async ValueTask InitializeAsync()
    {
        Server = await LogBrokerTestServer.StartAsync(new LogBrokerTestServerOptions { Nodes = 3, ServesKafka = true });
        Client = Server.CreateClient();
    }

    public async ValueTask DisposeAsync()
    {
        await Client.DisposeAsync();
        await Server.DisposeAsync();
    }

    internal async Task<TopicPartition> CreateAsync(string topic, string policy = "delete")
    {
        await Client.Topics.CreateAsync(
            topic, t => (t.Partitions, t.Config[MirrorsAdmin.SourceKey], t.Config["cleanup.policy"]) = (1, Source, policy));
        await EndAsync(topic); // waits for a leader that serves
        return new TopicPartition(topic, 0);
    }

    /// <summary>Creates a topic that starts inside a batch, and has gaps of every kind.</summary>
    internal async Task<TopicPartition> FillAsync(string topic, string policy = "delete")
    {
        TopicPartition partition = await CreateAsync(topic, policy);
        byte[] first = [.. At(Far - 2, 4), .. Marker(Far + 2), .. Compacted(Far + 10, Far + 19, Far + 12, Far + 17)];
        await using MirrorImporter importer = Client.Mirrors.CreateImporter();
        await Task.WhenAll(
            importer.ImportAsync(partition, Source, 0, first, Far + 20),
            importer.ImportAsync(partition, Source, Far + 20, At(2 * Far, 20, CompressionCodec.Zstd, timestampMs: 9_000), End));
        await Client.Mirrors.DeleteBeforeAsync(topic, Source, new Dictionary<int, long> { [0] = Far });
        return partition;
    }

    internal Task PromoteAsync(string topic) =>
        Client.Topics.UpdateAsync(topic, new Dictionary<string, string>(), [MirrorsAdmin.SourceKey]);

    internal async Task<long> EndAsync(string topic) => (await Client.ListOffsetsAsync(topic, Position.End))[0].Offset;

    internal async Task<LogBrokerTestNode> LeaderAsync(string topic)
    {
        await Server.SettleAsync();
        return Server.Nodes[(await Client.Topics.GetAsync(topic)).Partitions[0].LeaderNodeId - 1];
    }
}
