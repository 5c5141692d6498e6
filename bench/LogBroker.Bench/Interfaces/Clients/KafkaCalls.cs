using Confluent.Kafka;
using LogBroker.Kafka;
using LogBroker.KafkaWire;
using LogBroker.Protocol;

namespace LogBroker.Bench.Interfaces;

/// <summary>Kafka's protocol: Confluent.Kafka, and plain requests where it lacks a feature or its timers would decide the time.</summary>
internal sealed class KafkaCalls(string server) : IAsyncDisposable
{
    private const int FetchBytes = 1024 * 1024;

    private static readonly TimeSpan Timeout = TimeSpan.FromSeconds(30);

    private KafkaConnection? _connection;
    private IProducer<Null, byte[]>? _transactional;

    /// <summary>It sends at once, as the SDK does.</summary>
    public IProducer<Null, byte[]> Producer { get; } = new ProducerBuilder<Null, byte[]>(ProducerConfigOf(server, null)).Build();

    public IAdminClient Admin { get; } = new AdminClientBuilder(new AdminClientConfig { BootstrapServers = server }).Build();

    public void Write(string topic, byte[][] values)
    {
        Enqueue(Producer, topic, values);
        Producer.Flush(Timeout);
    }

    public void Commit(string topic, byte[][] values)
    {
        if (_transactional is null)
        {
            _transactional = new ProducerBuilder<Null, byte[]>(ProducerConfigOf(server, "kafka")).Build();
            _transactional.InitTransactions(Timeout);
        }

        _transactional.BeginTransaction();
        Enqueue(_transactional, topic, values);
        _transactional.CommitTransaction(Timeout);
    }

    /// <summary>Without the short backoff, a consumer with a full queue pauses for a second.</summary>
    public IConsumer<Ignore, byte[]> CreateConsumer(string group) => new ConsumerBuilder<Ignore, byte[]>(new ConsumerConfig
    {
        BootstrapServers = server,
        GroupId = group,
        GroupProtocol = GroupProtocol.Consumer,
        AutoOffsetReset = AutoOffsetReset.Earliest,
        FetchQueueBackoffMs = 1,
        FetchWaitMaxMs = 10,
    }).Build();

    /// <summary>Returns the number of records, which is less than <paramref name="count"/> after a timeout.</summary>
    public static long Consume(IConsumer<Ignore, byte[]> consumer, long count)
    {
        long consumed = 0;
        while (consumed < count && consumer.Consume(Timeout) is not null)
        {
            consumed++;
        }

        return consumed;
    }

    /// <summary>Sends a request over a connection that stays open. One caller at a time.</summary>
    public async Task<TResponse> RequestAsync<TResponse>(IKafkaMessage request, short version)
        where TResponse : IKafkaMessage<TResponse>
    {
        _connection ??= await KafkaConnection.OpenAsync(server);
        return await _connection.RequestAsync<TResponse>(request, version);
    }

    /// <summary>Fetches the first batch of partition 0, and returns the number of its records.</summary>
    public async Task<long> FetchAsync(string topic)
    {
        var request = new FetchRequest { Topics = [new() { Topic = topic, Partitions = [new() { PartitionMaxBytes = FetchBytes }] }] };
        FetchResponse response = await RequestAsync<FetchResponse>(request, 12);
        return new RecordBatch(response.Responses[0].Partitions[0].Records.Bytes.FirstSpan).RecordsCount;
    }

    public async ValueTask DisposeAsync()
    {
        Producer.Dispose();
        _transactional?.Dispose();
        Admin.Dispose();
        if (_connection is not null)
        {
            await _connection.DisposeAsync();
        }
    }

    private static void Enqueue(IProducer<Null, byte[]> producer, string topic, byte[][] values)
    {
        foreach (byte[] value in values)
        {
            producer.Produce(topic, new Message<Null, byte[]> { Value = value });
        }
    }

    private static ProducerConfig ProducerConfigOf(string server, string? transactionalId)
    {
        var config = new ProducerConfig
        {
            BootstrapServers = server,
            EnableIdempotence = true,
            LingerMs = 0,
            SocketNagleDisable = true,
            MessageMaxBytes = 2 * FetchBytes,
            QueueBufferingMaxMessages = 0,
        };
        if (transactionalId is not null)
        {
            config.TransactionalId = transactionalId;
        }

        return config;
    }
}
