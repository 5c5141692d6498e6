using RabbitMQ.Client;
using RabbitMQ.Client.Events;

namespace LogBroker.Bench.Queues;

/// <summary>A quorum queue through RabbitMQ's .NET client, with publisher confirms.</summary>
internal sealed class RabbitQueueClient(string server) : IQueueClient
{
    private const string Queue = "jobs";

    /// <summary>As many jobs as Java's share consumer gets in one poll.</summary>
    private const ushort Prefetch = 500;
    private const int UnconfirmedMax = 4_096;

    private static readonly BasicProperties Persistent = new() { Persistent = true };

    private readonly ConnectionFactory _factory = new() { Uri = new Uri($"amqp://{server}"), AutomaticRecoveryEnabled = false };
    private readonly Queue<Task> _unconfirmed = new();
    private IConnection? _connection;
    private IChannel? _publisher;

    public async Task CreateAsync()
    {
        _connection = await _factory.CreateConnectionAsync();
        _publisher = await _connection.CreateChannelAsync(
            new CreateChannelOptions(publisherConfirmationsEnabled: true, publisherConfirmationTrackingEnabled: true));
        await _publisher.QueueDeclareAsync(
            Queue, durable: true, exclusive: false, autoDelete: false, new Dictionary<string, object?> { ["x-queue-type"] = "quorum" });
    }

    public async ValueTask SendAsync(byte[] job)
    {
        _unconfirmed.Enqueue(_publisher!.BasicPublishAsync("", Queue, mandatory: false, Persistent, job.ToArray()).AsTask());
        if (_unconfirmed.Count > UnconfirmedMax)
        {
            await _unconfirmed.Dequeue();
        }
    }

    public Task FlushAsync() => Task.WhenAll(_unconfirmed);

    public async Task WorkAsync(Action<ReadOnlySpan<byte>> handle, CancellationToken cancellation)
    {
        await using IConnection connection = await _factory.CreateConnectionAsync(cancellation);
        await using IChannel channel = await connection.CreateChannelAsync(cancellationToken: cancellation);
        await channel.BasicQosAsync(0, Prefetch, global: false, cancellation);
        var consumer = new AsyncEventingBasicConsumer(channel);
        consumer.ReceivedAsync += (_, delivery) =>
        {
            handle(delivery.Body.Span);
            return channel.BasicAckAsync(delivery.DeliveryTag, multiple: false, cancellation).AsTask();
        };
        await channel.BasicConsumeAsync(Queue, autoAck: false, consumer, cancellation);
        await Task.Delay(Timeout.Infinite, cancellation);
    }

    public ValueTask DisposeAsync() => _connection?.DisposeAsync() ?? ValueTask.CompletedTask;
}
