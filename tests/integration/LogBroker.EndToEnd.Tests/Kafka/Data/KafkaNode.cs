using LogBroker.Cluster;
using LogBroker.Kafka;
using LogBroker.Metadata;
using LogBroker.Protocol;
using LogBroker.Server;
using LogBroker.TestKit;
using Microsoft.Extensions.Logging.Abstractions;
using KafkaConnection = LogBroker.KafkaWire.KafkaConnection;

namespace LogBroker.EndToEnd.Tests;

/// <summary>A node in this process on a simulated disk, with a port for Kafka's clients and a connection to it.</summary>
internal sealed class KafkaNode : IAsyncDisposable
{
    private readonly EmbeddedNode _node;

    private KafkaNode(EmbeddedNode node, KafkaConnection kafka)
    {
        _node = node;
        Kafka = kafka;
    }

    public Broker Broker => _node.Broker;

    public KafkaConnection Kafka { get; private set; }

    public static async Task<KafkaNode> StartAsync(params (string Key, string Value)[] written)
    {
        var machine = new SimMachine();
        var configuration = new Dictionary<string, string>
        {
            ["Listen:Grpc"] = "127.0.0.1:0",
            ["Listen:Kafka"] = "127.0.0.1:0",
            ["Storage:DataDirectory"] = "/data",
            ["Storage:SegmentBytes"] = "2MiB",
            ["TopicDefaults:Partitions"] = "1",
        };
        foreach ((string key, string value) in written)
        {
            configuration[key] = value;
        }

        Result<EmbeddedNode> node = await EmbeddedNode.StartAsync(
            new EmbeddedNodeSettings
            {
                Configuration = configuration,
                Disk = new SimDisk(machine),
                State = new SimStateStore(machine),
                Fatal = new RecordedFailure(),
                Loggers = NullLoggerFactory.Instance,
            },
            CancellationToken.None);
        Assert.True(node.IsOk, node.Error?.ToString());
        return new KafkaNode(node.Value, await KafkaConnection.OpenAsync(node.Value.Broker.Nodes[0].KafkaAddress));
    }

    /// <summary>Opens a connection in addition to <see cref="Kafka"/>.</summary>
    public Task<KafkaConnection> ConnectAsync() => KafkaConnection.OpenAsync(Broker.Nodes[0].KafkaAddress);

    /// <summary>Reconnects after the broker has closed the connection.</summary>
    public async Task ReconnectAsync()
    {
        await Kafka.DisposeAsync();
        Kafka = await ConnectAsync();
    }

    public async Task<TopicDescription> CreateAsync(string topic, int partitions = 1, params (string Key, string Value)[] config)
    {
        Result<TopicDescription> created = await Broker.CreateTopic(
            new CreateTopicCommand(topic, partitions, 1, config.ToDictionary(c => c.Key, c => c.Value), "", ValidateOnly: false),
            CancellationToken.None);
        Assert.True(created.IsOk, created.Error?.ToString());
        return created.Value;
    }

    /// <summary>Sends a batch to partition 0 of a topic, and returns the partition's response.</summary>
    public async Task<ProduceResponse.PartitionProduceResponse> ProduceAsync(
        string topic, byte[]? batch, short version = 12, short acks = -1, string? transactionalId = null)
    {
        ProduceResponse response =
            await Kafka.RequestAsync<ProduceResponse>(Requests.Produce(topic, batch, acks, transactionalId), version);
        return Assert.Single(Assert.Single(response.Responses).PartitionResponses);
    }

    /// <summary>Sends a batch that must be accepted, and returns its base offset.</summary>
    public async Task<long> ProduceOkAsync(string topic, byte[] batch)
    {
        ProduceResponse.PartitionProduceResponse response = await ProduceAsync(topic, batch);
        Assert.True(response.ErrorCode == 0, response.ErrorMessage);
        return response.BaseOffset;
    }

    /// <summary>Fetches records from partition 0 of a topic.</summary>
    public async Task<FetchResponse.PartitionData> FetchAsync(FetchRequest request, short version = 12)
    {
        FetchResponse response = await Kafka.RequestAsync<FetchResponse>(request, version);
        Assert.Equal(0, response.ErrorCode);
        return Assert.Single(Assert.Single(response.Responses).Partitions);
    }

    public async ValueTask DisposeAsync()
    {
        await Kafka.DisposeAsync();
        await _node.DisposeAsync();
    }
}
