using System.Text;
using LogBroker.Client;

namespace LogBroker.Features.Tests.Handling;

/// <summary>One broker for the tests of handlers. Each test has a topic of its own, and a group of the same name.</summary>
public sealed class HandlerBroker : IAsyncLifetime
{
    private int _topics;

    public LogBrokerTestServer Server { get; private set; } = null!;

    public LogBrokerClient Client { get; private set; } = null!;

    public Producer Producer { get; private set; } = null!;

    public async ValueTask InitializeAsync()
    {
        Server = await LogBrokerTestServer.StartAsync();
        Client = Server.CreateClient();
        Producer = Client.CreateProducer();
    }

    public async ValueTask DisposeAsync()
    {
        await Producer.DisposeAsync();
        await Client.DisposeAsync();
        await Server.DisposeAsync();
    }

    /// <summary>Makes a topic with these records. The key of each is its first letter.</summary>
    public async Task<string> TopicAsync(int partitions, params string[] values)
    {
        string topic = $"topic-{Interlocked.Increment(ref _topics)}";
        await Client.Topics.CreateAsync(topic, t => t.Partitions = partitions);
        await WriteAsync(topic, values);
        return topic;
    }

    public async Task WriteAsync(string topic, params string[] values)
    {
        foreach (string value in values)
        {
            await Producer.EnqueueAsync(topic, new ProducerRecord(Encoding.UTF8.GetBytes(value[..1]), Encoding.UTF8.GetBytes(value)));
        }

        await Producer.FlushAsync();
    }

    /// <summary>The sum of the offsets that the group has committed; -1 when it has none.</summary>
    public async Task<long> CommittedAsync(string group)
    {
        try
        {
            IReadOnlyList<GroupOffset> all = await Client.Groups.GetCommittedAsync(group);
            return all.Count == 0 ? -1 : all.Sum(o => o.Offset);
        }
        catch (LogBrokerException e) when (e.Reason == Protocol.ErrorCode.UnknownGroup)
        {
            return -1;
        }
    }

    public Task UntilCommittedAsync(string group, long offset) => Wait.UntilAsync(async () => await CommittedAsync(group) == offset);

    public async Task<List<ConsumedRecord>> ReadAsync(string topic) =>
        await Client.ReadAsync(topic, Position.Start, Position.End).Select(r => r.Copy()).ToListAsync();

    /// <summary>Waits for a transaction's results, because its commit can reach the group's offsets before their partition.</summary>
    public async Task<List<ConsumedRecord>> ReadAsync(string topic, int atLeast)
    {
        List<ConsumedRecord> records = [];
        await Wait.UntilAsync(async () => (records = await ReadAsync(topic)).Count >= atLeast);
        return records;
    }

    internal Task<CliRun> CliAsync(params string[] args) => CliRun.Of([.. args, "-s", Server.Servers]);
}

[CollectionDefinition(nameof(HandlerBroker))]
public sealed class HandlerCollection : ICollectionFixture<HandlerBroker>;
