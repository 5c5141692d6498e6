using Confluent.Kafka;

namespace LogBroker.Bench.Transactions;

/// <summary>Confluent.Kafka, which speaks version 1 of the transaction protocol.</summary>
internal sealed class ConfluentTransactionClient : ITransactionClient
{
    private static readonly TimeSpan CallTime = TimeSpan.FromMinutes(1);

    private readonly IProducer<Null, byte[]> _plain;
    private readonly IProducer<Null, byte[]> _transactional;
    private readonly string _servers;
    private readonly TopicPartition _partition;

    public ConfluentTransactionClient(string servers, string topic)
    {
        (_servers, _partition) = (servers, new TopicPartition(topic, 0));
        (_plain, _transactional) = (Producer(null), Producer(topic));
        _transactional.InitTransactions(CallTime);
    }

    public Task WriteAsync(int records, byte[] value, bool inTransaction)
    {
        IProducer<Null, byte[]> producer = inTransaction ? _transactional : _plain;
        var message = new Message<Null, byte[]> { Value = value };
        if (inTransaction)
        {
            producer.BeginTransaction();
        }

        // A partition acknowledges in order, so the last record's acknowledgement covers the others.
        for (int i = 1; i < records; i++)
        {
            producer.Produce(_partition, message);
        }

        producer.ProduceAsync(_partition, message).Wait();
        if (inTransaction)
        {
            producer.CommitTransaction(CallTime);
        }

        return Task.CompletedTask;
    }

    public Task ReadAsync(Action onRecord, bool onlyCommitted, CancellationToken cancellation) => Task.Factory.StartNew(
        () =>
        {
            using IConsumer<Ignore, Ignore> consumer = new ConsumerBuilder<Ignore, Ignore>(new ConsumerConfig
            {
                BootstrapServers = _servers,
                GroupId = _partition.Topic,
                EnableAutoCommit = false,
                FetchQueueBackoffMs = 1,
                IsolationLevel = onlyCommitted ? IsolationLevel.ReadCommitted : IsolationLevel.ReadUncommitted,
            }).Build();
            consumer.Assign(new TopicPartitionOffset(_partition, Offset.Beginning));
            while (consumer.Consume(cancellation) is not null)
            {
                onRecord();
            }
        },
        cancellation,
        TaskCreationOptions.LongRunning,
        TaskScheduler.Default);

    public ValueTask DisposeAsync()
    {
        _plain.Dispose();
        _transactional.Dispose();
        return ValueTask.CompletedTask;
    }

    private IProducer<Null, byte[]> Producer(string? transactionalId) => new ProducerBuilder<Null, byte[]>(new ProducerConfig
    {
        BootstrapServers = _servers,
        TransactionalId = transactionalId,
        EnableIdempotence = true,
        LingerMs = 0,
        SocketNagleDisable = true,
    }).Build();
}
