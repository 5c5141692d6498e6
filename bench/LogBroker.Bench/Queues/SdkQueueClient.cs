using LogBroker.Client;

namespace LogBroker.Bench.Queues;

/// <summary>A queue with its default settings, on a topic of one partition, through the SDK.</summary>
internal sealed class SdkQueueClient : IQueueClient
{
    /// <summary>The name of the topic and of the queue.</summary>
    public const string Name = "jobs";

    private readonly string _servers;

    public SdkQueueClient(string servers)
    {
        (_servers, Client) = (servers, new LogBrokerClient(servers));
        Producer = Client.CreateProducer(new ProducerOptions { Linger = TimeSpan.Zero });
    }

    public LogBrokerClient Client { get; }

    public Producer Producer { get; }

    public async Task CreateAsync()
    {
        await Client.Topics.EnsureAsync(Name, static topic => topic.Partitions = 1);
        await Client.Queues.CreateAsync(Name, [Name]);
    }

    public ValueTask SendAsync(byte[] job) => Producer.EnqueueAsync(Name, new ProducerRecord(job));

    public Task FlushAsync() => Producer.FlushAsync();

    public Task WorkAsync(Action<ReadOnlySpan<byte>> handle, CancellationToken cancellation) => WorkAsync(Name, handle, cancellation);

    /// <summary>Runs a worker of any queue.</summary>
    public async Task WorkAsync(string queue, Action<ReadOnlySpan<byte>> handle, CancellationToken cancellation)
    {
        await using var client = new LogBrokerClient(_servers);
        await client.HandleQueueAsync<byte[]?, byte[]>(
            queue,
            (record, _) =>
            {
                handle(record.Value);
                return Task.CompletedTask;
            },
            new HandlerOptions { Concurrency = 1 },
            cancellationToken: cancellation);
    }

    public async ValueTask DisposeAsync()
    {
        await Producer.DisposeAsync();
        await Client.DisposeAsync();
    }
}
