using Confluent.Kafka;

namespace LogBroker.Chaos;

/// <summary>A flow through Confluent.Kafka. Its request timeout is short because it adds to the allowed pause.</summary>
internal sealed class KafkaFlow(ChaosCluster cluster) : RecordFlow(cluster, "kafka")
{
    private const int RequestTimeoutMs = 5_000;

    public override TimeSpan PauseMax => base.PauseMax + TimeSpan.FromMilliseconds(RequestTimeoutMs);

    private ClientConfig Config => new()
    {
        BootstrapServers = Cluster.KafkaServers,
        SocketTimeoutMs = RequestTimeoutMs,
        SocketConnectionSetupTimeoutMs = RequestTimeoutMs,
    };

    protected override async Task ProduceAsync(CancellationToken stop)
    {
        var config = new ProducerConfig(Config) { EnableIdempotence = true, RequestTimeoutMs = RequestTimeoutMs };
        using var producer = new ProducerBuilder<Null, long>(config).SetLogHandler((_, _) => { }).Build();
        await SendAsync(
            (partition, now) =>
            {
                producer.Produce(new TopicPartition(Topic, partition), new Message<Null, long> { Value = now });
                return ValueTask.CompletedTask;
            },
            stop);
    }

    protected override Task ConsumeAsync(CancellationToken stop) =>
        Task.Factory.StartNew(() => Consume(stop), stop, TaskCreationOptions.LongRunning, TaskScheduler.Default);

    private void Consume(CancellationToken stop)
    {
        var config = new ConsumerConfig(Config) { GroupId = Topic, AutoOffsetReset = AutoOffsetReset.Earliest };
        using var consumer = new ConsumerBuilder<Null, long>(config).SetLogHandler((_, _) => { }).Build();
        consumer.Subscribe(Topic);
        while (true)
        {
            ConsumeResult<Null, long> record = consumer.Consume(stop);
            OnReceived(record.Partition.Value, record.Message.Value);
        }
    }
}
