using LogBroker.Client;

namespace LogBroker.Chaos;

/// <summary>A flow through the SDK, with its default settings.</summary>
internal sealed class SdkFlow(ChaosCluster cluster) : RecordFlow(cluster, "sdk")
{
    protected override async Task ProduceAsync(CancellationToken stop)
    {
        await using var client = new LogBrokerClient(Cluster.Servers);
        await using Producer producer = client.CreateProducer();
        await SendAsync(
            (partition, now) => producer.EnqueueAsync(Topic, new ProducerRecord(BitConverter.GetBytes(now)) { Partition = partition }),
            stop);
    }

    protected override async Task ConsumeAsync(CancellationToken stop)
    {
        await using var client = new LogBrokerClient(Cluster.Servers);
        await using Consumer consumer = client.CreateConsumer(new ConsumerOptions { GroupId = Topic, Topics = [Topic] });
        await foreach (ConsumedRecord record in consumer.ConsumeAsync(stop))
        {
            OnReceived(record.Partition, BitConverter.ToInt64(record.Value!.Value.Span));
        }
    }
}
