using LogBroker.Client;
using LogBroker.Kafka;
using LogBroker.KafkaWire;

namespace LogBroker.EndToEnd.Tests;

/// <summary>A broker for tests of Kafka's group protocols. The tests share it, and each has its own groups and topics.</summary>
public sealed class GroupListener : IAsyncLifetime
{
    private ServerProcess? _server;
    private int _names;

    /// <summary>HOST:PORT for our own clients.</summary>
    internal string Grpc => _server!.GrpcAddress;

    /// <summary>HOST:PORT for Kafka's clients.</summary>
    internal string Kafka => _server!.KafkaAddress;

    internal Uri Metrics => _server!.HttpUri("/metrics");

    public async ValueTask InitializeAsync() => _server = await ServerProcess.StartAsync(
        environment: new Dictionary<string, string>
        {
            ["LOGBROKER__Groups__InitialRebalanceDelay"] = "0s",
            ["LOGBROKER__Groups__OffsetsPartitions"] = "1", // all groups have the same coordinator
        });

    public async ValueTask DisposeAsync()
    {
        if (_server is not null)
        {
            await _server.DisposeAsync();
        }
    }

    internal LogBrokerClient CreateClient() => new(Grpc);

    internal string Name(string what) => $"{what}-{Interlocked.Increment(ref _names)}";

    internal async Task<KafkaConnection> ConnectAsync() => await KafkaConnection.OpenAsync(Kafka);

    /// <summary>A new group id whose coordinator is ready.</summary>
    internal async Task<string> GroupAsync()
    {
        string group = Name("readers");
        await using KafkaConnection kafka = await ConnectAsync();
        await Wait.UntilAsync(async () => await FindAsync(kafka, group) == KafkaError.None && await IsServedAsync(kafka, group));
        return group;
    }

    internal async Task<ClassicClient> MemberAsync(string group) => new(await ConnectAsync(), group);

    internal async Task<string> TopicAsync(int partitions = 1)
    {
        string topic = Name("orders");
        await using LogBrokerClient client = CreateClient();
        await client.Topics.CreateAsync(topic, t => t.Partitions = partitions);
        return topic;
    }

    internal async Task<Guid> TopicIdAsync(string topic)
    {
        await using LogBrokerClient client = CreateClient();
        return Guid.ParseExact((await client.Topics.GetAsync(topic)).TopicId, "N");
    }

    private static async Task<KafkaError> FindAsync(KafkaConnection kafka, string group)
    {
        var request = new FindCoordinatorRequest { CoordinatorKeys = [group] };
        return (KafkaError)(await kafka.RequestAsync<FindCoordinatorResponse>(request, version: 6)).Coordinators[0].ErrorCode;
    }

    private static async Task<bool> IsServedAsync(KafkaConnection kafka, string group)
    {
        var request = new OffsetFetchRequest { GroupId = group, Topics = null };
        return (await kafka.RequestAsync<OffsetFetchResponse>(request, version: 7)).ErrorCode == 0;
    }
}

/// <summary>Tests that share the broker, one after the other.</summary>
[CollectionDefinition(Name)]
public sealed class GroupListenerDefinition : ICollectionFixture<GroupListener>
{
    public const string Name = "groups of Kafka's clients";
}
