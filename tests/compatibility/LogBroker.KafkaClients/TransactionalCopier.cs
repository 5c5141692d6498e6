using Confluent.Kafka;

namespace LogBroker.KafkaClients;

/// <summary>
/// Copies a topic exactly once, as librdkafka's manual describes it: offsets are committed in the transaction of their records.
/// </summary>
internal static class TransactionalCopier
{
    private const int RecordsMax = 50;
    private static readonly TimeSpan CallTime = TimeSpan.FromSeconds(60);

    public static void Run(string servers, string from, string to, CancellationToken stop)
    {
        using IProducer<string, string> producer =
            new ProducerBuilder<string, string>(new ProducerConfig { BootstrapServers = servers, TransactionalId = to }).Build();
        producer.InitTransactions(CallTime);
        using IConsumer<string, string> consumer = new ConsumerBuilder<string, string>(new ConsumerConfig
        {
            BootstrapServers = servers,
            GroupId = to,
            EnableAutoCommit = false,
            AutoOffsetReset = AutoOffsetReset.Earliest,
        }).Build();
        consumer.Subscribe(from);
        while (!stop.IsCancellationRequested)
        {
            var records = new List<ConsumeResult<string, string>>();
            while (records.Count < RecordsMax && consumer.Consume(TimeSpan.FromMilliseconds(20)) is { } record)
            {
                records.Add(record);
            }

            if (records.Count > 0)
            {
                Copy(consumer, producer, records, to);
            }
        }

        consumer.Close();
    }

    private static void Copy(
        IConsumer<string, string> consumer, IProducer<string, string> producer, List<ConsumeResult<string, string>> records, string to)
    {
        IGrouping<TopicPartition, ConsumeResult<string, string>>[] partitions = [.. records.GroupBy(r => r.TopicPartition)];
        producer.BeginTransaction();
        try
        {
            records.ForEach(record => producer.Produce(to, record.Message));
            Repeat(() => producer.SendOffsetsToTransaction(
                partitions.Select(p => new TopicPartitionOffset(p.Key, p.Last().Offset + 1)), consumer.ConsumerGroupMetadata, CallTime));
            Repeat(() => producer.CommitTransaction(CallTime));
        }
        catch (KafkaException e) when (!e.Error.IsFatal)
        {
            Console.Error.WriteLine($"aborting: {e.Message}");
            Repeat(() => producer.AbortTransaction(CallTime));
            Array.ForEach(partitions, p => consumer.Seek(p.First().TopicPartitionOffset));
        }
    }

    private static void Repeat(Action call)
    {
        while (true)
        {
            try
            {
                call();
                return;
            }
            catch (KafkaRetriableException e)
            {
                Console.Error.WriteLine($"repeating: {e.Message}");
            }
        }
    }
}
