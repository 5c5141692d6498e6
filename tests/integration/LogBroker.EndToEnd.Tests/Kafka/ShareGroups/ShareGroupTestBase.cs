using LogBroker.Kafka;
using LogBroker.Protocol;
using LogBroker.TestKit;

namespace LogBroker.EndToEnd.Tests;

/// <summary>Gives each test a node of its own, with an empty topic, and two share consumers that have not joined yet.</summary>
public abstract class ShareGroupTestBase : IAsyncLifetime
{
    protected const string Topic = "jobs";
    protected const string Group = "workers";

    private readonly List<ShareClient> _clients = [];

    private protected KafkaNode Node { get; private set; } = null!;

    private protected ShareClient First => _clients[0];

    private protected ShareClient Second => _clients[1];

    public async ValueTask InitializeAsync()
    {
        Node = await KafkaNode.StartAsync(
            ("Groups:OffsetsPartitions", "1"), ("Groups:MaxMembers", "3"), ("Queues:Partitions", "1"),
            ("Storage:CleanerInterval", "100ms"));
        await Node.CreateAsync(Topic);
        await Node.Broker.Groups.FindCoordinator(Group, default);
        await Wait.UntilAsync(async () => (await Node.Broker.Groups.Describe(Group, default)).Error?.Code == ErrorCode.UnknownGroup);
        await ConnectAsync();
        await ConnectAsync();
    }

    public async ValueTask DisposeAsync()
    {
        GC.SuppressFinalize(this);
        await Task.WhenAll(_clients.Select(client => client.DisposeAsync().AsTask()));
        await Node.DisposeAsync();
    }

    private protected async Task<ShareClient> ConnectAsync(string group = Group, string topic = Topic)
    {
        _clients.Add(new ShareClient(await Node.ConnectAsync(), group, IdOf(topic)));
        return _clients[^1];
    }

    protected Guid IdOf(string topic) => Node.Broker.Topics.Find(topic)!.Id.Value;

    protected Task ProduceAsync(int records, int valueBytes = 10) => Node.ProduceOkAsync(Topic, TestBatches.Of(records, valueBytes));

    /// <summary>Configures the group, lets the first consumer join, and produces one batch.</summary>
    protected async Task StartAsync(int records, params (string Key, string Value)[] settings)
    {
        foreach ((string key, string value) in settings)
        {
            Assert.Equal(0, await First.ConfigureAsync(key, value));
        }

        await First.JoinAsync(Topic);
        await ProduceAsync(records);
    }

    /// <summary>Each group as "id type protocol state".</summary>
    protected async Task<string[]> ListAsync(params string[] types) => Array.ConvertAll(
        (await Node.Kafka.RequestAsync<ListGroupsResponse>(new ListGroupsRequest { TypesFilter = types }, 5)).Groups,
        g => $"{g.GroupId} {g.GroupType} {g.ProtocolType} {g.GroupState}");
}
